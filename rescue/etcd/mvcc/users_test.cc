#include "rescue/etcd/mvcc/users.h"

#include <catch2/catch_test_macros.hpp>
#include <deque>
#include <random>

#include "rescue/common/base/proto.h"

namespace rescue::etcd::users_test {
namespace {

// The requests of root about a few users and roles, many of which fail.
class RandomRequests {
 public:
  explicit RandomRequests(unsigned seed) : random_(seed) { users_.are_in_force = true; }

  // Returns the users from before the request.
  Users SendOne() {
    constexpr std::uint32_t kFields[] = {
        kUserAddField, kUserDeleteField, kUserGrantRoleField,       kUserRevokeRoleField,
        kRoleAddField, kRoleDeleteField, kRoleGrantPermissionField, kRoleRevokePermissionField};
    KeyRequest& request = requests_.emplace_back();
    request.auth_field = kFields[random_() % std::size(kFields)];
    request.auth_message = AsBytes(messages_.emplace_back(DrawMessage(request.auth_field)));
    request.user = kRootName;
    request.users_revision = users_.revision;
    Users before = users_;
    REQUIRE(users_.Change(request));
    return before;
  }

  const Users& users() const { return users_; }
  std::span<const KeyRequest> requests() const { return requests_; }

 private:
  std::string DrawName() { return random_() % 2 == 0 ? "a" : "b"; }

  std::string DrawMessage(std::uint32_t field) {
    std::string message;
    ProtoWriter writer(message);
    writer.add_bytes(1, DrawName());
    if (field == kRoleGrantPermissionField) {
      ProtoWriter permission(writer, 2);
      permission.add_uint64(1, random_() % 3);
      permission.add_bytes(2, DrawName());
    } else if (field != kUserDeleteField && field != kRoleAddField && field != kRoleDeleteField) {
      writer.add_bytes(2, DrawName());
    }
    return message;
  }

  std::mt19937 random_;
  Users users_ = Users::OfNewCluster();
  std::deque<std::string> messages_;
  std::vector<KeyRequest> requests_;
};

TEST_CASE("UsersLackAnEffectOnlyIfTheirPageIsStale") {
  for (unsigned seed = 0; seed < 50; ++seed) {
    RandomRequests history(seed);
    std::optional<Users> stale;  // from before the last change
    for (std::size_t count = 1; count <= 40; ++count) {
      CAPTURE(seed, count);
      if (Users before = history.SendOne(); before != history.users()) stale = std::move(before);
      const auto requests = history.requests();
      // etcd 3.4 may have stored changes beyond its consistent index.
      for (const std::size_t applied : {count, count / 2}) {
        REQUIRE_FALSE(
            history.users().LackEffectOf(requests.first(applied), requests.subspan(applied)));
      }
      if (!stale || stale->revision + 1 != history.users().revision) continue;
      Users stored = *stale;
      stored.revision = history.users().revision;  // It is in another page.
      const bool has_changed = stored != history.users();
      REQUIRE(stored.LackEffectOf(requests, {}) == has_changed);
    }
  }
}

}  // namespace
}  // namespace rescue::etcd::users_test
