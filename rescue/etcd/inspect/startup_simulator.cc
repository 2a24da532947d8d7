#include "rescue/etcd/inspect/startup_simulator.h"

namespace rescue::etcd {
namespace {

using raftlog::ConfChangeType;

constexpr std::string_view kTryRestore = "use the restore strategy, which does not need the WAL";

std::unexpected<Error> Damaged(std::string_view code, std::string message,
                               const Prose& hint = kTryRestore) {
  return Fail(ErrorKind::kDataDamaged, code, std::move(message), hint);
}

// Where a replay starts.
struct Start {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  const raftlog::SnapFile* snap = nullptr;  // of the rules that read .snap files
};

// The newest readable .snap that a snapshot record at or below the commit index vouches for
// (snap.Snapshotter.LoadNewestAvailable with wal.ValidSnapshotEntries).
Start ChooseSnap(const Findings& findings, std::uint64_t commit) {
  for (const auto& snap : findings.snaps) {
    for (const auto& mark : findings.log->marks) {
      if (mark.index == snap.metadata.index && mark.term == snap.metadata.term &&
          mark.index <= commit) {
        return {mark.index, mark.term, &snap};
      }
    }
  }
  return {};
}

// The last snapshot record at or below the commit index.
Start ChooseMark(const Findings& findings, std::uint64_t commit) {
  Start start;
  for (const auto& mark : findings.log->marks) {
    if (mark.index <= commit) start = {mark.index, mark.term, nullptr};
  }
  return start;
}

void ApplyToRaft(BootState& state, const MemberChange& change) {
  if (change.type == ConfChangeType::kUpdateNode) return;
  state.voters.erase(change.id);
  state.learners.erase(change.id);
  if (change.type == ConfChangeType::kAddNode) state.voters.insert(change.id);
  if (change.type == ConfChangeType::kAddLearnerNode) state.learners.insert(change.id);
}

Status CheckLog(const Findings& findings, const Start& start, std::uint64_t up_to) {
  const auto& log = *findings.log;
  if (log.end.kind == raftlog::LogEndKind::kDamaged) {
    return Damaged("log-damaged",
                   fmt::format("cannot replay the WAL: {}: {}", log.end.path, log.end.reason));
  }
  const std::uint64_t last = std::max(findings.LastIndex(), start.index);
  if (up_to > last) {
    return Damaged(
        "log-ends-before-commit",
        fmt::format("cannot replay the WAL: it ends at entry {}, but entry {} was committed", last,
                    up_to));
  }
  if (findings.ConsistentIndex() > last) {
    return Damaged("log-ends-before-backend",
                   DescribeOlderWal(findings) + ", so etcd would silently drop new writes",
                   Offer("use the restore strategy[ with <--keep-ids>], which creates a new WAL "
                         "for the database"));
  }
  if (start.index > findings.ConsistentIndex()) {
    return Damaged("snapshot-ahead-of-backend",
                   fmt::format("cannot replay the WAL: it starts from a snapshot at entry {}, but "
                               "the database has applied entries only up to {}",
                               start.index, findings.ConsistentIndex()));
  }
  if (last > start.index && (log.entries.empty() || log.entries.front().index > start.index + 1)) {
    const std::uint64_t first = log.entries.empty() ? 0 : log.entries.front().index;
    return Damaged(
        start.index == 0 ? "snapshot-missing" : "log-hole",
        fmt::format("cannot replay the WAL: entries {} to {} are missing (it starts at entry {})",
                    start.index + 1, first - 1, first));
  }
  // etcd chooses the first segment by its name alone. A guard's name keeps it from starting on purpose.
  const raftlog::Segment& oldest = log.segments.front();
  if (oldest.name.first_index > start.index && oldest.name.sequence != ~std::uint64_t{0}) {
    return Damaged("log-hole",
                   fmt::format("cannot replay the WAL: no segment before {} has entry {}",
                               oldest.path, start.index));
  }
  return {};
}

const Version* NearestVersion(unsigned minor) {
  const Version* nearest = std::begin(kVersions);
  for (const Version& version : kVersions) {
    if (version.minor <= minor) nearest = &version;
  }
  return nearest;
}

}  // namespace

std::string_view Name(BootRule rule) {
  return WordFor(rule, {"etcd 3.4/3.5", "etcd 3.6", "etcd 3.7"});
}

BootRule RuleFor(const Findings& findings) { return NearestVersion(findings.MinorVersion())->rule; }

BootRule StartingRule(const Findings& findings) {
  return NearestVersion(std::max(findings.MinorVersion(), findings.node.minor))->rule;
}

std::vector<BootRule> RulesToCheck(const Findings& findings) {
  const Version* const version = NearestVersion(findings.MinorVersion());
  std::vector<BootRule> rules = {version->rule};
  // A server may already be one minor version ahead of the cluster version.
  const Version* const next = version + 1;
  if (next != std::end(kVersions) && next->rule != version->rule) rules.push_back(next->rule);
  return rules;
}

Result<BootState> Replay(const Findings& findings, BootRule rule, std::uint64_t up_to) {
  if (!findings.log) {
    return Fail(findings.log_error.value_or(
        Error{ErrorKind::kDataDamaged, "log-missing", "cannot replay the WAL: it is missing", {}}));
  }
  const std::uint64_t ci = findings.ConsistentIndex();
  // Snapshots are chosen by the commit index on disk, also when the replay is to go further.
  const std::uint64_t commit = std::min(findings.CommitIndex(), up_to);
  const bool reads_snaps = rule != BootRule::kBackend37;
  const Start start = reads_snaps ? ChooseSnap(findings, commit) : ChooseMark(findings, commit);
  RETURN_IF_ERROR(CheckLog(findings, start, up_to));

  BootState state;
  state.rule = rule;
  state.snapshot_index = start.index;
  state.replayed_to = up_to;
  MemberList backend_store(BackendStore(findings));
  MemberList v2_store;
  const auto known = KnownMembers(findings);
  if (start.snap != nullptr) {
    const raftlog::ConfState& configured = start.snap->metadata.conf_state;
    state.voters.insert(configured.voters.begin(), configured.voters.end());
    state.learners.insert(configured.learners.begin(), configured.learners.end());
    v2_store = MemberList({start.snap->store.members, start.snap->store.removed});
    if (!configured.voters_outgoing.empty()) {
      return Damaged("joint-configuration",
                     fmt::format("cannot replay from the snapshot at entry {}: it has a joint Raft "
                                 "configuration, which etcd never writes",
                                 start.index));
    }
  }
  if (rule == BootRule::kBackend37) {
    for (const auto& [id, member] : backend_store.store().members) {
      (member.is_learner ? state.learners : state.voters).insert(id);
    }
  }

  // Published attributes and configuration changes, merged in log order.
  auto published = findings.published.begin();
  const auto publish_until = [&](std::uint64_t index) -> Status {
    for (; published != findings.published.end() && published->index < index; ++published) {
      if (published->index <= start.index) continue;
      bool is_member = v2_store.Publish(published->attributes);
      if (published->index > ci) {
        const bool in_backend = backend_store.Publish(published->attributes);
        if (rule != BootRule::kStoreV2) is_member = in_backend;
      } else if (rule != BootRule::kStoreV2) {
        is_member = true;
      }
      if (is_member) continue;
      return Damaged("publish-unknown-member",
                     fmt::format("cannot replay WAL entry {}: it publishes the attributes of "
                                 "unknown member {}, so etcd would panic",
                                 published->index, Hex16(published->attributes.member_id)));
    }
    return {};
  };
  for (const auto& at : findings.conf_changes) {
    if (at.index <= start.index || at.index > up_to) continue;
    RETURN_IF_ERROR(publish_until(at.index));
    const bool new_to_backend = at.index > ci;
    if (rule == BootRule::kBackend37 && !new_to_backend) continue;
    if (!at.change) {
      return Damaged(
          "bad-configuration-change",
          fmt::format("cannot replay WAL entry {}: it is not a valid configuration change",
                      at.index));
    }
    const bool judged_by_backend =
        rule == BootRule::kBackend37 || (rule == BootRule::kBackend36 && new_to_backend);
    const MemberList& judge = judged_by_backend ? backend_store : v2_store;
    if (const std::string refused = judge.WhyRefused(*at.change, known); !refused.empty()) {
      state.ignored.push_back(fmt::format("entry {}: {}", at.index, refused));
      continue;
    }
    ApplyToRaft(state, *at.change);
    v2_store.Apply(*at.change);
    if (new_to_backend) backend_store.Apply(*at.change);
    if (state.voters.empty()) {
      return Damaged(
          "removed-all-voters",
          fmt::format("cannot replay WAL entry {}: it removes the last voting member", at.index));
    }
  }
  RETURN_IF_ERROR(publish_until(up_to + 1));
  state.backend_store = backend_store.store();
  state.store = rule == BootRule::kStoreV2 ? v2_store.store() : state.backend_store;
  return state;
}

// Every revision takes a request, so a log with fewer requests than the backend has revisions is
// not the whole story: the joiner becomes a voter with a smaller key space, and nobody notices.
// Seen on 3.4.23, 3.5.16 and 3.5.30 after a fresh log without a .snap.
bool JoinerWouldLack(const Findings& findings, const BootState& state) {
  if (state.snapshot_index > 0 || !findings.backend) return false;
  // A fresh key space is at revision 1.
  return findings.backend->latest.main > findings.applied_requests + 1;
}

// etcd 3.6: storage/util.go, AssertNoV2StoreContent, and etcdserver/apply_v2.go, v2ToV3Request.
std::string FindRejectedV2Data(const Findings& findings, BootRule rule) {
  if (rule == BootRule::kStoreV2 || findings.MinorVersion() >= 3006 || !findings.log) return {};
  const Start start = ChooseSnap(findings, findings.CommitIndex());
  if (rule == BootRule::kBackend36 && !findings.node.skips_v2_check && start.snap != nullptr &&
      start.snap->store.has_user_keys) {
    return "the Raft snapshot holds keys of the v2 API";
  }
  if (findings.last_v2_request <= start.index) return {};
  return fmt::format("WAL entry {} is a v2 API request", findings.last_v2_request);
}

BootVerdict SimulateBoot(const Findings& findings, BootRule rule) {
  BootVerdict verdict;
  verdict.state.rule = rule;
  const auto refuse = [&](std::string code, std::string reason) {
    verdict.code = std::move(code);
    verdict.reason = std::move(reason);
    return verdict;
  };
  if (findings.log) verdict.self = findings.log->metadata.node_id;
  auto replayed = Replay(findings, rule, findings.CommitIndex());
  if (!replayed) return refuse(replayed.error().code, replayed.error().message);
  verdict.state = *std::move(replayed);
  if (findings.log->end.kind == raftlog::LogEndKind::kCorruptLastRecord) {
    return refuse("log-tail-unlike-torn",
                  fmt::format("etcd rejects the last WAL record: {}", findings.log->end.reason));
  }
  if (std::string v2 = FindRejectedV2Data(findings, rule); !v2.empty()) {
    return refuse("v2-data", std::move(v2));
  }
  const BootState& state = verdict.state;
  const std::string self = Hex16(verdict.self);
  if (state.store.removed.contains(verdict.self)) {
    return refuse("survivor-removed", fmt::format("member {} was removed from the cluster", self));
  }
  if (!state.voters.contains(verdict.self)) {
    return refuse("survivor-not-a-voter", fmt::format("member {} is not a voting member", self));
  }
  if (state.voters.size() != 1) {
    return refuse(
        "other-voters",
        fmt::format("the cluster has {}", Plural(state.voters.size() - 1, "# other voting member",
                                                 "# other voting members")));
  }
  if (!state.learners.empty()) {
    return refuse("learners-left",
                  fmt::format("the cluster still has {}",
                              Plural(state.learners.size(), "# learner", "# learners")));
  }
  if (state.store.members.size() != 1 || !state.store.members.contains(verdict.self)) {
    return refuse("membership-disagrees",
                  fmt::format("the member list would have {} instead of only the survivor",
                              Plural(state.store.members.size(), "# member", "# members")));
  }
  if (JoinerWouldLack(findings, state)) {
    return refuse(
        "joiner-incomplete",
        fmt::format("a new member would silently miss data: it would replay the Raft log from "
                    "entry 1, but that log has only {}, while the database is at revision {}",
                    Plural(findings.applied_requests, "# request", "# requests"),
                    findings.backend->latest.main));
  }
  verdict.leads_alone = true;
  return verdict;
}

BootVerdict SimulateNextStart(const Findings& findings) {
  BootVerdict verdict = SimulateBoot(findings, RuleFor(findings));
  if (!verdict.leads_alone || StartingRule(findings) == RuleFor(findings)) return verdict;
  return SimulateBoot(findings, StartingRule(findings));
}

}  // namespace rescue::etcd
