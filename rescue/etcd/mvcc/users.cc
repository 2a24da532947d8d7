#include "rescue/etcd/mvcc/users.h"

#include "rescue/common/base/proto.h"

namespace rescue::etcd {
namespace {

constexpr std::string_view kOpenEnd("\0", 1);

// authpb.Permission{permType = 1, key = 2, range_end = 3}.
std::optional<Permission> DecodePermission(ByteView message) {
  Permission permission;
  const Status read = ReadMessage(message, "permission", Field{1, permission.type},
                                  Field{2, permission.key}, Field{3, permission.range_end});
  return read ? std::optional(permission) : std::nullopt;
}

// The permissions of one user.
class PermissionCheck {
 public:
  PermissionCheck(const Users& users, std::string_view user) {
    const auto roles = users.roles_of_user.find(user);
    if (roles == users.roles_of_user.end()) return;
    for (const std::string& name : roles->second) {
      const auto role = users.permissions_of_role.find(name);
      if (role == users.permissions_of_role.end()) continue;
      for (const Permission& permission : role->second) permissions_.push_back(&permission);
    }
  }

  // etcd checks both branches of a transaction. Older patch releases check neither nested
  // transactions nor the prev_kv of a put in a transaction; `is_strict` selects the newer rules.
  bool Allows(const Operation& operation, bool is_strict, int depth = 0) const {
    const bool may_read = Covers(Permission::Type::kRead, operation.key, operation.range_end);
    if (operation.kind == Operation::Kind::kRange) return may_read;
    if (operation.kind != Operation::Kind::kTransaction) {
      const bool checks_read = is_strict || depth == 0 || operation.kind != Operation::Kind::kPut;
      return Covers(Permission::Type::kWrite, operation.key, operation.range_end) &&
             (may_read || !operation.returns_previous || !checks_read);
    }
    if (depth > 0 && !is_strict) return true;
    const auto may_compare = [&](const Condition& comparison) {
      return Covers(Permission::Type::kRead, comparison.key, comparison.range_end);
    };
    const auto is_allowed = [&](const Operation& inner) {
      return Allows(inner, is_strict, depth + 1);
    };
    return std::ranges::all_of(operation.comparisons, may_compare) &&
           std::ranges::all_of(operation.success, is_allowed) &&
           std::ranges::all_of(operation.failure, is_allowed);
  }

 private:
  // Several adjacent permissions may cover a range together.
  bool Covers(Permission::Type type, std::string_view key, std::string_view range_end) const {
    std::string next(key);
    while (true) {
      const auto found = std::ranges::find_if(permissions_, [&](const Permission* it) {
        return (it->type == type || it->type == Permission::Type::kReadWrite) &&
               IsInRange(it->key, it->range_end, next);
      });
      if (found == permissions_.end()) return false;
      const Permission& covering = **found;
      if (range_end.empty() || covering.range_end == kOpenEnd) return true;
      next = covering.range_end.empty() ? covering.key + '\0' : covering.range_end;
      if (range_end != kOpenEnd && next >= range_end) return true;
    }
  }

  std::vector<const Permission*> permissions_;
};

// Each of the following functions returns whether etcd made a change, which takes a revision.

bool GrantPermission(std::vector<Permission>& permissions, const Permission& granted) {
  const auto first = std::ranges::lower_bound(permissions, granted.key, {}, &Permission::key);
  if (first != permissions.end() && first->key == granted.key &&
      first->range_end == granted.range_end) {
    first->type = granted.type;
  } else {
    permissions.insert(std::ranges::upper_bound(permissions, granted.key, {}, &Permission::key),
                       granted);
  }
  return true;
}

bool ChangeUser(Users& users, std::uint32_t field, const std::string& name,
                const std::string& role) {
  if (field == kUserAddField) return !name.empty() && users.roles_of_user.try_emplace(name).second;
  const auto user = users.roles_of_user.find(name);
  if (user == users.roles_of_user.end()) return false;
  const bool is_protected = users.are_in_force && name == kRootName;
  switch (field) {
    case kUserDeleteField:
      return !is_protected && users.roles_of_user.erase(name) > 0;
    case kUserGrantRoleField:
      return (role == kRootName || users.permissions_of_role.contains(role)) &&
             user->second.insert(role).second;
    case kUserRevokeRoleField:
      return !(is_protected && role == kRootName) && user->second.erase(role) > 0;
    default:
      return true;  // a new password
  }
}

bool ChangeRole(Users& users, std::uint32_t field, const std::string& name,
                const Permission& permission) {
  if (field == kRoleAddField) {
    return !name.empty() && users.permissions_of_role.try_emplace(name).second;
  }
  const auto role = users.permissions_of_role.find(name);
  if (role == users.permissions_of_role.end()) return false;
  if (field == kRoleGrantPermissionField) return GrantPermission(role->second, permission);
  if (field == kRoleRevokePermissionField) {
    return std::erase_if(role->second, [&](const Permission& it) {
             return it.key == permission.key && it.range_end == permission.range_end;
           }) > 0;
  }
  if (users.are_in_force && name == kRootName) return false;
  users.permissions_of_role.erase(role);
  for (auto& [user, roles] : users.roles_of_user) roles.erase(name);
  return true;
}

// Only newer patch releases refuse to grant any other range.
bool HasValidRange(const Permission& permission) {
  return !permission.key.empty() &&
         (permission.range_end.empty() || permission.range_end == kOpenEnd ||
          permission.key < permission.range_end);
}

// Every request has the name of its user or role in field 1. Field 2 is a role, a permission or the
// key of a permission, and field 3 the end of that permission's range.
struct UserChange {
  std::string name;
  std::string role;
  Permission permission;
};

std::optional<UserChange> DecodeUserChange(const KeyRequest& request) {
  UserChange change;
  if (!ReadMessage(request.auth_message, "user", Field{1, change.name}, Field{2, change.role},
                   Field{3, change.permission.range_end})) {
    return std::nullopt;
  }
  change.permission.key = change.role;
  if (request.auth_field != kRoleGrantPermissionField) return change;
  const auto granted = DecodePermission(AsBytes(change.role));
  if (!granted || !HasValidRange(*granted)) return std::nullopt;
  change.permission = *granted;
  return change;
}

// Returns whether that has changed the users.
bool ApplyUserChange(Users& users, std::uint32_t field, const UserChange& change) {
  const bool has_changed = field < kRoleAddField
                               ? ChangeUser(users, field, change.name, change.role)
                               : ChangeRole(users, field, change.name, change.permission);
  if (field == kUserDeleteField) users.without_roles.erase(change.name);
  users.administrators.clear();
  for (const auto& [user, roles] : users.roles_of_user) {
    if (roles.contains(std::string(kRootName))) users.administrators.insert(user);
  }
  return has_changed;
}

// Each of these requests takes back the other one of its pair. A new password is its own opposite.
std::uint32_t OppositeOf(std::uint32_t field) {
  constexpr std::pair<std::uint32_t, std::uint32_t> kPairs[] = {
      {kUserAddField, kUserDeleteField},
      {kUserGrantRoleField, kUserRevokeRoleField},
      {kRoleAddField, kRoleDeleteField},
      {kRoleGrantPermissionField, kRoleRevokePermissionField}};
  for (const auto& [adds, removes] : kPairs) {
    if (field == adds || field == removes) return adds + removes - field;
  }
  return field;
}

// Returns true if the request would change these users, in every release of etcd, and whether or
// not authentication is enabled.
bool WouldChange(const Users& users, std::uint32_t field, const UserChange& change) {
  constexpr std::size_t kLongestPassword = 72;  // for bcrypt; it is field 2, like a role
  const auto user = users.roles_of_user.find(change.name);
  const bool has_user = user != users.roles_of_user.end();
  const auto role = users.permissions_of_role.find(change.name);
  const bool has_role = role != users.permissions_of_role.end();
  const auto has_same_range = [&](const Permission& it) {
    return it.key == change.permission.key && it.range_end == change.permission.range_end;
  };
  if (change.name.empty() || change.name == kRootName) return false;
  switch (field) {
    case kUserAddField:
      return !has_user && change.role.size() <= kLongestPassword;
    case kUserDeleteField:
      return has_user;
    case kUserGrantRoleField:
      return has_user && !user->second.contains(change.role) &&
             (change.role == kRootName || users.permissions_of_role.contains(change.role));
    case kUserRevokeRoleField:
      return has_user && user->second.contains(change.role);
    case kRoleAddField:
      return !has_role;
    case kRoleDeleteField:
      return has_role;
    case kRoleGrantPermissionField:
      return has_role && !compat::Contains(role->second, change.permission);
    case kRoleRevokePermissionField:
      return has_role && std::ranges::any_of(role->second, has_same_range);
    default:
      return false;
  }
}

// The requests that came after some other one.
class LaterChanges {
 public:
  void Add(const KeyRequest& request) {
    const auto change = DecodeUserChange(request);
    if (!change) return;
    changes_.emplace(request.auth_field, change->name, "");
    changes_.emplace(request.auth_field, change->name, change->permission.key);
  }

  // Returns true if one of them may have reverted that request, or if it may have failed for
  // lack of a user or a role that one of them adds.
  bool MayInterfereWith(std::uint32_t field, const UserChange& change) const {
    const auto has = [&](std::uint32_t kind, const std::string& name, const std::string& part) {
      return changes_.contains({kind, name, part});
    };
    const std::string& part = change.permission.key;  // a role, or the key of a permission
    if (field == kUserGrantRoleField &&
        (has(kUserAddField, change.name, "") || has(kRoleAddField, part, "") ||
         has(kRoleDeleteField, part, ""))) {
      return true;
    }
    if (field == kRoleGrantPermissionField &&
        (has(kRoleAddField, change.name, "") || has(field, change.name, part))) {
      return true;
    }
    return has(OppositeOf(field), change.name, field == kUserAddField ? "" : part);
  }

 private:
  std::set<std::tuple<std::uint32_t, std::string, std::string>> changes_;  // field, name, part
};

}  // namespace

bool ChangesUsers(std::uint32_t field) {
  constexpr std::uint32_t kFields[] = {kAuthEnableField,
                                       kAuthDisableField,
                                       kUserAddField,
                                       kUserDeleteField,
                                       kUserChangePasswordField,
                                       kUserGrantRoleField,
                                       kUserRevokeRoleField,
                                       kRoleAddField,
                                       kRoleDeleteField,
                                       kRoleGrantPermissionField,
                                       kRoleRevokePermissionField};
  return compat::Contains(kFields, field);
}

Fact Users::Permit(const KeyRequest& request) const {
  if (administrators.contains(request.user)) return Fact::Yes();
  if (!is_complete || without_roles.contains(request.user)) return Fact::Unknown();
  if (request.kind == RequestKind::kLeaseRevoke) return Fact::Yes();
  const PermissionCheck check(*this, request.user);
  if (check.Allows(request.operation, /*is_strict=*/true)) return Fact::Yes();
  return check.Allows(request.operation, /*is_strict=*/false) ? Fact::Unknown() : Fact::No();
}

bool Users::Change(const KeyRequest& request) {
  const std::uint32_t field = request.auth_field;
  if (field == kAuthEnableField) {
    are_in_force = are_in_force || administrators.contains(kRootName);
    return true;
  }
  if (field == kAuthDisableField) {
    if (std::exchange(are_in_force, false)) ++revision;
    return true;
  }
  const auto change = DecodeUserChange(request);
  if (change && ApplyUserChange(*this, field, *change)) ++revision;
  return change.has_value();
}

// While authentication is enabled, a request names the revision of the users that its sender had
// seen, which shows whether it has changed them.
bool Users::Undo(const KeyRequest& request) {
  const std::uint32_t field = request.auth_field;
  const std::uint64_t seen = request.users_revision;
  if (field == kAuthEnableField) {
    if (seen == 0) are_in_force = false;
    return seen == 0;
  }
  if (seen >= revision || (seen == 0 && are_in_force)) return true;
  if (field == kAuthDisableField) {
    if (seen != 0 && !std::exchange(are_in_force, true)) --revision;
    return seen == 0 || seen == revision;
  }
  const auto change = DecodeUserChange(request);
  if (!change) return false;
  if (!ApplyUserChange(*this, OppositeOf(field), *change)) return !are_in_force;
  --revision;
  if (field == kUserDeleteField) without_roles.insert(change->name);
  // A request does not say which permissions it has replaced or removed.
  const bool is_exact = seen == revision && field <= kRoleAddField;
  return is_exact || (!are_in_force && field != kRoleDeleteField);
}

// Repeating an accepted request changes nothing, unless a later request has interfered with it.
bool Users::LackEffectOf(std::span<const KeyRequest> applied,
                         std::span<const KeyRequest> later) const {
  if (!is_complete) return false;
  LaterChanges since;
  bool accepts_anyone = !are_in_force;
  const auto note = [&](const KeyRequest& request) {
    if (request.auth_field < kUserAddField) accepts_anyone = false;
    // Whatever was sent at the current revision has not changed them.
    if (request.users_revision < revision) since.Add(request);
  };
  std::ranges::for_each(later, note);
  for (const KeyRequest& request : applied | std::views::reverse) {
    const bool was_accepted = accepts_anyone || request.user == kRootName;
    const auto change = DecodeUserChange(request);
    if (was_accepted && change && !since.MayInterfereWith(request.auth_field, *change) &&
        WouldChange(*this, request.auth_field, *change)) {
      return true;
    }
    note(request);
  }
  return false;
}

// authpb.User{name = 1, password = 2, roles = 3}.
bool Users::AddStoredUser(std::string_view name, ByteView record) {
  std::vector<std::string> roles;
  std::string_view own_name;
  if (!ReadMessage(record, "user", Field{1, own_name}, Field{3, roles})) return false;
  roles_of_user[std::string(name)] = {roles.begin(), roles.end()};
  // etcd finds a user's permissions by the name in the record.
  if (own_name != name) return false;
  if (compat::Contains(roles, kRootName)) administrators.emplace(name);
  return true;
}

// authpb.Role{name = 1, keyPermission = 2}.
bool Users::AddStoredRole(std::string_view name, ByteView record) {
  std::vector<std::string> encoded;
  if (!ReadMessage(record, "role", Field{2, encoded})) return false;
  std::vector<Permission>& permissions = permissions_of_role[std::string(name)];
  for (const std::string& message : encoded) {
    auto permission = DecodePermission(AsBytes(message));
    if (!permission) return false;
    permissions.push_back(*std::move(permission));
  }
  std::ranges::stable_sort(permissions, {}, &Permission::key);
  return true;
}

}  // namespace rescue::etcd
