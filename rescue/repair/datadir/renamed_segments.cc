#include "rescue/repair/datadir/renamed_segments.h"

#include "rescue/common/base/compression.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/watched_view.h"
#include "rescue/etcd/raftlog/log.h"

namespace rescue::datadir {
namespace {

using raftlog::SegmentName;

// A segment starts with an 8-byte length and a CRC record (raftlog/FORMAT.md). In the first segment
// of a WAL, that CRC is 0.
constexpr std::size_t kLengthBytes = 8;
constexpr std::string_view kCrcRecord = "\x08\x04\x10";

struct RenamedFile {
  std::string name;
  std::optional<SegmentName> segment;  // nullopt if neither name nor content determines it
  const Compressor* compressor;        // null if the file is not compressed
};

// Finds "SEQUENCE-INDEX" anywhere in the name, in either case and with any separator.
std::optional<SegmentName> FindSegmentName(std::string_view file_name) {
  constexpr std::size_t kDigits = 16;
  const std::string name = LowerCase(std::string(file_name));
  for (std::size_t at = 0; at + 2 * kDigits < name.size(); ++at) {
    const auto sequence = ParseHex16(name.substr(at, kDigits));
    const auto index = ParseHex16(name.substr(at + kDigits + 1, kDigits));
    if (sequence && index) return SegmentName{*sequence, *index};
  }
  return std::nullopt;
}

// Returns nullopt if the file holds no segment.
Result<std::optional<RenamedFile>> Examine(const FileView& data, const std::string& name) {
  RenamedFile renamed{name, FindSegmentName(name), nullptr};
  // etcd prepares the next segment as 0.tmp or 1.tmp.
  if (!renamed.segment && name.ends_with(".tmp")) return std::nullopt;
  ASSIGN_OR_RETURN(const auto file, data.Open(JoinPath(etcd::kLogDirectory, name)));
  const std::size_t wanted = kLengthBytes + kCrcRecord.size() + 1;
  if (file->size() < wanted) return std::nullopt;
  ASSIGN_OR_RETURN(const Bytes bytes, ReadExactly(*file, 0, wanted));
  const std::string_view start = AsText(bytes);
  if (start.substr(kLengthBytes).starts_with(kCrcRecord)) {
    if (!renamed.segment && start.back() == '\0') renamed.segment = SegmentName{0, 0};
    return renamed;
  }
  renamed.compressor = FindCompressor(start);
  if (!renamed.segment || renamed.compressor == nullptr) return std::nullopt;
  return renamed;
}

Result<std::vector<RenamedFile>> FindRenamed(const FileView& data, const etcd::Findings& findings) {
  const auto entries = data.List(etcd::kLogDirectory);
  if (!entries && !IsNotFound(entries.error())) return Fail(entries.error());
  if (!entries) return std::vector<RenamedFile>();
  std::set<std::uint64_t> present;
  std::vector<RenamedFile> files;
  for (const DirectoryEntry& entry : *entries) {
    if (const auto segment = raftlog::ParseSegmentName(entry.name)) {
      present.insert(segment->sequence);
    } else if (entry.type == FileType::kRegular) {
      ASSIGN_OR_RETURN(auto file, Examine(data, entry.name));
      if (file) files.push_back(*std::move(file));
    }
  }
  if (present.empty() || files.empty()) return files;
  // etcd purges old segments, so an older one matters only if etcd cannot start without it.
  const bool is_complete =
      etcd::Replay(findings, etcd::RuleFor(findings), findings.LastIndex()).has_value();
  std::erase_if(files, [&](const RenamedFile& file) {
    if (!file.segment) return is_complete;
    const std::uint64_t sequence = file.segment->sequence;
    return present.contains(sequence) || (is_complete && sequence < *present.begin());
  });
  return files;
}

}  // namespace

Status RefuseRenamedSegments(const Target& target, const etcd::Findings& findings) {
  ASSIGN_OR_RETURN(const auto files, ReadAll(*target.data, [&](const FileView& data) {
                     return FindRenamed(data, findings);
                   }));
  if (files.empty()) return {};
  const bool on_disk = target.volume != nullptr;
  const std::string directory =
      !target.places.log_path.empty()
          ? target.places.log_path
          : JoinPath(on_disk ? target.node->layout.data_directory : target.name,
                     etcd::kLogDirectory);
  // On a disk, the operator runs the commands inside that directory.
  const auto path = [&](const std::string& name) {
    return ShellWord(JoinPath(on_disk ? "." : directory, name));
  };
  std::vector<std::string> names;
  std::vector<std::string> commands;
  for (const RenamedFile& file : files) {
    names.push_back(Printable(file.name, 120));
    const std::string original =
        path(file.segment ? raftlog::FormatSegmentName(*file.segment) : "SEQUENCE-INDEX.wal");
    commands.push_back(
        file.compressor == nullptr
            ? fmt::format("mv -n {} {}", path(file.name), original)
            : fmt::format("{} -dc < {} > {}", file.compressor->name, path(file.name), original));
  }
  return Fail(
      ErrorKind::kRefused, "log-renamed",
      fmt::format(
          "the WAL has renamed segments, which etcd ignores, so their writes would be lost: {}",
          fmt::join(names, ", ")),
      fmt::format(
          "move files that do not belong to this WAL out of its directory; {}restore "
          "the original names: {}",
          on_disk ? fmt::format("mount the disk and, in {}, ", Printable(directory)) : "otherwise ",
          fmt::join(commands, " && ")));
}

}  // namespace rescue::datadir
