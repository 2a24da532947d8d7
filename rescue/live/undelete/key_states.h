// The key index of one copy of etcd's data, with access to the values, also to those that are only in
// its WAL. etcd may write to the copy meanwhile.
#pragma once

#include "rescue/etcd/compare/key_index_builder.h"
#include "rescue/etcd/compare/key_match.h"

namespace rescue::undelete {

class KeyStates {
 public:
  // `data` is a data directory, and must outlive the result. `database` is a path in it; if that is
  // empty, only the WAL is read.
  static Result<KeyStates> Read(const FileView& data, std::string_view database, bool has_wal);

  // For a key that does not exist, `created` is 0, and `modified` is the revision of its deletion
  // unless that has been compacted.
  etcd::KeyVersion Find(std::string_view key) const;
  bool HasLease(std::string_view key) const { return Find(key).has_lease; }
  // Visits the value of each key that exists and is wanted, possibly more than once.
  Status ForEachValue(const std::function<bool(std::string_view key)>& wants,
                      const std::function<void(std::string_view key, ByteView value)>& visit) const;

  etcd::ScaledKeys keys() const { return {index_, scale_}; }
  // The newest revision, without the bumps.
  std::uint64_t position() const { return scale_.NumberOf(index_.revision); }
  // Why the states may be incomplete, as a clause such as "its WAL is corrupt"; or an empty string.
  const std::string& gap() const { return index_.gap; }

 private:
  KeyStates(const FileView& data, std::string_view database) : data_(&data), database_(database) {}

  // Returns false if etcd has changed the files too much meanwhile.
  Result<bool> ReadFiles(const FileView& files, bool has_wal);

  const FileView* data_;
  std::string database_;
  etcd::KeyIndex index_;
  etcd::RevisionScale scale_;
  std::map<std::string, Bytes, std::less<>> wal_values_;
  std::uint64_t database_revision_ = 1;
};

}  // namespace rescue::undelete
