#include "rescue/etcd/plan/wal_tail.h"

#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/plan/plan_steps.h"

namespace rescue::etcd {

std::string WhyNotCarried(const Findings& findings) {
  if (!findings.log) return "the WAL is missing or unreadable";
  const std::uint64_t ci = findings.ConsistentIndex();
  const std::uint64_t last = findings.LastIndex();
  // This comes first, because a gap can also make the two look unrelated.
  if (last > ci && !findings.log->CanReplayAfter(ci)) {
    const auto& entries = findings.log->entries;
    return fmt::format("the WAL is missing entries {} to {}", ci + 1,
                       entries.empty() ? last : entries.front().index - 1);
  }
  if (LogIsForeign(findings)) return "the WAL does not match the database";
  // Of a backend that was just received there is nothing later.
  if (last < ci && !findings.received_index) return DescribeOlderWal(findings);
  return {};
}

namespace {

std::uint64_t LastEntryAfterEnd(const Findings& findings) {
  const auto& entries = findings.entries_after_end;
  return std::max(findings.log->end.last_index_after_end,
                  entries.empty() ? 0 : entries.back().index);
}

void NoteLossWithoutLog(const Findings& findings, const std::string& reason, CarriedTail& carried) {
  using enum LossCause::Kind;
  const std::uint64_t ci = findings.ConsistentIndex();
  std::uint64_t last = std::max(findings.LastIndex(), findings.CommitIndex());
  if (findings.log) last = std::max(last, LastEntryAfterEnd(findings));
  const bool foreign = findings.log && LogIsForeign(findings);
  if (findings.log && !foreign && last > ci) {
    carried.loss.entries = last - ci;
    // Each entry that cannot be read may be a write.
    carried.loss.revisions = last - ci - findings.tail.entries + findings.tail.WritesAfter(ci);
    carried.causes.push_back({kUnusableEntries, last - ci, ci, reason});
    return;
  }
  carried.loss = Loss::Unknown();
  if (foreign) {
    carried.causes.push_back({kForeignWal, findings.log->entries.size()});
  } else if (findings.log) {
    carried.causes.push_back({IsWalOlder(findings) ? kOlderWal : kUncountedEntries, 0, ci, reason});
  } else {
    carried.causes.push_back({kMissingWal});
  }
}

// Committed entries that the log no longer shows.
void NoteDamagedEnd(const Findings& findings, CarriedTail& carried) {
  const auto& tail = findings.log->end;
  const std::uint64_t last = findings.LastIndex();
  const std::uint64_t known = std::max(findings.CommitIndex(), LastEntryAfterEnd(findings));
  if (known > last) {
    carried.loss.entries += known - last;
    carried.loss.revisions += known - last;
    carried.causes.push_back(
        {LossCause::Kind::kUnusableEntries, known - last, last,
         tail.reason.empty() ? "the WAL ends before these entries" : tail.reason});
  } else if (tail.kind == raftlog::LogEndKind::kDamaged && !findings.lacks_only_applied_entries) {
    carried.loss.entries += 1;
    carried.loss.unknown = true;
    carried.causes.push_back({LossCause::Kind::kUncountedEntries, 0, last, tail.reason});
  }
}

// True when the entry's content must not reach the new cluster.
bool MustBeEmptied(const raftlog::Entry& entry, const CarryOptions& options) {
  if (entry.type != raftlog::EntryType::kNormal) return true;
  const auto request = DecodeRequest(entry.data);
  if (!request) return false;
  if (request->published) return request->published->member_id != options.self;
  if (request->v2_request) return options.without_v2;
  return options.without_alarms && request->alarm && request->alarm->activate;
}

}  // namespace

CarriedTail FindTail(const Findings& findings, const CarryOptions& options) {
  CarriedTail carried{.loss = Loss::Nothing()};
  const std::uint64_t ci = findings.ConsistentIndex();
  carried.through = ci;
  if (const std::string reason = WhyNotCarried(findings); !reason.empty()) {
    NoteLossWithoutLog(findings, reason, carried);
    return carried;
  }
  carried.through = std::max(ChooseEnd(findings, options.commit, carried.loss, carried.causes), ci);
  NoteDamagedEnd(findings, carried);
  const auto is_carried = [&](const auto& at) {
    return at.index > ci && at.index <= carried.through;
  };
  for (const auto& entry : findings.log->entries) {
    if (!is_carried(entry)) continue;
    ++carried.entries;
    carried.bytes += entry.data_size;
  }
  const auto count = [&](const auto& list, const auto& matches) {
    carried.emptied += static_cast<std::uint64_t>(
        std::ranges::count_if(list, [&](const auto& at) { return is_carried(at) && matches(at); }));
  };
  count(findings.conf_changes, [](const auto&) { return true; });
  count(findings.published,
        [&](const PublishedAt& at) { return at.attributes.member_id != options.self; });
  if (options.without_alarms) {
    count(findings.alarm_requests, [](const AlarmAt& at) { return at.request.activate; });
  }
  return carried;
}

TailReader::TailReader(const FileView& data, const Findings& findings, CarryOptions options,
                       std::uint64_t through)
    : findings_(findings),
      options_(std::move(options)),
      through_(through),
      reader_(data, *findings.log) {}

Result<std::optional<raftlog::Entry>> TailReader::Next() {
  const auto& entries = findings_.log->entries;
  while (next_ < entries.size() && entries[next_].index <= findings_.ConsistentIndex()) ++next_;
  if (next_ == entries.size() || entries[next_].index > through_) {
    return std::optional<raftlog::Entry>();
  }
  ASSIGN_OR_RETURN(raftlog::Entry entry, reader_.Read(entries[next_++]));
  if (const auto it = options_.replaced.find(entry.index); it != options_.replaced.end()) {
    entry.data = it->second;
  }
  if (MustBeEmptied(entry, options_)) {
    entry.type = raftlog::EntryType::kNormal;
    entry.data.clear();
  }
  if (options_.renumbering.by != 0 && !entry.data.empty()) {
    auto shifted = ShiftRevisions(entry.data, options_.renumbering);
    if (shifted && *shifted) entry.data = **std::move(shifted);
  }
  entry.index += options_.shift;
  entry.term = std::max(entry.term, options_.first_term);
  return std::optional(std::move(entry));
}

}  // namespace rescue::etcd
