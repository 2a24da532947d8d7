#include "rescue/etcd/compare/key_index_builder.h"

#include <bit>
#include <numeric>

#include "rescue/etcd/kubernetes/key.h"

namespace rescue::etcd {
namespace {

// For each of the two tables of names. That is about 40,000 names of Kubernetes.
constexpr std::size_t kMaxNameBytes = 3 * kMiB;
// Superseded writes locate a fork more exactly. A shard may keep more while others need fewer.
constexpr std::size_t kSupersededInShard = 256;
constexpr std::size_t kMaxSupersededInShard = 8192;
constexpr std::size_t kMaxDirectoryLength = 200;
// Beyond the first number, a new group has at most two directories. Beyond the second there is none.
constexpr std::size_t kMaxDeepGroups = 10'000;
constexpr std::size_t kMaxGroups = 20'000;
// A shard that has outgrown the first size gets the second one at once. Its unused pages take no
// memory, whereas growing in steps leaves holes in the heap.
constexpr std::size_t kSmallShard = 512;
constexpr std::size_t kLargeShard = 16384;
// etcd counts all keys of a range for every page, so the key space is read in ranges of this size.
constexpr std::uint64_t kBytesInRange = 2 * kMiB;
constexpr std::uint64_t kBytesAroundKey = 64;

// A key without a slash counts up to its first colon or digit.
std::string_view DirectoryOfKey(std::string_view key) {
  key = key.substr(0, kMaxDirectoryLength);
  const auto* const slash = static_cast<const char*>(::memrchr(key.data(), '/', key.size()));
  if (slash != nullptr) return key.substr(0, static_cast<std::size_t>(slash - key.data()) + 1);
  return key.substr(0, key.find_first_of(":0123456789"));
}

std::string_view FirstTwoDirectories(std::string_view directory) {
  const std::size_t first = directory.find('/', 1);
  const std::size_t second =
      first == std::string_view::npos ? first : directory.find('/', first + 1);
  return second == std::string_view::npos ? directory : directory.substr(0, second + 1);
}

// A stable sort. The hashes are spread evenly, so their leading bits do most of the work.
void SortWrites(std::span<KeyVersion> writes, std::vector<KeyVersion>& scratch) {
  constexpr int kShardBits = std::countr_zero(KeyIndex::kShards);
  if (writes.size() < 2) return;
  const int bits = std::countr_zero(std::bit_ceil(writes.size())) + 1;
  const auto bucket_of = [&](const KeyVersion& it) { return it.key << kShardBits >> (64 - bits); };
  std::vector<std::uint32_t> next(std::size_t{1} << bits);
  for (const KeyVersion& write : writes) ++next[bucket_of(write)];
  std::uint32_t total = 0;
  for (std::uint32_t& count : next) total += std::exchange(count, total);
  scratch.assign(writes.begin(), writes.end());
  for (const KeyVersion& write : scratch) writes[next[bucket_of(write)]++] = write;
  std::uint32_t begin = 0;
  for (const std::uint32_t end : next) {
    const std::span bucket = writes.subspan(begin, end - begin);
    if (bucket.size() == 2 && ComesBefore(bucket[1], bucket[0])) std::swap(bucket[0], bucket[1]);
    if (bucket.size() > 2) std::ranges::stable_sort(bucket, ComesBefore);
    begin = end;
  }
}

}  // namespace

std::uint16_t KeyIndexBuilder::GroupOf(std::string_view key) {
  std::string_view directory = DirectoryOfKey(key);
  if (directory == directories_[last_group_]) return last_group_;
  auto found = group_numbers_.find(HashOfKey(directory));
  if (found == group_numbers_.end() && directories_.size() >= kMaxDeepGroups) {
    directory = FirstTwoDirectories(directory);
    found = group_numbers_.find(HashOfKey(directory));
  }
  if (found != group_numbers_.end()) return last_group_ = found->second;
  if (directories_.size() >= kMaxGroups) return 0;
  last_group_ = static_cast<std::uint16_t>(directories_.size());
  directories_.emplace_back(directory);
  group_numbers_.emplace(HashOfKey(directory), last_group_);
  return last_group_;
}

void KeyIndexBuilder::KeepName(std::uint64_t hash, std::string_view key) {
  if (index_.names[0].bytes() >= kMaxNameBytes) {
    // Copying an empty table keeps the buffers.
    const KeyNames empty;
    std::swap(index_.names[0], index_.names[1]);
    index_.names[0] = empty;
    std::ranges::fill(named_, 0);
  }
  if (std::exchange(named_[hash & (named_.size() - 1)], hash) != hash)
    index_.names[0].Add(hash, key);
}

void KeyIndexBuilder::AddLease(const Lease& lease) {
  // An API server asks for one minute more than the hour that an event lives.
  constexpr std::uint64_t kLongestHeartbeatTtl = 3660;
  if (lease.ttl > kLongestHeartbeatTtl) long_leases_.insert(lease.id);
}

void KeyIndexBuilder::Add(std::string_view key, std::uint64_t revision, const KeyState& state,
                          bool is_presumed) {
  gaps_.Add(revision);
  // A revision bump leaves a record without a key.
  if (key.empty()) return;
  if (state.created != revision) gaps_.Add(state.created);
  const std::uint64_t hash = HashOfKey(key);
  const bool expires_soon = state.lease != 0 && !long_leases_.contains(state.lease);
  if (!expires_soon && state.created != 0) KeepName(hash, key);
  bytes_in_range_ += key.size() + LengthIn(state.value) + kBytesAroundKey;
  if (bytes_in_range_ > kBytesInRange) {
    bytes_in_range_ = 0;
    index_.range_starts.emplace(key);
  }
  const std::size_t number = KeyIndex::ShardOf(hash);
  std::vector<KeyVersion>& shard = index_.shards[number];
  if (state.version != 1 && ++rewrites_[number] > std::max(shard.size() / 8, kSupersededInShard))
    Settle(number);
  if (shard.size() == kSmallShard) shard.reserve(kLargeShard);
  shard.push_back({.key = hash,
                   .modified = revision & kMaxIndexedRevision,
                   .is_heartbeat = expires_soon || kubernetes::IsBookkeepingKey(key),
                   .is_presumed = is_presumed,
                   .has_lease = state.lease != 0,
                   .created = state.created & kMaxIndexedRevision,
                   .group = GroupOf(key),
                   .value = ChecksumOfValue(state.value),
                   .version = static_cast<std::uint32_t>(state.version)});
}

// Sorts a shard, and drops the oldest of its superseded writes.
void KeyIndexBuilder::Settle(std::size_t number) {
  std::vector<KeyVersion>& shard = index_.shards[number];
  const auto order = [](const KeyVersion& a, const KeyVersion& b) { return ComesBefore(a, b); };
  const auto unsorted = shard.begin() + static_cast<std::ptrdiff_t>(sorted_[number]);
  SortWrites({unsorted, shard.end()}, scratch_);
  rewrites_[number] = 0;
  std::inplace_merge(shard.begin(), unsorted, shard.end(), order);

  std::vector<std::uint64_t> superseded;
  for (std::size_t i = 1; i < shard.size(); ++i) {
    if (shard[i].key == shard[i - 1].key) superseded.push_back(shard[i].modified);
  }
  sorted_[number] = shard.size();
  if (superseded.empty()) return;
  superseded_[number] = 0;
  const std::size_t unused = Excess(KeyIndex::kShards * kSupersededInShard,
                                    std::reduce(superseded_.begin(), superseded_.end()));
  superseded_[number] =
      std::min(superseded.size(), std::clamp(unused, kSupersededInShard, kMaxSupersededInShard));
  const std::uint64_t cutoff = FindCutoff(superseded, superseded_[number]);
  index_.history_after = std::max(index_.history_after, cutoff);
  std::size_t last = 0;
  for (std::size_t i = 1; i < shard.size(); ++i) {
    const bool is_same_key = shard[i].key == shard[last].key;
    // Of two writes in one transaction, the later one counts.
    if (is_same_key && shard[i].modified == shard[last].modified) {
      shard[last] = shard[i];
    } else if (!is_same_key || shard[last].is_presumed || shard[i].modified > cutoff) {
      shard[++last] = shard[i];
    }
  }
  shard.resize(last + 1);
  sorted_[number] = shard.size();
}

// The prefix of an API server is known only after all keys have been seen.
void KeyIndexBuilder::DescribeGroups() {
  std::set<std::string_view> prefixes;
  for (const std::string& directory : directories_) {
    prefixes.insert(kubernetes::DetectPrefix(directory));
  }
  std::vector<bool> is_heartbeat;
  index_.groups.clear();
  for (const std::string& directory : directories_) {
    std::string_view prefix = *std::prev(prefixes.upper_bound(directory));
    if (!directory.starts_with(prefix)) prefix = {};
    const auto object = kubernetes::ParseKey(directory + "name", prefix);
    index_.groups.push_back(object ? KeyGroup{Printable(object->resource), Printable(object->space)}
                                   : KeyGroup{"", Printable(FirstTwoDirectories(directory))});
    is_heartbeat.push_back(kubernetes::IsRenewedKey(directory, prefix));
  }
  for (std::vector<KeyVersion>& shard : index_.shards) {
    for (KeyVersion& write : shard) {
      if (is_heartbeat[write.group]) write.is_heartbeat = true;
    }
  }
}

KeyIndex KeyIndexBuilder::Finish(std::uint64_t revision, std::uint64_t compacted) && {
  for (std::size_t shard = 0; shard < KeyIndex::kShards; ++shard) Settle(shard);
  for (KeyNames& names : index_.names) names.Sort();
  DescribeGroups();
  gaps_.Add(revision);
  gaps_.Add(compacted);
  index_.gaps = gaps_.Gaps();
  index_.revision = revision;
  index_.compacted = compacted;
  index_.history_after = std::max(index_.history_after, compacted);
  if (revision > kMaxIndexedRevision) {
    index_.is_corrupt = true;
    index_.gap = "revisions above 2^48 cannot be compared";
  }
  return std::move(index_);
}

}  // namespace rescue::etcd
