// Causes in the data: it is missing, corrupt or too old, has an alarm, or would break an upgrade.
#include "rescue/causes/detectors.h"

namespace rescue::causes {
namespace {

constexpr unsigned kEtcd35 = 3005;
constexpr unsigned kEtcd36 = 3006;

Detected Corrupt(const Situation& s, const std::string& evidence, std::string_view what) {
  if (evidence.empty()) return {};
  return s.WithRepair(
      {.summary = fmt::format("{}: {}.", s.Failing("will fail at its next restart"), what),
       .evidence = evidence});
}

// A member that was just added has no data until the leader has sent it.
bool IsJoining(const Situation& s) { return s.responds() && !s.Logs("member-rolled-back"); }

bool IsUpgrading(const Situation& s) {
  return s.data.version == kEtcd35 && s.configuration.version >= kEtcd36;
}

std::string BlocksUpgrade(const Situation& s, std::string_view what) {
  return fmt::format("An upgrade of {} to etcd 3.6 would fail: {}.", s.name, what);
}

}  // namespace

Detected UnfinishedRepair(const Situation& s) {
  if (s.access.unfinished_rejoin) {
    return s.WithRejoin(
        {.summary = fmt::format("An earlier rejoin of {} has not finished.", s.name),
         .evidence = "the marker file of the unfinished rejoin is still in the data directory"});
  }
  if (!s.access.unfinished_apply) return {};
  return Cause{.summary = fmt::format("An earlier apply on {} was interrupted.", s.name),
               .evidence = s.access.unfinished_apply->message,
               .next = s.access.unfinished_apply->hint};
}

Detected MemberEmptied(const Situation& s) {
  if (s.data.state != DataState::kEmpty || IsJoining(s)) return {};
  if (s.leading.empty() && s.waiting.empty() && s.silent.empty()) return {};
  return s.WithRepair(
      {.summary = s.Failing("") + ": its data directory is empty.",
       .evidence = "this member has no WAL and no keys, but it belongs to an existing cluster"});
}

Detected NoData(const Situation& s) {
  if (s.data.state != DataState::kEmpty || IsJoining(s) || MemberEmptied(s)) return {};
  if (!s.access.sqlite.empty()) return {};
  return Cause{.summary = fmt::format("etcd on {} has no data.", s.name),
               .evidence = "the data directory is empty or missing, and no other member responds",
               .cure = Cure::kApply,
               .note = "if another member still has its data, recover that member instead",
               .next = s.Command("apply") + " --from BACKUP"};
}

Detected DatabaseCorrupt(const Situation& s) {
  const Corruption& found = s.data.corruption;
  return Corrupt(s, found.database,
                 found.is_database_missing ? "its database is missing" : "its database is corrupt");
}

Detected DatabaseBehindSnapshot(const Situation& s) {
  const Corruption& found = s.data.corruption;
  return Corrupt(s, found.behind_snapshot,
                 found.is_database_missing ? "its database is missing"
                                           : "its database is older than its Raft snapshot");
}

Detected WalCorrupt(const Situation& s) {
  const Corruption& found = s.data.corruption;
  return Corrupt(s, found.wal, found.is_wal_missing ? "its WAL is missing" : "its WAL is corrupt");
}

Detected MemberRolledBack(const Situation& s) {
  if (!s.has_data() || s.serves) return {};
  // Only the leader knows how much this member had acknowledged, so the data may look intact.
  const bool is_logged = s.Logs("member-rolled-back");
  if (!is_logged && s.data.newer_history.empty()) return {};
  Cause cause{
      .summary = fmt::format("The data of {} was rolled back to an older state.", s.name),
      .evidence =
          is_logged
              ? "this member's WAL lacks entries that the member had acknowledged to the leader"
              : s.data.newer_history};
  if (is_logged || s.others_lead) return s.WithRepair(std::move(cause));
  cause.next = s.Command("plan");
  return cause;
}

Detected V2Data(const Situation& s) {
  const bool is_logged = !s.responds() && s.Logs("v2-data");
  if (s.data.upgrade.v2_data.empty() && !is_logged) return {};
  const bool fails = is_logged || (IsUpgrading(s) && !s.responds());
  Cause cause{
      .severity = fails ? Severity::kOutage : Severity::kWarning,
      .summary = fails ? s.Failing("") + ": etcd 3.6 rejects the v2 keys in its data."
                       : BlocksUpgrade(s, "it has v2 API keys"),
      .evidence = s.data.upgrade.v2_data,
      .next = fmt::format("{}delete the v2 keys, and upgrade only after etcd's next snapshot "
                          "(--snapshot-count):\nETCDCTL_API=2 etcdctl ls --recursive",
                          fails ? "start etcd 3.5 again with --enable-v2, " : "")};
  return fails && s.lacks_quorum() ? s.WithRepair(std::move(cause)) : cause;
}

Detected StaleLearners(const Situation& s) {
  const Members& learners = s.data.upgrade.learners;
  if (learners.empty()) return {};
  const bool fails = !s.responds() && s.Logs("stale-learners");
  const std::string_view what = "promoted members are still recorded as learners";
  return Cause{
      .severity = fails ? Severity::kOutage : Severity::kWarning,
      .summary = fails ? fmt::format("{}: {}.", s.Failing(""), what) : BlocksUpgrade(s, what),
      .evidence = fmt::format("{} {}, but the database still records the learner role; etcd "
                              "3.6 reads the roles from the database",
                              NamesOf(learners), Verb(learners, "is a voter", "are voters")),
      .next =
          "run etcd 3.5.26 or a later 3.5 on every member first; those releases correct the member "
          "records"};
}

Detected RevivedMembers(const Situation& s) {
  const Members& revived = s.data.upgrade.revived;
  if (revived.empty()) return {};
  Cause cause{.severity = Severity::kWarning,
              .summary = BlocksUpgrade(s, "removed members would come back"),
              .evidence = fmt::format("the database lists {}, but the Raft configuration does not",
                                      NamesOf(revived)),
              .next =
                  "run etcd 3.5.26 or a later 3.5 on every member first; those releases delete the "
                  "stale member records"};
  if (s.data.version < kEtcd36) return cause;
  cause.summary =
      fmt::format("etcd on {} lists members that were removed before its upgrade.", s.name);
  cause.note =
      "`etcdctl member remove` crashes etcd for these members, and etcd 3.7 would count them as "
      "voters";
  cause.next =
      "stop all members, restore one of them with a new member list, and run rejoin on the "
      "others:\n" +
      s.Command("plan") + " --strategy restore";
  return cause;
}

Detected CorruptAlarm(const Situation& s) {
  const std::vector<std::uint64_t>& named = s.data.alarms.corrupt;
  if (named.empty()) return {};
  Cause cause{.summary = "etcd rejects all writes: the CORRUPT alarm is set."};
  const auto differs = [&](std::string_view name) {
    cause.evidence = fmt::format("etcd found that the data of {} differs from the leader's", name);
  };
  if (std::ranges::contains(named, s.self.member.id) && s.voters > 1) {
    differs(s.name);
    return s.WithRepair(std::move(cause));
  }
  const auto other = std::ranges::find_if(s.others, [&](const MemberState& state) {
    return state.member.id != 0 && std::ranges::contains(named, state.member.id);
  });
  if (other != s.others.end()) {
    differs(NameOf(other->member));
    cause.note = "replace the corrupt member before you disarm the alarm";
    cause.next = DiagnoseOn(other->member);
  } else if (std::ranges::contains(named, 0U) && s.voters > 1) {
    cause.evidence =
        "the members' data differs, and etcd could not determine which member is corrupt";
    cause.note = "replace the member whose hash differs, then disarm the alarm";
    cause.next = s.commands.etcdctl + " endpoint hashkv --cluster";
  } else {
    cause.evidence = "the CORRUPT alarm does not refer to any other current member";
    if (!s.process.is_running) cause.note = "first " + s.commands.start;
    cause.next = s.commands.etcdctl + " alarm disarm";
  }
  return cause;
}

Detected QuotaExceeded(const Situation& s) {
  if (!s.data.alarms.no_space) return {};
  Cause cause{.summary = "etcd rejects all writes: its database has reached the quota (NOSPACE).",
              .evidence = fmt::format("the database size on {} is {}, and the quota is {}", s.name,
                                      FormatSize(s.data.size), FormatSize(s.configuration.quota)),
              .details = s.data.usage,
              .next = s.commands.free_quota};
  // Compacting one member offline would make it differ from the others.
  const bool is_online = s.process.is_running || !s.leading.empty() || !s.waiting.empty();
  if (!is_online || s.lacks_quorum()) {
    cause = s.WithRepair(std::move(cause));
  } else if (!s.process.is_running) {
    cause.note = "first " + s.commands.start;
  }
  if (!s.data.beyond_compaction.empty()) cause.note = s.data.beyond_compaction;
  return cause;
}

}  // namespace rescue::causes
