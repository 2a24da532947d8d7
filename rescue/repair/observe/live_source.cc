#include "rescue/repair/observe/live_source.h"

#include "rescue/etcd/compare/read_keys.h"
#include "rescue/repair/observe/listed_members.h"
#include "rescue/repair/observe/observe.h"

namespace rescue::observe {

void Observation::ReadKeys() {
  etcd::Copy& summary = seen.data.summary;
  if (!has_data() || summary.keys) return;
  const std::shared_ptr<etcd::KeyIndex> keys = etcd::ReadKeys(*target.data, *findings);
  // Beside a running etcd, corruption is found by a check of its own.
  if (keys && !seen.data.corruption.database.empty()) keys->is_corrupt = true;
  summary.keys = keys;
}

void LiveSource::ProbeMembers(Observation& observation) {
  const bool has_data = observation.has_data();
  const ListedMembers listed = ListMembers(
      observation.target, has_data ? observation.findings : nullptr, observation.options.name);
  causes::Observations& seen = observation.seen;
  if (has_data) {
    seen.data.cluster_id = listed.stored.cluster_id;
    seen.data.is_removed = listed.stored.self_removed;
  }
  seen.self.member = listed.self;
  const char* const reason =
      observation.options.probe ? "the data is on another node's disk" : "probing is disabled";
  const etcd::Identity& cluster = listed.stored.others.empty() ? listed.configured : listed.stored;
  for (const raftlog::Member& member : cluster.others) {
    seen.others.push_back({.member = member, .reason = reason});
  }
}

}  // namespace rescue::observe
