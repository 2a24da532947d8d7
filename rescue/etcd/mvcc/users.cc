#include "rescue/etcd/mvcc/users.h"

#include "rescue/common/base/proto.h"

namespace rescue::etcd {
namespace {

constexpr std::string_view kRootName = "root";  // the name of a user and of a role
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
  if (!is_complete) return Fact::Unknown();
  if (request.kind == RequestKind::kLeaseRevoke) return Fact::Yes();
  const PermissionCheck check(*this, request.user);
  if (check.Allows(request.operation, /*is_strict=*/true)) return Fact::Yes();
  return check.Allows(request.operation, /*is_strict=*/false) ? Fact::Unknown() : Fact::No();
}

// Every request has the name of its user or role in field 1. Field 2 is a role, a permission or the
// key of a permission, and field 3 the end of that permission's range.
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
  std::string name;
  std::string second;
  std::string third;
  if (!ReadMessage(request.auth_message, "user", Field{1, name}, Field{2, second},
                   Field{3, third})) {
    return false;
  }
  std::optional permission = Permission{.key = second, .range_end = third};
  if (field == kRoleGrantPermissionField) {
    permission = DecodePermission(AsBytes(second));
    if (!permission || !HasValidRange(*permission)) return false;
  }
  const bool has_changed = field < kRoleAddField ? ChangeUser(*this, field, name, second)
                                                 : ChangeRole(*this, field, name, *permission);
  if (has_changed) ++revision;
  administrators.clear();
  for (const auto& [user, roles] : roles_of_user) {
    if (roles.contains(std::string(kRootName))) administrators.insert(user);
  }
  return true;
}

// authpb.User{name = 1, password = 2, roles = 3}.
bool Users::AddStoredUser(std::string_view name, ByteView record) {
  std::vector<std::string> roles;
  if (!ReadMessage(record, "user", Field{3, roles})) return false;
  if (compat::Contains(roles, kRootName)) administrators.emplace(name);
  roles_of_user[std::string(name)] = {roles.begin(), roles.end()};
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
