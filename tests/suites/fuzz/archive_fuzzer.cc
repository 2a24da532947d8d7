// A snapshot inside a zip, tar or tar.gz archive.
//
// Promises: the chosen entry is inside the file, reading it stops at the limit, and every error has
// a code.
#include "rescue/etcd/backup/archive.h"
#include "tests/suites/fuzz/fuzz.h"
#include "tests/support/fixtures.h"

using namespace rescue;  // NOLINT(google-build-using-namespace): the hooks are global

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr std::uint64_t kLimit = kMiB;
  const auto file = testing::MemoryFile(ToBytes(fuzz::Input(data, size)));
  auto options = backup::FindSnapshot(*file, "snapshot", "snapshot");
  if (!options) {
    PROMISE(!options.error().code.empty());
    return 0;
  }
  PROMISE(options->stored.offset <= size);
  options->limit = kLimit;
  const auto source = backup::OpenObject(*file, *options);
  Bytes buffer(16 * kKiB);
  for (std::uint64_t total = 0;;) {
    const auto count = source->Read(buffer);
    PROMISE(count || !count.error().code.empty());
    if (!count || *count == 0) return 0;
    total += *count;
    PROMISE(total <= kLimit);
  }
}
