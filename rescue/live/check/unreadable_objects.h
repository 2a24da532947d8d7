// Finds the current objects that an API server cannot read. One of them is enough to keep it from
// listing their resource, and often from becoming ready.
#pragma once

#include "rescue/etcd/mvcc/key_outline.h"
#include "rescue/live/undelete/encryption.h"

namespace rescue::check {

using Unreadable = std::map<std::string, kubernetes::Readability, std::less<>>;  // by etcd's key
using VisitOutline = std::function<void(const etcd::KeyOutline&)>;

class ObjectScan {
 public:
  explicit ObjectScan(const kubernetes::StorageKeys& keys) : keys_(keys) {}

  // Reads every record of a database, on which etcd may be running, and also passes it to `visit`.
  Status Read(const FileView& data, std::string_view path, const VisitOutline& visit);
  // Adds a later write. A deletion has no `value`.
  void Add(std::string_view key, std::optional<kubernetes::Readability> value);

  // Returns nothing for data that is not Kubernetes'.
  Unreadable FindUnreadable() const;
  // Says how far objects were decoded. Empty if there are none.
  std::string DescribeScope() const;

 private:
  struct Counts {
    std::uint64_t objects = 0;
    std::uint64_t others = 0;
  };

  Status Sweep(const FileView& data, std::string_view path, const VisitOutline& visit);

  const kubernetes::StorageKeys& keys_;
  Unreadable suspects_;
  std::map<std::string, Counts, std::less<>> resources_;  // by their directory
  std::set<std::string, std::less<>> prefixes_;           // of API servers
  std::uint64_t objects_ = 0;
  std::uint64_t undecodable_ = 0;
  bool has_unknown_ = false;
  bool has_magic_ = false;  // A value begins with "k8s", so the JSON is not another program's.
};

}  // namespace rescue::check
