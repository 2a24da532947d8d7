// What a reconstruction needs to know about the member, as its files are now.
#pragma once

#include "rescue/etcd/bolt/check.h"
#include "rescue/etcd/mvcc/backend.h"
#include "rescue/etcd/raftlog/log.h"

namespace rescue::etcd {

// The membership that the .snap file and the WAL show without the database.
struct LoggedMembers {
  std::map<std::uint64_t, raftlog::Member> members;
  std::set<std::uint64_t> removed;
  std::set<std::uint64_t> voters;
  std::set<std::uint64_t> learners;
};

struct DamagedMember {
  const FileView& data;
  std::string backend_path;
  const std::optional<Backend>& backend;
  std::span<const bolt::PageRun> unreadable_pages;
  std::span<const std::string> other_databases;  // leftover copies, as paths in `data`

  const std::optional<raftlog::Log>& log;
  std::span<const raftlog::EntryRef> entries_after_end;  // of a corrupt WAL
  bool wal_has_lost_writes = false;
  bool is_wal_foreign = false;  // It seems to have another history than the database.

  std::string cluster_version;
  unsigned minor_version = 0;  // 3005 for etcd 3.5
  std::function<std::optional<LoggedMembers>(std::uint64_t index)> members_at;

  std::uint64_t ConsistentIndex() const { return backend ? backend->consistent_index : 0; }
  std::uint64_t LastIndex() const { return log ? log->last_index() : 0; }
};

}  // namespace rescue::etcd
