#include "rescue/etcd/inspect/diagnosis.h"

#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/inspect/startup_simulator.h"

namespace rescue::etcd {
namespace {

using Diagnoses = std::vector<Diagnosis>;
using enum Severity;

// What going back by one transaction costs: nothing, when the log leads on from there.
std::string OlderStateCost(const Findings& findings) {
  const std::uint64_t ci = findings.ConsistentIndex();
  if (!findings.log) return "and without a log nothing fills the gap";
  const std::uint64_t last = findings.LastIndex();
  if (findings.log->CanReplayAfter(ci)) {
    return fmt::format("the log leads on from entry {} to {}, so nothing is lost", ci, last);
  }
  return fmt::format("the log does not lead on from entry {}, so the last transaction may be lost",
                     ci);
}

void DiagnoseBackend(const Findings& findings, Diagnoses& out) {
  if (findings.backend_error)
    out.push_back({findings.backend_error->code, kDamage, findings.backend_error->message});
  if (!findings.backend) return;
  const Backend& backend = *findings.backend;
  if (findings.missing_bytes > 0) {
    out.push_back({"bolt-truncated", kDamage,
                   fmt::format("the last {} of {} are missing, as in a copy that was "
                               "cut off",
                               FormatSize(findings.missing_bytes), findings.backend_path)});
  }
  if (!findings.recovery.cause.empty()) {
    out.push_back(
        {"backend-damaged", kDamage, "the database is corrupt: " + findings.recovery.cause});
  }
  if (!backend.meta_problem.empty()) {
    out.push_back(
        {"backend-older-state", kWarning,
         fmt::format("{}; the state of transaction {} is used, and {}", backend.meta_problem,
                     backend.meta.transaction_id, OlderStateCost(findings))});
  }
  if (findings.received_index) {
    out.push_back(
        {"backend-received", kWarning,
         fmt::format("{} was received from a leader and not taken over yet; it is the backend that "
                     "counts, db is older",
                     findings.backend_path)});
  }
  if (!findings.check) return;
  const auto& problems = findings.check->problems;
  const auto damaged = std::ranges::count_if(problems, &bolt::PageProblem::is_damage);
  if (damaged > 0) {
    out.push_back({"backend-damaged", kDamage,
                   fmt::format("{} damaged places in {} pages", damaged, findings.check->pages)});
  }
  if (findings.check->unreadable_count > 0) {
    out.push_back(
        {"record-unreadable", kDamage,
         fmt::format("{} records of the backend cannot be read, and etcd ends when it starts: {}",
                     findings.check->unreadable_count, findings.check->unreadable.front().reason)});
  }
  if (const std::uint64_t differ = findings.mended.corrected + findings.mended.changed;
      differ > 0) {
    out.push_back({"values-damaged", kDamage,
                   fmt::format("{} records are not as the log wrote them", differ)});
  }
  if (!std::ranges::all_of(problems, &bolt::PageProblem::is_damage)) {
    out.push_back(
        {"backend-freelist", kWarning, "its list of free pages is wrong; no key is affected"});
  }
}

void DiagnoseLogEnd(const Findings& findings, Diagnoses& out) {
  const auto& log = *findings.log;
  const std::uint64_t last = findings.LastIndex();
  const std::uint64_t ci = findings.ConsistentIndex();
  if (findings.CommitIndex() > last) {
    out.push_back({"log-ends-before-commit", kDamage,
                   fmt::format("it ends at entry {}, but entry {} was committed", last,
                               findings.CommitIndex())});
  }
  if (findings.backend && ci > last) {
    out.push_back(
        {"log-ends-before-backend", kDamage,
         fmt::format("it ends at entry {}, but the backend has applied entry {}: etcd would "
                     "start and silently drop new writes",
                     last, ci)});
  } else if (findings.backend && last > ci && !log.CanReplayAfter(ci)) {
    out.push_back(
        {"log-hole", kDamage,
         fmt::format("it does not lead from the backend's entry {} to its end {}", ci, last)});
  }
  constexpr std::string_view kCodes[] = {"", "log-torn", "log-tail-unlike-torn", "log-damaged"};
  const auto kind = static_cast<std::size_t>(log.end.kind);
  if (kind == 0) return;
  out.push_back({std::string(kCodes[kind]),
                 log.end.kind == raftlog::LogEndKind::kTorn ? kWarning : kDamage,
                 fmt::format("{}: {}", log.end.path, log.end.reason)});
}

void DiagnoseLog(const Findings& findings, Diagnoses& out) {
  if (findings.log_error)
    out.push_back({findings.log_error->code, kDamage, findings.log_error->message});
  if (!findings.log) return;
  if (LogIsForeign(findings)) {
    out.push_back(
        {"log-foreign", kDamage,
         fmt::format("the log does not continue this backend: {}", findings.history->reason)});
  }
  DiagnoseLogEnd(findings, out);
  const auto* mark = findings.log->newest_mark();
  if (findings.backend && mark != nullptr && mark->index > findings.ConsistentIndex()) {
    out.push_back(
        {"snapshot-ahead-of-backend", kDamage,
         fmt::format("it starts at snapshot {}, but the backend has applied only entry {}",
                     mark->index, findings.ConsistentIndex())});
  }
  if (findings.tail.above_commit > 0) {
    const bool later =
        findings.log->hard_state && findings.log->last_term() < findings.log->hard_state->term;
    out.push_back(
        {"entries-above-commit", kNote,
         fmt::format("{} entries lie above the commit index on disk{}", findings.tail.above_commit,
                     later ? "; a later election took place, so others may have overwritten them"
                           : ", as after every hard stop")});
  }
  if (findings.tail.entries > 0) {
    out.push_back(
        {"tail-only-in-log", kNote,
         fmt::format("{} entries (up to {} revisions) live only in the log: `etcdutl snapshot "
                     "restore` of the backend would lose them",
                     findings.tail.entries, findings.tail.may_write)});
  }
}

void DiagnoseSnaps(const Findings& findings, Diagnoses& out) {
  for (const auto& name : findings.unreadable_snaps) {
    out.push_back({"snap-broken", kWarning,
                   fmt::format("{} cannot be read; etcd takes the next older one",
                               raftlog::FormatSnapName(name))});
  }
  if (findings.HasV2Keys()) {
    out.push_back({"v2-keys", kWarning,
                   "keys of the v2 API exist; they live in .snap files and the log only"});
  }
}

void DiagnoseSelf(const Findings& findings, Diagnoses& out) {
  if (!findings.log || !findings.backend || LogIsForeign(findings)) return;
  const std::uint64_t self = findings.log->metadata.node_id;
  const auto identity = Identify(findings, "");
  if (!identity) return;
  if (identity->self_removed) {
    out.push_back(
        {"survivor-removed", kDamage,
         fmt::format("member {} was removed from its cluster; a removed ID never comes back",
                     Hex16(self))});
    return;
  }
  const auto state = Replay(findings, RuleFor(findings), findings.LastIndex());
  if (!state) return;
  if (!state->store.members.contains(self)) {
    out.push_back({"survivor-unknown", kDamage,
                   fmt::format("member {} is not in its own member list", Hex16(self))});
  } else if (state->learners.contains(self)) {
    out.push_back({"survivor-learner", kWarning,
                   fmt::format("member {} is a learner: it may lag behind what was acknowledged",
                               Hex16(self))});
  } else if (identity->self.name.empty()) {
    out.push_back({"survivor-unnamed", kNote,
                   "the survivor has no name yet: it was added, but never started"});
  }
  std::uint64_t learners = 0;
  std::uint64_t unstarted = 0;
  for (const auto& [id, member] : state->store.members) {
    if (id == self) continue;
    if (state->learners.contains(id)) ++learners;
    if (member.name.empty()) ++unstarted;
  }
  if (learners > 0)
    out.push_back(
        {"lost-learners", kNote, fmt::format("{} of the lost members are learners", learners)});
  if (unstarted > 0) {
    out.push_back({"lost-unstarted", kNote,
                   fmt::format("{} of the lost members were never started", unstarted)});
  }
}

void DiagnoseState(const Findings& findings, Diagnoses& out) {
  if (!findings.newer_past.empty())
    out.push_back({"newer-past", kDamage, "missing: " + findings.newer_past});
  if (!findings.backend) return;
  if (findings.check && !findings.check->unreadable_free.empty()) {
    out.push_back(
        {"free-pages-unreadable", kWarning,
         "free pages of the backend cannot be read: until they are written over, no snapshot "
         "can be saved and no member can join"});
  }
  for (const auto& alarm : findings.backend->alarms) {
    const bool space = alarm.type == AlarmType::kNoSpace;
    out.push_back({space ? "alarm-nospace" : "alarm-corrupt", kWarning,
                   fmt::format("alarm {} of member {} blocks {}", space ? "NOSPACE" : "CORRUPT",
                               Hex16(alarm.member_id), space ? "every write" : "every request")});
  }
  if (const AlarmAt* const next = findings.NextAlarm()) {
    out.push_back({"alarm-in-log", kWarning,
                   fmt::format("log entry {} sets alarm {} at the next start", next->index,
                               Name(next->request.alarm.type))});
  }
  if (!findings.backend->downgrade.empty()) {
    out.push_back({"downgrade-in-progress", kWarning,
                   fmt::format("a downgrade to {} is in progress", findings.backend->downgrade)});
  }
  if (findings.backend->users.are_in_force)
    out.push_back({"auth-enabled", kNote, "users and roles are in force, and stay"});
  if (findings.history && findings.history->in_doubt > 0) {
    out.push_back(
        {"writes-in-doubt", kNote,
         fmt::format("{} of the newest writes that users asked for are not in the data: etcd "
                     "forbade them, or skipped them",
                     findings.history->in_doubt)});
  }
  for (const auto& line : MembershipDifferences(findings))
    out.push_back({"members-disagree", kWarning, line});
}

std::string Label(const raftlog::Member& member) {
  return member.name.empty() ? Hex16(member.id)
                             : fmt::format("{} ({})", Hex16(member.id), Printable(member.name, 40));
}

// Members of one place that another lacks.
void CompareStores(std::string_view here, const MemberStore& store, std::string_view there,
                   const MemberStore& other, std::vector<std::string>& lines) {
  for (const auto& [id, member] : store.members) {
    const auto it = other.members.find(id);
    if (it == other.members.end()) {
      lines.push_back(fmt::format("member {} is in {}, but not in {}", Label(member), here, there));
    }
  }
}

}  // namespace

std::string_view Name(Severity severity) {
  return WordFor(severity, {"note", "warning", "damage"});
}

std::vector<std::string> MembershipDifferences(const Findings& findings) {
  std::vector<std::string> lines;
  if (!findings.backend || !findings.log) return lines;
  // The store that 3.4 and 3.5 trust, and what the backend says, both at the end of the log.
  const auto trusted = Replay(findings, BootRule::kStoreV2, findings.LastIndex());
  if (!trusted) return lines;
  constexpr std::string_view kLog = "log and .snap";
  constexpr std::string_view kBucket = "the backend";
  CompareStores(kLog, trusted->store, kBucket, trusted->backend_store, lines);
  CompareStores(kBucket, trusted->backend_store, kLog, trusted->store, lines);
  for (const auto& [id, member] : trusted->store.members) {
    const auto it = trusted->backend_store.members.find(id);
    if (it == trusted->backend_store.members.end()) continue;
    if (member.is_learner != it->second.is_learner) {
      lines.push_back(fmt::format("member {} is a {} in {}, but a {} in {}", Label(member),
                                  member.is_learner ? "learner" : "voter", kLog,
                                  it->second.is_learner ? "learner" : "voter", kBucket));
    }
    if (member.peer_urls != it->second.peer_urls) {
      lines.push_back(fmt::format("member {} has other peer URLs in {} than in {}", Label(member),
                                  kLog, kBucket));
    }
  }
  for (const auto& [id, member] : trusted->store.members) {
    if (!trusted->voters.contains(id) && !trusted->learners.contains(id)) {
      lines.push_back(fmt::format(
          "member {} is in the member list, but not in raft's configuration", Label(member)));
    }
  }
  for (const auto* set : {&trusted->voters, &trusted->learners}) {
    for (const std::uint64_t id : *set) {
      if (trusted->store.members.contains(id)) continue;
      lines.push_back(
          fmt::format("member {} is in raft's configuration, but in no member list", Hex16(id)));
    }
  }
  return lines;
}

std::vector<Diagnosis> Diagnose(const Findings& findings) {
  Diagnoses out;
  DiagnoseBackend(findings, out);
  DiagnoseLog(findings, out);
  DiagnoseSnaps(findings, out);
  DiagnoseSelf(findings, out);
  DiagnoseState(findings, out);
  std::ranges::stable_sort(out, std::greater(), &Diagnosis::severity);
  return out;
}

}  // namespace rescue::etcd
