#include "rescue/etcd/compare/copy.h"

#include <ranges>

#include "rescue/etcd/inspect/diagnosis.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/inspect/membership.h"
#include "rescue/etcd/inspect/startup_simulator.h"

namespace rescue::etcd {
namespace {

// A fork that lies further back is not counted, so that describing a copy stays quick.
constexpr std::uint64_t kMostEntriesToCount = 50'000;
constexpr std::uint64_t kMostBytesToCount = 32 * kMiB;

std::vector<TermRun> TermRuns(const Findings& findings) {
  std::set<std::uint64_t> forced;
  for (const ConfChangeAt& at : findings.conf_changes) {
    if (at.done() != nullptr && at.done()->is_forced) forced.insert(at.index);
  }
  std::vector<TermRun> runs;
  for (const auto& entry : findings.log->entries) {
    const bool leads_alone = forced.contains(entry.index) && !forced.contains(entry.index - 1);
    if (!runs.empty() && !leads_alone && runs.back().term == entry.term &&
        runs.back().last + 1 == entry.index) {
      runs.back().last = entry.index;
    } else {
      runs.push_back({entry.term, entry.index, entry.index, leads_alone});
    }
  }
  return runs;
}

void TakeLog(const Findings& findings, Copy& summary) {
  if (!findings.log) return;
  const raftlog::Log& log = *findings.log;
  summary.has_log = true;
  summary.is_log_intact = !WalHasLostWrites(findings);
  summary.cluster_id = log.metadata.cluster_id;
  summary.member_id = log.metadata.node_id;
  if (log.hard_state) summary.term = log.hard_state->term;
  summary.commit = findings.CommitIndex();
  summary.last_index = log.last_index();
  summary.last_term = log.last_term();
  summary.terms = TermRuns(findings);
  summary.has_logged_writes = findings.history && findings.history->found > 0;
  summary.has_failed_guards = findings.history && findings.history->has_failed_guards();
  if (log.Find(1) != nullptr) {
    summary.origin = BeganWithARestore(log) ? LogOrigin::kRestore : LogOrigin::kBootstrap;
  }
}

void TakeBackend(const Findings& findings, Copy& summary) {
  if (!findings.backend) return;
  const Backend& backend = *findings.backend;
  summary.has_backend = true;
  summary.consistent_index = backend.consistent_index;
  summary.compact_revision = backend.compacted;
  summary.revision = backend.revision();
  if (!findings.log) {
    summary.last_index = backend.consistent_index;
    summary.last_term = backend.term;
  }
}

void TakeMembership(const Findings& findings, Copy& summary) {
  const MembershipAudit audit = AuditMembership(findings);
  for (const auto& row : audit.rows) {
    if (!row.survivor) continue;
    summary.member_name = row.name;
    for (std::size_t i = 0; i < audit.places.size(); ++i) {
      if (row.roles[i] == MemberRole::kRemoved) summary.removed = true;
      if (audit.places[i].place == MembershipPlace::kLog) {
        summary.learner = row.roles[i] == MemberRole::kLearner;
      }
    }
  }
  summary.alone = SimulateBoot(findings, RuleFor(findings)).leads_alone;
  const auto identity = Identify(findings, "");
  if (identity) SetMembers(summary, identity->self, identity->others);
}

// A removal is not damage, and has a field of its own.
void TakeDamage(const Findings& findings, Copy& summary) {
  for (const auto& diagnosis : Diagnose(findings)) {
    if (diagnosis.severity != Severity::kDamage) continue;
    if (diagnosis.code == "survivor-removed") {
      summary.removed = true;
    } else {
      summary.damage.push_back(fmt::format("{}: {}", diagnosis.code, diagnosis.text));
    }
  }
  if (!findings.backend) return;
  for (const auto& problem : findings.backend->problems) summary.damage.push_back(problem);
}

// Sets TermRun::writes_since. An entry that cannot be read counts as a write.
void CountWritesSinceForks(const FileView& data, const raftlog::Log& log,
                           std::vector<TermRun>& runs) {
  const auto oldest = std::ranges::find_if(runs, [&](const TermRun& run) {
    return run.leads_alone && log.last_index() - run.first < kMostEntriesToCount;
  });
  if (oldest == runs.end()) return;
  raftlog::EntryReader reader(data, log);
  std::uint64_t writes = 0;
  std::uint64_t bytes = 0;
  for (const raftlog::EntryRef& ref : log.entries | std::views::reverse) {
    bytes += ref.data_size;
    if (ref.index < oldest->first || bytes > kMostBytesToCount) return;
    if (ref.has_request()) {
      const auto entry = reader.Read(ref);
      const auto request = entry ? DecodeRequest(entry->data) : Fail(entry.error());
      if (!request || request->MayWrite()) ++writes;
    }
    const auto run = std::ranges::find(oldest, runs.end(), ref.index, &TermRun::first);
    if (run != runs.end() && run->leads_alone) run->writes_since = writes;
  }
}

}  // namespace

std::string_view Name(LogOrigin origin) {
  return WordFor(origin, {"unknown", "bootstrap", "restore", "repair"});
}

// A lease renewal is recorded in the data, so it is more reliable than a file's time.
std::string DescribeLastChange(const Findings& findings) {
  const bool has_renewal = findings.last_renewed > 0;
  return fmt::format(
      "last change {} ({})",
      FormatTime(has_renewal ? findings.last_renewed : findings.last_written, "%F %H:%M UTC"),
      has_renewal ? "a Kubernetes lease renewal" : "file time; copying can reset it");
}

std::vector<Alarm> ActiveAlarms(const Findings& findings) {
  auto alarms = findings.backend ? findings.backend->alarms : std::vector<Alarm>();
  for (const AlarmAt& at : findings.alarm_requests) {
    if (at.request.activate || at.request.deactivate) std::erase(alarms, at.request.alarm);
    if (at.request.activate) alarms.push_back(at.request.alarm);
  }
  return alarms;
}

Copy Summarize(const Findings& findings, std::string label) {
  Copy summary;
  summary.label = std::move(label);
  summary.cluster_version = findings.ClusterVersion();
  summary.unapplied_writes = findings.tail.may_write;
  TakeLog(findings, summary);
  TakeBackend(findings, summary);
  for (const Alarm& alarm : ActiveAlarms(findings)) {
    if (alarm.type == AlarmType::kCorrupt) summary.corrupt_members.push_back(alarm.member_id);
  }
  TakeMembership(findings, summary);
  TakeDamage(findings, summary);
  return summary;
}

Copy DescribeCopy(const FileView& data, const Findings& findings, std::string label,
                  const RescueTraces& traces) {
  Copy copy = Summarize(findings, std::move(label));
  SampledHistory history = SampleHistory(data, findings, traces.bumps);
  copy.samples = std::move(history.samples);
  copy.bumps = std::move(history.bumps);
  copy.last_change = DescribeLastChange(findings);
  if (!findings.log) return copy;
  CountWritesSinceForks(data, *findings.log, copy.terms);
  copy.entry_samples = SampleEntries(data, *findings.log);
  if (traces.replaced_clusters.contains(copy.cluster_id)) {
    copy.replaced_cluster = traces.replaced_clusters.at(copy.cluster_id);
  }
  if (copy.origin != LogOrigin::kUnknown) return copy;
  // The marker may also be left from the time before this member has rejoined another cluster.
  if (const auto known = traces.origins.find(copy.cluster_id); known != traces.origins.end()) {
    copy.origin = known->second;
  } else if (copy.alone && data.Stat(JoinPath("member", kRestoreMarker))) {
    copy.origin = LogOrigin::kRestore;
  }
  return copy;
}

void SetMembers(Copy& copy, const raftlog::Member& holder,
                std::span<const raftlog::Member> members) {
  copy.peer_urls = holder.peer_urls;
  copy.partner_urls.clear();
  for (const raftlog::Member& member : members) {
    // A member publishes its client URLs once it has a leader. etcdutl lists members without them.
    if (member.client_urls.empty()) continue;
    std::ranges::copy_if(
        member.peer_urls, std::back_inserter(copy.partner_urls),
        [&](const std::string& url) { return !compat::Contains(holder.peer_urls, url); });
  }
}

Copy CopyAtRevision(std::string label, std::uint64_t revision, std::uint64_t cluster_id) {
  Copy copy;
  copy.label = std::move(label);
  copy.cluster_id = cluster_id;
  copy.has_backend = true;
  copy.revision = revision;
  return copy;
}

Copy UnreadableCopy(std::string label, std::string reason) {
  Copy copy;
  copy.label = std::move(label);
  copy.unreadable = std::move(reason);
  return copy;
}

std::string WithoutCode(const std::string& damage) {
  const std::size_t end = damage.find_first_not_of("abcdefghijklmnopqrstuvwxyz-");
  const bool has_code = end != std::string::npos && damage.compare(end, 2, ": ") == 0;
  return has_code ? damage.substr(end + 2) : damage;
}

}  // namespace rescue::etcd
