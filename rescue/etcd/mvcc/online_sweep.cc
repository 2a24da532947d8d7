#include "rescue/etcd/mvcc/online_sweep.h"

#include "rescue/common/base/activity.h"
#include "rescue/etcd/mvcc/stable_read.h"

namespace rescue::etcd {
namespace {

// A running etcd commits every 100 ms, and a part has to be read between two commits.
constexpr std::size_t kBytesInPart = kMiB;

// Leaves that were written together lie one behind the other, and a call for each of them is a third
// of a walk's time. For one look between two transactions: it keeps what it has read.
class ReadsAhead final : public ReadableFile {
 public:
  ReadsAhead(const ReadableFile& file, std::span<std::byte> room) : file_(file), room_(room) {}

  std::uint64_t size() const override { return file_.size(); }
  void WillRead(const ByteRange& range) const override { file_.WillRead(range); }
  Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
    // Not while it reads the meta pages: their tree has to be read after them.
    const bool goes_on = offset == std::exchange(end_, offset + into.size()) && offset > kMiB;
    const auto find = [&] { return Slice(held_, offset - start_, into.size()); };
    if (!find() && goes_on && into.size() < room_.size()) {
      start_ = offset;
      held_ = room_.first(file_.ReadAt(offset, room_).value_or(0));
    }
    const auto found = find();
    if (!found) return file_.ReadAt(offset, into);
    std::ranges::copy(*found, into.begin());
    return into.size();
  }

 private:
  const ReadableFile& file_;
  const std::span<std::byte> room_;
  mutable ByteView held_;
  mutable std::uint64_t start_ = 0;  // of what is held
  mutable std::uint64_t end_ = 0;    // of the last read
};

struct SweepPart {
  std::string extract;
  Bytes last_key;  // empty if no record follows
};

// Returns false if the database is corrupt.
bool ReadSweepPart(const ReadableFile& file, ByteView from, std::uint64_t last, std::size_t limit,
                   const bolt::SweepRequest& request, SweepPart& part) {
  part.extract.clear();
  part.last_key.clear();
  const auto database = bolt::Database::Open(file);
  const auto bucket = database ? database->FindBucket(AsBytes(kKeyBucket)) : Fail(database.error());
  if (!bucket || !*bucket) return bucket.has_value();
  bool is_valid = true;
  std::size_t bytes = 0;
  const auto visit = [&](ByteView key, ByteView value, bool /*is_bucket*/) {
    if (const auto revision = DecodeRevision(key); revision && revision->main > last) return false;
    // A corrupt branch may lead back to records that were read before.
    is_valid = AsText(key) >= AsText(from) && request.extract(key, value, part.extract);
    bytes += key.size() + value.size();
    if (bytes >= limit) part.last_key = ToBytes(key);
    return is_valid && bytes < limit;
  };
  return (*bucket)->ForEach(visit, from) && is_valid;
}

Bytes KeyAfter(Bytes key) {
  key.push_back(std::byte{0});
  return key;
}

}  // namespace

std::unexpected<Error> CannotListKeys(std::string_view path) {
  return Fail(ErrorKind::kDataDamaged, "backend-damaged",
              fmt::format("cannot list the keys in {}: the database is corrupt", path),
              "run the `check` command on this data for details");
}

Status SweepBesideEtcd(const FileView& data, std::string_view path, const OutlineRequest& revisions,
                       const bolt::SweepRequest& request) {
  ASSIGN_OR_RETURN(const auto whole, data.Open(path));
  const auto database = bolt::Database::Open(*whole);
  const auto keys = database ? database->FindBucket(AsBytes(kKeyBucket)) : Fail(database.error());
  const bolt::Swept swept =
      keys && *keys ? SweepRevisions(**keys, revisions, request) : bolt::Swept();
  if (swept.is_finished) return {};

  Bytes from = swept.records > 0 ? KeyAfter(swept.last_key) : StartOfRevision(revisions.first);
  Activity activity("reading the keys", whole->size());
  ReadBuffer room(64 * kKiB);
  SweepPart part;
  // Each attempt halves the part, and each success doubles it again.
  std::size_t limit = 2 * kBytesInPart;
  const auto read = [&](const ReadableFile& file, const bolt::Database& /*unbuffered*/) {
    limit = limit / 2 + 1;
    return ReadSweepPart(ReadsAhead(file, room.bytes()), from, revisions.last, limit, request,
                         part);
  };
  while (true) {
    ASSIGN_OR_RETURN(const bool is_intact, ReadOneCommit<bool>(data, path, read));
    if (!is_intact) return CannotListKeys(path);
    if (!request.deliver(part.extract) || part.last_key.empty()) return {};
    activity.Advance(limit);
    limit = 2 * std::min(2 * limit, kBytesInPart);
    from = KeyAfter(part.last_key);
  }
}

Result<RevisionBounds> ReadBoundsBeside(const FileView& data, std::string_view path) {
  return ReadOneCommit<RevisionBounds>(
      data, path, [](const auto&, const auto& database) { return ReadRevisionBounds(database); });
}

}  // namespace rescue::etcd
