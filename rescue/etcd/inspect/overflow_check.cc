#include "rescue/etcd/inspect/overflow_check.h"

#include "rescue/etcd/kubernetes/object.h"
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/mvcc/page_scan.h"
#include "rescue/etcd/mvcc/replay.h"

namespace rescue::etcd {
namespace {

// If more values than this end in zeros, the clients pad their data. That is no reason to scan the file.
constexpr std::size_t kMaxZeroedValues = 64;
// A torn value still has its start, which lies in the page of its key.
constexpr std::size_t kComparedStart = 16;

struct SuspectValue {
  HeldRecord record;
  std::string start;
  bool is_corrupt = false;  // by the evidence so far
};
using SuspectValues = std::multimap<std::string, SuspectValue, std::less<>>;

Result<SuspectValues> ReadSuspects(const ReadableFile& file, const bolt::CheckReport& check) {
  SuspectValues suspects;
  const std::uint64_t page_size = check.meta.page_size;
  for (const std::uint64_t page : check.odd_overflows) {
    const auto leaf = bolt::LoadedPage::Load(file, check.meta, page);
    if (!leaf) continue;
    ASSIGN_OR_RETURN(const Bytes bytes, ReadExactly(file, page * page_size, leaf->info().extent()));
    for (const auto& [record, trust, follows] : DecodeLeaf(bytes, page, page_size).records) {
      if (trust >= Trust::kLikely) continue;
      const bool is_corrupt = trust == Trust::kCorrupt || kubernetes::IsCorrupt(record.value);
      const std::string start(AsText(record.value).substr(0, kComparedStart));
      suspects.emplace(AsText(record.key), SuspectValue{HeldOf(record), start, is_corrupt});
    }
  }
  return suspects;
}

Status CompareWithWal(const FileView& data, const raftlog::Log& log, SuspectValues& suspects) {
  raftlog::EntryReader reader(data, log);
  const std::uint64_t rescued_at = LastEntryBeforeRescue(log);
  for (const raftlog::EntryRef& entry : log.entries | std::views::reverse) {
    if (suspects.empty()) break;
    ASSIGN_OR_RETURN(const auto request, ReadKeyRequest(reader, entry));
    if (!request) continue;
    ForEachWrite(*request, [&](const Operation& write) {
      auto [it, end] = suspects.equal_range(write.key);
      while (it != end) {
        SuspectValue& suspect = it->second;
        const bool is_similar = write.value.size() == LengthIn(suspect.record.state.value) &&
                                AsText(write.value).starts_with(suspect.start);
        suspect.is_corrupt = suspect.is_corrupt || (is_similar && entry.index > rescued_at);
        const bool is_equal = is_similar && DigestOf(write.value) == suspect.record.state.value;
        it = is_equal ? suspects.erase(it) : std::next(it);
      }
    });
  }
  return {};
}

Status CompareWithCopies(const ReadableFile& file, const bolt::CheckReport& check,
                         SuspectValues& suspects) {
  const auto is_suspect = [&](std::string_view key) { return suspects.contains(key); };
  return ForEachRecordCopy(
      file, check.meta.page_size, check.unreadable_free, is_suspect, [&](const LeafRecord& copy) {
        auto [it, end] = suspects.equal_range(AsText(copy.record.key));
        for (; it != end && copy.trust >= Trust::kLikely; ++it) {
          SuspectValue& suspect = it->second;
          if (suspect.record.revision != copy.record.revision) continue;
          suspect.is_corrupt = DigestOf(copy.record.value) != suspect.record.state.value;
        }
      });
}

}  // namespace

Result<std::set<std::string>> FindTornValues(const FileView& data, const Findings& findings) {
  std::set<std::string> keys;
  if (!findings.check || findings.check->odd_overflows.empty()) return keys;
  ASSIGN_OR_RETURN(const auto file, data.Open(findings.backend_path));
  ASSIGN_OR_RETURN(SuspectValues suspects, ReadSuspects(*file, *findings.check));
  if (suspects.size() > kMaxZeroedValues) {
    std::erase_if(suspects, [](const auto& it) { return !it.second.is_corrupt; });
  }
  if (findings.log) RETURN_IF_ERROR(CompareWithWal(data, *findings.log, suspects));
  if (!suspects.empty()) RETURN_IF_ERROR(CompareWithCopies(*file, *findings.check, suspects));
  for (const auto& [key, suspect] : suspects) {
    if (suspect.is_corrupt) keys.insert(key);
  }
  return keys;
}

}  // namespace rescue::etcd
