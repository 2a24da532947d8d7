// The Kubernetes objects that were deleted from one cluster: the value that each had before its
// deletion began, and what has become of it since. With a diverged copy, they are instead the
// objects of that copy which the cluster lacks, or has with another value.
#pragma once

#include "rescue/live/undelete/deleted_values.h"
#include "rescue/live/undelete/encryption.h"
#include "rescue/live/undelete/report.h"
#include "rescue/live/undelete/rules.h"

namespace rescue::undelete {

enum class Presence {
  kGone,
  kTerminating,  // its deletion has begun and waits for finalizers
  kUninstalled,  // a Helm release record that still exists
  kRestored,     // it exists again with the same content
  kRecreated,    // it exists again with different content, or the two cannot be compared
};

struct DeletedObject {
  kubernetes::ObjectKey name;
  Presence presence = Presence::kGone;
  // When its deletion was requested and when it was completed. They are unknown before the WAL.
  std::optional<Moment> began;
  std::optional<Moment> ended;
  MissingObject row;  // the key, and the state of the value

  std::optional<PastValue> value;  // nullopt: it is a copy from the database or a backup
  bool needs_revision = false;     // the value is not the key's last one
  bool is_custom = false;          // a custom resource
  bool can_be_put = false;         // only the API server can read the value
  bool had_other_content = false;  // in an earlier life
  const kubernetes::Omission* omission = nullptr;

  // From the value.
  std::string uid;
  std::vector<kubernetes::OwnerReference> owners;
  std::string release;  // Helm's
  std::string volume;   // of a claim

  // Indexes of other deleted objects, set by LinkObjects.
  std::vector<std::size_t> causes;   // their deletion led to this one; the most general is first
  std::vector<std::size_t> related;  // its causes and its owners

  bool exists() const { return presence != Presence::kGone; }
  // A custom resource may hold state, too, such as the name of a cloud database.
  bool precedes_owners() const { return is_custom || kubernetes::HoldsState(name); }
  bool Is(std::string_view resource) const { return name.resource == resource; }
};

inline constexpr std::string_view kNamespaces = "namespaces";
inline constexpr std::string_view kDefinitions = "customresourcedefinitions.apiextensions.k8s.io";
inline constexpr std::string_view kLeasePath = "leases/";
inline constexpr std::string_view kVolumes = "persistentvolumes";
inline constexpr std::string_view kClaims = "persistentvolumeclaims";

// Decrypts and decodes a stored value, with its status.
Result<nlohmann::json> OpenObject(const kubernetes::StorageKeys& keys, std::string_view key,
                                  ByteView stored);

class DeletedObjects {
 public:
  // `prefix` is the API server's --etcd-prefix; if it is empty, it is detected. The source and the
  // keys must outlive the result. Errors: those of reading; kUsage "several-clusters".
  static Result<std::unique_ptr<DeletedObjects>> Find(const DataSource& source,
                                                      const kubernetes::StorageKeys& keys,
                                                      std::string prefix);

  std::vector<DeletedObject> objects;

  // These return null if no such object was deleted.
  const DeletedObject* Lookup(std::string_view resource, std::string_view space,
                              std::string_view name) const;
  const DeletedObject* OwnerOf(const DeletedObject& owned,
                               const kubernetes::OwnerReference& owner) const;
  std::size_t IndexOf(const DeletedObject& object) const {
    return static_cast<std::size_t>(&object - objects.data());
  }

  // Returns the value from before the deletion.
  Result<nlohmann::json> Load(const DeletedObject& object) const;
  // Returns the object that a key has now. The WAL has it for keys that were deleted, and for recently
  // written namespaces, CRDs, volumes and claims. It is also known if a diverged copy differs.
  // Otherwise it returns nullopt.
  std::optional<nlohmann::json> LoadCurrent(std::string_view key) const;
  // Returns the key with this path below the same prefix as the key `neighbor`.
  std::string KeyOf(std::string_view neighbor, std::string_view path) const;

  const DataSource& source() const { return source_; }
  const kubernetes::StorageKeys& keys() const { return keys_; }
  const LostValues& values() const { return *values_; }
  const std::string& prefix() const { return prefix_; }  // "" for the usual ones
  // The keys of deleted Leases. Their values are not read, because they are renewed all the time.
  const std::set<std::string, std::less<>>& leases() const { return leases_; }
  // Returns true for a diverged copy that differs in no key under the Kubernetes prefix.
  bool has_only_plain_differences() const { return has_only_plain_differences_; }
  // Describes the prefix and the period that were searched, and the deletions outside that prefix.
  Scope DescribeScope() const;

 private:
  DeletedObjects(const DataSource& source, const kubernetes::StorageKeys& keys)
      : source_(source), keys_(keys) {}

  void Observe(std::string_view key, std::optional<ByteView> value);
  Status ReadWal();
  Status ChoosePrefix();
  Result<nlohmann::json> Decode(std::string_view key, const PastValue& value) const;
  bool IsBeingDeleted(std::string_view key, const PastValue& value) const;
  std::size_t CountSettled(std::string_view key, std::span<const PastValue> values) const;
  const KeyLife& ChooseLife(const DeletedKey& key, const kubernetes::ObjectKey& name) const;
  DeletedObject& Add(std::string_view key);
  void AddFromWal(const DeletedKey& key);
  void AddFromCopies();
  Status AddFromDiverged();
  bool IsOfOtherCluster(std::string_view key) const;
  void CompareWithDiverged(DeletedObject& object, const nlohmann::json* theirs) const;
  void Describe(DeletedObject& object);
  void CompareWithPresent(DeletedObject& object, const nlohmann::json* deleted) const;
  std::vector<nlohmann::json> EarlierLives(const DeletedKey& key) const;

  const DataSource& source_;
  const kubernetes::StorageKeys& keys_;
  std::string prefix_;
  std::set<std::string, std::less<>> seen_prefixes_;
  std::set<std::string, std::less<>> leases_;
  std::uint64_t other_deletions_ = 0;
  std::string other_example_;
  std::unique_ptr<LostValues> values_;
  KeyCopies copies_;
  std::map<std::string, Bytes, std::less<>> current_;  // of the keys that differ in a diverged copy
  bool has_only_plain_differences_ = false;
  std::map<std::string, std::size_t, std::less<>> by_resource_;
  std::map<std::string, std::size_t, std::less<>> by_kind_;
};

}  // namespace rescue::undelete
