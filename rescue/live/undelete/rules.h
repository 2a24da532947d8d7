// The rules for restoring each kind of object: its place in the order of creation, whether it holds
// state, and when it is left out. Each rule is a row in one of the tables of rules.cc.
#pragma once

#include "rescue/etcd/kubernetes/fields.h"
#include "rescue/etcd/kubernetes/key.h"

namespace rescue::kubernetes {

// A reason not to restore a deleted object.
struct Omission {
  enum class Unless {
    kNever,
    kNamed,            // the operator names this very object
    kReleaseRestored,  // it is named, or was deleted together with its Helm release
  };
  std::string_view code;    // stable, for --json
  std::string_view reason;  // follows a count or a name
  Unless unless = Unless::kNamed;
};

inline constexpr Omission kRecreated = {"recreated", "recreated by controllers",
                                        Omission::Unless::kNever};
inline constexpr Omission kFinished = {
    "finished", "the workload has finished, and would run again if restored"};
inline constexpr Omission kProbablyFinished = {
    "probably-finished", "the workload has probably finished: it has not changed for a long time"};
inline constexpr Omission kHook = {"hook", "a deployment hook that would run again if restored"};
inline constexpr Omission kNode = {"node", "registered by kubelet"};
inline constexpr Omission kCredential = {"short-lived", "short-lived credential"};
inline constexpr Omission kStorageDeleted = {"storage-deleted",
                                             "storage deleted by reclaimPolicy Delete"};
inline constexpr Omission kOldRelease = {"old-release", "pruned from Helm's history",
                                         Omission::Unless::kReleaseRestored};
inline constexpr Omission kOwnerLeftOut = {"owner-left-out",
                                           "the owner object is not being restored"};

// Returns the reason to leave out an object, or null. The object must include its status.
const Omission* FindOmission(const nlohmann::json& object);
// The same for an object whose value is unknown.
const Omission* FindOmission(const ObjectKey& key);

// Returns whether objects of this kind hold data that no controller can regenerate. They are
// restored before their owners, which would otherwise replace them with new, empty ones.
bool HoldsState(const ObjectKey& key);
// Returns whether a controller creates a replacement for `state` if `object` exists without it.
bool WouldReplace(const nlohmann::json& object, const ObjectKey& state);

// Objects with a lower rank are created first. `owners` counts the direct and indirect owners that were
// deleted, too.
int RankOf(const nlohmann::json& object, std::size_t owners = 0);
// Returns what the operator should know before restoring such an object, or "".
std::string_view WarningFor(const nlohmann::json& object);

// Controllers recreate some objects, such as the default ServiceAccount, but without the settings
// that were added to them. Returns these settings as a merge patch, or an empty object.
nlohmann::json AddedSettings(const nlohmann::json& object);

// Returns whether Kubernetes or kubectl maintains this annotation.
bool IsSystemAnnotation(std::string_view name);

}  // namespace rescue::kubernetes
