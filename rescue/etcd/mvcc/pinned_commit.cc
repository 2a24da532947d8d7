#include "rescue/etcd/mvcc/pinned_commit.h"

#include <mutex>

#include "rescue/etcd/bolt/meta.h"
#include "rescue/etcd/bolt/page.h"
#include "rescue/etcd/mvcc/key_record.h"
#include "rescue/etcd/mvcc/stable_read.h"

namespace rescue::etcd {
namespace {

// The memory may count against the limit of etcd's pod. A million leases need about 60 MiB.
constexpr std::uint64_t kMaxSavedBytes = 128 * kMiB;

// Parts of a file, by their offsets.
using SavedRanges = std::map<std::uint64_t, Bytes>;

// Returns nullopt if neither meta page is valid.
Result<std::optional<bolt::Meta>> ReadNewestCommit(const ReadableFile& database) {
  ASSIGN_OR_RETURN(const auto metas, bolt::ReadMetas(database));
  const bolt::Meta* const newest = bolt::NewestOf(metas);
  return newest != nullptr ? std::optional(*newest) : std::nullopt;
}

// Reads the pages that a commit can replace unless it is part of a compaction. Fails if the database
// is corrupt, or is not laid out as etcd writes it.
Result<SavedRanges> SaveChangingPages(const ReadableFile& file, const bolt::Database& database) {
  enum class Tree { kRoot, kKeys, kOther };
  const bolt::Meta& meta = database.meta();
  if (meta.freelist_page != bolt::kNoFreelist) return bolt::DamagedPage("a freelist is stored");
  std::vector<std::pair<std::uint64_t, Tree>> waiting = {{meta.root_page, Tree::kRoot}};
  ASSIGN_OR_RETURN(const auto names, database.Buckets());
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes(name)));
    if (!bucket || bucket->is_inline()) continue;
    waiting.emplace_back(bucket->root_page(), name == kKeyBucket ? Tree::kKeys : Tree::kOther);
  }

  SavedRanges saved;
  ASSIGN_OR_RETURN(saved[0], ReadExactly(file, 0, 2 * meta.page_size));
  // etcd reuses the pages of the previous commit, which would then contradict this one.
  bolt::Meta other = meta;
  other.slot = 1 - meta.slot;
  std::ranges::copy(bolt::EncodeMeta(other), &saved[0][other.slot == 0 ? 0 : meta.page_size]);
  for (std::uint64_t bytes = 0; !waiting.empty();) {
    const auto [number, tree] = waiting.back();
    waiting.pop_back();
    ASSIGN_OR_RETURN(const auto page, bolt::LoadedPage::Load(file, meta, number));
    const std::uint64_t offset = number * meta.page_size;
    bytes += page.info().extent();
    if (bytes > kMaxSavedBytes || saved.contains(offset) ||
        (page.has_buckets() && tree != Tree::kRoot)) {
      return bolt::DamagedPage("the tree has an unexpected shape");
    }
    ASSIGN_OR_RETURN(saved[offset], ReadExactly(file, offset, page.info().extent()));
    if (page.is_leaf()) continue;
    for (std::uint32_t i = tree == Tree::kKeys ? page.count() - 1 : 0; i < page.count(); ++i) {
      waiting.emplace_back(page.At(i).child, tree);
    }
  }
  return saved;
}

void OverlaySaved(const SavedRanges& saved, std::uint64_t offset, std::span<std::byte> into) {
  const std::uint64_t end = offset + into.size();
  auto range = saved.upper_bound(offset);
  if (range != saved.begin()) --range;
  for (; range != saved.end() && range->first < end; ++range) {
    const auto& [start, bytes] = *range;
    const std::uint64_t from = std::max(start, offset);
    const std::uint64_t until = std::min(start + bytes.size(), end);
    if (from >= until) continue;
    std::ranges::copy(ByteView(bytes).subspan(from - start, until - from),
                      into.subspan(from - offset).begin());
  }
}

struct CommitState {
  std::unique_ptr<ReadableFile> file;
  SavedRanges saved;
  bool is_copied = false;  // `saved` has the whole file
  // The revision of the last compaction. Set only if `saved` has all pages that other commits replace.
  std::optional<std::uint64_t> compacted;
};

class PinnedDatabase final : public ReadableFile {
 public:
  PinnedDatabase(const FileView& data, std::string_view path, CommitState state,
                 const std::optional<bolt::Meta>& meta)
      : data_(data), path_(path), state_(std::move(state)), harmless_(meta) {}

  std::uint64_t size() const override { return state_.file->size(); }
  void WillRead(const ByteRange& range) const override { state_.file->WillRead(range); }
  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    std::size_t count = std::min<std::uint64_t>(size() - std::min(offset, size()), into.size());
    if (!state_.is_copied) {
      ASSIGN_OR_RETURN(count, state_.file->ReadAt(offset, into.first(count)));
      RETURN_IF_ERROR(CheckNotOverwritten());
    }
    OverlaySaved(state_.saved, offset, into.first(count));
    return count;
  }

 private:
  // bbolt overwrites a page only after the commit that has freed it, and etcd records a compaction
  // before it deletes the first key.
  Status CheckNotOverwritten() const {
    ASSIGN_OR_RETURN(const auto newest, ReadNewestCommit(*state_.file));
    const std::scoped_lock lock(mutex_);
    if (newest == harmless_) return {};
    ASSIGN_OR_RETURN(const bool is_harmless, HasOnlyAppended());
    if (!is_harmless) {
      return Fail(ErrorKind::kOther, "io",
                  fmt::format("read {}: etcd has compacted or rewritten it meanwhile", path_),
                  "run this command again, or use a snapshot of the running member instead");
    }
    harmless_ = newest;
    return {};
  }

  Result<bool> HasOnlyAppended() const {
    if (!state_.compacted) return false;
    return ReadOneCommit<bool>(data_, path_, [&](const auto&, const bolt::Database& database) {
      const auto bounds = ReadRevisionBounds(database);
      return bounds && bounds->compacted == state_.compacted;
    });
  }

  const FileView& data_;
  std::string path_;
  CommitState state_;
  mutable std::mutex mutex_;
  mutable std::optional<bolt::Meta> harmless_;  // the latest commit that left the pinned one intact
};

}  // namespace

Result<PinnedCommit> TryToPinCommit(const FileView& data, std::string_view path,
                                    std::uint64_t copy_limit) {
  ASSIGN_OR_RETURN(const auto before, data.Open(path));
  ASSIGN_OR_RETURN(const auto meta, ReadNewestCommit(*before));
  // A file has the size that it had when it was opened, and that commit may have extended it.
  CommitState state;
  ASSIGN_OR_RETURN(state.file, data.Open(path));
  const ReadableFile& file = *state.file;
  PinnedCommit pinned;
  state.is_copied = file.size() <= copy_limit;
  if (state.is_copied) {
    ASSIGN_OR_RETURN(state.saved[0], ReadExactly(file, 0, file.size()));
  } else if (const auto database = bolt::Database::Open(file)) {
    const auto bounds = ReadRevisionBounds(*database);
    auto saved = SaveChangingPages(file, *database);
    pinned.is_compacting = bounds && bounds->compaction_pending;
    if (bounds && saved && !pinned.is_compacting) {
      state.saved = *std::move(saved);
      state.compacted = bounds->compacted;
    }
  }
  ASSIGN_OR_RETURN(const auto newest, ReadNewestCommit(file));
  if (newest == meta) {
    pinned.file = std::make_shared<PinnedDatabase>(data, path, std::move(state), meta);
  }
  return pinned;
}

}  // namespace rescue::etcd
