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
  if (!findings.log) return "the last transaction cannot be replayed, because there is no WAL";
  const std::uint64_t last = findings.LastIndex();
  if (findings.log->CanReplayAfter(ci)) {
    return fmt::format("the WAL continues from entry {} to {}, so nothing is lost", ci, last);
  }
  return fmt::format("the WAL does not continue from entry {}, so the last transaction may be lost",
                     ci);
}

void DiagnoseBackend(const Findings& findings, Diagnoses& out) {
  if (findings.backend_error)
    out.push_back({findings.backend_error->code, kDamage, findings.backend_error->message});
  if (!findings.backend) return;
  const Backend& backend = *findings.backend;
  if (findings.missing_bytes > 0) {
    out.push_back({"bolt-truncated", kDamage,
                   fmt::format("{} of data is missing from the end of {}",
                               FormatSize(findings.missing_bytes), findings.backend_path)});
  }
  if (findings.recovery.is_corrupt()) {
    out.push_back(
        {"backend-damaged", kDamage, "the database is corrupt: " + findings.recovery.cause});
  }
  if (!backend.meta_problem.empty()) {
    out.push_back(
        {"backend-older-state", kWarning,
         fmt::format("{}; the database is read as of transaction {}, and {}", backend.meta_problem,
                     backend.meta.transaction_id, OlderStateCost(findings))});
  }
  if (findings.received_index) {
    out.push_back({"backend-received", kWarning,
                   fmt::format("{} is a snapshot from the leader that etcd has not installed yet; "
                               "it is used instead of the older db file",
                               findings.backend_path)});
  }
  if (!findings.check) return;
  const auto& problems = findings.check->problems;
  const auto damaged = std::ranges::count_if(problems, &bolt::PageProblem::is_damage);
  if (damaged > 0) {
    out.push_back({"backend-damaged", kDamage,
                   fmt::format("the database has {} in its {}",
                               Plural(damaged, "# corrupt area", "# corrupt areas"),
                               Plural(findings.check->pages, "# page", "# pages"))});
  }
  if (const auto& check = *findings.CheckAsFound(); check.unreadable_count > 0) {
    out.push_back(
        {"record-unreadable", kDamage,
         fmt::format(
             "etcd exits at startup because {} {} {}",
             Plural(check.unreadable_count, "# database record is", "# database records are"),
             Plural(check.unreadable_count, "unreadable:", "unreadable, including"),
             check.unreadable.front().reason)});
  }
  if (const std::uint64_t differ = findings.ChangedRevisions(); differ > 0) {
    out.push_back(
        {"values-damaged", kDamage,
         fmt::format("{} from the writes in the WAL",
                     Plural(differ, "# database record differs", "# database records differ"))});
  }
  if (!std::ranges::all_of(problems, &bolt::PageProblem::is_damage)) {
    out.push_back(
        {"backend-freelist", kWarning, "the database's freelist is invalid; no key is affected"});
  }
}

void DiagnoseLogEnd(const Findings& findings, Diagnoses& out) {
  const auto& log = *findings.log;
  const std::uint64_t last = findings.LastIndex();
  const std::uint64_t ci = findings.ConsistentIndex();
  if (findings.CommitIndex() > last) {
    out.push_back({"log-ends-before-commit", kDamage,
                   fmt::format("the WAL ends at entry {}, but entry {} was committed", last,
                               findings.CommitIndex())});
  }
  if (findings.backend && ci > last) {
    out.push_back(
        {"log-ends-before-backend", kDamage,
         DescribeOlderWal(findings) + ", so etcd would silently drop new writes if it ran"});
  } else if (findings.backend && last > ci && !log.CanReplayAfter(ci)) {
    out.push_back(
        {"log-hole", kDamage,
         fmt::format(
             "the WAL has a gap between the last applied entry ({}) and its last entry ({})", ci,
             last)});
  }
  constexpr std::string_view kCodes[] = {"", "log-torn", "log-tail-unlike-torn", "log-damaged"};
  const auto kind = static_cast<std::size_t>(log.end.kind);
  if (kind == 0) return;
  out.push_back({std::string(kCodes[kind]),
                 log.end.kind == raftlog::LogEndKind::kTorn ? kWarning : kDamage,
                 fmt::format("{}: {}", log.end.path, log.end.reason)});
}

// Before 3.7, etcd ignores a snapshot record whose .snap file is missing, and uses an older one.
bool IsAheadOfDatabase(const Findings& findings) {
  const auto replayed = Replay(findings, StartingRule(findings), findings.CommitIndex());
  return !replayed || replayed->snapshot_index > findings.ConsistentIndex();
}

void DiagnoseLog(const Findings& findings, Diagnoses& out) {
  if (findings.log_error)
    out.push_back({findings.log_error->code, kDamage, findings.log_error->message});
  if (!findings.log) return;
  if (LogIsForeign(findings)) {
    out.push_back(
        {"log-foreign", kDamage,
         fmt::format("the WAL does not match the database: {}", findings.history->reason)});
  }
  DiagnoseLogEnd(findings, out);
  const auto* mark = findings.log->newest_mark();
  if (findings.backend && mark != nullptr && mark->index > findings.ConsistentIndex() &&
      IsAheadOfDatabase(findings)) {
    out.push_back({"snapshot-ahead-of-backend", kDamage,
                   fmt::format("the WAL starts from a snapshot at entry {}, but the database has "
                               "applied entries only up to {}",
                               mark->index, findings.ConsistentIndex())});
  }
  if (findings.tail.above_commit > 0) {
    const bool later =
        findings.log->hard_state && findings.log->last_term() < findings.log->hard_state->term;
    out.push_back(
        {"entries-above-commit", kNote,
         fmt::format(
             "{} above the commit index on disk{}",
             Plural(findings.tail.above_commit, "# WAL entry is", "# WAL entries are"),
             later ? "; a new leader was elected afterwards and may have discarded these entries"
                   : ", which is normal after an unclean shutdown")});
  }
  if (findings.tail.entries > 0) {
    out.push_back({"tail-only-in-log", kNote,
                   fmt::format("{} (up to {}) {} only in the WAL: `etcdutl snapshot restore` of "
                               "the database would lose {}",
                               Plural(findings.tail.entries, "# entry", "# entries"),
                               Plural(findings.tail.may_write, "# revision", "# revisions"),
                               Plural(findings.tail.entries, "exists", "exist"),
                               Plural(findings.tail.entries, "it", "them"))});
  }
}

void DiagnoseSnaps(const Findings& findings, Diagnoses& out) {
  for (const auto& name : findings.unreadable_snaps) {
    out.push_back({"snap-broken", kWarning,
                   fmt::format("{} is unreadable; etcd uses the previous .snap file instead",
                               raftlog::FormatSnapName(name))});
  }
  if (findings.HasV2Keys()) {
    out.push_back(
        {"v2-keys", kWarning,
         "the member has keys of the v2 API, which are stored only in .snap files and the WAL"});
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
         fmt::format(
             "member {} was removed from its cluster, and a removed member ID cannot be used again",
             Hex16(self))});
    return;
  }
  const auto state = Replay(findings, RuleFor(findings), findings.LastIndex());
  if (!state) return;
  if (!state->store.members.contains(self)) {
    out.push_back({"survivor-unknown", kDamage,
                   fmt::format("member {} is missing from its own member list", Hex16(self))});
  } else if (state->learners.contains(self)) {
    out.push_back({"survivor-learner", kWarning,
                   fmt::format("member {} is a learner, so it may be missing acknowledged writes",
                               Hex16(self))});
  } else if (identity->self.name.empty()) {
    out.push_back(
        {"survivor-unnamed", kNote,
         "the survivor has no name yet: this member was added to the cluster, but never started"});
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
  if (!findings.newer_past.empty()) out.push_back({"newer-past", kDamage, findings.newer_past});
  if (!findings.backend) return;
  if (findings.check && !findings.check->unreadable_free.empty()) {
    out.push_back({"free-pages-unreadable", kWarning,
                   "some free pages of the database are unreadable: until they are overwritten, no "
                   "snapshot can be saved and no member can join"});
  }
  for (const auto& alarm : findings.backend->alarms) {
    const bool space = alarm.type == AlarmType::kNoSpace;
    out.push_back({space ? "alarm-nospace" : "alarm-corrupt", kWarning,
                   fmt::format("the {} alarm of member {} blocks {}", space ? "NOSPACE" : "CORRUPT",
                               Hex16(alarm.member_id), space ? "all writes" : "all requests")});
  }
  if (const AlarmAt* const next = findings.NextAlarm()) {
    out.push_back({"alarm-in-log", kWarning,
                   fmt::format("WAL entry {} raises the {} alarm when etcd starts", next->index,
                               Name(next->request.alarm.type))});
  }
  if (!findings.backend->downgrade.empty()) {
    out.push_back({"downgrade-in-progress", kWarning,
                   fmt::format("a downgrade to {} is in progress", findings.backend->downgrade)});
  }
  if (findings.backend->users.are_in_force)
    out.push_back(
        {"auth-enabled", kNote, "authentication is enabled; a rescue keeps all users and roles"});
  if (findings.history && findings.history->in_doubt > 0) {
    out.push_back(
        {"writes-in-doubt", kNote,
         fmt::format(
             "{} by authenticated users {} not in the database: etcd either denied or skipped {}",
             Plural(findings.history->in_doubt, "# recent write", "# recent writes"),
             Plural(findings.history->in_doubt, "is", "are"),
             Plural(findings.history->in_doubt, "it", "them"))});
  }
  if (findings.history && findings.history->has_failed_guards())
    out.push_back({"failed-guards", kWarning, std::string(kFailedGuards)});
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
    if (!other.members.contains(id)) {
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
  constexpr std::string_view kLog = "the WAL and .snap file";
  constexpr std::string_view kBucket = "the database";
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
      lines.push_back(fmt::format("member {} has different peer URLs in {} than in {}",
                                  Label(member), kLog, kBucket));
    }
  }
  for (const auto& [id, member] : trusted->store.members) {
    if (!trusted->voters.contains(id) && !trusted->learners.contains(id)) {
      lines.push_back(fmt::format(
          "member {} is in the member list, but not in the Raft configuration", Label(member)));
    }
  }
  for (const auto* set : {&trusted->voters, &trusted->learners}) {
    for (const std::uint64_t id : *set) {
      if (trusted->store.members.contains(id)) continue;
      lines.push_back(fmt::format(
          "member {} is in the Raft configuration, but not in the member list", Hex16(id)));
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

bool HasSeenDamage(const Findings& findings) {
  // A recovery reads the WAL again, and etcd may have filled the apparent hole by then.
  return findings.recovery.method != Recovery::Method::kNone ||
         compat::Contains(Diagnose(findings), Severity::kDamage, &Diagnosis::severity);
}

}  // namespace rescue::etcd
