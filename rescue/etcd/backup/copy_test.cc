// A copy and its digests are the same whoever copies: the kernel, or reading and writing.
#include "rescue/etcd/backup/copy.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/common/base/real_file_system.h"
#include "rescue/etcd/backup/snapshot_file.h"
#include "rescue/etcd/mvcc/keyspace.h"
#include "tests/support/fixtures.h"
#include "tests/support/memory_file_system.h"

namespace rescue::backup {
namespace {

constexpr std::uint64_t kMiBytes = 1 << 20;

Bytes Content(std::uint64_t size) {
  Bytes bytes(size);
  std::uint64_t state = size + 1;
  for (auto& byte : bytes) {
    state = state * 6364136223846793005U + 1442695040888963407U;
    byte = static_cast<std::byte>(state >> 56);
  }
  return bytes;
}

struct Folder {
  rescue::testing::TemporaryDirectory directory;
  std::unique_ptr<RealFileSystem> files = RealFileSystem::OpenRoot(directory.path()).value();

  void Add(const std::string& name, ByteView bytes) const {
    rescue::testing::WriteFileBytes(directory.path() / name, bytes);
  }
};

void CheckDigests(const Digested& copied, ByteView content) {
  CHECK(copied.size == content.size());
  if (!etcd::HasSnapshotTrailer(content.size())) {
    CHECK(copied.without_last != copied.last);
    return;
  }
  CHECK(copied.without_last == Sha256(content.first(content.size() - kSha256Size)));
  CHECK(ToBytes(copied.last) == ToBytes(content.last(kSha256Size)));
}

TEST_CASE("CopiesOfEverySizeAreWholeAndHaveTheirDigests") {
  for (const std::uint64_t size :
       {std::uint64_t{0}, std::uint64_t{1}, std::uint64_t{31}, std::uint64_t{32}, std::uint64_t{33},
        std::uint64_t{4096}, std::uint64_t{4096 + 32}, 4 * kMiBytes, 4 * kMiBytes + 5,
        4 * kMiBytes + 32, 9 * kMiBytes + 32}) {
    INFO(size);
    const Bytes content = Content(size);
    const Folder folder;
    folder.Add("source", content);
    folder.Add("copy", {});
    const auto source = folder.files->Open("source").value();
    std::uint64_t told = 0;
    const auto copied =
        CopyFileHashed(*source, *folder.files, "copy", [&](std::uint64_t done) { told = done; });
    REQUIRE(copied);
    CheckDigests(*copied, content);
    CHECK(rescue::testing::ReadFileBytes(folder.directory.path() / "copy") == content);
    CHECK(told == size);
    // Where no kernel helps.
    rescue::testing::MemoryFileSystem memory;
    REQUIRE(memory.CreateFile("copy", {}));
    const auto plain = CopyFileHashed(*source, memory, "copy");
    REQUIRE(plain);
    CheckDigests(*plain, content);
    CHECK(ReadWhole(memory, "copy", size + 1).value() == content);
  }
}

TEST_CASE("TheDigestIsThatOfTheCopy") {
  // The kernel copies what the file holds, also when it has become shorter since it was opened.
  const Folder folder;
  folder.Add("source", Content(6 * kMiBytes + 32));
  folder.Add("copy", {});
  const auto source = folder.files->Open("source").value();
  const Bytes shorter = Content(5 * kMiBytes + 32);
  folder.Add("source", shorter);
  const auto copied = CopyFileHashed(*source, *folder.files, "copy");
  REQUIRE(copied);
  CheckDigests(*copied, shorter);
  CHECK(rescue::testing::ReadFileBytes(folder.directory.path() / "copy") == shorter);
}

TEST_CASE("AFileThatGetsAChecksumAfterItWasOpenedIsNotTakenAsVerified") {
  const Folder folder;
  folder.Add("source", Content(4096));
  folder.Add("copy", {});
  const auto source = folder.files->Open("source").value();
  folder.Add("source", Bytes(4096 + 32));
  const auto copied = CopyFileHashed(*source, *folder.files, "copy");
  REQUIRE(copied);
  CHECK(copied->size == 4096 + 32);
  CHECK(copied->without_last != copied->last);
}

TEST_CASE("WhatTheKernelCannotCopyIsLeftToTheCaller") {
  const Folder folder;
  folder.Add("source", Content(100));
  const auto source = folder.files->Open("source").value();
  CHECK(folder.files->CopyRange(*source, "missing", 0, 100) == 0);
  rescue::testing::MemoryFileSystem memory;
  REQUIRE(memory.CreateFile("copy", {}));
  CHECK(memory.CopyRange(*source, "copy", 0, 100) == 0);
  folder.Add("copy", {});
  CHECK(folder.files->CopyRange(*source, "copy", 90, 100) == 10);
}

}  // namespace
}  // namespace rescue::backup
