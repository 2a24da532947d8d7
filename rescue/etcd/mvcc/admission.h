// Whether etcd let a request reach the keys. Alarms, users and permissions are checked when an entry
// is applied, so the WAL also holds every request that they rejected.
//
// The data does not record etcd's patch release. Where releases differ, the answer is unknown.
#pragma once

#include "rescue/etcd/mvcc/users.h"

namespace rescue::etcd {

// The alarms and users of a database, which has applied the entries up to `index`.
struct StoredRules {
  std::uint64_t index = 0;
  Users users;
  std::vector<Alarm> alarms;
};

// Follows alarms, users and roles from one request to the next.
class Admission {
 public:
  // Before the first entry of a new cluster.
  Admission() = default;
  // Directly after the last entry that the database has applied.
  explicit Admission(const StoredRules& stored);
  // At some earlier entry, without alarms. The users decide only about requests that name their
  // revision.
  Admission(Users later, Fact is_auth_enabled);

  // Directly after the entry `after`, which the database has applied. It works out the earlier rules
  // from the changes that the WAL holds between the two.
  static Result<Admission> After(const FileView& data, const raftlog::Log& log, std::uint64_t after,
                                 const StoredRules& stored);

  // For a request that may write, or that grants a lease.
  Fact Admits(const KeyRequest& request) const;
  // Considers only the NOSPACE alarm.
  Fact HasSpaceFor(const KeyRequest& request) const;
  // Must see every change of alarms or users, and every request while `may_check_permissions`.
  void Follow(const KeyRequest& request);

  // Takes over what the database knows better, once all entries that it has applied were followed.
  void CatchUpWith(const StoredRules& stored);

  bool may_check_permissions() const { return !is_auth_enabled_.is_no(); }

 private:
  struct AlarmState {
    std::set<std::uint64_t> members;
    bool is_in_doubt = false;       // etcd may not enforce it, or it may not be set
    bool is_ever_in_doubt = false;  // the same, also after it is set again

    Fact is_enforced() const;
  };
  enum class UsersAre { kCurrent, kLater, kUnknown };

  AlarmState& StateOf(AlarmType type) { return type == AlarmType::kCorrupt ? corrupt_ : no_space_; }
  bool has_alarm() const { return !no_space_.members.empty() || !corrupt_.members.empty(); }
  bool KnowsUsersOf(const KeyRequest& request) const;
  Fact Permits(const KeyRequest& request) const;
  Fact UsersPermit(const KeyRequest& request) const;
  bool UsesOnlyOwnLeases(const KeyRequest& request) const;
  Fact MayChangeUsers(const KeyRequest& request) const;
  void FollowAlarm(const AlarmRequest& request);
  void FollowUsers(const KeyRequest& request);
  void FollowLeases(const KeyRequest& request);
  void RewindAlarms(std::span<const AlarmRequest> changes, std::span<const Alarm> stored);

  AlarmState no_space_;
  AlarmState corrupt_;
  Users users_ = Users::OfNewCluster();
  UsersAre users_are_ = UsersAre::kCurrent;
  Fact is_auth_enabled_ = Fact::No();
  // With kLater: the requests to enable or disable authentication that come before `users_`.
  std::optional<std::size_t> switches_left_;
  // The leases to which at most one user has attached keys, with that user.
  std::map<std::uint64_t, std::optional<std::string>> lease_users_;
};

}  // namespace rescue::etcd
