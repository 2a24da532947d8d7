#include "rescue/etcd/plan/listing_json.h"

namespace rescue::etcd {

using nlohmann::json;

json ToJson(const KeySpaceHash& hash) {
  return {{"hash", hash.hash},
          {"revision", hash.revision},
          {"compact_revision", hash.compact_revision},
          {"latest_revision", hash.latest_revision},
          {"compaction_pending", hash.compaction_pending},
          {"records", hash.records}};
}

json ToJson(const SnapshotStatus& status) {
  json document = {{"hash", status.hash},
                   {"revision", status.revision},
                   {"total_keys", status.total_keys},
                   {"live_keys", status.live_keys},
                   {"total_size", status.total_size},
                   {"storage_version", status.storage_version},
                   {"file_size", status.file_size},
                   {"sha256", Name(status.trailer)},
                   {"checked", status.check.has_value()}};
  if (status.stored_digest) document["sha256_stored"] = ToHex(*status.stored_digest);
  if (status.digest) document["sha256_computed"] = ToHex(*status.digest);
  if (status.check) document["problems"] = status.check->problem_count;
  return document;
}

json ToJsonWithoutKeys(const KeyListing& listing) {
  return {{"revision", listing.revision},
          {"latest_revision", listing.latest_revision},
          {"compact_revision", listing.compact_revision},
          {"matching", listing.matching},
          {"keys", json::array()}};
}

// Base64 and hexadecimal digits need no escaping.
std::string KeyJsonText(const KeyListing& listing, std::size_t position, std::string_view indent) {
  const ListedKey& key = listing.keys[position];
  const std::string value =
      listing.values.empty()
          ? ""
          : fmt::format("{}  \"value\": \"{}\",\n", indent, ToBase64(listing.values[position]));
  return fmt::format(
      "{0}{{\n"
      "{0}  \"create_revision\": {1},\n"
      "{0}  \"key\": \"{2}\",\n"
      "{0}  \"lease\": \"{3:016x}\",\n"
      "{0}  \"mod_revision\": {4},\n{5}"
      "{0}  \"value_size\": {6},\n"
      "{0}  \"version\": {7}\n"
      "{0}}}",
      indent, key.create_revision, ToBase64(key.key), key.lease, key.mod_revision, value,
      key.value_size, key.version);
}

// Prefixes are printable text, with \xNN for other bytes.
json ToJson(const PrefixUsage& row) {
  return {{"prefix", Escaped(row.prefix)},
          {"resource", Escaped(row.resource)},
          {"keys", row.keys},
          {"bytes", row.bytes()},
          {"live_bytes", row.live_bytes},
          {"history_bytes", row.history_bytes}};
}

json ToJson(const Usage& usage) {
  const auto prefix = [](const PrefixUsage& row) { return ToJson(row); };
  return {{"size", usage.size},
          {"live_bytes", usage.live_bytes},
          {"history_bytes", usage.history_bytes},
          {"free_bytes", usage.free_bytes},
          {"compacted_size", usage.compacted_size},
          {"prefixes", JsonList(usage.prefixes, prefix)}};
}

json ToJson(const MembershipAudit& audit) {
  json places = json::array();
  for (const auto& place : audit.places) {
    places.push_back({{"place", Name(place.place)},
                      {"present", place.present},
                      {"note", place.note},
                      {"index", place.index}});
  }
  json members = json::array();
  for (const auto& row : audit.rows) {
    json roles = json::object();
    for (std::size_t i = 0; i < audit.places.size(); ++i) {
      if (audit.places[i].present) roles[Name(audit.places[i].place)] = Name(row.roles[i]);
    }
    members.push_back({{"id", Hex16(row.id)},
                       {"name", row.name},
                       {"peer_urls", row.peer_urls},
                       {"survivor", row.survivor},
                       {"roles", std::move(roles)},
                       {"differs", row.differs}});
  }
  return {{"cluster_id", Hex16(audit.cluster_id)},
          {"survivor", Hex16(audit.survivor)},
          {"places", std::move(places)},
          {"members", std::move(members)},
          {"differences", audit.differences}};
}

}  // namespace rescue::etcd
