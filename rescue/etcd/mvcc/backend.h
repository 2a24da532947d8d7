// What etcd keeps in its backend (member/snap/db), read without applying or changing anything.
//
// Sources: server/storage/schema (3.5, 3.6, 3.7) and mvcc/backend, membership/store.go (3.4):
// buckets meta, members, members_removed, cluster, alarm, auth, lease and key.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/etcd/bolt/database.h"
#include "rescue/etcd/mvcc/key_record.h"
#include "rescue/etcd/mvcc/users.h"
#include "rescue/etcd/raftlog/member.h"
#include "rescue/etcd/raftlog/raft.h"

namespace rescue::etcd {

struct Lease {
  std::uint64_t id = 0;
  std::uint64_t ttl = 0;  // in seconds
};

struct Backend {
  std::uint64_t file_size = 0;
  bolt::Meta meta;
  std::string meta_problem;  // why the other meta page is not valid; empty when it is

  // Index of the last log entry that the backend has applied, and its term (3.5 and later).
  std::uint64_t consistent_index = 0;
  std::uint64_t term = 0;
  std::optional<raftlog::ConfState> conf_state;  // 3.5 and later
  std::string cluster_version;                   // "3.5.0"; empty when never set
  std::string storage_version;                   // "3.6.0"; 3.6 and later
  std::string downgrade;                         // target version while a downgrade is enabled

  std::vector<raftlog::Member> members;  // ascending ID
  std::vector<std::uint64_t> removed;    // ascending

  Revision latest;                // of the last key record
  bool latest_is_marker = false;  // it has neither key nor value: the revision was raised to it
  std::uint64_t raised_from = 0;  // then the one before it, 0 when there is none
  std::uint64_t compacted = 0;    // revisions up to this one are compacted or scheduled to be
  std::vector<Alarm> alarms;
  Users users;
  std::vector<Lease> leases;

  std::vector<std::string> problems;  // records that could not be understood, one line each

  // An empty key space is at revision 1, and a compaction may have removed the newest deletions.
  std::uint64_t revision() const { return std::max({latest.main, compacted, std::uint64_t{1}}); }
};

Users ReadUsers(const bolt::Database& database);

// Reads everything but the key bucket, of any root page.
Backend ReadSmallBuckets(const bolt::Database& database);

// Fails when the file is missing ("backend-missing") or cannot be read as bbolt at all.
Result<Backend> ReadBackend(const FileView& data, std::string_view path);
// The same of an open file; `path` is for messages.
Result<Backend> ReadBackend(const ReadableFile& file, std::string_view path);

}  // namespace rescue::etcd
