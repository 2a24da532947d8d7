#include "rescue/common/base/compression.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue {
namespace {

TEST_CASE("ACompressorIsRecognizedByItsWholeSignature") {
  const std::pair<std::string_view, std::string_view> starts[] = {
      {"\x1F\x8B", "gzip"},         {"\xFD\x37zXZ", "xz"}, {"\x28\xB5\x2F\xFD", "zstd"},
      {"\x50\x2A\x4D\x18", "zstd"}, {"BZh", "bzip2"},      {"\x04\x22\x4D\x18", "lz4"},
      {"\x02\x21\x4C\x18", "lz4"}};
  for (const auto& [start, name] : starts) {
    CAPTURE(name);
    const Compressor* const compressor = FindCompressor(std::string(start) + "more");
    REQUIRE(compressor != nullptr);
    CHECK(compressor->name == name);
    CHECK(FindCompressor(start.substr(0, start.size() - 1)) == nullptr);
  }
}

}  // namespace
}  // namespace rescue
