#include "rescue/live/check/record_comparison.h"

#include "rescue/common/base/checksum.h"

namespace rescue::check {
namespace {

constexpr std::size_t kMaxChecksums = 8'000'000;
constexpr std::size_t kMaxDifferences = 10'000;
constexpr unsigned kSubBits = 16;

bool IsComparable(const etcd::KeyOutline& record) {
  return record.revision.main >> (64 - kSubBits) == 0 && record.revision.sub >> kSubBits == 0;
}

RecordChecksum ChecksumOf(const etcd::KeyOutline& record) {
  const std::array numbers = {record.create_revision, record.mod_revision, record.version,
                              record.value_size};
  return {record.revision.main << kSubBits | record.revision.sub, record.value_crc,
          Crc32c(Crc32c(0, record.key), std::as_bytes(std::span(numbers)))};
}

}  // namespace

void AddChecksum(const etcd::KeyOutline& record, RecordChecksums& checksums) {
  if (IsComparable(record)) checksums.push_back(ChecksumOf(record));
  if (checksums.size() > kMaxChecksums) checksums.pop_front();
}

RecordCopy::RecordCopy(const etcd::KeyOutline& record)
    : revision(record.revision),
      key(AsText(record.key)),
      checksum(ChecksumOf(record)),
      digest(record.value_digest()),
      tombstone(record.tombstone),
      lease(record.lease) {}

void BackupComparison::Add(const etcd::KeyOutline& record) {
  if (!IsComparable(record)) return;
  const RecordChecksum saved = ChecksumOf(record);
  const auto end = member_->end();
  while (next_ != end && next_->position < saved.position) ++next_;
  if (next_ == end || next_->position != saved.position) return;
  const RecordChecksum& own = *next_;
  if (own == saved) {
    is_same_[static_cast<std::size_t>(next_ - member_->begin())] = true;
    ++confirmed_;
    if (!record.tombstone) differences_at_end_ = 0;
    return;
  }
  ++differences_;
  // A record that differs in both parts is another write.
  differences_at_end_ += own.value != saved.value && own.rest != saved.rest ? 2 : 1;
  if (differing.size() < kMaxDifferences) differing.emplace(record.revision, record);
}

bool BackupComparison::HasForked() const {
  return differences_at_end_ > 1 || differences_ > confirmed_;
}

bool BackupComparison::Confirms(const RecordCopy& own) const {
  const auto found =
      std::ranges::lower_bound(*member_, own.checksum.position, {}, &RecordChecksum::position);
  return found != member_->end() && is_same_[static_cast<std::size_t>(found - member_->begin())];
}

Ruling Decide(const Dispute& it) {
  using enum Ruling::Side;
  if (it.wal_has_own != it.wal_has_saved)
    return {it.wal_has_own ? kMember : kBackup, "the WAL has the same write"};
  if (it.own.is_unreadable && it.saved.is_readable) return {kBackup, "only its value decodes"};
  if (it.saved.is_unreadable && !it.own.is_unreadable) return {kMember, "only its value decodes"};
  if (it.is_own_confirmed == it.is_saved_confirmed) return {};
  return {it.is_own_confirmed ? kMember : kBackup, "a third copy agrees with it"};
}

}  // namespace rescue::check
