// For tests: a key space that is written, bumped, compacted and forked like etcd's, and that knows
// every write. The product's own code reads it from a real database file.
#pragma once

#include "rescue/etcd/compare/copy.h"
#include "rescue/etcd/compare/key_index_builder.h"
#include "rescue/etcd/compare/read_keys.h"
#include "rescue/etcd/mvcc/history_testing.h"
#include "tests/support/memory_file_system.h"

namespace rescue::etcd::testing {

// A copy of a Branch is a fork.
class Branch {
 public:
  // Without a value, it writes one that no other write has.
  Branch& Put(const std::string& key, std::string value = {}, std::uint64_t lease = 0) {
    BeginWrite();
    return AndPut(key, std::move(value), lease);
  }
  Branch& AndPut(const std::string& key, std::string value = {}, std::uint64_t lease = 0) {
    Write& write = live_[key];
    write = {.revision = {revision_, sub_++},
             .key = key,
             .value = value.empty() ? fmt::format("value of write {}", serials_.back())
                                    : std::move(value),
             .lease = lease,
             .create_revision = write.version == 0 ? revision_ : write.create_revision,
             .version = write.version + 1};
    records_.push_back(write);
    last_serial_[key] = serials_.back();
    return *this;
  }
  Branch& PutMany(std::string_view prefix, int count, const std::string& value = {}) {
    for (int i = 0; i < count; ++i) Put(fmt::format("{}{}", prefix, i), value);
    return *this;
  }
  Branch& Beat(int count) {
    for (int i = 0; i < count; ++i)
      Put(fmt::format("/registry/leases/kube-node-lease/node-{}", i % 3));
    return *this;
  }
  Branch& Delete(const std::string& key) {
    // Two branches that delete the same key at the same revision have not parted.
    static std::map<std::tuple<std::uint64_t, std::uint64_t, std::string>, std::uint64_t> deletions;
    const std::uint64_t before = serials_.back();
    BeginWrite();
    serials_.back() =
        deletions.try_emplace({before, revision_, key}, serials_.back()).first->second;
    records_.push_back({.revision = {revision_, 0}, .key = key, .value = {}, .tombstone = true});
    last_serial_[key] = serials_.back();
    live_.erase(key);
    return *this;
  }
  Branch& Bump(std::uint64_t by) {
    revision_ += by;
    records_.push_back({.revision = {revision_, 0}, .key = {}, .value = {}});
    return *this;
  }
  // 0 is the current revision.
  Branch& Compact(std::uint64_t revision = 0) {
    compacted_ = std::max(compacted_, revision == 0 ? revision_ : revision);
    std::map<std::string, std::uint64_t> newest;
    for (const Write& write : records_) {
      if (write.revision.main <= compacted_) newest[write.key] = write.revision.main;
    }
    std::erase_if(records_, [&](const Write& write) {
      return write.revision.main <= compacted_ &&
             (write.tombstone || write.revision.main != newest[write.key]);
    });
    return *this;
  }
  // Changes the key's newest record in place.
  Branch& Corrupt(const std::string& key) {
    std::ranges::find(records_, live_.at(key).revision, &Write::revision)->value += "?";
    return *this;
  }

  std::uint64_t revision() const { return revision_; }
  const std::map<std::string, Write>& live() const { return live_; }
  std::uint64_t CountWritesNotIn(const Branch& other) const {
    return static_cast<std::uint64_t>(serials_.end() -
                                      std::ranges::mismatch(serials_, other.serials_).in1);
  }
  // Whether `other` has never had this branch's last write of the key.
  bool HasOwnWrite(const std::string& key, const Branch& other) const {
    return last_serial_.contains(key) &&
           !std::ranges::binary_search(other.serials_, last_serial_.at(key));
  }

  // Like a backup, the copy has no Raft log, so that only its keys are evidence.
  Copy OnDisk(std::string label) const {
    rescue::testing::MemoryFileSystem files;
    files.AddFile(kBackendPath, MakeFile().bytes());
    const Findings findings = Inspect(files, {.check_backend = false, .progress = {}}).value();
    Copy copy = DescribeCopy(files, findings, std::move(label));
    const std::shared_ptr<KeyIndex> keys = ReadKeys(files, findings);
    keys->gap.clear();
    copy.damage.clear();
    copy.keys = keys;
    return copy;
  }

  // As a range request shows it.
  Copy Serving(std::string label) const {
    KeyIndexBuilder builder;
    for (const auto& [key, write] : live_) {
      builder.Add(key, write.revision.main,
                  {write.create_revision, write.revision.main, write.version, write.lease,
                   DigestOf(AsBytes(write.value))});
    }
    Copy copy = CopyAtRevision(std::move(label), revision_);
    copy.keys = std::make_shared<KeyIndex>(std::move(builder).Finish(revision_, revision_));
    copy.is_running = copy.serves = true;
    return copy;
  }

 private:
  void BeginWrite() {
    static std::uint64_t serial = 0;
    serials_.push_back(++serial);
    ++revision_;
    sub_ = 0;
  }

  bolt::testing::TestFile MakeFile() const {
    bolt::testing::TestFile file;
    std::vector<bolt::testing::Item> items;
    items.reserve(records_.size());
    for (const Write& write : records_) {
      items.push_back(
          {RevisionKey(write.revision, write.tombstone), write.key.empty() ? "" : KeyValue(write)});
    }
    std::vector<bolt::testing::Item> meta;
    if (compacted_ != 0) meta.push_back({"finishedCompactRev", RevisionKey({compacted_, 0})});
    const std::uint64_t key_root = file.Tree(items, 20);
    const std::uint64_t meta_root = file.Leaf(meta);
    file.Finish(file.Leaf({bolt::testing::TestFile::BucketAt("key", key_root),
                           bolt::testing::TestFile::BucketAt("meta", meta_root)}));
    return file;
  }

  std::uint64_t revision_ = 1;
  std::uint64_t sub_ = 0;
  std::uint64_t compacted_ = 0;
  std::vector<Write> records_;
  std::map<std::string, Write> live_;
  std::vector<std::uint64_t> serials_;  // of all writes, ascending
  std::map<std::string, std::uint64_t> last_serial_;
};

}  // namespace rescue::etcd::testing
