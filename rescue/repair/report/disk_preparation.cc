#include "rescue/repair/report/disk_preparation.h"

#include "rescue/common/base/checksum.h"
#include "rescue/common/base/json.h"

namespace rescue::report {
namespace {

constexpr std::size_t kMaxNamedPaths = 3;

std::string ShownPath(const std::string& path) { return "/" + Printable(path, 100); }

// "/var/log/big (70.0 MiB) and /var/log/old (2.0 MiB)"
std::string ListPaths(std::span<const PathSize> paths) {
  std::vector<std::string> named;
  for (const auto& [path, bytes] : paths) {
    named.push_back(fmt::format("{} ({})", ShownPath(path), FormatSize(bytes)));
  }
  return JoinWithAnd(named);
}

std::string SummarizeFiles(const std::vector<PathSize>& deleted) {
  if (deleted.size() <= kMaxNamedPaths) return ListPaths(deleted);
  std::uint64_t bytes = 0;
  std::vector<std::string> directories;
  for (const PathSize& file : deleted) {
    bytes += file.bytes;
    // Three levels name a kind of file: /var/log/pods, /var/cache/apt.
    std::string directory = ParentPath(file.path);
    while (std::ranges::count(directory, '/') > 2) directory = ParentPath(directory);
    directory = ShownPath(directory);
    if (!compat::Contains(directories, directory)) directories.push_back(std::move(directory));
  }
  if (directories.size() > kMaxNamedPaths) {
    directories.resize(kMaxNamedPaths);
    directories.emplace_back("elsewhere");
  }
  const bool has_audit_log = std::ranges::any_of(
      deleted, [](const PathSize& file) { return file.path.contains("audit"); });
  return fmt::format("{} ({}) in {}{}", Plural(deleted.size(), "# file", "# files"),
                     FormatSize(bytes), JoinWithAnd(directories),
                     has_audit_log ? ", including audit logs" : "");
}

// Current logs are never summarized.
std::string DescribeDeletion(const DiskPreparation& preparation) {
  const std::vector<PathSize>& current = preparation.current_logs;
  std::vector<PathSize> others = preparation.deleted;
  std::erase_if(others, [&](const PathSize& file) { return compat::Contains(current, file); });
  if (current.empty()) return SummarizeFiles(others);
  return fmt::format("the current {} {}{}", Plural(current.size(), "log", "logs"),
                     ListPaths(current),
                     others.empty() ? "" : ", besides " + SummarizeFiles(others));
}

nlohmann::json PathsJson(const std::vector<PathSize>& paths) {
  nlohmann::json list = nlohmann::json::array();
  for (const auto& [path, bytes] : paths) list.push_back({{"path", "/" + path}, {"bytes", bytes}});
  return list;
}

}  // namespace

std::string Fingerprint(const DiskPreparation& preparation) {
  std::string text;
  for (const auto& [path, bytes] : preparation.deleted) {
    text += fmt::format("delete {} {} {}\n", bytes, path.size(), path);
  }
  for (const auto& [path, sectors] : preparation.corrupt) {
    for (const ByteRange& range : sectors) {
      if (!preparation.overwrites_corrupt) break;
      text += fmt::format("zero {} {} {} {}\n", range.offset, range.length, path.size(), path);
    }
  }
  return ToHex(Sha256(AsBytes(text)));
}

std::string DescribeCorruption(const std::vector<CorruptFile>& files) {
  std::uint64_t bytes = 0;
  for (const CorruptFile& file : files) {
    for (const ByteRange& range : file.sectors) bytes += range.length;
  }
  // The name of a WAL file would take a line of its own.
  const std::string& path = files.front().path;
  return fmt::format(
      "{} of {}{} failed the disk's integrity check", FormatSize(bytes),
      path.ends_with(".wal") ? "a WAL file" : ShownPath(path),
      files.size() == 1 ? "" : Plural(files.size() - 1, " and # more file", " and # more files"));
}

std::string Describe(const FullDisk& full) {
  std::string text = full.free >= full.needed
                         ? "the file system is full: it has no free inodes"
                         : fmt::format("the file system is full: {} is free, and {} is needed",
                                       FormatSize(full.free), FormatSize(full.needed));
  if (!full.largest.empty()) text += "; most space is used by " + ListPaths(full.largest);
  return text;
}

std::string DescribeWayToMakeRoom(const FullDisk& full) {
  if (full.largest.empty()) return "plan shows what fills it, and what can be deleted";
  if (full.disposable_files == 0) return std::string(kMakeRoomByHand);
  return fmt::format(
      "to delete up to {} of logs and caches, repeat the rescue with --remove-disposable (in a "
      "job: "
      "\"remove-disposable\": true)",
      FormatSize(full.disposable_bytes));
}

std::vector<AnswerLine> PreparationLines(const DiskPreparation& preparation, bool is_written) {
  constexpr AnswerLine::Weight kBad = AnswerLine::Weight::kBad;
  std::vector<AnswerLine> lines;
  if (preparation.overwrites_corrupt) {
    lines.push_back({"sectors",
                     DescribeCorruption(preparation.corrupt) +
                         ", and is overwritten with zeros; undo does not restore it",
                     false, kBad});
  } else if (!preparation.corrupt.empty()) {
    lines.push_back({"sectors", DescribeCorruption(preparation.corrupt)});
  }
  if (!preparation.deleted.empty()) {
    if (!is_written) lines.push_back({"space", Describe(*preparation.full)});
    lines.push_back({is_written ? "deleted" : "to delete",
                     DescribeDeletion(preparation) + ", which undo does not restore", false, kBad});
    if (preparation.is_low_for_kubelet) {
      lines.push_back({"warning",
                       "less than 15 % stays free, so a kubelet would evict pods: make more room "
                       "soon after the boot"});
    }
  }
  if (preparation.initialized_bytes > 0) {
    lines.push_back({"size", fmt::format("the disk is larger than its file system, so its last {} "
                                         "is initialized: the node reads it at boot",
                                         FormatSize(preparation.initialized_bytes))});
  }
  return lines;
}

std::vector<AnswerLine> PreparationDetails(const DiskPreparation& preparation, bool is_written) {
  const char* const zeroed =
      is_written ? ", overwritten with zeros" : ", to be overwritten with zeros";
  std::vector<AnswerLine> lines;
  for (const auto& [path, sectors] : preparation.corrupt) {
    for (const ByteRange& range : sectors) {
      Row(lines, "corrupt", "{} at offset {} of {}{}", FormatSize(range.length), range.offset,
          ShownPath(path), preparation.overwrites_corrupt ? zeroed : "");
    }
  }
  for (const auto& [path, bytes] : preparation.deleted) {
    Row(lines, is_written ? "deleted" : "to delete", "/{} ({})", Escaped(path), FormatSize(bytes));
  }
  if (preparation.initialized_bytes > 0) {
    Row(lines, is_written ? "initialized" : "initializes", "the last {} of the volume",
        FormatSize(preparation.initialized_bytes));
  }
  return lines;
}

nlohmann::json ToJson(const DiskPreparation& preparation) {
  nlohmann::json corrupt = nlohmann::json::array();
  for (const auto& [path, sectors] : preparation.corrupt) {
    for (const ByteRange& range : sectors) {
      corrupt.push_back({{"path", "/" + path}, {"offset", range.offset}, {"bytes", range.length}});
    }
  }
  nlohmann::json document = {{"initialized_bytes", preparation.initialized_bytes},
                             {"corrupt", std::move(corrupt)},
                             {"overwrites_corrupt", preparation.overwrites_corrupt},
                             {"deleted", PathsJson(preparation.deleted)}};
  if (const auto& full = preparation.full) {
    document["full"] = {{"free", full->free},
                        {"needed", full->needed},
                        {"disposable", full->disposable_bytes},
                        {"largest", PathsJson(full->largest)}};
  }
  return document;
}

}  // namespace rescue::report
