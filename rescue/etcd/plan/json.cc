#include "rescue/etcd/plan/json.h"

#include <ranges>

#include "rescue/etcd/inspect/diagnosis.h"
#include "rescue/etcd/plan/listing_json.h"
#include "rescue/etcd/plan/plan_text.h"

namespace rescue::etcd {
namespace {

using nlohmann::json;

json Ids(const auto& ids) { return JsonList(ids, Hex16); }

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
  return JsonList(members, [](const raftlog::Member& it) { return rescue::etcd::ToJson(it); });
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
      {"alarms", JsonList(backend.alarms, alarm)},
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
          {"problems", JsonList(check.problems, problem)},
          {"unreadable_records", check.unreadable_count},
          {"buckets", JsonList(check.buckets, bucket)}};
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
      {"segments", JsonList(log.segments, segment)},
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

json CompactionJson(const CompactionSummary& compaction) {
  return {{"revision", compaction.revision},
          {"size_before", compaction.size_before},
          {"size_after", compaction.size_after == 0 ? json() : json(compaction.size_after)},
          {"quota", compaction.quota},
          {"quota_known", compaction.is_quota_known},
          {"exceeds_quota", compaction.exceeds_quota()},
          {"rejected_writes", compaction.rejected_writes},
          {"largest_prefix", compaction.largest ? ToJson(*compaction.largest) : json()}};
}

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
  document["snapshots"] = JsonList(findings.snaps, SnapJson);
  document["backend_path"] = findings.backend_path;
  document["diagnoses"] = JsonList(Diagnose(findings), [](const Diagnosis& it) -> json {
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

}  // namespace rescue::etcd
