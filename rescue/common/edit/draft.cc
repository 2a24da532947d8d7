#include "rescue/common/edit/draft.h"

#include <ranges>

#include "rescue/common/edit/names.h"
#include "rescue/common/edit/overlay.h"

namespace rescue::edit {
namespace {

constexpr std::size_t kHashPiece = 1 << 20;
// Room for what BILT and DONE say about the files of a directory that is built: a few files.
constexpr std::uint64_t kBuiltBytes = std::uint64_t{16} << 10;
constexpr std::size_t kMostWitnesses = 1000;  // in each directory

std::unexpected<Error> TooLarge(std::string_view what) {
  return Fail(ErrorKind::kRefused, "plan-too-large",
              fmt::format("prepare the undo journal: {}", what));
}

// Walks over the edits once and notes, under their former names, the entries that they touch.
class FormerCollector {
 public:
  FormerCollector(const FileView& data, const EditList& edits)
      : data_(data), edits_(edits), names_(NameEdits(edits)) {}

  Status Collect() {
    for (const Edit& edit : edits_) {
      RETURN_IF_ERROR(std::visit([this](const auto& e) { return Visit(e); }, edit));
      if (!ChangesNames(edit)) continue;
      for (const std::string& parent : ParentsOf(edit)) RETURN_IF_ERROR(Touch(parent));
      ++step_;
    }
    return {};
  }

  std::vector<Former> TakeFormer() {
    std::vector<Former> list;
    for (auto& [path, entry] : touched_) {
      entry.former.saved = Merged(std::move(entry.former.saved));
      list.push_back(std::move(entry.former));
    }
    return list;
  }

  std::vector<Growth> growth() const {
    std::vector<Growth> list;
    list.reserve(balances_.size());
    for (const auto& [storage, balance] : balances_) {
      list.push_back({storage, balance.path, balance.most});
    }
    return list;
  }

 private:
  // How much room the edits need at their worst moment, for each file system that they write to
  // (the log may lie on another one). In the order of the edits, growing takes room and cuts give
  // it back; what a cut gives back counts only for edits after it, and only what was really
  // allocated, for a preallocated log may be full of holes. `most` is the highest balance on the
  // way, and the executor refuses to begin without that much free.
  struct Balance {
    std::string path;
    std::uint64_t grown = 0;
    std::uint64_t freed = 0;
    std::uint64_t most = 0;
  };

  struct Touched {
    Former former;
    std::uint64_t size = 0;   // at this point of the walk
    std::uint64_t freed = 0;  // bytes of storage that cuts gave back
    bool emptied = false;
  };

  // The entry that is at `path` now; nothing when an edit made it.
  Result<Touched*> Touch(std::string_view path) {
    const auto former = FormerPath(names_, step_, path);
    if (!former) return nullptr;
    const auto known = touched_.find(*former);
    if (known != touched_.end()) return &known->second;
    Touched entry;
    entry.former.path = *former;
    ASSIGN_OR_RETURN(entry.former.status, data_.Stat(*former));
    entry.size = entry.former.status.size;
    entry.former.min_size = entry.former.max_size = entry.size;
    return &(touched_[*former] = std::move(entry));
  }

  static void Save(Touched& entry, std::uint64_t offset, std::uint64_t length) {
    const std::uint64_t size = entry.former.status.size;
    if (offset >= size) return;
    entry.former.saved.push_back({offset, std::min(length, size - offset)});
  }

  static void Resize(Touched& entry, std::uint64_t size) {
    entry.size = size;
    entry.former.min_size = std::min(entry.former.min_size, size);
    entry.former.max_size = std::max(entry.former.max_size, size);
  }

  Status Visit(const WriteRange& e) {
    ASSIGN_OR_RETURN(Touched * entry, Touch(e.path));
    if (entry == nullptr) {
      Grow(e.path, WholeBlocks(e.bytes.size()));
      return {};
    }
    if (e.bytes.empty()) return {};
    Save(*entry, e.offset, e.bytes.size());
    RETURN_IF_ERROR(FillHoles(*entry, e));
    const std::uint64_t end = e.offset + e.bytes.size();
    if (end > entry->size) {
      Grow(e.path, WholeBlocks(std::min<std::uint64_t>(end - entry->size, e.bytes.size())));
      Resize(*entry, end);
    }
    return {};
  }

  Status Visit(const Truncate& e) {
    ASSIGN_OR_RETURN(Touched * entry, Touch(e.path));
    if (entry == nullptr) return {};
    Save(*entry, e.size, std::numeric_limits<std::uint64_t>::max());
    Resize(*entry, e.size);
    if (e.size == 0) entry->emptied = true;
    ASSIGN_OR_RETURN(const auto file, data_.Open(entry->former.path));
    // What is left has all the storage that it can have; the rest is given back.
    const std::uint64_t left = WholeBlocks(e.size);
    const std::uint64_t freed = file->allocated() > left ? file->allocated() - left : 0;
    if (freed <= entry->freed) return {};
    BalanceAt(e.path).freed += freed - entry->freed;
    entry->freed = freed;
    return {};
  }

  Status Visit(const CreateFile& e) {
    Grow(e.path, WholeBlocks(e.content.size()) + kBlock);  // the name may need a block, too
    return {};
  }

  Status Visit(const MakeDirectory& e) {
    Grow(e.path, 2 * kBlock);
    return {};
  }

  Status Visit(const BuildDirectory& e) {
    Grow(e.path, WholeBlocks(e.bytes) + 2 * kBlock);
    return {};
  }

  Status Visit(const Exchange& e) {
    RETURN_IF_ERROR(Touch(e.first));
    RETURN_IF_ERROR(Touch(e.second));
    return {};
  }

  Status Visit(const Rename& e) {
    Grow(e.to, kBlock);
    RETURN_IF_ERROR(Touch(e.from));
    return {};
  }

  Status Visit(const Remove& e) {
    ASSIGN_OR_RETURN(Touched * entry, Touch(e.path));
    if (entry != nullptr && entry->former.status.type == FileType::kRegular) {
      Save(*entry, 0, std::numeric_limits<std::uint64_t>::max());
      entry->former.min_size = 0;
    }
    return {};
  }

  // Blocks that a write needs although it stays within the file's former end.
  Status FillHoles(const Touched& entry, const WriteRange& e) {
    if (entry.emptied || e.offset >= entry.former.status.size) return {};
    ASSIGN_OR_RETURN(const auto file, data_.Open(entry.former.path));
    const std::uint64_t length =
        std::min<std::uint64_t>(e.bytes.size(), entry.former.status.size - e.offset);
    const std::uint64_t missing = file->unallocated(e.offset, length);
    if (missing > 0) Grow(e.path, WholeBlocks(missing));
    return {};
  }

  Balance& BalanceAt(const std::string& path) {
    const auto [at, is_new] = balances_.try_emplace(data_.StorageOf(path));
    if (is_new) at->second.path = path;
    return at->second;
  }

  void Grow(const std::string& path, std::uint64_t bytes) {
    Balance& balance = BalanceAt(path);
    balance.grown += bytes;
    if (balance.grown <= balance.freed) return;
    balance.most = std::max(balance.most, balance.grown - balance.freed);
  }

  const FileView& data_;
  const EditList& edits_;
  const std::vector<const Edit*> names_;
  std::size_t step_ = 0;
  std::map<std::string, Touched> touched_;
  std::map<std::uint64_t, Balance> balances_;  // by storage
};

// Which ranges of which final file the edits have written.
std::map<std::string, std::vector<ByteRange>> WrittenRanges(const EditList& edits) {
  const auto names = NameEdits(edits);
  std::map<std::string, std::vector<ByteRange>> written;
  std::size_t step = 0;
  for (const Edit& edit : edits) {
    if (ChangesNames(edit)) ++step;
    if (std::holds_alternative<Remove>(edit)) continue;
    ByteRange range;
    if (const auto* write = std::get_if<WriteRange>(&edit)) {
      range = {write->offset, write->bytes.size()};
    } else if (const auto* create = std::get_if<CreateFile>(&edit)) {
      range = {0, create->content.size()};
    }
    if (const auto final_path = LaterPath(names, step, names.size(), PathsOf(edit).back())) {
      written[*final_path].push_back(range);
    }
  }
  return written;
}

Result<std::vector<After>> ExpectedAfter(const FileView& result, const EditList& edits) {
  std::vector<After> list;
  for (auto& [path, ranges] : WrittenRanges(edits)) {
    ASSIGN_OR_RETURN(const FileStatus status, result.Stat(path));
    if (status.type != FileType::kRegular) continue;
    After after{path, status.size, 0, {}, {}};
    for (const ByteRange& range : Merged(ranges)) {
      if (range.offset >= status.size) continue;
      after.written.push_back({range.offset, std::min(range.length, status.size - range.offset)});
    }
    ASSIGN_OR_RETURN(after.digest, DigestOf(result, path, after.written));
    list.push_back(std::move(after));
  }
  return list;
}

// All regular files below `path`, or itself.
Status AddFiles(const FileView& data, const std::string& path, std::vector<std::string>& files) {
  const auto status = data.Stat(path);
  if (!status && IsNotFound(status.error())) return {};
  if (!status) return Fail(status.error());
  if (status->type == FileType::kRegular) files.push_back(path);
  if (status->type != FileType::kDirectory) return {};
  ASSIGN_OR_RETURN(const auto entries, data.List(path));
  // Last names first: the backend comes before thousands of .snap files.
  for (const DirectoryEntry& entry :
       entries | std::views::reverse | std::views::take(kMostWitnesses)) {
    RETURN_IF_ERROR(AddFiles(data, JoinPath(path, entry.name), files));
  }
  return {};
}

// Returns the parts of these ranges that can be read, block by block.
Result<std::vector<ByteRange>> ReadableParts(const FileView& data, const std::string& path,
                                             const std::vector<ByteRange>& ranges) {
  ASSIGN_OR_RETURN(const auto file, data.Open(path));
  std::vector<ByteRange> parts;
  for (const ByteRange& range : ranges) {
    for (std::uint64_t at = range.offset; at < range.end(); at = WholeBlocks(at + 1)) {
      const ByteRange part{at, std::min(range.end(), WholeBlocks(at + 1)) - at};
      if (ReadExactly(*file, part.offset, part.length)) parts.push_back(part);
    }
  }
  return Merged(std::move(parts));
}

// The start of a file that is there before, during and after the edits.
Result<After> Witness(const FileView& data, const JournalPlan& plan, std::string path) {
  After witness;
  ASSIGN_OR_RETURN(const FileStatus status, data.Stat(path));
  witness.size = status.size;
  witness.modified = status.modified;
  std::uint64_t end = std::min(status.size, kWitnessBytes);
  std::uint64_t at = 0;
  const auto former = std::ranges::find(plan.former, path, &Former::path);
  if (former != plan.former.end()) {
    end = std::min(end, former->min_size);
    for (const ByteRange& saved : former->saved) {
      if (saved.offset >= end) break;
      if (saved.offset > at) witness.written.push_back({at, saved.offset - at});
      at = saved.end();
    }
  }
  if (at < end) witness.written.push_back({at, end - at});
  auto digest = DigestOf(data, path, witness.written);
  // A database with a bad sector still needs its witness.
  if (!digest && IsReadError(digest.error())) {
    ASSIGN_OR_RETURN(witness.written, ReadableParts(data, path, witness.written));
    digest = DigestOf(data, path, witness.written);
  }
  ASSIGN_OR_RETURN(witness.digest, std::move(digest));
  witness.path = std::move(path);
  return witness;
}

Status AddWitnesses(const FileView& data, JournalPlan& plan) {
  ASSIGN_OR_RETURN(const auto files, FilesOfMembers(data, plan));
  for (const std::string& path : files) {
    auto witness = Witness(data, plan, path);
    if (!witness && IsReadError(witness.error())) witness = Witness(data, plan, path);
    // etcd does not need a file that cannot be opened at all, or the inspection would have failed.
    if (!witness && IsReadError(witness.error())) continue;
    if (!witness) return Fail(std::move(witness).error());
    plan.witnesses.push_back(*std::move(witness));
  }
  return {};
}

bool Covers(const std::vector<ByteRange>& ranges, std::uint64_t offset, std::uint64_t length) {
  return std::ranges::any_of(ranges, [&](const ByteRange& range) {
    return range.offset <= offset && offset + length <= range.end();
  });
}

// What is overwritten because it cannot be read was nothing that anybody had: it is saved as zeros.
Result<Bytes> ReadToSave(const ReadableFile& file, const std::vector<ByteRange>& unreadable,
                         std::uint64_t offset, std::uint64_t length) {
  auto bytes = ReadExactly(file, offset, length);
  if (bytes || unreadable.empty() || !IsReadError(bytes.error())) return bytes;
  Bytes piece(static_cast<std::size_t>(length));
  for (std::uint64_t at = 0; at < length; at += kBlock) {
    const std::uint64_t part = std::min(kBlock, length - at);
    const auto block = ReadExactly(file, offset + at, part);
    if (!block && !Covers(unreadable, offset + at, part)) return block;
    if (block) std::ranges::copy(*block, piece.begin() + static_cast<std::ptrdiff_t>(at));
  }
  return piece;
}

std::vector<ByteRange> UnreadableIn(const EditList& edits, std::string_view path) {
  std::vector<ByteRange> ranges;
  for (const Edit& edit : edits) {
    const auto* write = std::get_if<WriteRange>(&edit);
    if (write == nullptr || !write->over_unreadable || write->path != path) continue;
    ranges.push_back({write->offset, write->bytes.size()});
  }
  return ranges;
}

Status PiecesOfRange(const ReadableFile& file, const std::vector<ByteRange>& unreadable,
                     std::size_t former, const ByteRange& range, const TakePiece& take) {
  SavedPiece zeros{former, range.offset, 0, 0, true};
  for (std::uint64_t at = range.offset; at < range.end(); at += kPieceBytes) {
    const std::uint64_t length = std::min<std::uint64_t>(kPieceBytes, range.end() - at);
    ASSIGN_OR_RETURN(const Bytes bytes, ReadToSave(file, unreadable, at, length));
    if (IsZero(bytes)) {
      if (zeros.length == 0) zeros.offset = at;
      zeros.length += length;
      continue;
    }
    if (zeros.length > 0) RETURN_IF_ERROR(take(zeros, {}));
    zeros.length = 0;
    RETURN_IF_ERROR(take(SavedPiece{former, at, length, 0, false}, bytes));
  }
  if (zeros.length > 0) RETURN_IF_ERROR(take(zeros, {}));
  return {};
}

}  // namespace

Result<std::vector<std::string>> FilesOfMembers(const FileView& data, const JournalPlan& plan) {
  std::set<std::string> tops;
  for (const Former& former : plan.former) {
    if (!former.path.empty()) tops.insert(former.path.substr(0, former.path.find('/')));
  }
  std::vector<std::string> files;
  for (const std::string& top : tops) RETURN_IF_ERROR(AddFiles(data, top, files));
  return files;
}

Result<std::string> NamesNow(const FileView& view, const std::vector<std::string>& paths) {
  std::string letters;
  letters.reserve(paths.size());
  for (const std::string& path : paths) {
    const auto status = view.Stat(path);
    if (status) {
      letters.push_back(status->type == FileType::kRegular     ? 'f'
                        : status->type == FileType::kDirectory ? 'd'
                                                               : '?');
    } else if (IsNotFound(status.error())) {
      letters.push_back('-');
    } else {
      return Fail(status.error());
    }
  }
  return letters;
}

Result<Sha256Digest> DigestOf(const FileView& view, std::string_view path,
                              const std::vector<ByteRange>& ranges) {
  ASSIGN_OR_RETURN(const auto file, view.Open(path));
  return DigestOf(*file, ranges);
}

Result<Sha256Digest> DigestOf(const ReadableFile& file, const std::vector<ByteRange>& ranges) {
  Sha256Hasher hasher;
  for (const ByteRange& range : ranges) {
    for (std::uint64_t at = range.offset; at < range.end(); at += kHashPiece) {
      ASSIGN_OR_RETURN(
          const Bytes bytes,
          ReadExactly(file, at, std::min<std::uint64_t>(kHashPiece, range.end() - at)));
      hasher.Update(bytes);
    }
  }
  return hasher.Finish();
}

Result<Draft> MakeDraft(const FileView& data, const EditList& edits, std::string_view note) {
  std::uint64_t content = 0;
  for (const Edit& edit : edits) {
    if (!std::holds_alternative<BuildDirectory>(edit)) content += BytesWritten(edit);
  }
  if (content > kMaxContentBytes) {
    return TooLarge(fmt::format("the plan writes {} of data, but the limit is {}",
                                FormatSize(content), FormatSize(kMaxContentBytes)));
  }
  Draft draft;
  JournalPlan& plan = draft.plan;
  plan.edits = edits;
  plan.fingerprint = Fingerprint(edits);
  plan.note = std::string(note);
  plan.paths = NamedPaths(edits);
  const std::size_t steps = NameEdits(edits).size() + 1;
  if (std::uint64_t{plan.paths.size()} * steps > kMaxNameCells) {
    return TooLarge(
        fmt::format("the plan is too large ({} paths in {} steps)", plan.paths.size(), steps));
  }

  ASSIGN_OR_RETURN(std::string names, NamesNow(data, plan.paths));
  plan.steps.push_back(std::move(names));
  const auto observe = [&](const FileView& overlay, std::size_t index) -> Status {
    if (!ChangesNames(edits[index])) return {};
    ASSIGN_OR_RETURN(std::string now, NamesNow(overlay, plan.paths));
    if (now == plan.steps.back()) {
      return Fail(ErrorKind::kRefused, "plan-stale",
                  Describe(edits[index]) +
                      ": a later undo would be unable to detect whether this step was completed");
    }
    plan.steps.push_back(std::move(now));
    return {};
  };
  ASSIGN_OR_RETURN(const auto result, MakeOverlay(data, edits, observe));

  FormerCollector collector(data, edits);
  RETURN_IF_ERROR(collector.Collect());
  plan.former = collector.TakeFormer();
  RETURN_IF_ERROR(AddWitnesses(data, plan));
  draft.growth = collector.growth();
  ASSIGN_OR_RETURN(draft.after, ExpectedAfter(*result, edits));
  return draft;
}

Status ForEachPiece(const FileView& data, const JournalPlan& plan, const TakePiece& take) {
  for (std::size_t i = 0; i < plan.former.size(); ++i) {
    const Former& former = plan.former[i];
    if (former.saved.empty()) continue;
    ASSIGN_OR_RETURN(const auto file, data.Open(former.path));
    const std::vector<ByteRange> unreadable = UnreadableIn(plan.edits, former.path);
    for (const ByteRange& range : former.saved) {
      RETURN_IF_ERROR(PiecesOfRange(*file, unreadable, i, range, take));
    }
  }
  return {};
}

std::uint64_t TailBytes(const Draft& draft) {
  // Each step is recorded once on the way there and once on the way back; the last record's times
  // are at their longest here.
  const std::uint64_t steps = 2 * draft.plan.steps.size() * (sizeof(DiskFrame) + sizeof(DiskStep));
  std::vector<After> longest = draft.after;
  for (After& after : longest) {
    after.modified = std::numeric_limits<std::int64_t>::min() * kNsPerSecond;
  }
  const auto builds =
      std::count_if(draft.plan.edits.begin(), draft.plan.edits.end(),
                    [](const Edit& edit) { return std::holds_alternative<BuildDirectory>(edit); });
  return steps + sizeof(DiskFrame) + EncodeAfter(longest).size() +
         2 * static_cast<std::uint64_t>(builds) * kBuiltBytes;
}

Result<std::uint64_t> JournalBytes(const FileView& data, const Draft& draft) {
  const std::uint64_t plan_bytes = EncodePlan(draft.plan).size();
  if (plan_bytes > kMaxPlanBytes) {
    return TooLarge(fmt::format("the encoded plan has a size of {}, but the limit is {}",
                                FormatSize(plan_bytes), FormatSize(kMaxPlanBytes)));
  }
  std::uint64_t bytes = sizeof(DiskHeader) + sizeof(DiskFrame) + plan_bytes;
  bytes += sizeof(DiskFrame) + sizeof(Sha256Digest) + TailBytes(draft);
  RETURN_IF_ERROR(ForEachPiece(data, draft.plan, [&](const SavedPiece& piece, ByteView) -> Status {
    bytes += sizeof(DiskFrame) + (piece.zero ? sizeof(DiskZero) : sizeof(DiskSave) + piece.length);
    return {};
  }));
  return bytes;
}

}  // namespace rescue::edit
