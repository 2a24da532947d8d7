#include "rescue/etcd/inspect/key_repair.h"

#include <unordered_map>

#include "rescue/base/proto.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/mvcc/key_filter.h"
#include "rescue/etcd/mvcc/replay.h"
#include "rescue/etcd/mvcc/salvage.h"

namespace rescue::etcd {
namespace {

// A log that reaches back to its first entry is young, and mostly small. So much of it is carried
// out from there; of a longer one only what is around the damage.
constexpr std::uint64_t kLongestReplay = 16 * kMiB;
// So much of a backend that looks sound is compared with a longer log.
constexpr std::size_t kMostCompared = 10'000;
// Requests that may have made the first of these records.
constexpr std::size_t kMostStarts = 8;
// Records that differ; more are no damage, but a past of which the log does not tell all.
constexpr std::size_t kMostChanged = 20;
// Revisions on each side of a gap that have to be as the log makes them.
constexpr std::uint64_t kAround = 2;
// Records before a gap that fit the log are no coincidence when they are so many.
constexpr std::size_t kNoCoincidence = 16;
// Entries that are carried out to find the places of gaps: some seconds.
constexpr std::uint64_t kMostFollowed = 4'000'000;
// Keys whose former state is looked up.
constexpr std::size_t kMostNames = 20'000;
// Requests that wrote nothing, although nothing is known against them.
constexpr std::uint64_t kMostRefused = 1000;

Bytes EncodeRecord(const WrittenRecord& record) {
  std::string encoded;
  ProtoWriter writer(encoded);
  writer.add_bytes(1, record.key.data(), record.key.size());
  if (!record.deletes()) {
    writer.add_uint64(2, record.state.created);
    writer.add_uint64(3, record.state.modified);
    writer.add_uint64(4, record.state.version);
    if (!record.value->empty()) writer.add_bytes(5, ProtoView(*record.value));
    if (record.state.lease != 0) writer.add_uint64(6, record.state.lease);
  }
  return EncodedBytes(encoded);
}

Bytes EncodeKey(const Revision& revision, bool deletes) {
  const auto key = etcd::EncodeRevision(revision);
  return ToBytes(ByteView(key).first(deletes ? etcd::kTombstoneSize : etcd::kRevisionSize));
}

// Consecutive revisions, and the backend's records of them.
struct Stretch {
  std::uint64_t first = 1;
  std::uint64_t last = Gap::kOpen;
  HeldRecords held;
  std::vector<std::size_t> starts;  // entries of the log that may have made the first one
};

// What the log tells of a stretch.
struct Told {
  struct Record {
    Revision revision;
    std::string name;
    bool deletes = false;
    bool is_exact = true;
    std::optional<Bytes> value;  // nothing: the log does not say it
    bool operator==(const Record&) const = default;
  };
  std::vector<Record> missing;  // in gaps
  std::vector<Record> changed;  // elsewhere: what should be there
  // Another member may come to the same keys in another way: it has started at another time.
  bool is_by_rules = true;
  // False: the log cannot tell what one of its requests did in a gap, and so none after it.
  bool is_complete = true;
};

bool IsComplete(const std::optional<Told>& told) { return told && told->is_complete; }

bool IsExplained(const std::optional<Told>& told) {
  return IsComplete(told) && told->changed.empty() && told->is_by_rules;
}

class KeyMender {
 public:
  KeyMender(const FileView& data, const Findings& findings, const ReadableFile& file)
      : findings_(findings),
        compacted_(findings.backend->compacted),
        latest_(findings.backend->latest.main),
        file_(file) {
    if (findings.check) gaps_ = FindGaps(file, *findings.check, latest_);
    if (gaps_.empty()) gaps_ = findings.recovery.gaps;
    if (!findings.log) return;
    entries_ = findings.log->entries;
    const auto applied = std::ranges::upper_bound(entries_, findings.ConsistentIndex(), {},
                                                  &raftlog::EntryRef::index);
    entries_ = entries_.first(static_cast<std::size_t>(applied - entries_.begin()));
    reader_.emplace(data, *findings.log);
  }

  Result<MendedKeys> Mend();
  Result<std::optional<bool>> IsMadeByLog();

 private:
  bool MayLack(std::uint64_t revision) const {
    return revision <= compacted_ || std::ranges::any_of(gaps_, [&](const Gap& gap) {
             return gap.first.main <= revision && revision <= gap.last();
           });
  }
  bool IsOpen() const { return std::ranges::any_of(gaps_, &Gap::is_open); }
  // The newest revision that there can have been.
  std::uint64_t Highest() const;
  bool ReachesEnd(const Stretch& stretch) const { return stretch.last >= latest_; }
  Result<std::optional<KeyRequest>> Read(std::size_t entry) {
    return ReadKeyRequest(*reader_, entries_[entry]);
  }

  Status Load(std::span<Stretch> stretches, std::size_t most = Gap::kOpen) const;
  Result<std::optional<Told>> Follow(const Stretch& stretch, std::size_t start, KeySpace space);
  static bool Note(const Stretch& stretch, const Applied& applied, std::span<const Gap> gaps,
                   Told& told);
  bool HasWholePast() const {
    return !entries_.empty() && entries_.front().index == 1 && !BeganWithARestore(*findings_.log);
  }
  bool IsYoung() const;
  Result<std::optional<Told>> FollowYoung();
  Status FollowAroundGaps();
  Result<std::vector<Told>> FindWays(const Stretch& stretch, std::size_t& oldest);
  Status FollowOnlyWay(Stretch stretch);
  Status FollowNewest();
  Status FindStarts(std::span<Stretch> stretches, std::size_t most, std::uint64_t most_bytes);
  Result<KeySpace> SpaceBefore(const Stretch& stretch);

  void Take(Told told, std::uint64_t first, std::uint64_t last);
  Status ProveFound();
  void Fill(const Gap& gap);

  const Findings& findings_;
  const std::uint64_t compacted_;
  const std::uint64_t latest_;
  const ReadableFile& file_;  // the backend
  std::vector<Gap> gaps_;
  std::span<const raftlog::EntryRef> entries_;  // that the backend has applied
  std::optional<raftlog::EntryReader> reader_;
  std::vector<std::pair<std::uint64_t, std::uint64_t>> covered_;  // revisions of which all is told
  std::uint64_t followed_ = 0;                                    // entries
  MendedKeys mended_;
};

std::uint64_t KeyMender::Highest() const {
  const auto open = std::ranges::find_if(gaps_, &Gap::is_open);
  if (open == gaps_.end()) return latest_;
  return std::max(latest_, open->first.main + std::min(open->most, Gap::kOpen - open->first.main));
}

// One way through the backend, from its end, for all of them; it ends when it has more than `most`.
Status KeyMender::Load(std::span<Stretch> stretches, std::size_t most) const {
  std::uint64_t lowest = Gap::kOpen;
  for (const Stretch& stretch : stretches) lowest = std::min(lowest, stretch.first);
  ASSIGN_OR_RETURN(const auto backend, bolt::Database::Open(file_));
  ASSIGN_OR_RETURN(const auto bucket, backend.FindBucket(AsBytes(kKeyBucket)));
  if (!bucket) return {};
  const auto walked = bucket->ForEachBack([&](ByteView key, ByteView value, bool) {
    const auto revision = DecodeRevision(key);
    if (!revision) return true;
    if (revision->main < lowest || stretches.front().held.records.size() > most) return false;
    for (Stretch& stretch : stretches) {
      if (revision->main < stretch.first || revision->main > stretch.last) continue;
      const auto record = DecodeKeyRecord(key, value);
      // A raised revision leaves a record without a key, which no request asked for.
      if (record && !record->key.empty()) stretch.held.records.push_back(HeldOf(*record));
    }
    return true;
  });
  if (!walked && walked.error().kind != ErrorKind::kDataDamaged) return Fail(walked.error());
  for (Stretch& stretch : stretches) {
    std::ranges::reverse(stretch.held.records);
    stretch.held.may_lack = [this](std::uint64_t revision) { return MayLack(revision); };
  }
  return {};
}

// False when there is too much of it.
bool KeyMender::Note(const Stretch& stretch, const Applied& applied, std::span<const Gap> gaps,
                     Told& told) {
  const auto held = stretch.held.Of(applied.revision);
  for (std::size_t sub = 0; sub < applied.records.size(); ++sub) {
    const WrittenRecord& record = applied.records[sub];
    const Revision revision{applied.revision, sub};
    const bool is_missing =
        std::ranges::any_of(gaps, [&](const Gap& gap) { return gap.Holds(revision); });
    if (!is_missing && !applied.differs) continue;
    const auto there = std::ranges::find(held, revision, &HeldRecord::revision);
    if (!is_missing && there != held.end() && IsSame(record, *there)) continue;
    Told::Record& one = (is_missing ? told.missing : told.changed).emplace_back();
    one = {revision, record.key, record.deletes(), record.is_exact, std::nullopt};
    if (record.deletes() || record.value) one.value = EncodeRecord(record);
  }
  // More are there than should be.
  if (applied.differs && held.size() > applied.records.size()) {
    told.changed.push_back({held.back().revision, held.back().key, false, false, std::nullopt});
  }
  return told.changed.size() <= kMostChanged;
}

// Nothing when the backend holds something else than the log makes.
Result<std::optional<Told>> KeyMender::Follow(const Stretch& stretch, std::size_t start,
                                              KeySpace space) {
  Told told;
  KeyReplay replay(std::move(space), stretch.first - 1, stretch.held);
  bool is_compacted = false;
  // Only the newest value of each key was left.
  const auto compact = [&] {
    if (is_compacted || replay.revision() < compacted_) return;
    is_compacted = true;
    std::erase_if(told.missing, [&](const Told::Record& record) {
      const auto& keys = replay.space().keys();
      const auto newest = keys.find(record.name);
      return record.deletes || newest == keys.end() ||
             newest->second.modified != record.revision.main;
    });
  };
  for (std::size_t i = start; i < entries_.size(); ++i) {
    compact();
    if (replay.revision() == stretch.last && !ReachesEnd(stretch)) break;
    ASSIGN_OR_RETURN(const auto request, Read(i));
    if (!request) continue;
    ++followed_;
    const Applied applied = replay.Apply(*request);
    told.is_by_rules = told.is_by_rules && applied.is_by_rules;
    if (applied.outcome == Applied::Outcome::kUnknown) {
      told.is_complete = false;
      return MayLack(replay.revision() + 1) ? std::optional(std::move(told)) : std::nullopt;
    }
    if (applied.outcome != Applied::Outcome::kWrote) continue;
    if (!Note(stretch, applied, gaps_, told)) return std::optional<Told>();
  }
  compact();
  const bool is_through = !ReachesEnd(stretch) ? replay.revision() == stretch.last
                                               : IsOpen() || replay.revision() >= latest_;
  return is_through ? std::optional(std::move(told)) : std::nullopt;
}

// Whether all that the backend holds can have come from this log, and it is short enough.
bool KeyMender::IsYoung() const {
  if (!HasWholePast()) return false;
  std::uint64_t bytes = 0;
  std::uint64_t requests = 0;
  for (const auto& ref : entries_) {
    bytes += ref.data_size;
    if (ref.has_request()) ++requests;
  }
  // Each request took one revision at most; one that was raised took none.
  return bytes <= kLongestReplay && latest_ <= requests + 1;
}

Result<std::optional<Told>> KeyMender::FollowYoung() {
  Stretch all;
  RETURN_IF_ERROR(Load({&all, 1}));
  all.first = 2;  // an empty key space is at revision 1
  return Follow(all, 0, KeySpace(findings_.backend->users));
}

// Entries whose request may have left the first record of a stretch, newest first. Each revision
// since then took a request, too. A gap is filled only where no other place fits, so none may be
// overlooked: however many requests came later, only those that had to write bound the search.
Status KeyMender::FindStarts(std::span<Stretch> stretches, std::size_t most,
                             std::uint64_t most_bytes) {
  const KeySpace any([](std::string_view) { return std::nullopt; }, findings_.backend->users);
  bool knows_rules = findings_.backend->alarms.empty();
  const std::uint64_t highest = Highest();
  const auto is_past = [&](const Stretch& stretch, std::uint64_t written) {
    return written > kMostRefused &&
           written - kMostRefused > highest - std::min(stretch.first, highest);
  };
  std::uint64_t later = 0;
  std::uint64_t written = 0;  // of these
  std::uint64_t bytes = 0;
  for (std::size_t i = entries_.size(); i-- > 0 && bytes <= most_bytes;) {
    if (is_past(stretches.front(), written)) break;
    if (!entries_[i].has_request()) continue;
    bytes += entries_[i].data_size;
    std::optional<KeyRequest> request;
    // What is larger is no alarm, changes no user, and is not worth counting.
    if (!gaps_.empty() && entries_[i].data_size < 64 * kKiB) {
      ASSIGN_OR_RETURN(request, Read(i));
    }
    for (Stretch& stretch : stretches) {
      const bool is_far = later + stretch.first < latest_ || is_past(stretch, written);
      if (is_far || stretch.starts.size() >= most || stretch.held.records.empty()) continue;
      if (!request) {
        ASSIGN_OR_RETURN(request, Read(i));
      }
      if (request && NamedWrites(*request).MayLeave(stretch.held.records.front())) {
        stretch.starts.push_back(i);
      }
    }
    ++later;
    if (request && (request->alarm || request->kind == RequestKind::kAuth)) knows_rules = false;
    // A transaction may have 10,000 puts, and mostly compares first: it is not worth trying.
    const bool had_to = request && knows_rules &&
                        request->operation.kind == Operation::Kind::kPut &&
                        std::ranges::all_of(any.Possible(*request, 1), &Effect::writes);
    if (had_to || gaps_.empty()) ++written;
  }
  return {};
}

// What the backend says of the keys that the log names from its starts on.
Result<KeySpace> KeyMender::SpaceBefore(const Stretch& stretch) {
  auto former = std::make_shared<std::unordered_map<std::string, std::optional<KeyState>>>();
  std::size_t end = entries_.size();
  for (const std::size_t start : stretch.starts) {
    std::uint64_t left =
        std::min(stretch.last - stretch.first, Gap::kOpen - kMostRefused) + kMostRefused;
    const std::size_t most = stretch.held.records.size() + kMostNames;
    for (std::size_t i = start; i < end && left > 0 && former->size() <= most; ++i) {
      ASSIGN_OR_RETURN(const auto request, Read(i));
      if (!request || !request->MayWrite()) continue;
      --left;
      ForEachWrite(*request, [&](const Operation& it) {
        former->try_emplace(std::string(it.key), KeyState());
      });
    }
    end = start;
  }
  const bool may_lack_older =
      std::ranges::any_of(gaps_, [&](const Gap& gap) { return gap.first.main < stretch.first; });
  ASSIGN_OR_RETURN(const auto backend, bolt::Database::Open(file_));
  ASSIGN_OR_RETURN(const auto bucket, backend.FindBucket(AsBytes(kKeyBucket)));
  std::set<std::string, std::less<>> known;
  const auto may_be_named = SieveOf(*former);
  const auto walked = bucket->ForEachBack([&](ByteView key, ByteView value, bool) {
    if (!MayBeWanted(value, may_be_named)) return true;
    const auto record = DecodeKeyRecord(key, value);
    if (!record || record->revision.main >= stretch.first) return true;
    const auto wanted = former->find(std::string(AsText(record->key)));
    if (wanted == former->end() || !known.insert(wanted->first).second) return true;
    wanted->second = HeldOf(*record).state;
    return known.size() < former->size();
  });
  if (!walked && walked.error().kind != ErrorKind::kDataDamaged) return Fail(walked.error());
  return KeySpace(
      [former, may_lack_older](std::string_view key) -> std::optional<KeyState> {
        const auto found = former->find(std::string(key));
        if (found == former->end()) return std::nullopt;
        // It may have been on a page that is gone.
        if (may_lack_older && found->second == KeyState()) return std::nullopt;
        return found->second;
      },
      findings_.backend->users);
}

// A compaction leaves too little to follow the log by: there only the pages themselves tell.
Status KeyMender::FollowAroundGaps() {
  std::vector<Stretch> stretches;
  for (const Gap& gap : gaps_) {
    const std::uint64_t first =
        std::max(compacted_ + 1, gap.first.main - std::min(gap.first.main - 1, kAround));
    if (first >= gap.first.main) continue;
    const std::uint64_t last =
        gap.is_open() ? Gap::kOpen
                      : std::min(gap.last() + kAround, IsOpen() ? Gap::kOpen : latest_);
    if (!stretches.empty() && first <= stretches.back().last) {
      stretches.back().last = std::max(stretches.back().last, last);
    } else {
      stretches.push_back({first, last, {}, {}});
    }
  }
  if (stretches.empty()) return {};
  RETURN_IF_ERROR(Load(stretches));
  RETURN_IF_ERROR(FindStarts(stretches, entries_.size(), Gap::kOpen));
  for (Stretch& stretch : stretches) RETURN_IF_ERROR(FollowOnlyWay(std::move(stretch)));
  return {};
}

// What the places in the log that fit a stretch make of its gaps; two at most that differ. `oldest`
// is where the last of them starts.
Result<std::vector<Told>> KeyMender::FindWays(const Stretch& stretch, std::size_t& oldest) {
  ASSIGN_OR_RETURN(const KeySpace space, SpaceBefore(stretch));
  std::vector<Told> ways;
  for (const std::size_t start : stretch.starts) {
    if (followed_ > kMostFollowed) return std::vector<Told>();
    ASSIGN_OR_RETURN(auto told, Follow(stretch, start, space));
    if (!told || !told->changed.empty()) continue;
    const bool is_known = !ways.empty() && ways.front().missing == told->missing &&
                          ways.front().is_complete == told->is_complete;
    if (!is_known) ways.push_back(*std::move(told));
    oldest = start;
    if (ways.size() > 1) break;
  }
  return ways;
}

// Where clients repeat themselves, several places in the log fit what is around a gap, and each
// fills it with something else; the right one may also lie before the log begins. So ever more
// revisions before the gap have to fit, until one place is left and that is no coincidence; or the
// log does not tell.
Status KeyMender::FollowOnlyWay(Stretch stretch) {
  std::uint64_t lowest = std::max<std::uint64_t>(compacted_, 1) + 1;  // that can be compared
  for (const Gap& other : gaps_) {
    if (other.last() < stretch.first) lowest = std::max(lowest, other.last() + 1);
  }
  const std::uint64_t gap = stretch.first + kAround;
  for (std::uint64_t more = kNoCoincidence; more < kMostCompared && !stretch.starts.empty();
       more *= 2) {
    std::size_t older = 0;
    ASSIGN_OR_RETURN(auto ways, FindWays(stretch, older));
    const auto& held = stretch.held.records;
    const auto fitting =
        std::ranges::count_if(held, [&](const HeldRecord& it) { return it.revision.main < gap; });
    const bool is_enough = HasWholePast() || stretch.first <= lowest ||
                           std::cmp_greater_equal(fitting, kNoCoincidence);
    if (ways.size() == 1 && is_enough && ways.front().is_complete) {
      Take(std::move(ways.front()), stretch.first, stretch.last);
    }
    if (ways.empty() || (is_enough && (ways.size() == 1 || held.size() > kMostCompared))) break;
    // No place may drop out only because the log begins there; some requests wrote nothing.
    std::uint64_t before = 0;
    while (older > 0 && before < 2 * more) {
      ASSIGN_OR_RETURN(const auto request, Read(--older));
      if (request && request->MayWrite()) ++before;
    }
    if (before < 2 || stretch.first <= lowest) break;
    stretch = {stretch.first - std::min(before / 2, stretch.first - lowest), stretch.last, {}, {}};
    RETURN_IF_ERROR(Load({&stretch, 1}));
    RETURN_IF_ERROR(FindStarts({&stretch, 1}, entries_.size(), Gap::kOpen));
  }
  return {};
}

// The newest changes of a backend that looks sound.
Status KeyMender::FollowNewest() {
  Stretch newest;
  newest.first = std::max(compacted_ + 1, latest_ - std::min(latest_ - 1, kMostCompared));
  if (newest.first >= latest_ || entries_.empty()) return {};
  RETURN_IF_ERROR(Load({&newest, 1}, kMostCompared));
  // Of the oldest revision not all may be there.
  auto& records = newest.held.records;
  if (records.size() > kMostCompared) {
    newest.first = records.front().revision.main + 1;
    std::erase_if(records, [&](const auto& it) { return it.revision.main < newest.first; });
  }
  // Nearly always the first one is right, and the others cost more than all else here.
  for (const std::size_t most : {std::size_t{1}, kMostStarts}) {
    newest.starts.clear();
    RETURN_IF_ERROR(FindStarts({&newest, 1}, most, kLongestReplay));
    for (const std::size_t start : newest.starts) {
      KeySpace space([](std::string_view) { return std::nullopt; }, findings_.backend->users);
      ASSIGN_OR_RETURN(auto told, Follow(newest, start, std::move(space)));
      if (!IsComplete(told)) continue;
      Take(*std::move(told), newest.first, newest.last);
      return {};
    }
  }
  return {};
}

void KeyMender::Take(Told told, std::uint64_t first, std::uint64_t last) {
  covered_.emplace_back(first, last);
  for (Told::Record& record : told.missing) {
    if (!record.value) {
      ++mended_.lost;
      continue;
    }
    if (!record.is_exact) ++mended_.unproven;
    mended_.records.push_back(
        {EncodeKey(record.revision, record.deletes), std::move(record.value)});
  }
  // The log also has requests that etcd refused. However well we know its rules, what looks sound
  // is never written over from it.
  const bool looks_sound =
      gaps_.empty() && !(findings_.check && findings_.check->holds_zero_sector);
  for (Told::Record& record : told.changed) {
    if (looks_sound) {
      ++mended_.changed;
    } else if (record.value) {
      ++mended_.corrected;
      mended_.records.push_back(
          {EncodeKey(record.revision, record.deletes), std::move(record.value)});
    } else {
      ++mended_.lost;
    }
  }
}

// A record that a damaged page holds is right when the log asks for exactly this one.
Status KeyMender::ProveFound() {
  std::unordered_map<std::string, std::vector<std::pair<HeldRecord, bool*>>> found;
  for (Gap& gap : gaps_) {
    for (SalvagedRecord& it : gap.found) {
      if (it.is_proven) continue;
      const HeldRecord held = HeldOf(*DecodeKeyRecord(it.key, it.value));
      found[held.key].emplace_back(held, &it.is_proven);
    }
  }
  for (std::size_t i = entries_.size(); i-- > 0 && !found.empty();) {
    ASSIGN_OR_RETURN(const auto request, Read(i));
    if (!request) continue;
    const NamedWrites writes(*request);
    ForEachWrite(*request, [&](const Operation& it) {
      const auto same = found.find(std::string(it.key));
      if (same == found.end()) return;
      for (auto& [held, is_proven] : same->second) {
        *is_proven = *is_proven || writes.MayLeave(held);
      }
    });
  }
  return {};
}

// Of a gap that the log does not explain, what can still be read on its page.
void KeyMender::Fill(const Gap& gap) {
  std::set<std::uint64_t> known;  // revisions that nothing is missing of
  for (const SalvagedRecord& it : gap.found) {
    mended_.records.push_back({it.key, it.value});
    if (!it.is_proven) ++mended_.unproven;
    if (it.is_proven && it.revision.sub == 0) known.insert(it.revision.main);
  }
  // What is gone was there: the backend says how far its history went.
  std::uint64_t last = gap.last();
  std::uint64_t later = 0;  // each of these requests may have made one more
  if (gap.is_open()) {
    last = std::max({latest_, compacted_, known.empty() ? 0 : *known.rbegin()});
    if (last < gap.first.main) last = std::max(gap.first.main, findings_.ConsistentIndex());
    later = findings_.applied_requests;
    // No revision may be given out twice.
    if (later > 0) mended_.records.push_back({EncodeKey({last + later, 0}, false), Bytes()});
  }
  const std::uint64_t width = last - gap.first.main + 1;
  const std::uint64_t missing = width - std::min<std::uint64_t>(width, known.size()) + later;
  mended_.lost += std::min(missing, gap.most - std::min<std::uint64_t>(gap.most, gap.found.size()));
}

Result<MendedKeys> KeyMender::Mend() {
  const bool has_log = findings_.log && !LogIsForeign(findings_);
  if (has_log && IsYoung()) {
    ASSIGN_OR_RETURN(auto told, FollowYoung());
    mended_.log_is_whole = IsComplete(told);
    mended_.log_makes_backend = IsExplained(told);
    if (IsComplete(told)) Take(*std::move(told), 1, Gap::kOpen);
  }
  if (has_log && covered_.empty()) {
    RETURN_IF_ERROR(gaps_.empty() ? FollowNewest() : FollowAroundGaps());
  }
  std::erase_if(gaps_, [&](const Gap& gap) {
    return std::ranges::any_of(covered_, [&](const auto& range) {
      return range.first <= gap.first.main && gap.last() <= range.second;
    });
  });
  if (has_log) RETURN_IF_ERROR(ProveFound());
  for (const Gap& gap : gaps_) Fill(gap);
  // What lies beside a damaged page may have been put back twice.
  std::ranges::sort(mended_.records, {}, &bolt::KeyChange::key);
  const auto twice = std::ranges::unique(mended_.records, {}, &bolt::KeyChange::key);
  mended_.records.erase(twice.begin(), twice.end());
  return std::move(mended_);
}

Result<std::optional<bool>> KeyMender::IsMadeByLog() {
  if (!IsYoung()) return std::optional<bool>();
  ASSIGN_OR_RETURN(const auto told, FollowYoung());
  return std::optional(IsExplained(told));
}

}  // namespace

Result<MendedKeys> MendKeys(const FileView& data, const Findings& findings) {
  ASSIGN_OR_RETURN(const auto file, data.Open(findings.backend_path));
  return KeyMender(data, findings, *file).Mend();
}

Result<std::optional<bool>> LogMakesBackend(const FileView& data, const Findings& findings) {
  // MendKeys has carried the log out.
  if (findings.check) return findings.mended.log_makes_backend;
  ASSIGN_OR_RETURN(const auto file, data.Open(findings.backend_path));
  return KeyMender(data, findings, *file).IsMadeByLog();
}

}  // namespace rescue::etcd
