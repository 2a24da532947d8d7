// Compares the records that a member and a backup both have. A record never changes, so if two
// copies of the same history differ in one, one of them is corrupt.
#pragma once

#include <deque>

#include "rescue/etcd/mvcc/key_outline.h"

namespace rescue::check {

// The lease is left out, because etcd-backup-restore does not restore it.
struct RecordChecksum {
  std::uint64_t position = 0;  // the main and the sub revision
  std::uint32_t value = 0;
  std::uint32_t rest = 0;
  bool operator==(const RecordChecksum&) const = default;
};

// The member's newest 8,000,000 records, which take 128 MB.
using RecordChecksums = std::deque<RecordChecksum>;
void AddChecksum(const etcd::KeyOutline& record, RecordChecksums& checksums);

// One side of a difference.
struct RecordCopy {
  explicit RecordCopy(const etcd::KeyOutline& record);

  etcd::Revision revision;
  std::string key;
  RecordChecksum checksum;
  std::uint64_t digest;  // of the value
  bool tombstone;
  std::uint64_t lease;
  bool is_readable = false;    // by an API server
  bool is_unreadable = false;  // Neither is known of most values that are no objects.
};

class BackupComparison {
 public:
  explicit BackupComparison(const RecordChecksums& member)
      : member_(&member), next_(member.begin()), is_same_(member.size()) {}

  // Takes the backup's records, in the order of their revisions.
  void Add(const etcd::KeyOutline& record);

  // Corruption changes some records, and a fork all later ones.
  bool HasForked() const;
  bool Confirms(const RecordCopy& own) const;
  std::uint64_t confirmed() const { return confirmed_; }

  std::map<etcd::Revision, RecordCopy> differing;  // the backup's side of the first 10,000

 private:
  const RecordChecksums* member_;
  RecordChecksums::const_iterator next_;
  std::vector<bool> is_same_;
  std::uint64_t confirmed_ = 0;
  std::uint64_t differences_ = 0;
  std::uint64_t differences_at_end_ = 0;  // after the last identical put
};

// What is known about a record on which the member and a backup disagree.
struct Dispute {
  const RecordCopy& own;
  const RecordCopy& saved;
  bool wal_has_own = false;
  bool wal_has_saved = false;
  // A backup that is newer than the damage only repeats it, so it is no third copy.
  bool is_own_confirmed = false;    // by an older backup, or by another member
  bool is_saved_confirmed = false;  // by another backup
};

struct Ruling {
  enum class Side { kUnknown, kMember, kBackup };
  Side right = Side::kUnknown;
  std::string_view reason = {};
};
Ruling Decide(const Dispute& dispute);

}  // namespace rescue::check
