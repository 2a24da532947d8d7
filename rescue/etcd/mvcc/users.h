// etcd's users, roles and permissions at one moment, and what they allow.
//
// Sources: auth/store.go, auth/range_perm_cache.go and apply_auth.go (etcd 3.4 to 3.7).
#pragma once

#include "rescue/common/base/fact.h"
#include "rescue/etcd/mvcc/key_request.h"

namespace rescue::etcd {

// The fields of InternalRaftRequest that change users or roles.
enum AuthField : std::uint32_t {
  kAuthDisableField = 1011,
  kUserAddField = 1100,
  kUserDeleteField = 1101,
  kUserChangePasswordField = 1103,
  kUserGrantRoleField = 1104,
  kUserRevokeRoleField = 1105,
  kRoleAddField = 1200,
  kRoleDeleteField = 1201,
  kRoleGrantPermissionField = 1203,
  kRoleRevokePermissionField = 1204,
};

// Returns false for a login or a query, and for a field that is not about authentication.
bool ChangesUsers(std::uint32_t field);

struct Permission {
  enum class Type { kRead, kWrite, kReadWrite };
  Type type = Type::kRead;
  std::string key;
  std::string range_end;  // as in Operation
  bool operator==(const Permission&) const = default;
};

struct Users {
  bool are_in_force = false;   // authentication is enabled
  std::uint64_t revision = 0;  // etcd starts at 1, and adds 1 for each change
  std::set<std::string, std::less<>> administrators;
  std::map<std::string, std::set<std::string>, std::less<>> roles_of_user = {};
  std::map<std::string, std::vector<Permission>, std::less<>> permissions_of_role = {};
  bool is_complete = false;  // the two maps have every user and role

  bool operator==(const Users&) const = default;

  static Users OfNewCluster() { return {.revision = 1, .administrators = {}, .is_complete = true}; }

  // Returns whether an administrator sent the request while exactly these users existed.
  bool SurelyAllow(const KeyRequest& request) const {
    return are_in_force && request.users_revision == revision &&
           administrators.contains(request.user);
  }

  // Returns whether the sender's roles cover the keys that the request names. It is unknown where
  // only newer patch releases check. The keys of leases are not considered.
  Fact Permit(const KeyRequest& request) const;

  // Carries out an administrator's request. Returns false if its effect cannot be determined.
  bool Change(const KeyRequest& request);

  // These add a record of the buckets authUsers and authRoles, or return false if it is corrupt.
  bool AddStoredUser(std::string_view name, ByteView record);
  bool AddStoredRole(std::string_view name, ByteView record);
};

}  // namespace rescue::etcd
