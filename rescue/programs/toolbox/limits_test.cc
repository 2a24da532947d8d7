// A refusal of a large input names the limit.
#include <catch2/catch_test_macros.hpp>

#include "rescue/programs/toolbox/run_program_testing.h"

namespace rescue::cli {
namespace {

// The file is the last argument.
std::string RefusalOfFile(std::vector<std::string> words, const std::string& content,
                          std::uint64_t size = 0) {
  const rescue::testing::TemporaryDirectory directory;
  words.push_back(directory.path() / "input");
  rescue::testing::WriteFileBytes(words.back(), AsBytes(content));
  if (size > 0) std::filesystem::resize_file(words.back(), size);
  if (words.front() == "compare") words.push_back(words.back());
  const testing::Ran ran = testing::RunProgram(words);
  CHECK(ran.status != 0);
  return ran.errors;
}

TEST_CASE("EachRefusalOfALargeFileNamesItsLimit") {
  const rescue::testing::Unpacked unpacked;
  CHECK(RefusalOfFile({"run", "--check", "--job"}, "{", kMiB + 1).contains("limit of 1 MiB"));
  CHECK(RefusalOfFile({"apply"}, "{", kMiB + 1).contains("limit of 1 MiB"));
  CHECK(RefusalOfFile({"compare"}, "{", 64 * kMiB + 1).contains("limit of 64 MiB"));
  CHECK(
      RefusalOfFile({"deleted", "--data-dir", unpacked.data(), "--encryption-config"}, "", kMiB + 1)
          .contains("limit of 1 MiB"));
}

TEST_CASE("DeepNestingIsRefusedByName") {
  for (const char* const start : {"{\"a\": ", "a: "}) {
    const std::string nested = start + std::string(40, '[') + std::string(40, ']');
    CHECK(RefusalOfFile({"run", "--check", "--job"}, nested).contains("more than 32 levels"));
  }
}

TEST_CASE("AnEnvironmentFileAboveTheLimitIsNotIgnoredSilently") {
  const rescue::testing::Unpacked unpacked;
  const std::filesystem::path root = unpacked.directory.path();
  std::filesystem::create_directories(root / "etc/systemd/system");
  std::filesystem::create_directories(root / "var/lib");
  std::filesystem::rename(unpacked.data(), root / "var/lib/etcd");
  rescue::testing::WriteFileBytes(root / "etc/systemd/system/etcd.service",
                                  AsBytes("[Service]\nEnvironmentFile=-/etc/large.env\nExecStart=/"
                                          "usr/bin/etcd --data-dir /var/lib/etcd\n"));
  rescue::testing::WriteFileBytes(root / "etc/large.env", AsBytes(std::string(kMiB + 1, '#')));
  const testing::Ran ran = testing::RunProgram({"plan", root / "var/lib/etcd", "--json"});
  CHECK(ran.output.contains("large.env: the file is larger than the limit of 1 MiB"));
}

}  // namespace
}  // namespace rescue::cli
