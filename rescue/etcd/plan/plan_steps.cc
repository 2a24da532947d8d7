#include "rescue/etcd/plan/plan_steps.h"

#include "rescue/common/base/proto.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/plan/compaction_tail.h"
#include "rescue/etcd/plan/loss.h"
#include "rescue/etcd/plan/other_voters.h"
#include "rescue/etcd/plan/wal_tail.h"

namespace rescue::etcd {
namespace {

Bytes TextBytes(std::string_view text) { return ToBytes(AsBytes(text)); }

// An AlarmMember message, as the keys of bucket alarm hold it.
Bytes EncodeAlarmKey(const Alarm& alarm) {
  std::string encoded;
  ProtoWriter writer(encoded);
  if (alarm.member_id != 0) writer.add_uint64(1, alarm.member_id);
  if (alarm.type != AlarmType::kNone) writer.add_enum(2, static_cast<std::int32_t>(alarm.type));
  return TextBytes(encoded);
}

bool HasCleanEnd(const Findings& findings) {
  return findings.log->end.kind == raftlog::LogEndKind::kClean ||
         findings.lacks_only_applied_entries;
}

// The log may not belong to the backend.
bool IsDoubtful(const Findings& findings) {
  return findings.history && findings.history->answer == Continuity::kUnknown &&
         findings.tail.may_write > 0;
}

// No other member has acknowledged anything that this disk lacks.
bool HasAllThatWasAcknowledged(const Findings& findings) {
  return !OthersMayHaveContinued(findings) && findings.newer_past.empty() &&
         !IsDoubtful(findings) && HasCleanEnd(findings);
}

// Returns whether the WAL shows a revision bump that an outdated database lacks.
Result<bool> PredatesBump(const FileView& data, const Findings& findings) {
  if (findings.tail.entries == 0 || Replay(findings, RuleFor(findings), findings.LastIndex()))
    return false;
  const raftlog::Log& log = *findings.log;
  const std::uint64_t applied = findings.ConsistentIndex();
  const std::uint64_t term = log.Find(std::max(applied, log.entries.front().index))->term;
  if (findings.LedAloneFrom() > applied || log.last_term() >= term + kTermUnit) return true;
  return WasRaisedSince(data, findings);
}

Result<bool> ClientsMayKnowMore(const FileView& data, const Findings& findings, const Plan& plan) {
  // Dropping entries that write nothing changes no revision.
  Loss harmless = Loss::Nothing();
  harmless.entries = harmless.chosen = plan.facts.loss.chosen;
  if (plan.facts.loss != harmless) return true;
  // A single-member cluster has already settled which writes count.
  if (SimulateBoot(findings, RuleFor(findings)).leads_alone) return false;
  if (!HasAllThatWasAcknowledged(findings)) return true;
  return PredatesBump(data, findings);
}

// `above` was the newest revision, and is raised. What has its new number already was written after a
// former raise, from which this log leads on: see FormerRaise, and a backup that is older than that.
Renumbering Raise(const Findings& findings, std::uint64_t above, std::uint64_t by,
                  std::uint64_t readable_from) {
  const bool is_clear = by > findings.tail.may_write;
  return {above, by, is_clear ? above + by - 1 : kLargestRevision, readable_from};
}

// The backend was raised before, and the log may not know it yet: an apply ended between the two, or
// somebody used etcdutl snapshot restore --bump-revision.
Renumbering FormerRaise(const Findings& findings) {
  const Backend& backend = *findings.backend;
  const std::uint64_t above = std::max<std::uint64_t>(backend.raised_from, 1);
  if (!backend.latest_is_marker || backend.latest.main <= above + findings.tail.may_write)
    return {};
  return Raise(findings, above, backend.latest.main - above, above);
}

// A WAL that was written across a bump can be replayed on an older database only with a new bump,
// to which its revisions are renumbered. Returns the options for that.
Result<PlanOptions> FollowEarlierBumps(const FileView& data, const Findings& findings,
                                       PlanOptions options, Plan& plan) {
  const std::uint64_t rescue = FindUnappliedRescue(findings);
  const bool may_predate =
      rescue != 0 && !findings.backend->latest_is_marker && WhyNotCarried(findings).empty();
  if (!options.wal_spans_bumps && !may_predate) return options;
  ASSIGN_OR_RETURN(const UnreachedGuards guards, FindUnreachedGuards(data, findings));
  if (!options.wal_spans_bumps && guards.last_entry <= rescue) return options;
  options.wal_spans_bumps = options.mark_compacted = true;
  if (guards.unexplained_entry != 0) {
    plan.facts.loss.unknown = plan.facts.loss.skipped = true;
    plan.facts.causes.push_back(
        {.kind = LossCause::Kind::kUnknownBump, .entry = guards.unexplained_entry});
  }
  const std::uint64_t latest = findings.backend->revision();
  std::uint64_t& seen = options.bump_basis.highest_revision;
  seen = std::max(seen, latest + guards.bump);
  if (!options.bump_revision) return options;
  // A default bump shows in the term, also if no request names one of its revisions.
  const std::uint64_t units = findings.log->last_term() / kTermUnit;
  const std::uint64_t earlier =
      std::max(seen, units > kMaxBumps ? (units - kMaxBumps) * kRevisionUnit : 0);
  if (options.bump() > 0 && options.bump() >= Excess(earlier, latest + findings.tail.may_write))
    return options;
  plan.AddLastingWarning(
      fmt::format("the requested revision bump of {} is replaced by the default, because it must "
                  "not be smaller than that of the earlier rescue in this WAL",
                  options.bump()));
  options.bump_revision.reset();
  return options;
}

// The newer etcd has lowered the cluster version, so the older one accepts the data.
bool IsReadyToDowngrade(const Findings& findings) {
  const std::string target = findings.DowngradeTarget();
  const std::string& newest = findings.log_cluster_version;
  return !target.empty() && target == findings.ClusterVersion() &&
         (newest.empty() || newest == target);
}

std::string DescribeDowngrade(const Findings& findings, const Plan& plan) {
  const unsigned minor = MinorOf(findings.DowngradeTarget());
  const std::string target = ReleaseOf(minor);
  if (plan.cluster.ends_downgrade)
    return fmt::format("this plan completes the downgrade to {}", target);
  const std::string finish =
      IsReadyToDowngrade(findings)
          ? "start " + target
          : fmt::format("first run {} until it logs \"ready to downgrade\", and then start {}",
                        ReleaseOf(minor + 1), target);
  return fmt::format(
      "a downgrade to {} is still in progress, and no member can join until it is finished. To "
      "finish the downgrade, {}. etcdctl 3.6 or later can cancel the downgrade",
      target, finish);
}

std::string DescribeRecovery(const Findings& findings) {
  const Recovery& recovery = findings.recovery;
  if (recovery.is_only_behind) {
    return "the WAL is corrupt, so the plan adds the writes after the corrupt part to the "
           "database. Unless a power cut explains this, replace the disk soon";
  }
  if (recovery.method == Recovery::Method::kPageScan) {
    return "the database is corrupt, so the plan reassembles it from its pages and the WAL. Unless "
           "a power cut explains this, replace the disk soon";
  }
  const std::uint64_t replayed = findings.tail.entries;
  return fmt::format(
      "the database's last commit is corrupt: {}. The plan uses the database's previous commit, "
      "which is intact{}",
      recovery.cause,
      replayed == 0 ? ""
                    : fmt::format(", and etcd replays {} at startup",
                                  Plural(replayed, "# WAL entry", "# WAL entries")));
}

}  // namespace

void SetKey(bolt::TransactionRequest& request, std::string_view bucket, ByteView key,
            std::optional<ByteView> value) {
  auto& keys = request.buckets.emplace_back(std::string(bucket)).keys;
  keys.push_back({ToBytes(key), value.transform(ToBytes)});
}

std::unexpected<Error> Unsuitable(Strategy strategy, std::string_view code,
                                  std::string_view message, const Prose& hint) {
  return Fail(ErrorKind::kDataDamaged, code,
              fmt::format("cannot use the {} strategy: {}", Name(strategy), message), hint);
}

Status CheckAcceptable(std::string_view code) {
  std::string known;
  for (const Acceptable& it : kAcceptable) {
    if (it.code == code) return {};
    known += fmt::format("{}{} ({})", known.empty() ? "" : ", ", it.code, it.worst_case);
  }
  return Fail(ErrorKind::kUsage, "unknown-accept",
              fmt::format("invalid value for --accept: {}", Printable(code, 40)),
              fmt::format("use one of these values (worst case in parentheses): {}; or use "
                          "header:CODE, as shown in an error about a disk header",
                          known));
}

Status NeedAccepted(const PlanOptions& options, std::string_view code, std::string_view message) {
  if (options.accepted.contains(std::string(code))) return {};
  const auto* it = std::ranges::find(kAcceptable, code, &Acceptable::code);
  return Unsuitable(options.strategy, code, message,
                    Offer("first check for another survivor or a backup[; to proceed anyway, add "
                          "<--accept> {} (at worst, {})]",
                          code, it->worst_case));
}

Status NeedKnownVersion(const Findings& findings, const PlanOptions& options) {
  const unsigned minor = findings.MinorVersion();
  if (minor == 0 || compat::Contains(kVersions, minor, &Version::minor)) return {};
  const unsigned first = std::begin(kVersions)->minor;
  const unsigned last = std::prev(std::end(kVersions))->minor;
  return NeedAccepted(
      options, "unknown-version",
      fmt::format("the data was written by {}, but only {}.{} to {}.{} are supported",
                  findings.Release(), first / 1000, first % 1000, last / 1000, last % 1000));
}

Risk AssessRisk(const Findings& findings) {
  using enum Risk::Others;
  const auto others = OthersThatCouldGoOn(findings);
  Risk risk(!others ? kNoneKnown : others->empty() ? kHaveNoMore : kMayHaveMore);
  if (others) risk.voters = *others;
  risk.alone_since = findings.LedAloneFrom();
  risk.has_torn_end = findings.log && !HasCleanEnd(findings);
  if (IsDoubtful(findings)) risk.unverified_writes = findings.tail.may_write;
  risk.has_failed_guards = findings.history && findings.history->has_failed_guards();
  risk.last_sign = findings.LastSign();
  return risk;
}

void MarkUnchanged(Plan& plan) {
  plan.wal.commit_after = plan.wal.commit_before;
  plan.facts.kept.source = Kept::Source::kUnchanged;
  plan.facts.risk = Risk(Risk::Others::kHaveNoMore);
}

Status NeedBackend(const Findings& findings, Strategy strategy) {
  if (findings.backend && !findings.backend_error) return {};
  const Error error = findings.backend_error.value_or(Error{});
  return Unsuitable(strategy, error.code, error.message,
                    error.code == "bolt-page"
                        ? Offer("use another survivor, or restore from a backup[ (<--from>)]")
                        : error.hint);
}

Status NeedUsableTail(const Findings& findings, const PlanOptions& options) {
  const auto& tail = findings.log->end;
  if (tail.kind != raftlog::LogEndKind::kCorruptLastRecord || options.accept_cut_tail) return {};
  return Unsuitable(
      options.strategy, "log-tail-unlike-torn",
      fmt::format("{} ends with a corrupt record that does not look like an interrupted write: {}",
                  tail.path, tail.reason),
      Offer("[add <--accept-cut-tail> to keep all entries up to {} and move the last {} to the "
            "undo journal]",
            findings.LastIndex(), Plural(tail.cut_bytes(), "# byte", "# bytes")));
}

void AddDatabaseState(const Findings& findings, Plan& plan, bolt::TransactionRequest& request) {
  AddDatabaseLoss(findings, plan);
  if (!findings.check) return;
  // Free pages may hold what is left of lost keys, so they are not overwritten.
  if (plan.facts.loss.none() && findings.amends.empty())
    request.free_runs = findings.check->free_runs;
  // After a recovery, only the freelist can be invalid. Every commit leaves it out.
  if (findings.check->clean()) return;
  request.drops_freelist = true;
  plan.warnings.emplace_back(
      "the database's freelist is invalid; the plan drops it, and etcd rebuilds it");
}

Status AddRaise(const FileView& data, const Findings& findings, const PlanOptions& asked,
                Plan& plan, bolt::TransactionRequest& request) {
  ASSIGN_OR_RETURN(const PlanOptions options, FollowEarlierBumps(data, findings, asked, plan));
  const Backend& backend = *findings.backend;
  const std::uint64_t latest = backend.revision();
  plan.database.revision_before = plan.database.revision_after = latest;
  plan.wal.renumbering = FormerRaise(findings);
  ASSIGN_OR_RETURN(plan.database.misleads_clients, ClientsMayKnowMore(data, findings, plan));
  plan.wal.bumps_term = plan.database.misleads_clients || !plan.cluster.removed.empty() ||
                        options.bump_basis.predates_rescues;
  const bool clients_may_be_ahead =
      plan.database.misleads_clients || options.bump_basis.predates_rescues;
  const bool is_usual =
      !options.bump_revision && (options.mark_compacted || plan.database.misleads_clients);
  const std::uint64_t by =
      is_usual ? ChooseRevisionBump(latest, options.bump_basis) : options.bump();
  const bool compacts = is_usual || options.mark_compacted || (options.compact && by != 0);
  if (by == 0) {
    if (!compacts) return {};
    return Fail(ErrorKind::kUsage, "bad-bump",
                "marking revisions as compacted requires a revision bump",
                Offer("[set <--bump-revision> to a value above 0]"));
  }
  constexpr std::uint64_t kLargest = kLargestRevision / 2;
  if (by > kLargest || latest > kLargest - by) {
    return Fail(ErrorKind::kUsage, "bad-bump",
                fmt::format("cannot bump the revision by {}: the value is too large", by),
                "use a smaller value, such as 1000000000");
  }
  plan.database.lists_again = compacts;
  if (compacts) plan.database.misleads_clients = false;
  // The newest revision is a bump already. It is enough unless other members went on from it. It also
  // has to stay if the WAL still has the numbers from before it.
  ASSIGN_OR_RETURN(const bool wal_lags, NeedsRenumbering(data, findings, plan.wal.renumbering));
  if (backend.latest_is_marker && (!compacts || backend.compacted >= latest) &&
      (wal_lags || !clients_may_be_ahead)) {
    if (is_usual) return {};
    plan.warnings.push_back(
        fmt::format("the revision is not bumped again: it was already bumped to {}, and nothing "
                    "was written after that bump",
                    latest));
    return {};
  }
  plan.database.revision_after = latest + by;
  plan.state.bump = {latest, latest + by};
  plan.wal.renumbering = Raise(findings, latest, by, std::max<std::uint64_t>(backend.compacted, 1));
  if (options.wal_spans_bumps) plan.wal.renumbering.earlier_bump_unit = kRevisionUnit;
  const auto encoded = EncodeRevision({plan.database.revision_after, 0});
  const ByteView key = ByteView(encoded).first(kRevisionSize);
  SetKey(request, kKeyBucket, key, ByteView());
  if (compacts) SetKey(request, "meta", AsBytes("scheduledCompactRev"), key);
  return {};
}

void AddAlarmChanges(const Findings& findings, const PlanOptions& options, bool replay_needs_alarms,
                     Plan& plan, bolt::TransactionRequest& request) {
  const auto clears = [&](const Alarm& alarm) {
    if (replay_needs_alarms) return false;
    return options.clear_alarms || (plan.database.compaction && alarm.type == AlarmType::kNoSpace);
  };
  const bool may_have_rejected = findings.tail.may_write + findings.tail.undecodable > 0 ||
                                 findings.tail.requests.contains(RequestKind::kLeaseGrant);
  // Without such an alarm, etcd 3.4 would apply at its next start what it had rejected.
  for (const Alarm& alarm : AlarmsClearedAhead(findings)) {
    if (!may_have_rejected || clears(alarm)) continue;
    SetKey(request, "alarm", EncodeAlarmKey(alarm), ByteView());
    plan.warnings.emplace_back(
        "the plan sets the NOSPACE alarm again, and a replayed WAL entry clears it. Without the "
        "alarm, etcd 3.4 would replay writes that it had rejected for lack of space");
  }
  for (const auto& alarm : findings.backend->alarms) {
    if (!clears(alarm)) continue;
    SetKey(request, "alarm", EncodeAlarmKey(alarm), std::nullopt);
    plan.database.cleared_alarms.push_back(alarm);
  }
}

void AddMembership(const std::vector<raftlog::Member>& members,
                   const std::vector<std::uint64_t>& removed, bolt::TransactionRequest& request) {
  bolt::BucketChanges present{"members", true, {}};
  for (const auto& member : members) {
    present.keys.push_back({TextBytes(raftlog::FormatMemberId(member.id)),
                            TextBytes(raftlog::WriteMemberJson(member))});
  }
  bolt::BucketChanges gone{"members_removed", true, {}};
  for (const std::uint64_t id : removed) {
    gone.keys.push_back({TextBytes(raftlog::FormatMemberId(id)), TextBytes("removed")});
  }
  request.buckets.push_back(std::move(present));
  request.buckets.push_back(std::move(gone));
}

Result<bolt::CommitPlan> PlanBackend(const FileView& data, const Findings& findings,
                                     const bolt::TransactionRequest& request, Plan& plan) {
  if (request.buckets.empty() && !request.drops_freelist) return bolt::CommitPlan{};
  ASSIGN_OR_RETURN(const auto file, data.Open(findings.backend_path));
  auto commit = bolt::PlanCommit(*file, findings.backend_path, request);
  if (!commit)
    return Fail(std::move(commit.error().Within("cannot plan the database transaction")));
  plan.database.backend_pages = commit->edits.size();
  return commit;
}

raftlog::SnapshotMark MarkFor(const NewSnapshot& snapshot, const Findings& findings) {
  raftlog::SnapshotMark mark;
  mark.index = snapshot.metadata.index;
  mark.term = snapshot.metadata.term;
  // 3.4 knows no configuration in the record (and no term in the backend).
  const bool since_35 = findings.MinorVersion() >= 3005 || findings.backend->term != 0 ||
                        findings.backend->conf_state.has_value();
  if (since_35) mark.conf_state = snapshot.metadata.conf_state;
  return mark;
}

Result<Attributes> AttributesLike(const FileView& data, std::string_view directory,
                                  const std::vector<std::string>& same_kind,
                                  std::string_view neighbour, std::uint32_t etcd_mode) {
  for (const auto& name : same_kind) {
    const auto status = data.Stat(JoinPath(directory, name));
    if (status) return status->attributes;
    if (!IsNotFound(status.error())) return Fail(status.error());
  }
  const auto status = data.Stat(neighbour);
  if (!status && !IsNotFound(status.error())) return Fail(status.error());
  Attributes attributes = status ? status->attributes : Attributes{};
  attributes.mode = etcd_mode;
  return attributes;
}

Result<std::string> FreeName(const FileView& data,
                             std::initializer_list<std::string_view> directories,
                             std::string_view wanted) {
  for (int number = 1; number < 1000; ++number) {
    std::string name(wanted);
    if (number > 1) name += fmt::format("-{}", number);
    bool is_free = true;
    for (const std::string_view directory : directories) {
      ASSIGN_OR_RETURN(const bool taken, Exists(data, JoinPath(directory, name)));
      is_free = is_free && !taken;
    }
    if (is_free) return name;
  }
  return Fail(
      ErrorKind::kRefused, "too-many-restores",
      fmt::format("cannot find an unused name for {}: 999 copies are left from earlier runs",
                  wanted),
      "remove the copies that you no longer need");
}

Status NeedFree(const FileView& data, std::string_view path) {
  ASSIGN_OR_RETURN(const bool taken, Exists(data, path));
  if (!taken) return {};
  return Fail(ErrorKind::kRefused, "name-taken",
              fmt::format("cannot restore: {} already exists", path),
              "check what the existing path contains, then move it elsewhere");
}

std::uint64_t ChooseEnd(const Findings& findings, CommitLimit limit, Loss& loss,
                        std::vector<LossCause>& causes) {
  const std::uint64_t last = findings.LastIndex();
  if (limit == CommitLimit::kLogEnd) return last;
  const std::uint64_t known =
      std::min(last, std::max({findings.CommitIndex(), findings.ConsistentIndex(),
                               findings.recovery.applied_index}));
  loss.entries = loss.chosen = last - known;
  loss.revisions = findings.tail.WritesAfter(known);
  if (last > known) causes.push_back({LossCause::Kind::kAboveCommit, last - known, known});
  return known;
}

bool DowngradeIsOver(const Findings& findings) {
  return IsReadyToDowngrade(findings) && findings.node.minor == findings.MinorVersion();
}

void ExplainState(const Findings& findings, const PlanOptions& options, Plan& plan) {
  const Backend& backend = *findings.backend;
  const auto no_space = [](const Alarm& alarm) { return alarm.type == AlarmType::kNoSpace; };
  // Also when the alarm is cleared: the database is as full as it was.
  const bool full = !options.compact && std::ranges::any_of(backend.alarms, no_space);
  plan.database.refuses_writes =
      full || std::ranges::any_of(findings.alarm_requests, [&](const AlarmAt& at) {
        return !options.compact && at.request.activate && no_space(at.request.alarm);
      });
  if (findings.recovery.method != Recovery::Method::kNone) {
    plan.warnings.insert(plan.warnings.begin(), DescribeRecovery(findings));
  } else if (!backend.meta_problem.empty()) {
    plan.warnings.push_back("the plan uses the database's previous commit: " +
                            backend.meta_problem);
  }
  if (full && options.clear_alarms) {
    plan.warnings.emplace_back(Offer(
        "the NOSPACE alarm is cleared, but the database is still full: [add <--compact>, ]raise "
        "--quota-backend-bytes, or run `etcdctl compact` and `defrag` before the next write"));
  } else if (full) {
    plan.warnings.emplace_back(
        Offer("the NOSPACE alarm stays set and blocks all writes: [add <--compact>, or ]start "
              "etcd, free up space and run `etcdctl alarm disarm`"));
  }
  if (!options.clear_alarms && !std::ranges::all_of(backend.alarms, no_space)) {
    plan.AddLastingWarning(
        Offer("the CORRUPT alarm stays set and blocks all requests: [add <--clear-alarms>, or ]run "
              "`etcdctl alarm disarm` after etcd starts"));
  }
  if (!findings.DowngradeTarget().empty())
    plan.warnings.push_back(DescribeDowngrade(findings, plan));
  const bool is_one_machine =
      options.peer_urls.empty() && !plan.cluster.removed.empty() &&
      std::ranges::all_of(plan.cluster.removed, AreAllLoopback, &raftlog::Member::peer_urls);
  for (const auto& url : plan.cluster.survivor.peer_urls) {
    if (is_one_machine || !IsLoopback(url)) continue;
    plan.warnings.push_back(
        Offer("peer URL {} is only reachable from this machine, so members on other machines "
              "cannot join[ (change it with <--peer-url>)]",
              url));
  }
}

}  // namespace rescue::etcd
