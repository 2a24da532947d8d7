// An archive, or a compressed snapshot.
//
// Promises: every entry that is listed has a clean path and can be read, and every error has a code.
#include "rescue/etcd/backup/backup_files.h"
#include "tests/suites/fuzz/fuzz.h"
#include "tests/support/memory_file_system.h"

using namespace rescue;  // NOLINT(google-build-using-namespace): the hooks are global

namespace {

void ReadEntries(const FileView& files, const std::string& directory, int depth) {
  const auto entries = files.List(directory);
  PROMISE(entries || !entries.error().code.empty());
  if (!entries || depth == 0) return;
  for (const DirectoryEntry& entry : *entries) {
    const std::string path = JoinPath(directory, entry.name);
    PROMISE(IsCleanPath(path));
    if (entry.type == FileType::kDirectory) {
      ReadEntries(files, path, depth - 1);
    } else if (const auto file = files.Open(path)) {
      const std::uint64_t size = (*file)->size();
      PROMISE(size == 0 || ReadExactly(**file, size - 1, 1));
    }
  }
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  testing::MemoryFileSystem stored;
  stored.AddFile("backup", ToBytes(fuzz::Input(data, size)));
  const auto cache = std::make_shared<backup::UnpackCache>();
  cache->place.memory = [] { return kMiB; };
  ReadEntries(backup::BackupFiles(stored, cache), "backup", 8);
  return 0;
}
