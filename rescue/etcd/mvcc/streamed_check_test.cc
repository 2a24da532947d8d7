#include "rescue/etcd/mvcc/streamed_check.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/mvcc/history_testing.h"

namespace rescue::etcd {
namespace {

Status CheckInPieces(ByteView bytes, std::size_t piece) {
  return CheckStreamedDatabase([&]() -> Result<ByteView> {
    if (bytes.empty()) return Fail(ErrorKind::kOther, "ended", "the stream has ended");
    const ByteView next = bytes.first(std::min(piece, bytes.size()));
    bytes = bytes.subspan(next.size());
    return next;
  });
}

bolt::testing::TestFile BackendWithLargeValues() {
  testing::History history;
  for (std::size_t i = 0; i < 300; ++i)
    history.Put(fmt::format("key-{}", i % 40), std::string(i % 100 == 50 ? 1500 * kKiB : 60, 'v'));
  return testing::MakeBackend(history);
}

TEST_CASE("AnIntactDatabasePassesInPiecesOfAnySize") {
  const auto backend = BackendWithLargeValues();
  for (const std::size_t piece : {1000U, 4096U, 32768U, 1U << 30})
    CHECK(CheckInPieces(backend.bytes(), piece));
}

TEST_CASE("EveryZeroedPageAndEveryWildOffsetIsFoundInAStream") {
  testing::History history;
  for (std::size_t i = 0; i < 100; ++i) history.Put(fmt::format("key-{}", i), "value");
  const auto intact = testing::MakeBackend(history, {.scheduled = 2, .finished = 2});
  for (std::uint64_t page = 2; page < intact.pages(); ++page) {
    CAPTURE(page);
    auto zeroed = intact;
    std::fill_n(zeroed.Page(page), zeroed.page_size(), std::byte{0});
    auto flipped = intact;
    flipped.Page(page)[23] = std::byte{0x10};
    for (const auto* backend : {&zeroed, &flipped}) {
      const Status checked = CheckInPieces(backend->bytes(), 32768);
      CHECK((!checked && checked.error().kind == ErrorKind::kDataDamaged));
    }
  }
}

TEST_CASE("AStreamThatEndsEarlyProvesNoCorruption") {
  const auto backend = BackendWithLargeValues();
  for (const std::size_t size : {0U, 30U, 8192U, 2U << 20})
    CHECK(CheckInPieces(ByteView(backend.bytes()).first(size), 4096).error().code == "ended");
}

}  // namespace
}  // namespace rescue::etcd
