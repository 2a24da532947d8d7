#include "rescue/etcd/mvcc/alignment.h"

#include <unordered_map>

namespace rescue::etcd {
namespace {

// So many revisions may be newer than the WAL.
constexpr std::size_t kMaxRevisionsAhead = 2000;
// So many revisions in a row without a writer are older than the window.
constexpr std::size_t kMaxUnmatchedRun = 64;
constexpr std::size_t kUsualUnapplied = 1000;

std::uint64_t FingerprintOfPut(std::string_view key, std::uint64_t digest, std::uint64_t lease) {
  constexpr std::uint64_t kOddMultiplier = 0x9e3779b97f4a7c15;
  return (std::hash<std::string_view>()(key) * kOddMultiplier + digest) * kOddMultiplier + lease;
}

void AddAnchorsByValue(std::span<const WalRequest> window,
                       std::span<const RevisionRecords> revisions, std::vector<Anchor>& anchors) {
  struct Occurrences {
    Anchor anchor;
    std::uint32_t requests = 0;
    std::uint32_t records = 0;
  };
  std::unordered_map<std::uint64_t, Occurrences> puts;
  // A put that keeps a key's value or lease leaves a record that looks like another request's.
  std::unordered_set<std::string_view> ambiguous_keys;
  for (std::size_t position = 0; position < window.size(); ++position) {
    ForEachWrite(window[position].request, [&](const Operation& write) {
      if (write.kind != Operation::Kind::kPut) return;
      if (write.keeps_value || write.keeps_lease) ambiguous_keys.insert(write.key);
      Occurrences& put = puts[FingerprintOfPut(write.key, DigestOf(write.value), write.lease)];
      put.anchor.position = position;
      ++put.requests;
    });
  }
  for (const RevisionRecords& revision : revisions) {
    for (const auto& [number, key, state] : revision.records) {
      const auto put = puts.find(FingerprintOfPut(key, state.value, state.lease));
      if (put == puts.end() || ambiguous_keys.contains(key)) continue;
      put->second.anchor.revision = revision.main;
      ++put->second.records;
    }
  }
  for (const auto& [fingerprint, put] : puts) {
    if (put.requests == 1 && put.records == 1) anchors.push_back(put.anchor);
  }
}

// Of several requests with the same guard, it is not known which one succeeded. A client may name
// any revision, so the records count for more than a guard.
void AddAnchorsByGuard(std::span<const WalRequest> window,
                       std::span<const RevisionRecords> revisions, std::vector<Anchor>& anchors) {
  std::vector<bool> is_anchored(window.size());
  for (const Anchor& it : anchors) is_anchored[it.position] = true;
  const auto records_of = [&](std::uint64_t main) -> std::span<const HeldRecord> {
    const auto it =
        std::ranges::lower_bound(revisions, main, std::greater(), &RevisionRecords::main);
    if (it == revisions.end() || it->main != main) return {};
    return it->records;
  };
  std::unordered_set<std::string_view> misnamed;  // keys whose guards have proved unreliable
  for (const WalRequest& it : window) {
    for (const auto& [key, revision] : SeenBy(it.request)) {
      const auto held = records_of(revision);
      if (!held.empty() && !compat::Contains(held, key, &HeldRecord::key)) misnamed.insert(key);
    }
  }
  struct LastWrite {
    std::optional<std::size_t> position;  // if it is the only one that can have succeeded
    std::optional<std::uint64_t> seen;    // the highest revision that a guard has named
  };
  std::unordered_map<std::string_view, LastWrite> keys;
  for (std::size_t position = window.size(); position-- > 0;) {
    const KeyRequest& request = window[position].request;
    const auto guard = FindGuard(request);
    if (!guard) {
      ForEachWrite(request, [&](const Operation& write) {
        if (const auto last = keys.find(write.key); last != keys.end())
          last->second.position.reset();
      });
      continue;
    }
    LastWrite& last = keys[guard->key];
    if (last.seen >= guard->revision) {
      last.position.reset();
      continue;
    }
    if (last.position && !is_anchored[*last.position] && !misnamed.contains(guard->key) &&
        NamedWrites(window[*last.position].request).MayLeaveAll(records_of(guard->revision))) {
      anchors.push_back({*last.position, guard->revision});
    }
    const bool is_put = request.operation.success.front().kind == Operation::Kind::kPut;
    last = {is_put ? std::optional(position) : std::nullopt, guard->revision};
  }
}

// Returns the longest sequence in which both the entries and the revisions ascend.
std::vector<Anchor> KeepAscending(std::vector<Anchor> anchors) {
  std::ranges::sort(anchors, std::greater(),
                    [](const Anchor& it) { return std::pair(it.position, it.revision); });
  constexpr std::size_t kNone = SIZE_MAX;
  std::vector<std::size_t> ends;  // of the best sequence of each length
  std::vector<std::size_t> previous(anchors.size(), kNone);
  for (std::size_t i = 0; i < anchors.size(); ++i) {
    const auto end = std::ranges::lower_bound(ends, anchors[i].revision, {},
                                              [&](std::size_t it) { return anchors[it].revision; });
    if (end != ends.begin()) previous[i] = *std::prev(end);
    if (end == ends.end()) {
      ends.push_back(i);
    } else {
      *end = i;
    }
  }
  std::vector<Anchor> kept;
  for (std::size_t i = ends.empty() ? kNone : ends.back(); i != kNone; i = previous[i]) {
    kept.push_back(anchors[i]);
  }
  std::ranges::reverse(kept);
  return kept;
}

// Between an anchor and at least one of its neighbours, there must be an entry for each revision.
std::vector<Anchor> KeepConsistent(std::span<const WalRequest> window,
                                   std::vector<Anchor> candidates) {
  const std::vector<Anchor> anchors = KeepAscending(std::move(candidates));
  const auto fit = [&](const Anchor& older, const Anchor& newer) {
    return newer.revision - older.revision <=
           window[newer.position].entry.index - window[older.position].entry.index;
  };
  std::vector<Anchor> kept;
  for (std::size_t i = 0; i < anchors.size(); ++i) {
    if ((i > 0 && fit(anchors[i - 1], anchors[i])) ||
        (i + 1 < anchors.size() && fit(anchors[i], anchors[i + 1]))) {
      kept.push_back(anchors[i]);
    }
  }
  return kept;
}

// Matches `revisions` with the requests at the positions from `next` up to, but not including,
// `end`.
void MatchInOrder(std::span<const NamedWrites> writes, std::size_t next, std::size_t end,
                  std::span<RevisionRecords> revisions) {
  std::size_t tries = kMaxRevisionsAhead;
  for (RevisionRecords& revision : revisions) {
    if (revision.is_bump()) continue;
    std::size_t at = next;
    while (at < end && !writes[at].MayLeaveAll(revision.records)) ++at;
    if (at < end) {
      revision.writer = at;
      next = at + 1;
      tries = kMaxUnmatchedRun;
    } else if (--tries == 0) {
      return;
    }
  }
}

Status ReadNewestRevisions(const bolt::Database& database, const WindowLimits& limits,
                           Alignment& alignment) {
  ASSIGN_OR_RETURN(const auto keys, database.FindBucket(AsBytes(kKeyBucket)));
  if (!keys) return {};
  auto& revisions = alignment.revisions;
  std::size_t records = 0;
  std::uint64_t bytes = 0;
  bool is_full = false;
  const auto skipped_pages = keys->ForEachBack([&](ByteView key, ByteView value, bool) {
    const auto record = DecodeKeyRecord(key, value);
    if (!record) return true;
    if (revisions.empty() || revisions.back().main != record->revision.main) {
      is_full = records >= limits.changes || bytes > limits.bytes;
      if (is_full) return false;
      revisions.emplace_back().main = record->revision.main;
    }
    ++records;
    bytes += value.size();
    revisions.back().records.push_back(HeldOf(*record));
    return true;
  });
  if (!skipped_pages && skipped_pages.error().kind != ErrorKind::kDataDamaged) {
    return Fail(skipped_pages.error());
  }
  alignment.has_all_revisions = !is_full && skipped_pages == 0U;
  return {};
}

}  // namespace

void MatchRevisions(std::span<const WalRequest> window, std::span<RevisionRecords> revisions) {
  std::vector<NamedWrites> writes;
  writes.reserve(window.size());
  for (const WalRequest& it : window) writes.emplace_back(it.request);
  std::vector<Anchor> candidates;
  AddAnchorsByValue(window, revisions, candidates);
  std::size_t next = 0;
  for (const Anchor& anchor : KeepConsistent(window, std::move(candidates)) | std::views::reverse) {
    const auto anchored = std::ranges::lower_bound(revisions, anchor.revision, std::greater(),
                                                   &RevisionRecords::main);
    MatchInOrder(writes, next, anchor.position, {revisions.begin(), anchored});
    // Another record of the revision may be corrupt.
    anchored->is_anchor = writes[anchor.position].MayLeaveAll(anchored->records);
    if (anchored->is_anchor) anchored->writer = anchor.position;
    revisions = {std::next(anchored), revisions.end()};
    next = anchor.position + 1;
  }
  MatchInOrder(writes, next, writes.size(), revisions);
}

std::vector<Anchor> FindAnchors(std::span<const WalRequest> window,
                                std::span<const RevisionRecords> revisions) {
  std::vector<Anchor> by_value;
  AddAnchorsByValue(window, revisions, by_value);
  std::vector<Anchor> candidates = by_value;
  AddAnchorsByGuard(window, revisions, candidates);
  std::vector<Anchor> anchors = KeepConsistent(window, std::move(candidates));
  // A WAL with few writes may have no second anchor.
  const bool is_single =
      !by_value.empty() && std::ranges::count(by_value, by_value.front()) == std::ssize(by_value);
  if (anchors.empty() && is_single) anchors.push_back(by_value.front());
  return anchors;
}

std::uint64_t Alignment::FindWriteAhead() const {
  for (const RevisionRecords& revision : revisions) {
    if (revision.writer || revision.is_bump()) break;
    if (revision.records.front().state.created == 0)
      continue;  // A deletion fits too many requests.
    const auto writer = std::ranges::find_if(unapplied, [&](const WalRequest& it) {
      return NamedWrites(it.request).MayLeaveAll(revision.records);
    });
    return writer == unapplied.end() ? 0 : writer->entry.index;
  }
  return 0;
}

Result<Alignment> Align(const FileView& data, const raftlog::Log& log,
                        const bolt::Database& database, std::uint64_t applied,
                        const WindowLimits& limits) {
  Alignment alignment;
  ASSIGN_OR_RETURN(alignment.window, ReadWalWindow(data, log, applied, limits));
  const std::uint64_t ahead = applied - std::min(applied, log.last_index());
  RETURN_IF_ERROR(ReadNewestRevisions(
      database, {limits.changes + std::min<std::size_t>(ahead, kMaxRevisionsAhead), limits.bytes},
      alignment));
  MatchRevisions(alignment.window, alignment.revisions);

  const bool is_explained = alignment.revisions.empty() || alignment.revisions.front().writer;
  const std::uint64_t behind = log.last_index() - std::min(applied, log.last_index());
  const std::uint64_t count = is_explained ? std::min(behind, kUsualUnapplied) : behind;
  ASSIGN_OR_RETURN(alignment.unapplied,
                   ReadWalWindow(data, log, applied + count, limits, /*after=*/applied));
  return alignment;
}

Result<std::optional<bool>> HoldsRecord(const bolt::Database& database, const SeenRevision& seen) {
  ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes(kKeyBucket)));
  if (!bucket) return std::nullopt;
  bool is_there = false;
  const auto from = EncodeRevision({seen.revision, 0});
  const auto walked = bucket->ForEach(
      [&](ByteView key, ByteView value, bool) {
        const auto record = DecodeKeyRecord(key, value);
        if (record && record->revision.main != seen.revision) return false;
        is_there = record && AsText(record->key) == seen.key;
        return !is_there;
      },
      ByteView(from).first(kRevisionSize));
  if (!walked && walked.error().kind != ErrorKind::kDataDamaged) return Fail(walked.error());
  return walked ? std::optional(is_there) : std::nullopt;
}

}  // namespace rescue::etcd
