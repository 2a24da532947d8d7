#include "rescue/etcd/reconstruct/key_selection.h"

#include <unordered_map>

#include "rescue/common/base/activity.h"
#include "rescue/etcd/bolt/read_ahead.h"
#include "rescue/etcd/kubernetes/object.h"
#include "rescue/etcd/mvcc/key_filter.h"
#include "rescue/etcd/mvcc/key_table.h"

namespace rescue::etcd {
namespace {

// Records that cannot stay in their page are held in the plan and in the journal.
constexpr std::uint64_t kMaxCopiedBytes = 256 * kMiB;
// Beyond this, leaves are no longer copied only to finish a compaction.
constexpr std::uint64_t kMaxCompactionBytes = 32 * kMiB;
// Decoding is slow. Beyond this, only values with some sign of damage are decoded.
constexpr std::uint64_t kMaxDecodedBytes = 256 * kMiB;
constexpr std::uint64_t kDecoderSamples = 200;

// Builds the tree from ascending records. A leaf whose records all follow each other is not copied.
class KeyTreeBuilder {
 public:
  explicit KeyTreeBuilder(const ScannedFile& database) : database_(database) {}

  void Add(const MergedRecord& it) {
    if (it.source.leaf != source_.leaf) Flush();
    if (it.source.leaf == nullptr) return Copy(it.record);
    if (positions_.empty()) first_key_ = EncodeRecordKey(it.record);
    source_ = it.source;
    positions_.push_back(it.position);
  }

  std::uint64_t copied_bytes() const { return copied_bytes_; }

  Result<std::unique_ptr<bolt::Tree>> Finish() {
    Flush();
    RETURN_IF_ERROR(status_);
    return tree_.Finish();
  }

 private:
  void Flush() {
    const LeafInFile source = std::exchange(source_, {});
    if (source.leaf == nullptr) return;
    if (source.file == &database_ && source.leaf->is_whole && !source.leaf->is_corrected &&
        positions_.size() == source.leaf->count) {
      tree_.AddLeafPage(source.leaf->page, std::move(first_key_));
    } else if (const auto content = source.Read()) {
      for (const std::uint32_t position : positions_) Copy(content->records[position].record);
    } else {
      status_ = Fail(content.error());
    }
    positions_.clear();
  }

  void Copy(const KeyRecord& record) {
    copied_bytes_ += record.raw_value.size();
    if (copied_bytes_ <= kMaxCopiedBytes) {
      Bytes key = EncodeRecordKey(record);
      const bool is_sound = IsSoundRecord(key, record.raw_value);
      tree_.AddRecord(std::move(key),
                      is_sound ? ToBytes(record.raw_value) : EncodeRecordValue(record));
    } else if (status_) {
      status_ = TooManyRecords("too many records would have to be copied");
    }
  }

  const ScannedFile& database_;
  bolt::TreeBuilder tree_;
  LeafInFile source_;  // of the records that are not in the tree yet
  std::vector<std::uint32_t> positions_;
  Bytes first_key_;
  std::uint64_t copied_bytes_ = 0;
  Status status_;
};

// The doubts about keys that no later record has settled yet.
class OpenDoubts {
 public:
  void Add(std::string_view key, std::uint64_t revision, Harm harm, bool may_be_deleted = false) {
    if (harm < Harm::kLost && doubts_.size() >= AffectedKeys::kMaxNames) {
      is_complete_ = false;
      return;
    }
    hashes_[QuickHash(key) % hashes_.size()] = true;
    doubts_[std::string(key)].push_back({revision, harm, may_be_deleted});
  }

  // Returns true if the key is known to have been written after this revision.
  bool HasLostWriteAfter(std::string_view key, std::uint64_t revision) {
    const auto found = Find(key);
    return found != doubts_.end() && std::ranges::any_of(found->second, [&](const Doubt& it) {
             return it.harm >= Harm::kLost && it.revision > revision;
           });
  }

  void Settle(std::string_view key, std::uint64_t revision) {
    const auto found = Find(key);
    if (found == doubts_.end()) return;
    std::erase_if(found->second, [&](const Doubt& it) { return it.revision <= revision; });
    if (found->second.empty()) doubts_.erase(found);
  }

  void Report(SelectedKeys& selected) const {
    std::set<std::uint64_t> lost_revisions;
    for (const auto& [key, doubts] : doubts_) {
      const Doubt worst = std::ranges::max(doubts, {}, &Doubt::harm);
      selected.affected.Add(key, worst.harm);
      const auto is_mild = [](const Doubt& it) {
        return it.may_be_deleted || it.harm == Harm::kUnverified;
      };
      if (worst.may_be_deleted && std::ranges::all_of(doubts, is_mild))
        selected.affected.may_be_deleted.insert(key);
      if (worst.harm >= Harm::kLost) lost_revisions.insert(worst.revision);
    }
    selected.lost_revisions = lost_revisions.size();
    selected.affected.is_complete = selected.affected.is_complete && is_complete_;
  }

 private:
  struct Doubt {
    std::uint64_t revision = 0;  // A record of the key from this revision on settles it.
    Harm harm = Harm::kUnverified;
    bool may_be_deleted = false;
  };
  using Doubts = std::map<std::string, std::vector<Doubt>, std::less<>>;

  Doubts::iterator Find(std::string_view key) {
    const bool may_be_there = !doubts_.empty() && hashes_[QuickHash(key) % hashes_.size()];
    return may_be_there ? doubts_.find(key) : doubts_.end();
  }

  Doubts doubts_;
  std::vector<bool> hashes_ = std::vector<bool>(std::size_t{1} << 22);
  bool is_complete_ = true;
};

// Finds out which values cannot be decoded. A value that is not in memory counts as intact until
// ReadPending has read all such values, in the order of the file.
class ValueDecoder {
 public:
  bool IsCorrupt(const MergedRecord& it) {
    if (!it.value_digest) return kubernetes::IsCorrupt(it.record.value);
    pending_[it.source.file].emplace_back(it.source.leaf, it.position);
    return corrupt_.contains({it.source.leaf, it.position});
  }

  // Returns how many of them are corrupt.
  Result<std::size_t> ReadPending() {
    auto pending = std::exchange(pending_, {});
    for (auto& [file, records] : pending) {
      std::ranges::sort(records);  // The leaves are stored by page.
      std::vector<std::uint64_t> pages;
      pages.reserve(records.size());
      for (const auto& [leaf, position] : records) pages.push_back(leaf->page);
      bolt::ReadAhead ahead(*file->file, file->meta.page_size, std::move(pages));
      Activity activity("decoding large values", records.size());
      LeafInFile open{.file = file};
      LeafContent content;
      for (const auto& [leaf, position] : records) {
        if (std::exchange(open.leaf, leaf) != leaf) {
          ahead.Reach(leaf->page);
          ASSIGN_OR_RETURN(content, open.Read());
        }
        if (kubernetes::IsCorrupt(content.records[position].record.value)) {
          corrupt_.emplace(leaf, position);
        }
        activity.Advance();
      }
    }
    return corrupt_.size();
  }

 private:
  using RecordInLeaf = std::pair<const KeyLeaf*, std::uint32_t>;

  std::map<const ScannedFile*, std::vector<RecordInLeaf>> pending_;
  std::set<RecordInLeaf> corrupt_;
};

class KeySelector {
 public:
  KeySelector(const ScannedFile& database, const KeyMerge& pages, const Coverage& coverage,
              const WalFill& fill, const LastCommit& commit, ValueDecoder& decoder)
      : pages_(pages),
        coverage_(coverage),
        fill_(fill),
        commit_(commit),
        decoder_(decoder),
        tree_(database) {}

  Result<SelectedKeys> Select() {
    for (const KeyDoubt& it : fill_.doubts) doubts_.Add(it.key, it.revision, it.harm);
    RETURN_IF_ERROR(TestDecoder());
    RETURN_IF_ERROR(FindSuperseded());
    RETURN_IF_ERROR(
        ForEachRecord(fill_.last_revision, [this](const MergedRecord& it) { Take(it); }));
    ASSIGN_OR_RETURN(selected_.tree, tree_.Finish());
    doubts_.Report(selected_);
    for (const auto& [hash, lease] : leases_) selected_.leases.insert(lease);
    return std::move(selected_);
  }

 private:
  std::uint64_t compacted() const { return pages_.compacted(); }

  // Visits the records on the pages together with those from the WAL.
  Status ForEachRecord(std::uint64_t last, const std::function<void(const MergedRecord&)>& visit) {
    auto supplied = fill_.records.begin();
    const auto supply = [&](bool is_compacted) {
      const SuppliedRecord& record = (supplied++)->second;
      if (record.key.empty()) return;
      visit({.record = *DecodeKeyRecord(record.key, record.value),
             .source = {},
             .is_disputed = !record.is_exact,
             .is_compacted = is_compacted});
    };
    const auto supply_before = [&](const Revision& until) {
      while (supplied != fill_.records.end() && supplied->first < until) {
        const std::uint64_t main = supplied->first.main;
        supply(main <= compacted() && !coverage_.holes.Contains(main));
      }
    };
    RETURN_IF_ERROR(pages_.ForEach(0, last, [&](const MergedRecord& it) {
      supply_before(it.record.revision);
      if (supplied == fill_.records.end() || supplied->first != it.record.revision)
        return visit(it);
      selected_.drops_linked = selected_.drops_linked || it.is_linked;
      supply(it.is_compacted);
    }));
    supply_before({last + 1, 0});
    return {};
  }

  // A client may store values that only begin like Kubernetes objects. If intact values cannot be
  // decoded either, that is no sign of damage.
  Status TestDecoder() {
    const std::uint64_t first = pages_.CountBack(coverage_.highest, kDecoderSamples);
    std::uint64_t samples = 0;
    std::uint64_t failures = 0;
    ValueDecoder decoder;
    RETURN_IF_ERROR(pages_.ForEach(first, coverage_.highest, [&](const MergedRecord& it) {
      if (it.trust != Trust::kCertain || it.is_supplied() || ++samples > kDecoderSamples) return;
      if (decoder.IsCorrupt(it)) ++failures;
    }));
    ASSIGN_OR_RETURN(const std::size_t late_failures, decoder.ReadPending());
    trusts_decoder_ = failures + late_failures <= 1;
    return {};
  }

  // A compaction keeps only the last record of each key.
  Status FindSuperseded() {
    KeyTable last_records;
    bool is_full = false;
    const auto visit = [&](const MergedRecord& it) {
      const std::uint64_t position = is_superseded_.size();
      is_superseded_.push_back(false);
      if (it.trust == Trust::kCorrupt && !it.is_compacted) {
        return doubts_.Add(AsText(it.record.key), it.record.revision.main, Harm::kCorrupt);
      }
      // The value that an older WAL has is better than none.
      if (it.trust == Trust::kCorrupt && fill_.end_of_older_wal != 0) return;
      std::uint64_t* const last = it.record.key.empty() ? nullptr : last_records.At(it.record.key);
      is_full = is_full || (last == nullptr && !it.record.key.empty());
      if (last == nullptr) return;
      if (*last != KeyTable::kNone) is_superseded_[*last] = true;
      *last = position;
    };
    if (compacted() > 0) {
      RETURN_IF_ERROR(ForEachRecord(std::min(compacted(), fill_.last_revision), visit));
    }
    return is_full ? TooManyKeys("reassemble the database") : Status();
  }

  // Returns true if the WAL shows every write between the record and the compaction.
  bool IsFollowedByWal(const MergedRecord& it) const {
    const std::uint64_t since = std::max(it.record.revision.main, it.survived);
    return fill_.explained.ContainsAll(since + 1, compacted());
  }

  // A compaction has removed the record after the WAL's end, so the key was deleted or overwritten.
  // Returns true if the WAL shows the key alive, and the write that replaced the record may be lost.
  // Dropping the record could then leave less than the WAL proves.
  bool MayBeOverwrittenAfterWal(const MergedRecord& it) const {
    const std::uint64_t end = fill_.end_of_older_wal;
    const std::uint64_t main = it.record.revision.main;
    const bool is_in_wal = it.source.leaf == nullptr || fill_.verified.Contains(main);
    const bool is_alive_at_end = is_in_wal || (main > end && it.record.create_revision <= end);
    return is_alive_at_end && MayLackWritesAfter(main);
  }

  // Returns true if writes after both the revision and an older WAL may be lost.
  bool MayLackWritesAfter(std::uint64_t revision) const {
    const std::uint64_t end = fill_.end_of_older_wal;
    return end != 0 && end < compacted() &&
           (fill_.has_unknown_end ||
            fill_.holes.ContainsAny(std::max(revision, end) + 1, compacted()));
  }

  // Of a key's last record up to the compaction. If a later write of the key is lost, an older
  // value is better than none.
  bool IsDeleted(const MergedRecord& it) {
    const std::uint64_t main = it.record.revision.main;
    if (it.record.tombstone) return main < compacted() || it.is_compacted;
    const bool has_expired =
        it.record.lease != 0 && commit_.leases && !commit_.leases->contains(it.record.lease);
    if (has_expired && it.is_supplied() && !IsFollowedByWal(it)) return true;
    return it.is_compacted && !fill_.explained.ContainsAll(main, compacted()) &&
           !doubts_.HasLostWriteAfter(AsText(it.record.key), main) && !MayBeOverwrittenAfterWal(it);
  }

  void Take(const MergedRecord& it) {
    const std::string_view key = AsText(it.record.key);
    const std::uint64_t main = it.record.revision.main;
    const bool is_old = main <= compacted();
    const bool is_superseded = is_old && is_superseded_[position_++];
    if (it.trust == Trust::kCorrupt) {
      if (!is_old) doubts_.Add(key, main, Harm::kCorrupt);
      selected_.drops_linked = selected_.drops_linked || it.is_linked;
      return;
    }
    if (is_superseded || (is_old && IsDeleted(it))) {
      if (!is_superseded) doubts_.Settle(key, main);
      // Nothing shows whether the key was deleted or overwritten.
      if (!is_superseded && !it.record.tombstone && !key.empty() && MayLackWritesAfter(main)) {
        doubts_.Add(key, main + 1, Harm::kUncertain);
      }
      return TakeObsolete(it, is_superseded || it.record.tombstone);
    }
    doubts_.Settle(key, main);
    if (!JudgeValue(it)) return;
    if (is_old && !key.empty() && !it.record.tombstone && !IsFollowedByWal(it)) {
      doubts_.Add(key, main + 1, Harm::kUncertain, /*may_be_deleted=*/true);
    }
    if (!it.is_linked && !selected_.first_restored) selected_.first_restored = main;
    if (is_old && !it.is_linked && it.survived < compacted()) selected_.has_old_damage = true;
    if (it.record.lease != 0 || !leases_.empty()) NoteLease(key, it.record.lease);
    if (it.is_supplied() && !it.record.tombstone && !key.empty()) {
      selected_.supplied.emplace(key);
    } else if (const auto earlier = selected_.supplied.find(key);
               earlier != selected_.supplied.end()) {
      selected_.supplied.erase(earlier);
    }
    ++selected_.records;
    tree_.Add(it);
  }

  // `is_harmless`: etcd removes it when it resumes the compaction.
  void TakeObsolete(const MergedRecord& it, bool is_harmless) {
    // Once superseded puts are left to etcd, they need the deletions that follow them.
    if (!it.is_linked && (selected_.finishes_compaction || !it.record.tombstone)) return;
    if (!is_harmless) {
      selected_.drops_linked = true;
    } else if (tree_.copied_bytes() > kMaxCompactionBytes) {
      selected_.finishes_compaction = false;
      tree_.Add(it);
    }
  }

  // Notes what is in doubt about the value. Returns false if two signs agree that it is corrupt,
  // or if it is from the supplement and does not decode.
  bool JudgeValue(const MergedRecord& it) {
    const std::string_view key = AsText(it.record.key);
    const std::uint64_t main = it.record.revision.main;
    const bool is_from_wal = it.source.leaf == nullptr;
    if (it.is_supplied() && trusts_decoder_ && !fill_.verified.Contains(main) &&
        decoder_.IsCorrupt(it)) {
      doubts_.Add(key, main + 1, Harm::kLost);
      return false;
    }
    const bool is_doubted = it.is_disputed || (it.trust == Trust::kSuspect && !it.has_second_copy);
    const bool is_plausible = it.trust == Trust::kCertain || it.has_second_copy;
    // The WAL confirms the value of a record, but not its version or its creation.
    const bool has_wrong_numbers = is_doubted && !is_from_wal && it.source.leaf->is_corrected;
    if ((is_plausible && !is_doubted) ||
        (!is_from_wal && !has_wrong_numbers && fill_.verified.Contains(main)))
      return true;
    selected_.has_old_damage = selected_.has_old_damage || is_doubted;
    decoded_bytes_ += it.value_digest ? LengthIn(*it.value_digest) : it.record.value.size();
    const bool is_decoded = trusts_decoder_ && !is_from_wal &&
                            (is_doubted || !it.is_linked || decoded_bytes_ <= kMaxDecodedBytes);
    const bool is_corrupt = is_decoded && decoder_.IsCorrupt(it);
    // The supplement may have been copied after the damage, so its copy does not replace the
    // decoding.
    const bool is_confirmed =
        it.is_supplied() || it.in_supplement == MergedRecord::InSupplement::kEqual;
    if (is_confirmed && !is_corrupt && !is_doubted) return true;
    doubts_.Add(key, main + 1,
                is_corrupt   ? Harm::kCorrupt
                : is_doubted ? Harm::kUncertain
                             : Harm::kUnverified);
    const bool is_dropped = is_corrupt && it.trust == Trust::kSuspect;
    selected_.drops_linked = selected_.drops_linked || (is_dropped && it.is_linked);
    return !is_dropped;
  }

  void NoteLease(std::string_view key, std::uint64_t lease) {
    const std::size_t hash = std::hash<std::string_view>()(key);
    if (lease != 0) {
      leases_[hash] = lease;
    } else {
      leases_.erase(hash);
    }
  }

  const KeyMerge& pages_;
  const Coverage& coverage_;
  const WalFill& fill_;
  const LastCommit& commit_;
  ValueDecoder& decoder_;
  std::vector<bool> is_superseded_;  // for each record up to the compaction
  std::size_t position_ = 0;
  OpenDoubts doubts_;
  std::unordered_map<std::size_t, std::uint64_t> leases_;  // by the hash of the key
  bool trusts_decoder_ = true;
  std::uint64_t decoded_bytes_ = 0;
  KeyTreeBuilder tree_;
  SelectedKeys selected_;
};

}  // namespace

Result<SelectedKeys> SelectKeys(const ScannedFile& database, const KeyMerge& pages,
                                const Coverage& coverage, const WalFill& fill,
                                const LastCommit& commit) {
  ValueDecoder decoder;
  {
    ASSIGN_OR_RETURN(SelectedKeys keys,
                     KeySelector(database, pages, coverage, fill, commit, decoder).Select());
    ASSIGN_OR_RETURN(const std::size_t corrupt, decoder.ReadPending());
    if (corrupt == 0) return keys;
  }
  // Which values are decoded does not depend on the results, so all answers are known now.
  return KeySelector(database, pages, coverage, fill, commit, decoder).Select();
}

}  // namespace rescue::etcd
