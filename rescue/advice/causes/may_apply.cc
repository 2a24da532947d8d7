#include "rescue/advice/causes/may_apply.h"

#include "rescue/advice/causes/cures.h"
#include "rescue/common/base/step_list.h"

namespace rescue::causes {
namespace {

constexpr const char* kMembersAnswer = "members-answer";
constexpr const char* kCertificatesEnded = "certificates-ended";
constexpr const char* kDnsFailure = "dns-failure";

// Expired peer certificates cut off members that are all running, which looks like quorum loss. The
// files of a copy or a disk may simply be old.
Status CheckPeerCertificates(const Situation& s, const ApplyIntent& intent) {
  const auto expired = std::ranges::find_if(s.certificates, [](const CertificateProblem& problem) {
    return problem.is_for_peers && problem.kind == CertificateProblem::Kind::kExpired;
  });
  if (expired == s.certificates.end() || s.is_copy ||
      intent.accepted.contains(kCertificatesEnded)) {
    return {};
  }
  const Members up = Joined({s.leading, s.waiting});
  const std::string message =
      up.empty() ? expired->text + ", so running members cannot reach each other"
                 : fmt::format("etcd is running on {}, but {}", NamesOf(up), expired->text);
  const Prose hint = Offer("{}[. If the other members really are lost, add <--accept> {}]",
                           InOneLine(s.commands.renew), kCertificatesEnded);
  const auto refusal = Fail(ErrorKind::kRefused, kCertificatesEnded, message, hint);
  return WithSteps(up.empty() ? Overridable(refusal) : refusal, RenewCertificates(s));
}

std::string MustStayOff(const Members& members) {
  return members.empty() ? "" : NamesOf(members) + " must be switched off, and must stay off.";
}

Status CheckNotConnected(const Situation& s) {
  if (!s.process.is_connected.is_yes()) return {};
  return WithSteps(
      Fail(ErrorKind::kRefused, "in-use", "etcd on this node is still connected to another member",
           Offer("run `etcd-rescue diagnose {}` to see the state of the cluster. If quorum is "
                 "lost for good, {}, then run this command again",
                 TargetArguments(s.commands), InOneLine(s.commands.stop))),
      {{.sentence = "wait a minute, and run this command again; if etcd is still connected, check "
                    "the network between the members",
        .action = Action::kWait}});
}

Members Having(const Observations& seen, const std::function<bool(const MemberState&)>& matches) {
  Members members;
  for (const MemberState& other : seen.others) {
    if (matches(other)) members.push_back(other.member);
  }
  return members;
}

// Members that were each restored with a token of their own can never elect a leader.
bool MayServe(const Observations& seen, const MemberState& other) {
  return other.reach == Reach::kHasLeader ||
         std::ranges::count(seen.others, other.cluster_id, &MemberState::cluster_id) > 1;
}

// The members that a rescue would remove, or beside which it would found a second cluster. A cluster
// with another ID that does not list this member may merely have been given the machine.
class RunningMembers {
 public:
  RunningMembers(const Observations& seen, const Situation& s) {
    const auto in_state = [&](std::initializer_list<Reach> states) {
      return Having(seen, [&](const MemberState& other) {
        const bool is_foreign = other.cluster_id != 0 && seen.data.cluster_id != 0 &&
                                other.cluster_id != seen.data.cluster_id;
        return compat::Contains(states, other.reach) &&
               (!is_foreign || (s.IsListedBy(other) && MayServe(seen, other)));
      });
    };
    serving_ = in_state({Reach::kHasLeader});
    waiting_ = in_state({Reach::kAlive, Reach::kNoLeader});
    silent_ = in_state({Reach::kNoAnswer});
  }

  const Members& serving() const { return serving_; }
  bool serve() const { return !serving_.empty(); }

  // Returns an empty string if there are none.
  std::string Describe() const {
    if (serve()) {
      return fmt::format("the cluster is running: {} {} a leader", NamesOf(serving_),
                         Plural(serving_.size(), "has", "have"));
    }
    if (!waiting_.empty()) {
      return fmt::format("{} {} running and may have newer data", NamesOf(waiting_),
                         Plural(waiting_.size(), "is", "are"));
    }
    if (silent_.empty()) return {};
    return fmt::format(
        "{} {} not respond, and may have newer data", NamesOf(silent_),
        Plural(silent_.size(), "accepts connections but does", "accept connections but do"));
  }

 private:
  Members serving_;
  Members waiting_;
  Members silent_;
};

etcd::Copy BackupOf(const ApplyIntent& intent) {
  etcd::Copy copy = etcd::CopyAtRevision(
      "the backup", intent.backup_keys ? intent.backup_keys->revision : intent.backup_revision);
  copy.keys = intent.backup_keys;
  return copy;
}

// Emptied members found an empty cluster by themselves, and a backup must not give way to that.
Status CheckClusterAgainstBackup(const Situation& s, const RunningMembers& running,
                                 const ApplyIntent& intent) {
  const auto asked = std::ranges::find_if(s.others, [](const MemberState& other) {
    return other.reach == Reach::kHasLeader && other.revision;
  });
  if (!intent.restores_backup || !running.serve() || asked == s.others.end()) return {};
  const etcd::Parting parting = etcd::FindParting(BackupOf(intent), CopyOf(*asked));
  const std::uint64_t theirs = parting.second.total_writes;
  if (theirs > 0 && !etcd::IsListedFirst(parting)) return {};
  std::string message = fmt::format("{}, but that cluster has {}", running.Describe(),
                                    etcd::Describe(etcd::WriteCount{theirs, theirs}));
  if (intent.backup_revision != 0) {
    message += fmt::format(", and the backup has {}", parting.first.total_writes);
  }
  const std::string stop = "stop etcd on " + NamesOf(running.serving());
  Steps steps = {{.sentence = stop, .action = Action::kStop}, OwnCommand(s, Action::kRestore)};
  if (theirs > 0) {
    steps.insert(steps.begin(),
                 Heading(fmt::format("do you want the backup instead, which loses {} of that "
                                     "cluster, and any later ones? If so",
                                     etcd::Describe(etcd::WriteCount{0, theirs}))));
  }
  return Overridable(WithSteps(
      Fail(ErrorKind::kRefused, kMembersAnswer, message,
           fmt::format("keep that cluster only if it has the data that you want; otherwise {}",
                       stop)),
      std::move(steps)));
}

Status CheckRunningMembers(const Situation& s, const RunningMembers& running,
                           const ApplyIntent& intent) {
  const std::string diagnose = fmt::format("run `{}`", OwnCommand(s, Action::kDiagnose).command);
  // No option overrides this: the member would leave a cluster that can compact by itself.
  if (intent.compacts && running.serve()) {
    return Fail(ErrorKind::kRefused, kMembersAnswer,
                "cannot compact this member offline: its cluster has a leader, so it must be "
                "compacted online",
                diagnose + " to see the commands");
  }
  const std::string reason = running.Describe();
  if (reason.empty() || intent.accepted.contains(kMembersAnswer) ||
      intent.ignores_running_members) {
    return {};
  }
  RETURN_IF_ERROR(CheckClusterAgainstBackup(s, running, intent));
  // A restored cluster has a new ID, so members without a leader never hear of it.
  if (intent.restores_backup && !running.serve()) return {};
  const bool is_alone = s.data.has_current_members && s.voters == 1 && !s.data.is_removed;
  if (is_alone && !intent.writes) return {};

  auto refusal = Fail(ErrorKind::kRefused, kMembersAnswer, reason,
                      diagnose + " to find the cause and the fix");
  if (intent.restores_backup) {
    refusal.error().hint += fmt::format(
        ". `etcd-rescue check --from BACKUP` on {} shows whether that cluster has lost data",
        NameOf(running.serving().front()));
  }
  // Without data, an override could only start an empty second cluster.
  if (!s.has_data() && !intent.restores_backup) return refusal;
  refusal.error().hint +=
      Offer("[. To {}, add <--accept> {}]",
            intent.restores_backup ? "found a second cluster anyway"
                                   : "discard the writes that only those members have",
            kMembersAnswer);
  return Overridable(std::move(refusal));
}

std::string DescribeUnknown(const Members& members, const std::set<std::string>& reasons) {
  return fmt::format("{} {} not checked and may still be running: {}", NamesOf(members),
                     Plural(members.size(), "was", "were"), fmt::join(reasons, "; "));
}

// A failing DNS server cuts off members that are all running, which looks like quorum loss.
Status CheckNameService(const Situation& s, const ApplyIntent& intent) {
  if (!s.is_dns_down || s.not_asked.empty() || !intent.is_unattended || !intent.writes ||
      intent.ignores_running_members || intent.accepted.contains(kDnsFailure)) {
    return {};
  }
  return Overridable(Fail(
      ErrorKind::kRefused, kDnsFailure, DescribeUnknown(s.not_asked, {"the DNS server fails"}),
      Offer("repair DNS, or add all members to /etc/hosts[. If the other members really are lost, "
            "add <--accept> {}]",
            kDnsFailure)));
}

// Returns the members of this data's cluster that now serve another one under the same name.
Members FindMovedMembers(const Situation& s) {
  return Having(s, [&](const MemberState& other) {
    const raftlog::Member* const entry = FindByAddress(other.members, other.member);
    return other.reach == Reach::kHasLeader && other.member.id != 0 &&
           compat::Contains(s.foreign, other.member) && entry != nullptr &&
           entry->name == other.member.name;
  });
}

ApplyPermit DescribeDoubts(const Situation& s, const RunningMembers& running, bool is_restore) {
  ApplyPermit permit;
  permit.not_responding = Joined({s.stopped, s.unreachable});
  permit.question = AskWhetherOff(Joined({s.unreachable, s.not_asked}));
  permit.condition = MustStayOff(Joined({s.unreachable, s.not_asked}));
  if (const Members moved = FindMovedMembers(s); !moved.empty()) {
    permit.caution = fmt::format(
        "{} {} another cluster, perhaps after a restore, and this data would become a second "
        "cluster; unless `compare` chose this member, run diagnose first",
        NamesOf(moved), Plural(moved.size(), "serves", "serve"));
  } else if (!s.stopped.empty()) {
    permit.caution =
        fmt::format("the {} of {} {} up{}", Plural(s.stopped.size(), "machine", "machines"),
                    NamesOf(s.stopped), Plural(s.stopped.size(), "is", "are"),
                    is_restore ? ", and may have newer data than the backup"
                               : "; unless `compare` chose this member, run diagnose first");
  }
  permit.warning = running.Describe();
  permit.is_member_running = !permit.warning.empty();
  permit.were_all_asked = s.not_asked.empty();
  if (permit.is_member_running) return permit;
  if (!s.knows_members()) {
    permit.question = "is this the only member, or are all others lost or empty?";
    permit.condition = "All other members must be lost or empty.";
    return permit;
  }
  Members unknown;
  std::set<std::string> reasons;
  for (const MemberState& other : s.others) {
    if (!Runs(other).is_unknown()) continue;
    unknown.push_back(other.member);
    reasons.insert(other.reason);
  }
  if (!unknown.empty()) permit.warning = DescribeUnknown(unknown, reasons);
  return permit;
}

// Returns what the result lacks of each other copy, or refuses to pass over a better one.
Result<std::vector<std::string>> CheckOtherCopies(const Situation& s, const ApplyIntent& intent) {
  std::vector<std::string> lines;
  const etcd::Copy kept = intent.restores_backup ? BackupOf(intent) : OwnCopy(s);
  if (intent.restores_backup && kept.revision == 0) return lines;
  for (const OtherCopy& copy : s.copies) {
    if (copy.is_given_up) continue;
    const etcd::Parting parting = etcd::FindParting(copy.data, kept);
    const etcd::LossVerdict verdict =
        etcd::JudgeLoss(parting, {.was_set_aside = !copy.is_other_member});
    if (parting.first.is_contained() && !verdict.undoes_restore) continue;
    const bool is_unknown = !copy.data.unreadable.empty();
    std::string line =
        is_unknown ? fmt::format("{} may have newer data, and cannot be read: {}", copy.data.label,
                                 copy.data.unreadable)
                   : etcd::DescribeBothChoices(parting.Reversed(), kept.label, copy.data.label);
    const bool is_replaced =
        parting.second.is_restore ||
        (!intent.restores_backup && !copy.is_other_member && IsReplacedByRestore(s, copy));
    const bool has_more = verdict.undoes_restore || (!is_replaced && etcd::NeedsConsent(verdict));
    const bool is_better = is_unknown || (has_more && !copy.data.is_beyond_repair);
    const bool is_alone = s.data.has_current_members && s.voters == 1 && !s.data.is_removed;
    if (is_better && s.has_data() && !intent.restores_backup && !intent.accepts_loss &&
        (intent.writes || !is_alone)) {
      Step diagnose = OwnCommand(s, Action::kDiagnose);
      if (copy.is_other_member && !s.is_copy) diagnose.command = RescueCommand("diagnose");
      return WithRetry(WithSteps(Fail(ErrorKind::kRefused, "better-copy", line,
                                      Offer("{}run `{}` to recover the better copy[. To keep this "
                                            "data anyway, add <--accept-loss>]",
                                            s.is_copy ? "on a Linux machine with a shell, " : "",
                                            diagnose.command)),
                                 {diagnose}),
                       {{"--accept-loss"}});
    }
    lines.push_back(std::move(line));
  }
  return lines;
}

}  // namespace

Result<ApplyPermit> MayApply(const Observations& observations, const ApplyIntent& intent) {
  const Situation s(observations);
  RETURN_IF_ERROR(CheckPeerCertificates(s, intent));
  for (const Error& refusal : s.access.refusals) {
    if (!intent.accepted.contains(refusal.code)) return Fail(refusal);
  }
  if (!intent.ignores_running_members) RETURN_IF_ERROR(CheckNotConnected(s));
  const RunningMembers running(observations, s);
  RETURN_IF_ERROR(CheckRunningMembers(s, running, intent));
  RETURN_IF_ERROR(CheckNameService(s, intent));
  ApplyPermit permit = DescribeDoubts(s, running, intent.restores_backup);
  ASSIGN_OR_RETURN(permit.left_behind, CheckOtherCopies(s, intent));
  return permit;
}

ApplyPermit PermitForMembersOfBackup(const std::vector<raftlog::Member>& members) {
  return {.warning = DescribeUnknown(
              members, {"etcd-rescue never contacts member addresses found in a backup"}),
          .were_all_asked = false,
          .question = AskWhetherOff(members),
          .condition = MustStayOff(members)};
}

}  // namespace rescue::causes
