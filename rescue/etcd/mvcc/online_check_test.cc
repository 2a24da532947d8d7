#include "rescue/etcd/mvcc/online_check.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/bolt/database.h"
#include "rescue/etcd/inspect/findings.h"
#include "tests/support/fixtures.h"

namespace rescue::etcd {
namespace {

constexpr std::uint64_t kPageBytes = 4096;

TEST_CASE("OnlyDamageThatIsThereIsSaid") {
  const rescue::testing::Unpacked survivor;
  const auto look = [&] { return FindDamage(*survivor.Files(), kBackendPath).value(); };
  CHECK(look().empty());
  const auto before = rescue::testing::ReadFileBytes(survivor.backend());
  const auto file = rescue::testing::MemoryFile(before);
  const std::uint64_t root =
      bolt::Database::Open(*file).value().FindBucket(AsBytes(kKeyBucket)).value()->root_page();
  // The page that all keys hang on, and a letter in it.
  for (const std::uint64_t length : {kPageBytes, std::uint64_t{12}}) {
    auto damaged = before;
    std::ranges::fill(std::span(damaged).subspan(root * kPageBytes, length), std::byte{0x5a});
    rescue::testing::WriteFileBytes(survivor.backend(), damaged);
    CHECK(look().contains(fmt::format("page {}", root)));
  }
}

}  // namespace
}  // namespace rescue::etcd
