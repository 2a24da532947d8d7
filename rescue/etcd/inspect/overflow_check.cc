#include "rescue/etcd/inspect/overflow_check.h"

#include "rescue/etcd/mvcc/page_scan.h"
#include "rescue/etcd/mvcc/replay.h"

namespace rescue::etcd {
namespace {

// If more values than this end in zeros, the clients pad their data. That is no reason to scan the file.
constexpr std::size_t kMaxZeroedValues = 64;

struct SuspectValue {
  std::uint64_t page = 0;
  HeldRecord record;
  bool is_corrupt = false;  // by the evidence so far
};

Result<std::vector<SuspectValue>> ReadSuspects(const ReadableFile& file,
                                               const bolt::CheckReport& check) {
  std::vector<SuspectValue> suspects;
  for (const std::uint64_t page : check.odd_overflows) {
    ASSIGN_OR_RETURN(const LeafContent leaf, ReadKeyLeaf(file, check.meta, page));
    for (const auto& [record, trust] : leaf.records) {
      if (trust < Trust::kLikely)
        suspects.push_back({page, HeldOf(record), trust == Trust::kStale});
    }
  }
  return suspects;
}

Status RemoveThoseInWal(const FileView& data, const raftlog::Log& log,
                        std::vector<SuspectValue>& suspects) {
  raftlog::EntryReader reader(data, log);
  for (auto entry = log.entries.rbegin(); entry != log.entries.rend() && !suspects.empty();
       ++entry) {
    ASSIGN_OR_RETURN(const auto request, ReadKeyRequest(reader, *entry));
    if (!request) continue;
    const NamedWrites writes(*request);
    std::erase_if(suspects, [&](const SuspectValue& it) { return writes.MayLeave(it.record); });
  }
  return {};
}

}  // namespace

Result<std::set<std::uint64_t>> FindStaleOverflows(const FileView& data, const Findings& findings) {
  std::set<std::uint64_t> pages;
  if (!findings.check || findings.check->odd_overflows.empty()) return pages;
  const bolt::CheckReport& check = *findings.check;
  ASSIGN_OR_RETURN(const auto file, data.Open(findings.backend_path));
  ASSIGN_OR_RETURN(auto suspects, ReadSuspects(*file, check));
  if (suspects.size() > kMaxZeroedValues) {
    std::erase_if(suspects, [](const SuspectValue& it) { return !it.is_corrupt; });
  }
  if (findings.log) RETURN_IF_ERROR(RemoveThoseInWal(data, *findings.log, suspects));
  if (suspects.empty()) return pages;

  const auto revision_of = [](const SuspectValue& it) { return it.record.revision; };
  std::ranges::sort(suspects, {}, revision_of);
  ASSIGN_OR_RETURN(const PageScan scan, ScanPages(*file, check.meta, check.unreadable_free));
  for (const KeyLeaf& leaf : scan.leaves) {
    const auto first = std::ranges::lower_bound(suspects, leaf.first, {}, revision_of);
    if (first == suspects.end() || first->record.revision > leaf.last) continue;
    ASSIGN_OR_RETURN(const LeafContent content, ReadKeyLeaf(*file, check.meta, leaf.page));
    for (const LeafRecord& copy : content.records) {
      if (copy.trust < Trust::kLikely) continue;
      for (SuspectValue& it :
           std::ranges::equal_range(suspects, copy.record.revision, {}, revision_of)) {
        it.is_corrupt = DigestOf(copy.record.value) != it.record.state.value;
      }
    }
  }
  for (const SuspectValue& it : suspects) {
    if (it.is_corrupt) pages.insert(it.page);
  }
  return pages;
}

}  // namespace rescue::etcd
