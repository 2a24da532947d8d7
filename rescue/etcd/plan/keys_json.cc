#include "rescue/etcd/plan/keys_json.h"

#include <ranges>

#include "rescue/common/base/checksum.h"

namespace rescue::etcd {
namespace {

using nlohmann::json;

// A KeyVersion in a report.
struct StoredVersion {
  ul64 key;
  ul64 modified_and_flags;
  ul64 created_and_group;
  ul32 value;
  ul32 version;
};
constexpr int kRevisionBits = 48;
constexpr std::uint64_t kHeartbeatFlag = std::uint64_t{1} << kRevisionBits;
constexpr std::uint64_t kPresumedFlag = kHeartbeatFlag << 1;
constexpr std::size_t kIndentedLine = 20;  // what an element of a list takes besides its text

StoredVersion ToStored(const KeyVersion& write, std::uint64_t group) {
  return {ul64(write.key),
          ul64(write.modified | (write.is_heartbeat ? kHeartbeatFlag : 0) |
               (write.is_presumed ? kPresumedFlag : 0)),
          ul64(write.created | group << kRevisionBits), ul32(write.value), ul32(write.version)};
}

KeyVersion FromStored(const StoredVersion& stored) {
  return {.key = stored.key,
          .modified = stored.modified_and_flags & kMaxIndexedRevision,
          .is_heartbeat = (stored.modified_and_flags & kHeartbeatFlag) != 0,
          .is_presumed = (stored.modified_and_flags & kPresumedFlag) != 0,
          .created = stored.created_and_group & kMaxIndexedRevision,
          .group = static_cast<std::uint16_t>(stored.created_and_group >> kRevisionBits),
          .value = stored.value,
          .version = stored.version};
}

template <MaybeConst<KeyIndex> Index>
void ForEachIndexField(Index& index, const auto& act) {
  act("revision", index.revision);
  act("compacted", index.compacted);
  act("history_after", index.history_after);
  act("complete_shards", index.complete_shards);
  act("objects_after", index.objects_after);
  act("heartbeats_after", index.heartbeats_after);
  act("gap", index.gap);
  act("corrupt", index.is_corrupt);
}

// Each name follows its length in two bytes.
Bytes PackNames(const KeyIndex& index, KeyVersions newest_first, std::size_t limit) {
  Bytes packed;
  std::set<std::uint64_t> seen;
  for (const KeyVersion& write : newest_first) {
    const std::string_view name = write.is_heartbeat ? "" : index.NameOf(write.key);
    if (name.empty() || name.size() > UINT16_MAX || !seen.insert(write.key).second) continue;
    if (packed.size() + name.size() > limit) break;
    Append(packed, BytesOf(ul16(static_cast<std::uint16_t>(name.size()))));
    Append(packed, AsBytes(name));
  }
  return packed;
}

bool UnpackNames(ByteView packed, KeyNames& names) {
  ByteReader reader(packed);
  while (const auto length = reader.Read<ul16>()) {
    const auto name = reader.Take(*length);
    if (!name) return false;
    names.Add(HashOfKey(AsText(*name)), AsText(*name));
  }
  names.Sort();
  return reader.left() == 0;
}

bool UnpackWrites(ByteView packed, KeyIndex& index) {
  ByteReader reader(packed);
  while (const auto stored = reader.Read<StoredVersion>()) {
    const KeyVersion write = FromStored(*stored);
    if (write.group >= index.groups.size()) return false;
    index.shards[KeyIndex::ShardOf(write.key)].push_back(write);
  }
  for (std::vector<KeyVersion>& shard : index.shards) std::ranges::sort(shard, ComesBefore);
  return reader.left() == 0;
}

json KeySetJson(const KeySet& keys) {
  constexpr std::size_t kLongestName = 1000;
  json document = {{"count", keys.count},
                   {"uncertain", keys.uncertain},
                   {"keys", json::array()},
                   {"groups", json::array()}};
  for (const LostKey& key : keys.names)
    document["keys"].push_back(Printable(key.name, kLongestName));
  for (const auto& [group, count] : keys.groups) {
    document["groups"].push_back(
        group.resource.empty()
            ? json{{"prefix", group.place}, {"count", count}}
            : json{{"resource", group.resource}, {"namespace", group.place}, {"count", count}});
  }
  return document;
}

}  // namespace

json KeysToJson(const KeyIndex& index, std::size_t bytes) {
  // Six tenths are for the writes, three for the names and one for the groups.
  const std::size_t tenth_before_base64 = bytes / 10 * 3 / 4;
  const KeyIndex summary = SummarizeKeys(index, 6 * tenth_before_base64 / sizeof(StoredVersion));
  std::vector<KeyVersion> writes;
  std::ranges::copy(summary.shards | std::views::join, std::back_inserter(writes));
  std::ranges::stable_sort(writes, std::greater(),
                           [](const KeyVersion& it) -> std::uint64_t { return it.modified; });

  json groups = json::array({"/"});
  std::map<std::uint16_t, std::size_t> numbers;
  std::size_t group_bytes = 0;
  Bytes packed;
  for (const KeyVersion& write : writes) {
    const auto [number, is_new] = numbers.try_emplace(write.group);
    if (is_new && group_bytes < bytes / 10) {
      const KeyGroup& group = summary.groups[write.group];
      number->second = groups.size();
      groups.push_back(group.resource + "/" + group.place);
      group_bytes += groups.back().dump().size() + kIndentedLine;
    }
    Append(packed, BytesOf(ToStored(write, number->second)));
  }
  json document = {{"groups", std::move(groups)},
                   {"writes", ToBase64(packed)},
                   {"checksum", Crc32c(0, packed)},
                   {"names", ToBase64(PackNames(summary, writes, 3 * tenth_before_base64))},
                   {"bumps", json::array()}};
  for (const RevisionBump& gap : summary.gaps) document["bumps"].push_back({gap.from, gap.to});
  for (const auto& [write, has_had_it] : index.answers) {
    document["answers"].push_back({write.key, std::uint64_t{write.modified}, write.value,
                                   bool{write.is_presumed}, has_had_it});
  }
  if (index.auth) document["auth"] = {index.auth->revision, index.auth->is_enabled};
  ForEachIndexField(summary, [&](const char* name, const auto& value) { document[name] = value; });
  return document;
}

std::shared_ptr<const KeyIndex> KeysFromJson(const json& document) {
  auto index = std::make_shared<KeyIndex>();
  try {
    ForEachIndexField(*index,
                      [&](const char* name, auto& value) { document.at(name).get_to(value); });
    index->gap = Printable(index->gap);
    for (const json& gap : document.at("bumps")) {
      index->gaps.push_back({gap.at(0).get<std::uint64_t>(), gap.at(1).get<std::uint64_t>()});
    }
    for (const json& answer : document.value("answers", json::array())) {
      index->answers.push_back(
          {{.key = answer.at(0).get<std::uint64_t>(),
            .modified = answer.at(1).get<std::uint64_t>() & kMaxIndexedRevision,
            .is_presumed = answer.at(3).get<bool>(),
            .value = answer.at(2).get<std::uint32_t>()},
           answer.at(4).get<bool>()});
    }
    if (const json auth = document.value("auth", json()); !auth.is_null()) {
      index->auth = {auth.at(0).get<std::uint64_t>(), auth.at(1).get<bool>()};
    }
    index->groups.clear();
    for (const std::string& group : document.at("groups").get<std::vector<std::string>>()) {
      const std::size_t slash = group.find('/');
      if (slash == std::string::npos) return nullptr;
      index->groups.push_back(
          {Printable(group.substr(0, slash)), Printable(group.substr(slash + 1))});
    }
    const auto writes = ParseBase64(document.at("writes").get_ref<const std::string&>());
    const auto names = ParseBase64(document.at("names").get_ref<const std::string&>());
    const bool is_valid = writes && names && index->gaps.size() <= kMaxBumps &&
                          document.at("checksum") == Crc32c(0, *writes) &&
                          UnpackWrites(*writes, *index) && UnpackNames(*names, index->names[0]);
    return is_valid ? index : nullptr;
  } catch (const json::exception&) {
    return nullptr;
  }
}

json ToJson(const KeyLoss& loss) {
  return {{"missing", KeySetJson(loss.missing)}, {"changed", KeySetJson(loss.changed)},
          {"revived", KeySetJson(loss.revived)}, {"deleted_by_kept", KeySetJson(loss.deleted)},
          {"heartbeats", loss.heartbeats},       {"complete", loss.is_complete}};
}

}  // namespace rescue::etcd
