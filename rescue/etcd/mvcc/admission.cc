#include "rescue/etcd/mvcc/admission.h"

#include "rescue/common/base/proto.h"

namespace rescue::etcd {
namespace {

// A larger entry changes neither alarms nor users.
constexpr std::uint32_t kLargestRuleChange = 16 * kKiB;

bool IsPutOperation(const Operation& operation) { return operation.kind == Operation::Kind::kPut; }

bool IsAlarmChange(const AlarmRequest& request) {
  return (request.activate || request.deactivate) &&
         (request.alarm.type == AlarmType::kNoSpace || request.alarm.type == AlarmType::kCorrupt);
}

bool SwitchesAuth(const KeyRequest& request) {
  return request.auth_field == kAuthEnableField || request.auth_field == kAuthDisableField;
}

// Looks only at the field numbers, which is much faster than decoding the request.
bool MayChangeRules(ByteView request) {
  bool may_change = false;
  (void)ReadFields(request, "request", [&](ProtoReader& field) {
    may_change = may_change || field.tag() == kAlarmField || ChangesUsers(field.tag());
    field.skip();
    return true;
  });
  return may_change;
}

}  // namespace

Fact Admission::AlarmState::is_enforced() const {
  if (members.empty()) return Fact::No();
  return is_in_doubt || is_ever_in_doubt ? Fact::Unknown() : Fact::Yes();
}

Admission::Admission(const StoredRules& stored)
    : users_(stored.users), is_auth_enabled_(Fact::Observed(stored.users.are_in_force)) {
  if (!users_.is_complete) users_are_ = UsersAre::kLater;
  users_.revision = std::max<std::uint64_t>(users_.revision, 1);
  for (const Alarm& alarm : stored.alarms) FollowAlarm({.activate = true, .alarm = alarm});
}

Admission::Admission(Users later, Fact is_auth_enabled)
    : users_(std::move(later)), users_are_(UsersAre::kLater), is_auth_enabled_(is_auth_enabled) {}

Result<Admission> Admission::After(const FileView& data, const raftlog::Log& log,
                                   std::uint64_t after, const StoredRules& stored) {
  if (after >= stored.index) return Admission(stored);
  // If the changes lead from a new cluster to the stored users, there were no earlier ones.
  Admission replayed;
  const bool has_had_users = stored.users.revision > 1;
  std::vector<AlarmRequest> alarm_changes;
  std::size_t changes = 0;
  std::size_t switches = 0;
  raftlog::EntryReader reader(data, log);
  for (const raftlog::EntryRef& entry : log.entries) {
    if (entry.index > stored.index) break;
    if (entry.index <= after || !entry.has_request() || entry.data_size > kLargestRuleChange) {
      continue;
    }
    const bool is_replaying = has_had_users && replayed.users_are_ == UsersAre::kCurrent;
    if (!is_replaying && entry.is_routine) continue;
    ASSIGN_OR_RETURN(const ByteView encoded, reader.ReadData(entry));
    if (!is_replaying && !MayChangeRules(encoded)) continue;
    const auto request = DecodeKeyRequest(encoded);
    if (!request) continue;
    replayed.Follow(*request);
    if (request->alarm && IsAlarmChange(*request->alarm)) alarm_changes.push_back(*request->alarm);
    if (ChangesUsers(request->auth_field)) ++changes;
    if (SwitchesAuth(*request)) ++switches;
  }
  const bool has_all_entries = log.last_index() >= stored.index;
  const bool began_without_users =
      replayed.users_are_ == UsersAre::kCurrent &&
      replayed.users_.revision == std::max<std::uint64_t>(stored.users.revision, 1) &&
      replayed.users_.are_in_force == stored.users.are_in_force &&
      replayed.users_.roles_of_user == stored.users.roles_of_user;
  Admission admission;
  if (!began_without_users) {
    admission = Admission(StoredRules{.users = stored.users, .alarms = {}});
    if (changes > 0 || !has_all_entries) admission.users_are_ = UsersAre::kLater;
    if (switches > 0 || !has_all_entries) admission.is_auth_enabled_ = Fact::Unknown();
    if (has_all_entries) admission.switches_left_ = switches;
  }
  admission.RewindAlarms(alarm_changes, stored.alarms);
  return admission;
}

void Admission::CatchUpWith(const StoredRules& stored) {
  Admission caught_up(stored);
  caught_up.no_space_.is_in_doubt = caught_up.no_space_.is_in_doubt || no_space_.is_in_doubt;
  caught_up.corrupt_.is_in_doubt = caught_up.corrupt_.is_in_doubt || corrupt_.is_in_doubt;
  caught_up.lease_users_ = std::move(lease_users_);
  *this = std::move(caught_up);
}

// Sets the alarms as they were before `changes`, which led to the `stored` ones.
void Admission::RewindAlarms(std::span<const AlarmRequest> changes, std::span<const Alarm> stored) {
  using Key = std::pair<AlarmType, std::uint64_t>;
  std::map<Key, bool> is_set_in_the_end;
  for (const AlarmRequest& change : changes) {
    const Alarm& alarm = change.alarm;
    const bool is_first =
        is_set_in_the_end.insert_or_assign({alarm.type, alarm.member_id}, change.activate).second;
    // etcd also logs a request to clear an alarm that is not set.
    if (is_first && change.deactivate) {
      StateOf(alarm.type).members.insert(alarm.member_id);
      StateOf(alarm.type).is_in_doubt = true;
    }
  }
  for (const Alarm& alarm : stored) {
    if (is_set_in_the_end.contains({alarm.type, alarm.member_id})) continue;
    FollowAlarm({.activate = true, .alarm = alarm});
  }
  // A repair clears alarms in the database, and the WAL does not show when.
  for (const auto& [key, is_set] : is_set_in_the_end) {
    if (is_set && !compat::Contains(stored, Alarm{key.second, key.first})) {
      StateOf(key.first).is_ever_in_doubt = true;
    }
  }
}

// A put counts in both branches of a transaction, whatever it compares. A put in a nested
// transaction counts only since etcd 3.5.33, 3.6.14 and 3.7.1.
Fact Admission::HasSpaceFor(const KeyRequest& request) const {
  const Fact is_full = no_space_.is_enforced();
  if (is_full.is_no()) return Fact::Yes();
  const Operation& operation = request.operation;
  if (request.kind == RequestKind::kLeaseGrant || IsPutOperation(operation) ||
      std::ranges::any_of(operation.success, IsPutOperation) ||
      std::ranges::any_of(operation.failure, IsPutOperation)) {
    return is_full.is_yes() ? Fact::No() : Fact::Unknown();
  }
  const bool has_nested_put = AnyWrite(request, IsPutOperation);
  return has_nested_put ? Fact::Unknown() : Fact::Yes();
}

Fact Admission::Admits(const KeyRequest& request) const {
  const Fact is_corrupt = corrupt_.is_enforced();
  const Fact has_space = HasSpaceFor(request);
  const Fact is_permitted = Permits(request);
  if (is_corrupt.is_yes() || has_space.is_no() || is_permitted.is_no()) return Fact::No();
  const bool is_certain = is_corrupt.is_no() && has_space.is_yes() && is_permitted.is_yes();
  return is_certain ? Fact::Yes() : Fact::Unknown();
}

Fact Admission::Permits(const KeyRequest& request) const {
  if (is_auth_enabled_.is_no() || !request.MayWrite()) return Fact::Yes();
  const Fact is_permitted = UsersPermit(request);
  // From the moment that an alarm is set, etcd 3.4 and 3.5 check no permissions until they restart.
  const bool is_checked = is_auth_enabled_.is_yes() && !has_alarm();
  return is_permitted.is_no() && !is_checked ? Fact::Unknown() : is_permitted;
}

// A request names the revision of the users that its sender logged in with.
bool Admission::KnowsUsersOf(const KeyRequest& request) const {
  return users_are_ != UsersAre::kUnknown && request.users_revision == users_.revision;
}

Fact Admission::UsersPermit(const KeyRequest& request) const {
  const bool is_outdated =
      users_are_ == UsersAre::kCurrent && request.users_revision < users_.revision;
  if (request.users_revision == 0 || is_outdated) {
    // Anyone may revoke a lease that has no keys.
    return request.kind == RequestKind::kLeaseRevoke ? Fact::Unknown() : Fact::No();
  }
  if (!KnowsUsersOf(request)) return Fact::Unknown();
  const Fact is_permitted = users_.Permit(request);
  if (!is_permitted.is_yes() || users_.administrators.contains(request.user)) return is_permitted;
  return UsesOnlyOwnLeases(request) ? Fact::Yes() : Fact::Unknown();
}

// To use or revoke a lease, the sender must be allowed to write all keys that are attached to it.
bool Admission::UsesOnlyOwnLeases(const KeyRequest& request) const {
  const auto is_own = [&](std::uint64_t lease) {
    const auto found = lease_users_.find(lease);
    return found != lease_users_.end() && (!found->second || *found->second == request.user);
  };
  if (request.kind == RequestKind::kLeaseRevoke && !is_own(request.lease)) return false;
  return !AnyWrite(request,
                   [&](const Operation& it) { return it.lease != 0 && !is_own(it.lease); });
}

void Admission::Follow(const KeyRequest& request) {
  if (users_are_ == UsersAre::kCurrent && request.users_revision > users_.revision) {
    // The sender has seen a change that we have not.
    users_are_ = UsersAre::kUnknown;
    if (is_auth_enabled_.is_no()) is_auth_enabled_ = Fact::Unknown();
  }
  if (request.alarm) FollowAlarm(*request.alarm);
  if (ChangesUsers(request.auth_field)) FollowUsers(request);
  if (may_check_permissions()) FollowLeases(request);
}

// An alarm holds until it is cleared for all members. Until they restart, etcd 3.4 and 3.5 enforce
// only the type that was set last, and none after either type has been cleared.
void Admission::FollowAlarm(const AlarmRequest& request) {
  if (!IsAlarmChange(request)) return;
  AlarmState& state = StateOf(request.alarm.type);
  AlarmState& other = &state == &corrupt_ ? no_space_ : corrupt_;
  const bool was_set = !state.members.empty();
  if (request.activate) {
    state.members.insert(request.alarm.member_id);
  } else {
    state.members.erase(request.alarm.member_id);
  }
  const bool is_set = !state.members.empty();
  // CORRUPT rejects everything that NOSPACE does.
  const bool overrides_other = was_set != is_set && !(is_set && &state == &corrupt_);
  if (overrides_other && !other.members.empty()) other.is_in_doubt = true;
  if (!is_set) state.is_in_doubt = false;
}

Fact Admission::MayChangeUsers(const KeyRequest& request) const {
  if (is_auth_enabled_.is_no() || request.user == "root") return Fact::Yes();
  const bool is_known = users_are_ == UsersAre::kCurrent;
  if (is_known && users_.administrators.contains(request.user)) return Fact::Yes();
  const bool is_checked = is_auth_enabled_.is_yes() && !has_alarm();
  return is_checked && (is_known || request.user.empty()) ? Fact::No() : Fact::Unknown();
}

void Admission::FollowUsers(const KeyRequest& request) {
  const Fact is_allowed = MayChangeUsers(request);
  if (!is_allowed.is_no()) {
    lease_users_.clear();
    if (users_are_ == UsersAre::kCurrent) {
      if (is_allowed.is_yes() && users_.Change(request)) {
        is_auth_enabled_ = Fact::Observed(users_.are_in_force);
        return;
      }
      users_are_ = UsersAre::kUnknown;
    }
    if (request.auth_field == kAuthDisableField) {
      is_auth_enabled_ = is_allowed.is_yes() ? Fact::No() : Fact::Unknown();
    } else if (request.auth_field == kAuthEnableField && is_auth_enabled_.is_no()) {
      is_auth_enabled_ = Fact::Unknown();
    }
  }
  if (SwitchesAuth(request) && switches_left_ > 0U && --*switches_left_ == 0) {
    is_auth_enabled_ = Fact::Observed(users_.are_in_force);
  }
}

void Admission::FollowLeases(const KeyRequest& request) {
  if (request.kind == RequestKind::kLeaseGrant) lease_users_.try_emplace(request.lease);
  if (lease_users_.empty() || !request.MayWrite() || Permits(request).is_no()) return;
  if (request.kind == RequestKind::kLeaseRevoke) lease_users_.erase(request.lease);
  ForEachWrite(request, [&](const Operation& write) {
    const auto found = lease_users_.find(write.lease);
    if (found == lease_users_.end()) return;
    if (!found->second) found->second = std::string(request.user);
    if (*found->second != request.user) lease_users_.erase(found);
  });
}

}  // namespace rescue::etcd
