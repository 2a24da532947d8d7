#include "rescue/etcd/plan/json.h"

#include <ranges>

#include "rescue/etcd/inspect/diagnosis.h"
#include "rescue/etcd/plan/plan_text.h"

namespace rescue::etcd {
namespace {

using nlohmann::json;

json List(const auto& range, const auto& make) {
  json list = json::array();
  for (const auto& one : range) list.push_back(make(one));
  return list;
}

json Ids(const auto& ids) { return List(ids, Hex16); }

json AffectedKeysJson(const AffectedKeys& keys) {
  json document = {{"complete", keys.is_complete}};
  for (const Harm harm : kHarms) document[Name(harm)] = json::array();
  for (const auto& [key, harm] : keys.names) {
    document[Name(harm)].push_back(Escaped(key));
  }
  return document;
}

json ToJson(const raftlog::ConfState& state) {
  return {{"voters", Ids(state.voters)}, {"learners", Ids(state.learners)}};
}

json Members(const auto& members) {
  return List(members, [](const raftlog::Member& it) { return rescue::etcd::ToJson(it); });
}

json BackendJson(const Backend& backend) {
  const auto alarm = [](const Alarm& it) -> json {
    return {{"member", Hex16(it.member_id)}, {"type", Name(it.type)}};
  };
  json document = {
      {"size", backend.file_size},
      {"page_size", backend.meta.page_size},
      {"transaction", backend.meta.transaction_id},
      {"consistent_index", backend.consistent_index},
      {"term", backend.term},
      {"revision", backend.latest.main},
      {"compact_revision", backend.compacted},
      {"cluster_version", backend.cluster_version},
      {"storage_version", backend.storage_version},
      {"downgrade", backend.downgrade},
      {"members", Members(backend.members)},
      {"removed", Ids(backend.removed)},
      {"alarms", List(backend.alarms, alarm)},
      {"auth_enabled", backend.users.are_in_force},
      {"leases", backend.leases.size()},
      {"meta_problem", backend.meta_problem},
      {"problems", backend.problems},
  };
  if (backend.conf_state) document["conf_state"] = ToJson(*backend.conf_state);
  return document;
}

json CheckJson(const bolt::CheckReport& check) {
  const auto problem = [](const bolt::PageProblem& it) -> json {
    return {{"page", it.page}, {"bucket", it.bucket}, {"reason", it.reason}};
  };
  const auto bucket = [](const bolt::BucketStatistics& it) -> json {
    return {{"name", it.name}, {"keys", it.keys}};
  };
  return {{"pages", check.pages},
          {"reachable", check.reachable},
          {"free", check.free},
          {"problem_count", check.problem_count},
          {"problems", List(check.problems, problem)},
          {"unreadable_records", check.unreadable_count},
          {"buckets", List(check.buckets, bucket)}};
}

json LogJson(const Findings& findings) {
  const raftlog::Log& log = *findings.log;
  const auto segment = [](const raftlog::Segment& it) -> json {
    return {{"path", it.path}, {"size", it.size}, {"used", it.used}};
  };
  json marks = json::array();
  for (const auto& mark : log.marks) marks.push_back({{"index", mark.index}, {"term", mark.term}});
  json changes = json::array();
  for (const auto& at : findings.conf_changes) {
    static constexpr const char* kTypes[] = {"add", "remove", "update", "add-learner"};
    json change = {
        {"index", at.index},
        {"term", at.term},
        {"type", at.change ? kTypes[static_cast<int>(at.change->type) & 3] : "undecodable"},
        {"member", at.change ? Hex16(at.change->id) : ""}};
    if (!at.refused.empty()) change["refused"] = at.refused;
    changes.push_back(std::move(change));
  }
  json requests = json::object();
  for (const auto& [kind, count] : findings.tail.requests)
    requests[std::string(Name(kind))] = count;
  json document = {
      {"member_id", Hex16(log.metadata.node_id)},
      {"cluster_id", Hex16(log.metadata.cluster_id)},
      {"first_index", log.entries.empty() ? 0 : log.entries.front().index},
      {"last_index", log.last_index()},
      {"last_term", log.last_term()},
      {"segments", List(log.segments, segment)},
      {"snapshots", std::move(marks)},
      {"configuration_changes", std::move(changes)},
      {"only_in_log",
       {{"entries", findings.tail.entries},
        {"above_commit", findings.tail.above_commit},
        {"may_write", findings.tail.may_write},
        {"requests", std::move(requests)},
        {"undecodable", findings.tail.undecodable}}},
      {"tail",
       {{"state", WordFor(log.end.kind, {"clean", "torn", "torn-unlike-etcd", "damaged"})},
        {"path", log.end.path},
        {"offset", log.end.offset},
        {"cut_bytes", log.end.cut_bytes()},
        {"reason", log.end.reason}}},
  };
  if (log.hard_state) {
    document["hard_state"] = {{"term", log.hard_state->term},
                              {"vote", Hex16(log.hard_state->vote)},
                              {"commit", log.hard_state->commit}};
  }
  return document;
}

json SnapJson(const raftlog::SnapFile& snap) {
  return {{"name", raftlog::FormatSnapName(snap.name)},
          {"index", snap.metadata.index},
          {"term", snap.metadata.term},
          {"conf_state", ToJson(snap.metadata.conf_state)},
          {"members", Members(std::views::values(snap.store.members))},
          {"removed", Ids(snap.store.removed)},
          {"cluster_version", snap.store.cluster_version}};
}

json LossJson(const Loss& loss) {
  return {
      {"entries", loss.entries},     {"chosen_entries", loss.chosen},
      {"revisions", loss.revisions}, {"pages", loss.pages},
      {"records", loss.records},     {"v2_keys", loss.v2_keys},
      {"users", loss.users},         {"unknown", loss.unknown},
      {"writes", loss.writes},       {"keys", loss.keys},
      {"text", Describe(loss)},      {"bound", loss.has_upper_bound() ? "at-most" : "at-least"}};
}

// Prefixes are printable text, with \xNN for other bytes.
json PrefixJson(const PrefixUsage& row) {
  return {{"prefix", Escaped(row.prefix)},
          {"resource", Escaped(row.resource)},
          {"keys", row.keys},
          {"bytes", row.bytes()},
          {"live_bytes", row.live_bytes},
          {"history_bytes", row.history_bytes}};
}

json CompactionJson(const CompactionSummary& compaction) {
  return {{"revision", compaction.revision},
          {"size_before", compaction.size_before},
          {"size_after", compaction.size_after == 0 ? json() : json(compaction.size_after)},
          {"quota", compaction.quota},
          {"quota_known", compaction.is_quota_known},
          {"exceeds_quota", compaction.exceeds_quota()},
          {"rejected_writes", compaction.rejected_writes},
          {"largest_prefix", compaction.largest ? PrefixJson(*compaction.largest) : json()}};
}

// Each of a report's own peer URLs is compared with all that the other reports list.
constexpr std::size_t kMaxOwnPeerUrls = 1000;

// Written on one machine and read on another.
template <MaybeConst<Copy> Survivor, typename Act>
void ForEachField(Survivor& survivor, const Act& act) {
  act("place", survivor.label);
  act.Id("cluster_id", survivor.cluster_id);
  act.Id("member_id", survivor.member_id);
  act("member_name", survivor.member_name);
  act("cluster_version", survivor.cluster_version);
  act("server_version", survivor.server_version);
  act("has_log", survivor.has_log);
  act("term", survivor.term);
  act("last_term", survivor.last_term);
  act("last_index", survivor.last_index);
  act("commit", survivor.commit);
  act("terms", survivor.terms);
  act("has_backend", survivor.has_backend);
  act("consistent_index", survivor.consistent_index);
  act("revision", survivor.revision);
  act("compact_revision", survivor.compact_revision);
  act("learner", survivor.learner);
  act("removed", survivor.removed);
  act("alone", survivor.alone);
  act("damage", survivor.damage);
}

struct FieldWriter {
  json& document;
  void operator()(const char* name, const auto& value) const { document[name] = value; }
  void Id(const char* name, std::uint64_t id) const { document[name] = Hex16(id); }
};

// Throws what nlohmann::json throws.
struct FieldReader {
  const json& document;
  const char*& last;  // the field that is read
  void operator()(const char* name, auto& value) const { document.at(last = name).get_to(value); }
  void Id(const char* name, std::uint64_t& id) const {
    last = name;
    id = ParseHex16(document.at(name).get_ref<const std::string&>()).value_or(0);
  }
};

}  // namespace

std::string_view Name(RequestKind kind) {
  return WordFor(
      kind, {"empty", "put", "delete", "transaction", "compaction", "lease-grant", "lease-revoke",
             "lease-checkpoint", "alarm", "auth", "membership", "other"});
}

json ToJson(const raftlog::Member& member) {
  return {{"id", Hex16(member.id)},
          {"name", member.name},
          {"peer_urls", member.peer_urls},
          {"client_urls", member.client_urls},
          {"learner", member.is_learner}};
}

json ToJson(const Findings& findings) {
  json document = {{"cluster_version", findings.ClusterVersion()},
                   {"boot_rule", Name(RuleFor(findings))},
                   {"last_written", FormatTime(findings.last_written)},
                   {"notes", findings.notes}};
  if (findings.backend) document["backend"] = BackendJson(*findings.backend);
  if (findings.backend_error) document["backend_error"] = rescue::ToJson(*findings.backend_error);
  if (const auto& check = findings.CheckAsFound()) document["backend_check"] = CheckJson(*check);
  if (findings.log) document["log"] = LogJson(findings);
  if (findings.log_error) document["log_error"] = rescue::ToJson(*findings.log_error);
  document["snapshots"] = List(findings.snaps, SnapJson);
  document["backend_path"] = findings.backend_path;
  document["diagnoses"] = List(Diagnose(findings), [](const Diagnosis& it) -> json {
    return {{"code", it.code}, {"severity", Name(it.severity)}, {"text", it.text}};
  });
  return document;
}

json ToJson(const Advice& advice) {
  json alternatives = json::array();
  for (const auto& way : advice.alternatives) {
    json alternative = {
        {"flags", way.flags},
        {"strategy", Name(way.options.strategy)},
        {"keeps_ids", way.options.strategy != Strategy::kRestore || way.options.keep_ids},
        {"possible", way.possible()},
        {"needs_acceptance", way.needs_acceptance},
        {"loss", LossJson(way.facts ? way.facts->loss : Loss::Nothing())},
        {"lost", way.facts ? ListLost(*way.facts) : std::vector<Prose>()}};
    if (way.error) alternative["error"] = rescue::ToJson(*way.error);
    alternatives.push_back(std::move(alternative));
  }
  json document = {{"alternatives", std::move(alternatives)}, {"reasons", advice.reasons}};
  document["recommended"] =
      advice.recommended ? json(advice.alternatives[*advice.recommended].flags) : json();
  return document;
}

json ToJson(const Plan& plan) {
  json edits = json::array();
  std::uint64_t bytes = 0;
  for (const auto& edit : plan.edits) {
    edits.push_back(edit::Describe(edit));
    bytes += edit::BytesWritten(edit);
  }
  const PlanText text = DescribeFacts(plan.facts);
  json document = {{"strategy", Name(plan.strategy)},
                   {"nothing_to_do", plan.nothing_to_do()},
                   {"fingerprint", plan.fingerprint},
                   {"cluster_id", Hex16(plan.cluster.id)},
                   {"survivor", ToJson(plan.cluster.survivor)},
                   {"former_cluster_id", Hex16(plan.cluster.former_id)},
                   {"former_member_id", Hex16(plan.cluster.former_member_id)},
                   {"token", plan.cluster.token},
                   {"promotes_survivor", plan.cluster.promotes_survivor},
                   {"removed_members", Members(plan.cluster.removed)},
                   {"commit_before", plan.wal.commit_before},
                   {"commit_after", plan.wal.commit_after},
                   {"appended_entries", plan.wal.appended_entries},
                   {"only_in_log_kept", plan.wal.tail_entries},
                   {"carried_entries", plan.wal.carried_entries},
                   {"revision_before", plan.database.revision_before},
                   {"revision_after", plan.database.revision_after},
                   {"backend_pages", plan.database.backend_pages},
                   {"loss", LossJson(plan.facts.loss)},
                   {"affected_keys", AffectedKeysJson(plan.facts.affected_keys)},
                   {"cut_bytes", plan.wal.cut_bytes},
                   {"edits", std::move(edits)},
                   {"bytes_to_write", bytes},
                   {"kept", ListKept(plan)},
                   {"lost", ListLost(plan.facts)},
                   {"lost_details", text.lost_details},
                   {"left_behind", text.left_behind},
                   {"may_return", text.may_return},
                   {"at_risk", text.at_risk},
                   {"reaches_revision", plan.state.revision},
                   {"warnings", plan.warnings},
                   {"refuses_writes", plan.database.refuses_writes}};
  if (plan.facts.supplied) document["merged_from"] = plan.facts.supplied->from;
  if (plan.facts.supplied) document["merged_file"] = plan.facts.supplied->file;
  if (plan.database.compaction) {
    document["compaction"] = CompactionJson(*plan.database.compaction);
    document["refuses_writes"] = plan.database.compaction->exceeds_quota();
  }
  return document;
}

json ToJson(const BootVerdict& verdict) {
  return {{"leads_alone", verdict.leads_alone},
          {"rule", Name(verdict.state.rule)},
          {"code", verdict.code},
          {"reason", verdict.reason},
          {"voters", Ids(verdict.state.voters)},
          {"learners", Ids(verdict.state.learners)},
          {"members", Members(std::views::values(verdict.state.store.members))},
          {"snapshot_index", verdict.state.snapshot_index},
          {"replayed_to", verdict.state.replayed_to},
          {"ignored_changes", verdict.state.ignored}};
}

// NOLINTBEGIN(readability-identifier-naming): nlohmann::json finds them by these names.
void to_json(json& run, const TermRun& terms) {
  run = {terms.term, terms.first, terms.last};
  if (terms.leads_alone) run.push_back(true);
  if (terms.writes_since) run.push_back(*terms.writes_since);
}
void from_json(const json& run, TermRun& terms) {
  terms = {run.at(0).get<std::uint64_t>(), run.at(1).get<std::uint64_t>(),
           run.at(2).get<std::uint64_t>(), run.size() > 3};
  if (run.size() > 4) terms.writes_since = run.at(4).get<std::uint64_t>();
}
void to_json(json& pair, const RevisionBump& bump) { pair = {bump.from, bump.to}; }
void from_json(const json& pair, RevisionBump& bump) {
  bump = {pair.at(0).get<std::uint64_t>(), pair.at(1).get<std::uint64_t>()};
}
// NOLINTEND(readability-identifier-naming)

json ToJson(const Copy& survivor) {
  json document;
  ForEachField(survivor, FieldWriter{document});
  document["corrupt_members"] = Ids(survivor.corrupt_members);
  document["samples"] = survivor.samples;
  document["entry_samples"] = survivor.entry_samples;
  document["origin"] = Name(survivor.origin);
  if (survivor.replaced_cluster) document["replaced_cluster"] = Hex16(*survivor.replaced_cluster);
  document["logged_writes"] = survivor.has_logged_writes;
  if (survivor.has_failed_guards) document["failed_guards"] = true;
  document["last_change"] = survivor.last_change;
  document["bumps"] = survivor.bumps;
  document["peer_urls"] = survivor.peer_urls;
  document["partner_urls"] = survivor.partner_urls;
  document["intact_log"] = survivor.is_log_intact;
  document["beyond_repair"] = survivor.is_beyond_repair;
  if (survivor.was_rescued) document["rescued"] = true;
  document["unapplied_writes"] = survivor.unapplied_writes;
  if (survivor.repair_loss) document["repair_loss"] = *survivor.repair_loss;
  if (survivor.hash) {
    document["hash"] = survivor.hash->hash;
    document["hash_revision"] = survivor.hash->revision;
    document["hash_compact_revision"] = survivor.hash->compact_revision;
  }
  return document;
}

Result<Copy> ReadSummary(const json& document) {
  Copy survivor;
  const char* field = "";
  try {
    ForEachField(survivor, FieldReader{document, field});
    // Earlier releases did not write these fields.
    for (const json& id : document.value(field = "corrupt_members", json::array())) {
      survivor.corrupt_members.push_back(ParseHex16(id.get<std::string>()).value_or(0));
    }
    survivor.samples = document.value(field = "samples", HistorySamples());
    survivor.bumps = document.value(field = "bumps", std::vector<RevisionBump>());
    if (survivor.bumps.size() > kMaxBumps) return Fail(ErrorKind::kUsage, "bad-summary", field);
    survivor.entry_samples = document.value(field = "entry_samples", HistorySamples());
    survivor.peer_urls = document.value(field = "peer_urls", std::vector<std::string>());
    if (survivor.peer_urls.size() > kMaxOwnPeerUrls)
      return Fail(ErrorKind::kUsage, "bad-summary", field);
    survivor.partner_urls = document.value(field = "partner_urls", std::vector<std::string>());
    survivor.origin =
        ParseName<LogOrigin>(document.value(field = "origin", "")).value_or(LogOrigin::kUnknown);
    survivor.replaced_cluster = ParseHex16(document.value(field = "replaced_cluster", ""));
    survivor.has_logged_writes = document.value(field = "logged_writes", false);
    survivor.has_failed_guards = document.value(field = "failed_guards", false);
    survivor.last_change = Printable(document.value(field = "last_change", ""), 100);
    if (document.contains("keys")) {
      survivor.keys = KeysFromJson(document.at("keys"));
      if (!survivor.keys) return Fail(ErrorKind::kUsage, "bad-summary", "keys");
    }
    survivor.is_log_intact = document.value(field = "intact_log", false);
    survivor.is_beyond_repair = document.value(field = "beyond_repair", false);
    survivor.was_rescued = document.value(field = "rescued", false);
    survivor.unapplied_writes = document.value(field = "unapplied_writes", std::uint64_t{0});
    field = "repair_loss";
    if (document.contains(field)) survivor.repair_loss = document.at(field).get<std::uint64_t>();
    if (document.contains("hash")) {
      KeySpaceHash& hash = survivor.hash.emplace();
      document.at("hash").get_to(hash.hash);
      document.at("hash_revision").get_to(hash.revision);
      document.at("hash_compact_revision").get_to(hash.compact_revision);
    }
  } catch (const json::exception&) {
    return Fail(ErrorKind::kUsage, "bad-summary", field);
  }
  return survivor;
}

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

json ToJson(const Usage& usage) {
  return {{"size", usage.size},
          {"live_bytes", usage.live_bytes},
          {"history_bytes", usage.history_bytes},
          {"free_bytes", usage.free_bytes},
          {"compacted_size", usage.compacted_size},
          {"prefixes", List(usage.prefixes, PrefixJson)}};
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

json ToJson(const Comparison& comparison) {
  const auto survivor = [](const Copy& it) { return ToJson(it); };
  const auto label = [&](std::size_t it) { return comparison.survivors[it].label; };
  json document = {{"survivors", List(comparison.survivors, survivor)},
                   {"ranking", List(comparison.ranking, label)},
                   {"recommended", nullptr},
                   {"needs_choice", comparison.needs_choice},
                   {"common_revision", nullptr},
                   {"reasons", comparison.reasons},
                   {"warnings", comparison.warnings},
                   {"divergence", comparison.divergence}};
  document["choices"] = List(comparison.ranking, [&](std::size_t kept) -> json {
    json loses = json::array();
    json relations = json::object();
    for (const std::size_t other : comparison.ranking) {
      const OwnPart& part = comparison.Lost(kept, other);
      const WriteCount& lost = part.writes;
      if (other != kept) relations[label(other)] = Name(comparison.Between(kept, other).relation);
      const LossVerdict verdict = comparison.Verdict(kept, other);
      if (lost.none() && !NeedsConsent(verdict)) continue;
      loses.push_back(
          {{"place", label(other)},
           {"text", DescribeChoice(label(kept), part)},
           {"verdict", WordFor(verdict.certainty, {"none", "possible", "proven", "unknown"})},
           {"needs_consent", NeedsConsent(verdict)},
           {"undoes_restore", part.may_be_restore},
           {"users", part.has_own_users},
           {"keys", part.keys ? ToJson(*part.keys) : json()},
           {"at_least", lost.at_least},
           {"at_most", lost.at_most ? json(*lost.at_most) : json()}});
    }
    const Standing& standing = comparison.standings[kept];
    return {{"keep", label(kept)},
            {"history", standing.history},
            {"relations", std::move(relations)},
            {"writes", standing.writes},
            {"base", standing.base ? json(label(*standing.base)) : json()},
            {"loses", std::move(loses)}};
  });
  if (comparison.recommended) document["recommended"] = label(*comparison.recommended);
  if (comparison.common) {
    document["common_revision"] = {{"revision", comparison.common->revision},
                                   {"compact_revision", comparison.common->compact_revision}};
  }
  return document;
}

}  // namespace rescue::etcd
