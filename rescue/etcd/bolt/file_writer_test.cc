#include "rescue/etcd/bolt/file_writer.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "rescue/etcd/bolt/check.h"
#include "tests/support/memory_file_system.h"

namespace rescue::bolt {
namespace {

Result<std::uint64_t> WriteNumberedKeys(FileWriter writer, std::size_t count, std::size_t size) {
  RETURN_IF_ERROR(writer.BeginBucket("empty", 0));
  RETURN_IF_ERROR(writer.BeginBucket("key", 9));
  for (std::size_t i = 0; i < count; ++i) {
    const std::string value(size, static_cast<char>('a' + i % 26));
    RETURN_IF_ERROR(writer.Add(AsBytes(fmt::format("{:060}", i)), AsBytes(value)));
  }
  RETURN_IF_ERROR(writer.BeginBucket("meta", 0));
  RETURN_IF_ERROR(writer.Add(AsBytes("name"), AsBytes("value")));
  return writer.Finish();
}

TEST_CASE("ANewFileIsValidDenseAndAsLargeAsCounted") {
  const std::uint64_t page_size = GENERATE(1024U, 4096U);
  const auto [count, size] = GENERATE(table<std::size_t, std::size_t>(
      {{0, 0}, {1, 10}, {1, 70'000}, {13, 900}, {14, 900}, {300, 2100}, {3000, 5}}));
  CAPTURE(page_size, count, size);
  rescue::testing::MemoryFileSystem files;
  files.AddFile("db", {});
  const auto sink = [&](std::uint64_t at, ByteView bytes) {
    return files.WriteAt("db", at, bytes);
  };
  const std::uint64_t written = WriteNumberedKeys(FileWriter(page_size, sink), count, size).value();

  const auto file = files.Open("db").value();
  CHECK(file->size() == written);
  CHECK(WriteNumberedKeys(FileWriter(page_size), count, size) == written);
  CHECK(written < count * (size + 76) * 5 / 4 + 6 * page_size);
  const CheckReport report = Check(*file).value();
  CHECK(report.clean());
  CHECK(report.free == 0);
  CHECK_FALSE(report.problem);

  const auto database = Database::Open(*file).value();
  CHECK(database.Buckets().value() == std::vector<std::string>{"empty", "key", "meta"});
  const Bucket keys = *database.FindBucket(AsBytes("key")).value();
  CHECK(keys.sequence() == 9);
  std::size_t matching = 0;
  REQUIRE(keys.ForEach([&](ByteView key, ByteView value, bool) {
    if (AsText(key) != fmt::format("{:060}", matching) ||
        AsText(value) != std::string(size, static_cast<char>('a' + matching % 26))) {
      return false;
    }
    ++matching;
    return true;
  }));
  CHECK(matching == count);
}

}  // namespace
}  // namespace rescue::bolt
