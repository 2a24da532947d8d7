// The preconditions of `apply`. `diagnose` names that cure only if this function allows it, and
// `plan`, `apply`, jobs and the wizard call it before they write, so they cannot disagree.
#pragma once

#include "rescue/advice/causes/observations.h"

namespace rescue::causes {

struct ApplyIntent {
  bool restores_backup = false;
  std::uint64_t backup_revision = 0;                       // 0 if it is not known yet
  std::shared_ptr<const etcd::KeyIndex> backup_keys = {};  // null if they were not read
  bool compacts = false;
  bool accepts_loss = false;
  // False as long as it is unknown whether the plan changes anything. A member that is a
  // single-member cluster already may then go on.
  bool writes = true;
  bool ignores_running_members = false;  // only for a plan that will not be carried out as it is
  bool is_unattended = false;            // No operator answers ApplyPermit::question.
  std::set<std::string> accepted = {};   // the codes of --accept
};

// What remains unknown about the other members. A script may go on with the warning; a person is
// asked the question.
struct ApplyPermit {
  std::vector<raftlog::Member> not_responding = {};  // they were asked
  std::string warning = {};                          // empty if nothing is unknown
  bool is_member_running = false;                    // the warning is about such a member
  bool were_all_asked = true;
  std::string question = {};   // "are cp-1 and cp-2 switched off?"; may be empty
  std::string condition = {};  // the same as a sentence before a prompt: "cp-1 must stay off."
  // One line for each other copy on this machine that has writes which the result lacks.
  std::vector<std::string> left_behind = {};
  std::string caution = {};  // about members whose disks may be better; may be empty
};

// Errors (kRefused): "certificates-ended", "managed-etcd", "other-directory", "in-use",
// "members-answer", "dns-failure" and "better-copy". Error::retry has the override, if there is one.
Result<ApplyPermit> MayApply(const Observations& observations, const ApplyIntent& intent);

// Returns the permit for members that only a backup lists, which are never contacted.
ApplyPermit PermitForMembersOfBackup(const std::vector<raftlog::Member>& members);

}  // namespace rescue::causes
