#include "rescue/common/base/mount.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/statvfs.h>

#include <catch2/catch_test_macros.hpp>
#include <filesystem>

#include "rescue/common/base/mount_table.h"
#include "tests/support/fixtures.h"
#include "tests/support/skip.h"

namespace rescue {
namespace {

// Keeps the test's mounts away from the machine, even if the test fails.
void EnterPrivateMountNamespace() {
  if (::unshare(CLONE_NEWNS) != 0 ||
      ::mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) != 0) {
    testing::SkipForLackOfPrivileges("mounts are not permitted here");
  }
}

bool IsListedAsMounted(const std::string& target) {
  return compat::Contains(MountsIn("/proc/self/mountinfo"), target, &MountEntry::target);
}

TEST_CASE("MountsAndUnmountsAtAPathWithASpace") {
  EnterPrivateMountNamespace();
  const testing::TemporaryDirectory directory;
  const std::string target = std::filesystem::canonical(directory.path()) / "etcd data";
  std::filesystem::create_directory(target);
  CHECK(MountAt({"none", "no-such-type", ""}, target) == std::unexpected(ENODEV));
  CHECK(MountAt({"/dev/null", "ext4", "ro"}, target) == std::unexpected(ENOTBLK));
  REQUIRE(MountAt({"none", "tmpfs", "ro,nosuid,nodev,noexec,noatime,"}, target));
  CHECK(IsListedAsMounted(target));
  struct statvfs status{};
  REQUIRE(::statvfs(target.c_str(), &status) == 0);
  constexpr unsigned long kFlags = ST_RDONLY | ST_NOSUID | ST_NODEV | ST_NOEXEC | ST_NOATIME;
  CHECK((status.f_flag & kFlags) == kFlags);
  {
    const UniqueFd holder(::open(target.c_str(), O_RDONLY | O_CLOEXEC));
    CHECK(UnmountAt(target) == std::unexpected(EBUSY));
  }
  std::filesystem::create_symlink(target, directory.path() / "link");
  CHECK(UnmountAt(directory.path() / "link") == std::unexpected(EINVAL));
  CHECK(UnmountAt(target));
  CHECK_FALSE(IsListedAsMounted(target));
  CHECK(UnmountAt(target) == std::unexpected(EINVAL));
}

TEST_CASE("ADetachedMountIsUsableAndLeavesNoMountPoint") {
  EnterPrivateMountNamespace();
  REQUIRE(MountAt({"none", "tmpfs", ""}, "/run"));
  const auto before = MountsIn("/proc/self/mountinfo");
  const auto root = MountDetached({"none", "tmpfs", "rw,nosymfollow"});
  REQUIRE(root);
  CHECK(std::filesystem::create_directory(fmt::format("/proc/self/fd/{}/made", root->get())));
  CHECK_FALSE(MountDetached({"none", "no-such-type", ""}));
  CHECK(MountsIn("/proc/self/mountinfo") == before);
  CHECK(std::filesystem::is_empty("/run"));
  CHECK(UnmountAt("/run"));
}

}  // namespace
}  // namespace rescue
