#include "rescue/etcd/compare/key_index.h"

namespace rescue::etcd {
namespace {

static_assert(sizeof(KeyVersion) == 32);

// The finalizer of SplitMix64.
std::uint64_t Scramble(std::uint64_t bits) {
  bits = (bits ^ bits >> 30) * 0xbf58476d1ce4e5b9;
  bits = (bits ^ bits >> 27) * 0x94d049bb133111eb;
  return bits ^ bits >> 31;
}

// A presumed write does not replace the one before it.
bool IsSuperseded(KeyVersions shard, std::size_t at) {
  return at > 0 && shard[at - 1].key == shard[at].key && !shard[at - 1].is_presumed;
}

}  // namespace

std::uint64_t HashOfKey(std::string_view key) {
  std::uint64_t hash = Scramble(key.size());
  for (; key.size() >= sizeof(ul64); key.remove_prefix(sizeof(ul64))) {
    ul64 block;
    std::memcpy(&block, key.data(), sizeof(block));
    hash = Scramble(hash ^ block);
  }
  std::uint64_t rest = 1;
  for (const char byte : key) rest = rest << 8 | static_cast<unsigned char>(byte);
  return Scramble(hash ^ rest);
}

std::uint32_t ChecksumOfValue(std::uint64_t digest) {
  return static_cast<std::uint32_t>(Scramble(digest));
}

void KeyNames::Add(std::uint64_t hash, std::string_view name) {
  names_.push_back(
      {hash, static_cast<std::uint32_t>(text_.size()), static_cast<std::uint32_t>(name.size())});
  text_ += name;
}

void KeyNames::Sort() {
  std::ranges::sort(names_, {}, &Name::hash);
  names_.shrink_to_fit();
  text_.shrink_to_fit();
}

std::string_view KeyNames::Find(std::uint64_t hash) const {
  const auto found = std::ranges::lower_bound(names_, hash, {}, &Name::hash);
  if (found == names_.end() || found->hash != hash) return {};
  return std::string_view(text_).substr(found->offset, found->size);
}

std::string_view KeyIndex::NameOf(std::uint64_t key) const {
  const std::string_view name = names[0].Find(key);
  return name.empty() ? names[1].Find(key) : name;
}

KeyVersion* KeyIndex::Find(std::uint64_t key) {
  return const_cast<KeyVersion*>(std::as_const(*this).Find(key));
}

const KeyVersion* KeyIndex::Find(std::uint64_t key) const {
  const std::vector<KeyVersion>& shard = shards[ShardOf(key)];
  const auto found = std::ranges::lower_bound(shard, key, {}, &KeyVersion::key);
  return found == shard.end() || found->key != key ? nullptr : &*found;
}

bool KeyIndex::Contains(const KeyVersion& write) const {
  const auto same = std::ranges::equal_range(shards[ShardOf(write.key)], write, ComesBefore);
  return !same.empty() && same.front().value == write.value;
}

std::uint64_t KeyIndex::CountLiveKeys() const {
  std::uint64_t count = 0;
  ForEachKeyOfBoth(*this, KeyIndex(), [&](KeyVersions own, KeyVersions /*none*/) {
    if (own[0].is_live()) ++count;
  });
  return count;
}

std::uint64_t FindCutoff(std::vector<std::uint64_t>& revisions, std::size_t limit) {
  if (revisions.size() <= limit) return 0;
  const auto cutoff = revisions.begin() + static_cast<std::ptrdiff_t>(limit);
  std::ranges::nth_element(revisions, cutoff, std::greater());
  return *cutoff;
}

KeyIndex SummarizeKeys(const KeyIndex& index, std::size_t limit) {
  std::vector<std::uint64_t> objects;
  std::vector<std::uint64_t> heartbeats;
  std::vector<std::uint64_t> superseded;
  KeyIndex summary = index;
  summary.complete_shards = 0;
  const std::size_t share = limit / 10;
  for (const KeyVersions shard : index.shards) {
    for (std::size_t i = 0; i < shard.size(); ++i) {
      auto& list = IsSuperseded(shard, i)  ? superseded
                   : shard[i].is_heartbeat ? heartbeats
                                           : objects;
      list.push_back(shard[i].modified);
    }
    if (objects.size() + heartbeats.size() <= share) ++summary.complete_shards;
  }
  const std::size_t for_objects = std::min(objects.size(), 7 * share);
  summary.objects_after = FindCutoff(objects, for_objects);
  summary.heartbeats_after = FindCutoff(heartbeats, 8 * share - for_objects);
  const std::uint64_t keys_after = std::max(summary.objects_after, summary.heartbeats_after);
  if (keys_after == 0) summary.complete_shards = KeyIndex::kShards;
  const std::uint64_t superseded_after = std::max(keys_after, FindCutoff(superseded, share));
  summary.history_after = std::max(index.history_after, superseded_after);

  for (std::size_t number = 0; number < KeyIndex::kShards; ++number) {
    const KeyVersions shard = index.shards[number];
    std::vector<KeyVersion> kept;
    for (std::size_t i = 0; i < shard.size(); ++i) {
      std::uint64_t after =
          shard[i].is_heartbeat ? summary.heartbeats_after : summary.objects_after;
      if (number < summary.complete_shards) after = 0;
      if (IsSuperseded(shard, i)) after = superseded_after;
      if (shard[i].modified > after) kept.push_back(shard[i]);
    }
    summary.shards[number] = std::move(kept);
  }
  return summary;
}

}  // namespace rescue::etcd
