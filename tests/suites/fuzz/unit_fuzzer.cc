// A systemd unit with its drop-in and its environment file. The input holds the three files,
// separated by zero bytes.
//
// Promise: variables that refer to each other cannot make the result grow without a limit.
#include "rescue/advice/node/unit.h"
#include "tests/suites/fuzz/fuzz.h"
#include "tests/support/memory_file_system.h"

using namespace rescue;  // NOLINT(google-build-using-namespace): the hooks are global

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr std::array kPaths = {"etc/systemd/system/etcd.service",
                                 "etc/systemd/system/etcd.service.d/10-local.conf", "etc/etcd.env"};
  testing::MemoryFileSystem root;
  std::string_view rest = AsText(fuzz::Input(data, size));
  for (const char* const path : kPaths) {
    const std::string_view content = rest.substr(0, rest.find('\0'));
    root.AddFile(path, AsBytes(content));
    rest.remove_prefix(std::min(rest.size(), content.size() + 1));
  }
  const auto unit = node::ReadUnit(node::NodeFiles(root, node::NodeKinds().back(), ""), "etcd");
  if (!unit) return 0;
  PROMISE(unit->path == "/etc/systemd/system/etcd.service");
  for (const std::string& word : unit->command) PROMISE(word.size() <= 2 * kMiB);
  for (const auto& [name, value] : unit->environment) PROMISE(value.size() <= 2 * kMiB);
  return 0;
}
