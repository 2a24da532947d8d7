// `deleted NAME --older`: the earlier versions of an object or key that was overwritten or recreated.
#pragma once

#include "rescue/live/undelete/restore_plan.h"

namespace rescue::undelete {

struct Version {
  // The argument of --at: the revision, or "w" and the Raft index if only the WAL has the value and
  // no request names its revision, or kVersionOfCopy. If two copies of a revision differ,
  // VersionWithChecksum tells them apart.
  std::string id;
  std::int64_t written = 0;  // seconds since 1970; 0 if unknown
  bool is_newest = false;
  bool differs = false;      // from the newest version
  bool is_corrupt = false;   // It does not decode or decrypt.
  bool is_disputed = false;  // Another copy of the same revision differs.
  std::string description;   // how it differs; never contains values
};

// Returns an argument of --at that selects a value by its content. `digest` is as etcd::DigestOf
// returns it.
std::string VersionWithChecksum(std::uint64_t revision, std::uint64_t digest);

struct VersionList {
  std::string key;
  std::string title;
  std::string arguments;  // that select this key alone
  bool exists = false;
  // Newest first. Of consecutive versions with the same content, only the last one is listed.
  std::vector<Version> versions;
};

class KeyVersions {
 public:
  // Collects the values of the wanted keys from the WAL, the database and the backups. The source must
  // outlive the result.
  static Result<std::unique_ptr<KeyVersions>> Find(const DataSource& source, const WantsKey& wants);

  // Lists the versions as Kubernetes objects, or as plain values if `cluster` is null.
  std::vector<VersionList> List(const DeletedObjects* cluster) const;
  // These return one version: as stored, or for kubectl. Error: kUsage "no-such-version", "not-one-key".
  Result<std::pair<std::string, Bytes>> ReadStored(const std::string& id) const;
  Result<Document> MakeDocument(const DeletedObjects& cluster, const std::string& id) const;

 private:
  struct Stored {
    std::string id;
    std::int64_t written = 0;
    std::variant<PastValue, Bytes> value;
    bool is_disputed = false;
  };
  struct History {
    std::vector<Stored> values;  // oldest first
    bool exists = false;
  };
  using Copies = std::multimap<std::uint64_t, Bytes>;  // by revision

  void Merge(const DeletedKey* key, Copies copies, const KeyCopy* current, std::uint64_t applied,
             History& history) const;
  void TellCopiesApart(History& history) const;
  Status AddValuesOf(const DivergedCopy& diverged, const WantsKey& wants);
  Result<Bytes> Read(const Stored& stored) const;
  Result<nlohmann::json> Open(const DeletedObjects& cluster, const std::string& key,
                              const Stored& stored) const;
  std::vector<Version> Compare(const DeletedObjects* cluster, const std::string& key) const;

  std::unique_ptr<LostValues> wal_;
  std::map<std::string, History> histories_;
};

// Returns the lists with a command that restores a version. `command` has the options that name the
// data, and `is_snapshot` tells whether they name a snapshot file.
report::TextLines ToText(std::span<const VersionList> lists, std::string_view command,
                         bool is_snapshot, bool verbose, std::string_view etcdctl = "etcdctl");
nlohmann::json ToJson(std::span<const VersionList> lists);

}  // namespace rescue::undelete
