#include "rescue/etcd/reconstruct/key_merge.h"

#include "rescue/common/base/activity.h"
#include "rescue/etcd/kubernetes/object.h"

namespace rescue::etcd {
namespace {

constexpr std::size_t kMaxOpenLeaves = 5000;
constexpr std::uint64_t kMaxOpenBytes = kGiB;

// A leaf that the merge has reached, and its next record.
struct OpenLeaf : LeafInFile {
  LeafContent content;
  std::uint32_t position = 0;

  const LeafRecord& next() const { return content.records[position]; }
  bool is_own() const { return !file->supplement; }
};

MergedRecord ToMergedRecord(const OpenLeaf& copy) {
  return {.record = copy.next().record,
          .trust = copy.next().trust,
          .source = copy,
          .position = copy.position,
          .is_linked = copy.leaf->is_linked,
          .survived = copy.leaf->compacted,
          .value_digest = copy.content.has_values()
                              ? std::nullopt
                              : std::optional(copy.content.value_digests[copy.position])};
}

bool AreEqualCopies(const OpenLeaf& a, const OpenLeaf& b) {
  const auto& [one, one_trust, one_follows] = a.next();
  const auto& [other, other_trust, other_follows] = b.next();
  if (one_trust == Trust::kCorrupt || other_trust == Trust::kCorrupt) return false;
  if (one.tombstone != other.tombstone) return false;
  if (a.content.has_values() && b.content.has_values())
    return Equal(one.raw_value, other.raw_value);
  return Equal(one.key, other.key) && ToMergedRecord(a).state() == ToMergedRecord(b).state();
}

bool IsUsable(const LeafRecord& it) {
  return it.trust != Trust::kCorrupt && !kubernetes::IsCorrupt(it.record.value);
}

// Damage that changes both the key and the value also destroys the fields between them.
bool AreDifferentWrites(const OpenLeaf& a, const OpenLeaf& b) {
  return a.next().trust != Trust::kCorrupt && b.next().trust != Trust::kCorrupt &&
         !Equal(a.next().record.key, b.next().record.key) &&
         ToMergedRecord(a).state().value != ToMergedRecord(b).state().value;
}

// Returns how likely the content of one of several different copies is.
auto RateContent(const OpenLeaf& copy, std::span<const OpenLeaf* const> copies) {
  const LeafRecord& it = copy.next();
  const auto equal = std::ranges::count_if(
      copies, [&](const OpenLeaf* other) { return AreEqualCopies(copy, *other); });
  return std::tuple(IsUsable(it), it.trust, equal);
}

// Returns one of the copies that have the most likely content.
const OpenLeaf& ChooseContent(std::span<const OpenLeaf* const> copies, bool& is_disputed) {
  const auto is_like = [](const OpenLeaf* one) {
    return [one](const OpenLeaf* other) { return one == other || AreEqualCopies(*one, *other); };
  };
  if (std::ranges::all_of(copies, is_like(copies.front()))) return *copies.front();
  // A value that continues in other pages is most likely torn in the copy that was written last.
  const OpenLeaf* const best = *std::ranges::max_element(copies, {}, [&](const OpenLeaf* copy) {
    const bool is_preferred = copy->leaf->is_linked == (copy->next().trust == Trust::kCertain);
    return std::pair(RateContent(*copy, copies), is_preferred);
  });
  is_disputed = std::ranges::any_of(copies, [&](const OpenLeaf* other) {
    return !is_like(best)(other) && other->next().trust >= best->next().trust;
  });
  return *best;
}

// Of equal copies, it takes the one whose leaf the result can most likely keep as it is.
MergedRecord MergeCopies(std::span<const OpenLeaf* const> copies, const ScannedFile* database) {
  if (copies.size() == 1) return ToMergedRecord(*copies.front());
  const auto rank = [&](const OpenLeaf* copy) {
    const KeyLeaf& leaf = *copy->leaf;
    return std::tuple(copy->file == database, leaf.is_whole, leaf.compacted, leaf.is_linked,
                      leaf.last);
  };
  bool is_disputed = false;
  const OpenLeaf& content = ChooseContent(copies, is_disputed);
  const OpenLeaf* best = &content;
  MergedRecord merged = ToMergedRecord(content);
  for (const OpenLeaf* const copy : copies) {
    merged.survived = std::max(merged.survived, copy->leaf->compacted);
    merged.is_reused = merged.is_reused || AreDifferentWrites(content, *copy);
    if (copy == &content || !AreEqualCopies(content, *copy)) continue;
    merged.has_second_copy = true;
    merged.is_linked = merged.is_linked || copy->leaf->is_linked;
    merged.trust = std::max(merged.trust, copy->next().trust);
    if (rank(copy) > rank(best)) best = copy;
  }
  merged.source = *best;
  merged.position = best->position;
  merged.is_disputed = is_disputed;
  return merged;
}

// A restore from delta snapshots detaches keys from their leases.
bool IsDetachedCopy(KeyRecord own, const KeyRecord& other) {
  if (own.lease != 0 || other.lease == 0) return false;
  own.lease = other.lease;
  return Equal(EncodeRecordValue(own), other.raw_value);
}

// The supplement's copy wins only if the member's shows damage.
void AddSupplement(const OpenLeaf& other, const OpenLeaf& own, MergedRecord& merged) {
  using enum MergedRecord::InSupplement;
  if (AreEqualCopies(own, other) || IsDetachedCopy(own.next().record, other.next().record)) {
    merged.in_supplement = kEqual;
    merged.trust = std::max(merged.trust, other.next().trust);
    merged.survived = std::max(merged.survived, other.leaf->compacted);
    return;
  }
  const auto rate = [](const LeafRecord& it) {
    return std::pair(IsUsable(it), std::min(it.trust, Trust::kLikely));
  };
  const bool is_same_key = Equal(own.next().record.key, other.next().record.key);
  if (is_same_key && rate(other.next()) > rate(own.next())) {
    const std::uint64_t survived = std::max(merged.survived, other.leaf->compacted);
    merged = ToMergedRecord(other);
    merged.survived = survived;
  } else if (!is_same_key || rate(other.next()) == rate(own.next())) {
    merged.is_disputed = true;
  }
  merged.in_supplement = kDifferent;
}

// Returns nullopt if only the supplement has the record, and that copy does not count.
std::optional<MergedRecord> MergeWithSupplement(std::span<const OpenLeaf*> copies,
                                                const ScannedFile* database,
                                                std::uint64_t compacted) {
  if (std::ranges::all_of(copies, &OpenLeaf::is_own)) return MergeCopies(copies, database);
  const auto others = std::ranges::stable_partition(copies, &OpenLeaf::is_own);
  const auto own = copies.first(copies.size() - others.size());
  const OpenLeaf& other = *others.front();
  const SupplementLimits& limits = *other.file->supplement;
  const std::uint64_t main = other.next().record.revision.main;
  MergedRecord merged = own.empty() ? ToMergedRecord(other) : MergeCopies(own, database);
  if (own.empty()) {
    merged.in_supplement = MergedRecord::InSupplement::kOnlyThere;
    merged.is_compacted = !limits.wanted.Contains(main);
    if (main > limits.last || (merged.is_compacted && main > compacted)) return std::nullopt;
  } else if (main <= limits.last) {
    AddSupplement(other, **std::ranges::find(own, merged.source.leaf, &OpenLeaf::leaf), merged);
  }
  if (merged.is_supplied() && main > limits.last_undisputed) merged.is_disputed = true;
  return merged;
}

// The leaves that overlap at the revision that the merge has reached.
class OpenLeaves {
 public:
  Status Open(const LeafInFile& source) {
    ASSIGN_OR_RETURN(LeafContent content,
                     RecallKeyLeaf(*source.file->file, source.file->meta.page_size, *source.leaf));
    bytes_ += SizeOf(source);
    leaves_.push_back({source, std::move(content)});
    if (leaves_.size() <= kMaxOpenLeaves && bytes_ <= kMaxOpenBytes) return {};
    return TooManyRecords("too many leaf pages overlap");
  }

  std::optional<Revision> Lowest() const {
    std::optional<Revision> lowest;
    for (const OpenLeaf& leaf : leaves_) {
      const Revision& next = leaf.next().record.revision;
      if (!lowest || next < *lowest) lowest = next;
    }
    return lowest;
  }

  // Returns true if a leaf spans the revision without holding it.
  bool FindCopies(const Revision& revision, std::vector<const OpenLeaf*>& copies) const {
    bool is_skipped = revision < skipped_until_;
    copies.clear();
    for (const OpenLeaf& leaf : leaves_) {
      if (leaf.next().record.revision == revision) {
        copies.push_back(&leaf);
      } else if (leaf.leaf->is_gapless) {
        is_skipped = true;
      }
    }
    return is_skipped;
  }

  // Choosing between different copies needs their values.
  Status ReadIfDifferent(std::span<const OpenLeaf* const> copies) {
    const OpenLeaf* first = nullptr;
    const auto agrees = [&](const OpenLeaf* it) {
      if (it->next().trust == Trust::kCorrupt) return true;  // It loses against any other copy.
      if (first == nullptr) first = it;
      return first == it || AreEqualCopies(*first, *it);
    };
    if (std::ranges::all_of(copies, agrees)) return {};
    for (OpenLeaf& leaf : leaves_) {
      if (leaf.content.has_values() || !compat::Contains(copies, &leaf)) continue;
      ASSIGN_OR_RETURN(leaf.content, leaf.Read());
    }
    return {};
  }

  void MovePast(const Revision& revision) {
    for (std::size_t i = leaves_.size(); i-- > 0;) {
      OpenLeaf& leaf = leaves_[i];
      if (leaf.next().record.revision != revision || ++leaf.position < leaf.leaf->count) continue;
      if (leaf.leaf->is_gapless) skipped_until_ = std::max(skipped_until_, leaf.leaf->until);
      bytes_ -= SizeOf(leaf);
      leaves_.erase(leaves_.begin() + static_cast<std::ptrdiff_t>(i));
    }
  }

 private:
  static std::uint64_t SizeOf(const LeafInFile& source) {
    return source.leaf->pages * source.file->meta.page_size;
  }

  std::vector<OpenLeaf> leaves_;
  std::uint64_t bytes_ = 0;
  Revision skipped_until_;  // by the leaves that are closed again
};

}  // namespace

KeyState MergedRecord::state() const {
  KeyState state = StateOf(record);
  if (value_digest && !record.tombstone) state.value = *value_digest;
  return state;
}

KeyMerge::KeyMerge(std::span<const ScannedFile> files, std::uint64_t compacted)
    : compacted_(compacted), database_(files.data()) {
  for (const ScannedFile& file : files) {
    first_kept_ = std::max(first_kept_, file.first_kept);
    for (const KeyLeaf& leaf : file.scan.leaves) leaves_.push_back({&file, &leaf});
  }
  std::ranges::stable_sort(leaves_, {}, [](const LeafInFile& it) { return it.leaf->first; });
}

Status KeyMerge::ForEach(std::uint64_t first, std::uint64_t last,
                         const std::function<void(const MergedRecord&)>& visit) const {
  Activity activity("merging the records", leaves_.size());
  OpenLeaves open;
  std::vector<const OpenLeaf*> copies;
  auto next = leaves_.begin();
  while (true) {
    const std::optional<Revision> lowest = open.Lowest();
    if (next != leaves_.end() && (!lowest || next->leaf->first <= *lowest)) {
      if (next->leaf->until.main >= first) RETURN_IF_ERROR(open.Open(*next));
      activity.Reach(static_cast<std::uint64_t>(++next - leaves_.begin()));
      continue;
    }
    if (!lowest || lowest->main > last) return {};
    if (lowest->main >= first) {
      const bool is_skipped = open.FindCopies(*lowest, copies) || *lowest < first_kept_;
      if (copies.size() > 1) RETURN_IF_ERROR(open.ReadIfDifferent(copies));
      if (auto merged = MergeWithSupplement(copies, database_, compacted_)) {
        if (is_skipped && lowest->main <= compacted_) merged->is_compacted = true;
        visit(*merged);
      }
    }
    open.MovePast(*lowest);
  }
}

std::uint64_t KeyMerge::CountBack(std::uint64_t last, std::uint64_t records) const {
  Revision reached{last + 1, 0};
  std::uint64_t counted = 0;
  for (const LeafInFile& it : leaves_ | std::views::reverse) {
    if (it.leaf->last >= reached) continue;
    reached = it.leaf->first;
    counted += it.leaf->count;
    if (counted >= records) return reached.main;
  }
  return 0;
}

std::unexpected<Error> TooManyRecords(std::string_view reason) {
  return Fail(ErrorKind::kDataDamaged, "too-many-records",
              fmt::format("cannot reassemble the database: {}", reason));
}

}  // namespace rescue::etcd
