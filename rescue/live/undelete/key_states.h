// The state of every key in one copy of etcd's data, after the writes that are only in its WAL. Keys
// are held as hashes, and values are read on demand. etcd may write to the copy meanwhile.
#pragma once

#include <unordered_map>

#include "rescue/etcd/mvcc/backend.h"
#include "rescue/etcd/mvcc/replay.h"

namespace rescue::undelete {

class KeyStates {
 public:
  // `data` is a data directory, and must outlive the result. `database` is a path in it; if that is
  // empty, only the WAL is read.
  static Result<KeyStates> Read(const FileView& data, std::string_view database, bool has_wal);

  // For a key that does not exist, `created` is 0, and `modified` is the revision of its deletion
  // unless that has been compacted.
  etcd::KeyState Find(std::string_view key) const;
  // Visits the value of each key that exists and is wanted, possibly more than once.
  Status ForEachValue(const std::function<bool(std::string_view key)>& wants,
                      const std::function<void(std::string_view key, ByteView value)>& visit) const;

  // Returns true if neither copy can be an earlier state of the other. False proves nothing, because
  // compactions remove the evidence.
  bool ConflictsWith(const KeyStates& other) const;
  // Returns whether a key without a lease exists here, of which `other` has no record at all.
  bool HasKeysUnknownTo(const KeyStates& other) const;
  // Returns whether any key was created at the same revision, and has the same value, in both.
  bool SharesKeysWith(const KeyStates& other) const;

  std::uint64_t revision() const { return revision_; }
  bool has_compacted() const { return compacted_ != 0; }
  // Why the states may be incomplete, as a clause such as "its WAL is corrupt"; or an empty string.
  const std::string& gap() const { return gap_; }

 private:
  KeyStates(const FileView& data, std::string_view database) : data_(&data), database_(database) {}

  Status ReadFiles(bool has_wal);
  Result<raftlog::Log> ReadUnappliedEntries(std::uint64_t applied);
  Status Replay(const raftlog::Log& log, etcd::KeySpace space);
  etcd::KeyState FindHash(std::uint64_t hash) const;
  bool CanFollow(const KeyStates& earlier) const;

  const FileView* data_;
  std::string database_;
  std::unordered_map<std::uint64_t, etcd::KeyState> states_;
  std::map<std::string, Bytes, std::less<>> wal_values_;
  std::uint64_t database_revision_ = 1;
  std::uint64_t revision_ = 1;
  std::uint64_t compacted_ = 0;
  std::string gap_;
};

}  // namespace rescue::undelete
