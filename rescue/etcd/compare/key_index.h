// The contents of a copy, as far as they survive a compaction: each key with its revisions, its
// version and a checksum of its value. It is the same for a directory, a backup, a running member
// and a report, and takes 32 bytes for each key.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/compare/revision_scale.h"

namespace rescue::etcd {

inline constexpr std::uint64_t kMaxIndexedRevision = (std::uint64_t{1} << 48) - 1;

// One write of one key.
struct KeyVersion {
  std::uint64_t key = 0;  // HashOfKey
  std::uint64_t modified : 48 = 0;
  // It has a short lease, or Kubernetes renews it by itself, like Lease objects and events.
  bool is_heartbeat : 1 = false;
  // It is only in the WAL, which does not show whether it was committed, or at which revision.
  bool is_presumed : 1 = false;
  // The WAL was searched, and does not have this value.
  bool is_unlogged : 1 = false;
  // The cluster has had this write, and a later request has given the key its state there.
  bool is_superseded : 1 = false;
  bool has_lease : 1 = false;
  std::uint64_t created : 48 = 0;  // 0 for a deletion
  std::uint16_t group = 0;         // in KeyIndex::groups
  std::uint32_t value = 0;         // a checksum
  std::uint32_t version = 0;

  bool is_live() const { return created != 0; }
};

// The order in a shard: by key, and the newest write of a key first.
inline bool ComesBefore(const KeyVersion& a, const KeyVersion& b) {
  return a.key != b.key ? a.key < b.key : a.modified > b.modified;
}

// Reports contain these hashes and checksums, so neither function may ever change.
std::uint64_t HashOfKey(std::string_view key);
std::uint32_t ChecksumOfValue(std::uint64_t digest);

// Keys that are described together. The texts are printable.
struct KeyGroup {
  std::string resource;  // "secrets"; empty outside of Kubernetes
  std::string place;     // the namespace, or outside of Kubernetes the prefix
  // NOLINTNEXTLINE(modernize-use-nullptr): there is no pointer here
  auto operator<=>(const KeyGroup&) const = default;
};

// The names of some keys, by their hashes.
class KeyNames {
 public:
  void Add(std::uint64_t hash, std::string_view name);
  // Has to be called between Add and Find.
  void Sort();
  // Returns an empty string for an unknown key.
  std::string_view Find(std::uint64_t hash) const;
  std::size_t bytes() const { return text_.size() + names_.size() * sizeof(Name); }

 private:
  struct Name {
    std::uint64_t hash;
    std::uint32_t offset;
    std::uint32_t size;
  };
  std::vector<Name> names_;
  std::string text_;
};

// Users and roles take no revision, so they are compared by their own counter.
struct AuthState {
  std::uint64_t revision = 1;
  bool is_enabled = false;
};

struct KeyIndex {
  static constexpr std::size_t kShards = 256;
  static std::size_t ShardOf(std::uint64_t key) { return key >> 56; }

  // The newest write of each key, and some earlier ones.
  std::vector<std::vector<KeyVersion>> shards = std::vector<std::vector<KeyVersion>>(kShards);
  std::vector<KeyGroup> groups = {{}};
  std::array<KeyNames, 2> names;  // of objects; in a large copy, of the newest

  std::uint64_t revision = 1;       // up to which the state is known exactly
  std::uint64_t compacted = 0;      // Deletions up to this revision may have left no trace.
  std::uint64_t history_after = 0;  // Every write after this revision is listed.
  std::vector<RevisionBump> gaps;   // GapFinder

  std::optional<AuthState> auth;  // unknown for a running member
  // The oldest revision that is known to be in the copy's WAL (FindFirstLoggedWrite), or 0.
  std::uint64_t first_logged = 0;
  bool has_entry_for_each_write = false;  // Of a backup: its cluster was never restored.

  // A summary lists all keys only in its first shards. Elsewhere it leaves out the keys that were
  // last written at or before these revisions.
  std::size_t complete_shards = kShards;
  std::uint64_t objects_after = 0;
  std::uint64_t heartbeats_after = 0;

  // Why writes may be missing or wrong; empty if none are.
  std::string gap;
  bool is_corrupt = false;  // so that a difference is no sign of another history

  // A running member lists only its current keys, and is asked about single writes of another copy.
  struct Answer {
    KeyVersion write;
    bool has_had_it = false;
  };
  std::vector<Answer> answers;

  // Keys that divide the key space into ranges of a few MiB, for reading a running member.
  std::set<std::string> range_starts;

  // Returns an empty string if the name was not kept.
  std::string_view NameOf(std::uint64_t key) const;
  // Returns the key's newest write, or null.
  KeyVersion* Find(std::uint64_t key);
  const KeyVersion* Find(std::uint64_t key) const;
  bool Contains(const KeyVersion& write) const;
  std::uint64_t CountLiveKeys() const;
};

using KeyVersions = std::span<const KeyVersion>;

// Calls visit(in_a, in_b) with the writes of each key, newest first. One of the two may be empty.
void ForEachKeyOfBoth(const KeyIndex& a, const KeyIndex& b, const auto& visit) {
  const auto take = [](KeyVersions& rest, std::uint64_t key) {
    std::size_t count = 0;
    while (count < rest.size() && rest[count].key == key) ++count;
    return std::exchange(rest, rest.subspan(count)).first(count);
  };
  for (std::size_t shard = 0; shard < KeyIndex::kShards; ++shard) {
    KeyVersions left = a.shards[shard];
    KeyVersions right = b.shards[shard];
    while (!left.empty() || !right.empty()) {
      const bool is_left = right.empty() || (!left.empty() && left[0].key < right[0].key);
      const std::uint64_t key = is_left ? left[0].key : right[0].key;
      visit(take(left, key), take(right, key));
    }
  }
}

// Returns the revision after which there are at most `limit` of these, or 0 if all of them fit.
std::uint64_t FindCutoff(std::vector<std::uint64_t>& revisions, std::size_t limit);

// Returns a summary with at most `limit` writes: the newest ones, and a sample of the other keys.
KeyIndex SummarizeKeys(const KeyIndex& index, std::size_t limit);

}  // namespace rescue::etcd
