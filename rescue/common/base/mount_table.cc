#include "rescue/common/base/mount_table.h"

#ifndef RESCUE_STATIC
#include <libmount/libmount.h>
#endif

#include <fstream>

namespace rescue {

#ifdef RESCUE_STATIC

std::vector<MountEntry> ParseMountTable(std::string_view text, MountTableFormat format) {
  return ParseMountTableWithoutLibmount(text, format);
}

#else

namespace {

// libmount guesses the format of a stream from its first line. An fstab is untrusted, so a first
// line of ours settles the format. /proc/swaps begins with a header that does the same.
std::string_view FormatMarker(MountTableFormat format) {
  if (format == MountTableFormat::kSwaps) return {};
  return format == MountTableFormat::kFstab ? "none / none\n" : "1 1 0:0 / / rw - none none rw\n";
}

MountEntry ToMountEntry(libmnt_fs* line, MountTableFormat format) {
  const auto text = [](const char* field) { return std::string(field == nullptr ? "" : field); };
  if (format == MountTableFormat::kSwaps) return {.source = text(mnt_fs_get_source(line))};
  if (format == MountTableFormat::kFstab) {
    return {.source = text(mnt_fs_get_source(line)),
            .target = text(mnt_fs_get_target(line)),
            .options = text(mnt_fs_get_options(line))};
  }
  return {.source = text(mnt_fs_get_source(line)),
          .target = text(mnt_fs_get_target(line)),
          .root = text(mnt_fs_get_root(line)),
          .device = mnt_fs_get_devno(line),
          .type = text(mnt_fs_get_fstype(line))};
}

}  // namespace

std::vector<MountEntry> ParseMountTable(std::string_view text, MountTableFormat format) {
  const std::string_view marker = FormatMarker(format);
  std::string content(marker);
  for (const auto part : std::views::split(text, '\n')) {
    // libmount loses track of line ends after a NUL byte.
    const std::string_view line(part);
    if (!line.contains('\0')) content.append(line).push_back('\n');
  }
  const std::unique_ptr<FILE, int (*)(FILE*)> stream(
      ::fmemopen(content.data(), content.size(), "r"), std::fclose);
  const std::unique_ptr<libmnt_table, void (*)(libmnt_table*)> table(mnt_new_table(),
                                                                     mnt_unref_table);
  const std::unique_ptr<libmnt_iter, void (*)(libmnt_iter*)> position(
      mnt_new_iter(MNT_ITER_FORWARD), mnt_free_iter);
  // Without an error callback libmount skips malformed lines, so only an allocation can fail.
  if (!stream || !table || !position ||
      mnt_table_parse_stream(table.get(), stream.get(), "mount table") != 0) {
    throw std::bad_alloc();
  }
  libmnt_fs* line = nullptr;
  if (!marker.empty()) (void)mnt_table_next_fs(table.get(), position.get(), &line);
  std::vector<MountEntry> entries;
  while (mnt_table_next_fs(table.get(), position.get(), &line) == 0) {
    entries.push_back(ToMountEntry(line, format));
  }
  return entries;
}

#endif

Result<std::vector<MountEntry>> ReadMountTable(const std::string& path, MountTableFormat format) {
  std::ifstream file(path);
  std::string text;
  for (std::string line; std::getline(file, line);) text.append(line).push_back('\n');
  if (!file.eof() || file.bad()) return FailErrno("read", path, errno);
  return ParseMountTable(text, format);
}

std::vector<MountEntry> MountsIn(const std::string& mountinfo) {
  return ReadMountTable(mountinfo, MountTableFormat::kMountInfo)
      .value_or(std::vector<MountEntry>());
}

}  // namespace rescue
