#include "rescue/advice/causes/cures.h"

#include <cctype>

#include "rescue/advice/causes/may_apply.h"
#include "rescue/advice/causes/rejoin_facts.h"
#include "rescue/common/base/step_list.h"

namespace rescue::causes {
namespace {

// A member that was added and never started has no disk to look at.
Members WithDisks(Members members) {
  std::erase_if(members, [](const raftlog::Member& member) { return member.name.empty(); });
  return members;
}

StepCommand IntoReport(StepCommand diagnose, std::string file) {
  diagnose.options.push_back({"--json"});
  diagnose.output = std::move(file);
  return diagnose;
}

// A diagnosis has read no backup, so a repair counts unless it is known to fail.
bool MayBeRepaired(const Situation& s) {
  return s.has_data() && !s.data.repair.is_possible.is_no();
}

// Returns an intact database that this member's WAL continues, unless the repair loses nothing.
const OtherCopy* FindBetterBase(const Situation& s) {
  return MayBeRepaired(s) && s.data.repair.loss.empty() ? nullptr : FindBaseCopy(s);
}

// Replaces the cure by the way past a refusal.
Cause WithRefusal(Cause cause, const Error& refusal) {
  cause.note = Say(refusal.message);
  cause.steps = refusal.steps;
  // The hint of a refusal that can be overridden offers the override, which is never the next step.
  if (cause.steps.empty()) {
    cause.steps = refusal.retry.empty() ? Say(refusal.hint) : std::exchange(cause.note, {});
  }
  return cause;
}

// Nobody else is known to be running, but some members could not be asked at all.
Cause WithInquiry(const Situation& s, Cause cause, std::string question) {
  cause.question = std::move(question);
  if (s.is_dns_down) {
    cause.if_yes = {OwnCommand(s, Action::kPlan, s.data.repair.options)};
    if (!MayBeRepaired(s)) cause.if_yes.front().command.options.push_back({"--from", "BACKUP"});
    cause.steps = {OwnCommand(s, Action::kDiagnose)};
    cause.steps.front().sentence = "repair DNS, or add all members to /etc/hosts; then check again";
    return cause;
  }
  cause.if_yes = ApplySteps(s);
  if (s.not_asked.empty()) {
    cause.steps = DiagnoseAt(StepPlace::Other("on another member, if there is one"));
    if (s.is_copy || !s.commands.access.empty()) return cause;
    // The others would only send the operator back here. A distribution finds its cluster itself.
    const bool has_nothing_to_recover = !s.has_data() || s.data.repair.is_possible.is_no();
    if (has_nothing_to_recover &&
        compat::Contains(s.commands.rejoin, Action::kReplaceMember, &Step::action)) {
      cause.note = Prefixed("only if diagnose says that another member works, ", s.commands.rejoin);
      return cause;
    }
    if (!s.configuration.name.empty() && s.has_data()) return cause;
    Step ask = OwnCommand(s, Action::kDiagnose);
    ask.sentence = "only if diagnose says that another member works, add its client URL";
    ask.command.options.push_back({"--endpoints=", "URL"});
    cause.note.insert(cause.note.begin(), std::move(ask));
    return cause;
  }
  const raftlog::Member& other = s.not_asked.front();
  Steps rejoin = RejoinSteps(s.commands.rejoin, &other);
  if (s.is_copy || s.responds() || ClientUrlOf(other).empty() ||
      !compat::Contains(rejoin, Action::kRejoin, &Step::action)) {
    cause.steps = DiagnoseOn(other);
    if (!s.responds()) OfferReplacement(s, "replace this member", cause);
    return cause;
  }
  // From a pod of its own, this is the command that can reach the others.
  rejoin.back().command.options.push_back({"--dry-run"});
  cause.steps = {{.sentence = "find out whether the others have a leader",
                  .command = rejoin.back().command,
                  .action = Action::kLook}};
  return cause;
}

Cause WithApply(const Situation& s, Cause cause) {
  const OtherCopy* const base = FindBetterBase(s);
  const bool restores = base != nullptr || !MayBeRepaired(s);
  const auto permit =
      MayApply(s, {.restores_backup = restores, .compacts = s.data.alarms.no_space});
  if (!permit) return WithRefusal(std::move(cause), permit.error());
  if (base != nullptr) {
    cause.note = Say(fmt::format("this WAL continues the intact database in {}", base->data.label));
  } else if (restores && s.has_data()) {
    cause.note = Say("this data cannot be repaired: restore a backup, or recover another member");
  }
  if (!WithDisks(s.not_asked).empty() || !s.knows_members()) {
    return WithInquiry(s, std::move(cause), permit->question);
  }
  cause.cure = Cure::kApply;
  cause.question = permit->question;
  cause.steps = ApplySteps(s);
  const Members lost = WithDisks(s.unreachable);
  if (lost.empty()) return cause;
  if (cause.note.empty()) {
    cause.note =
        Say(fmt::format("if {} can be started, do that instead; if {} running, check the network",
                        NamesOf(lost), Plural(lost.size(), "it is", "they are")));
  } else if (restores) {
    cause.note.front().sentence += fmt::format("; if {} {} running, check the network",
                                               NamesOf(lost), Plural(lost.size(), "is", "are"));
  }
  return cause;
}

// Whether the members that disagree with the leader's hash are as many as those that have it.
bool IsLeaderDisputed(const Situation& s) {
  const auto compare = [&](const raftlog::Member& member) {
    return HaveSameData(*s.home, s.StateOf(member));
  };
  const auto different = std::ranges::count_if(s.leading, &Fact::is_no, compare);
  return different > 0 && different >= std::ranges::count_if(s.leading, &Fact::is_yes, compare);
}

// No member can join until the others are listed at URLs that lead to them.
Steps CorrectLoopbackUrl(const Situation& s, Cause& cause) {
  const raftlog::Member* const listed = FindByAddress(s.home->members, s.home->member);
  if (!s.home->is_listed_at_loopback || listed == nullptr) return {};
  const std::string name = NameOf(*listed);
  cause.cure = Cure::kManual;
  cause.details.push_back(fmt::format(
      "the member list has {} at localhost, as after a restore, so no member can join", name));
  Steps steps = DiagnoseOn(*listed);
  steps.front().sentence = fmt::format("first correct the peer URL of {}, as diagnose shows", name);
  return steps;
}

// rejoin needs a peer URL for a member that neither its data, its node nor its cluster describes.
void AddOwnIdentity(const Situation& s, Cause& cause) {
  const auto rejoin = std::ranges::find(cause.steps, Action::kRejoin, &Step::action);
  if (rejoin == cause.steps.end()) return;
  const raftlog::Member& self = s.self.member;
  std::vector<CommandOption>& options = rejoin->command.options;
  if (self.peer_urls.empty()) {
    cause.cure = Cure::kManual;
    rejoin->sentence = "nothing here tells which member this is, so add etcd's own values";
    if (self.name.empty()) options.push_back({"--name=", "NAME"});
    options.push_back({"--peer-url=", "URL"});
  } else if (!s.has_data() && s.configuration.name.empty() && s.site.advertised_peer_urls.empty() &&
             !s.IsListedBy(*s.home)) {
    for (const std::string& url : self.peer_urls) {
      options.push_back({"--peer-url=", url});
    }
  }
}

}  // namespace

std::string TargetArguments(const Commands& commands) {
  if (commands.target_options.empty()) return commands.target;
  return fmt::format("{} {}", commands.target, FormatOptions(commands.target_options));
}

Step OwnCommand(const Situation& s, Action action, std::span<const CommandOption> options) {
  const bool restores = action == Action::kRestore;
  StepCommand command = RescueCommand(Name(restores ? Action::kApply : action), s.commands.target,
                                      s.commands.target_options);
  const auto more = std::back_inserter(command.options);
  if (action == Action::kDiagnose) std::ranges::copy(s.commands.access, more);
  std::ranges::copy(options, more);
  if (restores) command.options.push_back({"--from", "BACKUP"});
  return {.command = std::move(command), .action = action};
}

std::string_view VerbOf(Admin task, bool has_etcdctl) {
  return has_etcdctl
             ? WordFor(task, {"member remove", "endpoint health", "endpoint health --cluster",
                              "endpoint hashkv", "alarm disarm"})
             : WordFor(task, {"remove-member", "status", "members", "status", "alarm disarm"});
}

std::string AdminCommand(const Situation& s, Admin task) {
  return fmt::format("{} {}", s.commands.etcdctl, VerbOf(task, s.commands.has_etcdctl));
}

Steps WithEtcdctl(const Situation& s, Step step) {
  if (s.commands.get_etcdctl.empty()) return {std::move(step)};
  if (step.place == StepPlace()) step.place = StepPlace::Here();
  Steps steps;
  if (!step.sentence.empty()) steps.push_back(Heading(std::exchange(step.sentence, "")));
  Append(steps, WithPlaces(s.commands.get_etcdctl, step.place, {}));
  steps.push_back(std::move(step));
  return steps;
}

Steps Promotion(const Situation& s, const raftlog::Member& learner, const std::string& etcdctl) {
  return WithEtcdctl(s, {.command = fmt::format("{} member promote {}", etcdctl,
                                                raftlog::FormatMemberId(learner.id))});
}

// Names come from disk, so they may be equal, or look like a path or an option.
std::string ReportFileOf(std::string name, std::vector<std::string>& taken) {
  const auto is_odd = [](unsigned char c) { return std::isalnum(c) == 0 && c != '-'; };
  std::ranges::replace_if(name, is_odd, '_');
  name.erase(0, name.find_first_not_of('-'));
  if (name.empty() || compat::Contains(taken, name + ".json")) {
    name += std::to_string(taken.size() + 1);
  }
  return taken.emplace_back(name + ".json");
}

std::string SnapshotFileOf(std::string name) {
  std::vector<std::string> taken;
  std::string file = ReportFileOf(std::move(name), taken);
  return file.replace(file.rfind('.'), std::string::npos, ".db");
}

Steps NoteBeforeStart(const etcd::OwnPart& part, const std::string& name, const std::string& target,
                      const StepPlace& place) {
  const std::string file = SnapshotFileOf(name);
  return {Heading(etcd::DescribeMaybeDeleted(part, name, "the cluster") +
                  ". If you need any, save them before the start, and fetch them after it"),
          {.command = RescueCommand("snapshot save", target, {{"--out", file}}), .place = place},
          {.command = RescueCommand("deleted", "", {{"--from", file}}), .place = place}};
}

std::string InConfiguration(const Situation& s, std::string_view suffix) {
  std::vector<std::string> places;
  for (const auto& [setting, place] : s.configuration.places) {
    if (!suffix.empty() && setting.ends_with(suffix) && !compat::Contains(places, place))
      places.push_back(place);
  }
  const std::string text = places.empty() ? s.configuration.file : JoinWithAnd(places);
  if (text.empty()) return "in etcd's configuration";
  const bool needs_reload = text.contains("/systemd/") && !s.is_copy;
  return "in " + Printable(text, 400) + (needs_reload ? ", and run `systemctl daemon-reload`" : "");
}

Steps DiagnoseOn(const raftlog::Member& member) {
  return DiagnoseAt(StepPlace::On(NameOf(member)));
}

Steps DiagnoseAt(const StepPlace& place) {
  return {{.command = RescueCommand("diagnose"), .place = place, .action = Action::kDiagnose}};
}

Step ReadSupervisorLog(const Situation& s) {
  const bool has_command = !s.log.supervisor_command.empty();
  return {.sentence = fmt::format("find the reason in the log of {}",
                                  s.configuration.is_pod ? "kubelet" : "etcd's supervisor"),
          .command = s.log.supervisor_command,
          .action = Action::kLook,
          .is_one_line = has_command};
}

Step ReadKernelLogStep() {
  return {
      .sentence = "the kernel's log could not be read from here, so read it as root on the host",
      .command = "dmesg | grep -i -e etcd -e limit -e denied -e error | tail",
      .action = Action::kLook};
}

Members FindUnprovenPartners(const Situation& s) {
  if (!s.has_data() || (s.data.summary.revision <= 1 && s.data.summary.unapplied_writes == 0))
    return {};
  const auto has_same_history = [&](const raftlog::Member& member) {
    const MemberState& other = s.StateOf(member);
    if (other.reach == Reach::kHasLeader) return s.WeighAgainst(other).parting.is_one_history();
    // The hash of a backup matches the old data too. But etcdutl leaves out the client URLs, and
    // the members publish them again only once they have a leader.
    const auto is_published = [](const raftlog::Member& it) { return !it.client_urls.empty(); };
    const bool is_new_there =
        !other.members.empty() && std::ranges::none_of(other.members, is_published);
    const bool is_new_here =
        s.data.summary.origin == etcd::LogOrigin::kRestore && s.data.summary.last_term <= 1;
    return HaveSameData(s.self, other).is_yes() && is_new_here == is_new_there;
  };
  Members partners = s.leading.empty() ? s.waiting : s.leading;
  std::erase_if(partners, [](const raftlog::Member& member) { return member.id == 0; });
  return std::ranges::any_of(partners, has_same_history) ? Members() : partners;
}

Steps IfAlreadyCorrected(const Situation& s) {
  if (s.process.is_running || s.WouldStartEmpty() || !FindUnprovenPartners(s).empty()) return {};
  return Prefixed("if that is already corrected, ", s.commands.start);
}

Step SaveReportOn(const raftlog::Member& member, std::vector<std::string>& files) {
  return {.command = IntoReport(RescueCommand("diagnose"), ReportFileOf(NameOf(member), files)),
          .place = StepPlace::On(NameOf(member)),
          .action = Action::kLook};
}

std::string AskWhetherOff(const Members& members) {
  const Members named = WithDisks(members);
  if (named.empty()) return {};
  return fmt::format("{} {} switched off, or lost for good?", Plural(named.size(), "is", "are"),
                     NamesOf(named));
}

Members OnRunningMachines(const Situation& s) {
  Members stopped = WithDisks(s.stopped);
  std::erase_if(stopped, [](const raftlog::Member& member) { return member.is_learner; });
  return Joined({s.leading, s.split, s.foreign, s.waiting, s.silent, stopped});
}

Steps ConfirmedStop(const Situation& s) {
  Steps steps = s.commands.stop;
  Append(steps, s.commands.confirm_stop);
  return steps;
}

Steps ApplySteps(const Situation& s) {
  if (!s.has_data() && s.MayUseOtherDirectory()) return {};
  const Repair& repair = s.data.repair;
  const OtherCopy* const base = FindBetterBase(s);
  const bool restores = base != nullptr || !MayBeRepaired(s);
  // apply takes over only from an etcd that waits for lost members, or that keeps crashing.
  const bool stays = s.responds() || (s.process.is_running && s.self.reach == Reach::kNoAnswer);
  // It also refuses beside a connection to a member, which can outlast that member's machine.
  const bool has_dead_connection =
      s.process.is_connected.is_yes() && Joined({s.leading, s.split, s.foreign, s.waiting}).empty();
  const bool must_stop =
      stays && (restores || repair.needs_stopped_etcd || s.voters == 1 || has_dead_connection);
  Steps steps = must_stop ? s.commands.stop : Steps();
  if (base != nullptr) {
    const CommandOption from[] = {{"--from", base->path + "/snap/db"}};
    steps.push_back(OwnCommand(s, Action::kApply, from));
    return steps;
  }
  steps.push_back(restores ? OwnCommand(s, Action::kRestore)
                           : OwnCommand(s, Action::kApply, repair.options));
  return steps;
}

Steps RenewCertificates(const Situation& s) {
  if (compat::Contains(s.certificates, true, &CertificateProblem::is_early))
    return s.commands.renew;
  Steps steps = {Heading("renew the certificates")};
  Append(steps, s.commands.renew);
  return steps;
}

Steps RejoinSteps(Steps rejoin, const raftlog::Member* cluster) {
  const std::string url = cluster == nullptr ? "" : ClientUrlOf(*cluster);
  for (Step& step : rejoin) {
    const bool has_endpoints = std::ranges::any_of(
        step.command.options,
        [](const CommandOption& option) { return option.name.starts_with("--endpoints"); });
    if (step.action == Action::kRejoin && !url.empty() && !has_endpoints) {
      step.command.options.push_back({"--endpoints=", url});
    }
  }
  return rejoin;
}

void AddBalance(const Situation& s, const MemberState& other, Cause& cause) {
  const Balance& balance = s.WeighAgainst(other);
  if (!balance.text.empty()) cause.details.push_back(balance.text);
  if (other.member.id == 0 && balance.lineage.has_lost_data() && !balance.has_more.is_yes()) {
    cause.details.push_back(etcd::Describe(balance.lineage, s.name));
  }
}

Steps ComparisonSteps(const Members& others, const std::string& name, StepCommand diagnose) {
  Steps steps;
  std::vector<std::string> files;
  for (const raftlog::Member& member : raftlog::SortedByName(others)) {
    steps.push_back(SaveReportOn(member, files));
  }
  steps.push_back({.command = IntoReport(std::move(diagnose), ReportFileOf(name, files)),
                   .place = StepPlace::Here(),
                   .action = Action::kLook});
  steps.push_back({.sentence = "copy the files to this machine, then compare them",
                   .command = RescueCommand("compare", fmt::format("{}", fmt::join(files, " "))),
                   .place = StepPlace::Here(),
                   .action = Action::kCompare});
  return steps;
}

Cause WithComparison(const Situation& s, Cause cause) {
  const Members up = OnRunningMachines(s);
  const Members lost = WithDisks(s.unreachable);
  cause.cure = Cure::kManual;
  cause.note.clear();
  // Only the plan of compare, which states its loss, may stop a member that serves.
  if (!s.serves && !compat::Contains(s.others, Reach::kHasLeader, &MemberState::reach)) {
    cause.note = Say(fmt::format(
        "if {} {} lost for good, stop etcd on {} and recover the best copy",
        lost.empty() ? "quorum" : NamesOf(lost), lost.size() > 1 ? "are" : "is", NamesOf(up)));
  } else if (s.home != nullptr && s.WeighAgainst(*s.home).has_more.is_yes() &&
             s.WeighAgainst(*s.home).has_fewer.is_yes()) {
    cause.note = Say("only one history can be kept, so you have to choose");
  }
  cause.steps = ComparisonSteps(Joined({up, WithDisks(s.not_asked)}), s.name,
                                OwnCommand(s, Action::kDiagnose).command);
  return cause;
}

Cause WithRecovery(const Situation& s, Cause cause) {
  if (!s.silent.empty()) {
    cause.note = Say(fmt::format(
        "a hung member may have newer data; restart etcd on {}, or power {} off if {} lost",
        NamesOf(s.silent), Plural(s.silent.size(), "it", "them"),
        Plural(s.silent.size(), "it is", "they are")));
    cause.steps = DiagnoseOn(s.silent.front());
    return cause;
  }
  return OnRunningMachines(s).empty() ? WithApply(s, std::move(cause))
                                      : WithComparison(s, std::move(cause));
}

Cause WithRejoin(const Situation& s, Cause cause) {
  const bool is_foreign = compat::Contains(s.foreign, s.home->member);
  const Balance& balance = s.WeighAgainst(*s.home);
  const bool has_more = balance.has_more.is_yes();
  const bool rejoins = compat::Contains(s.commands.rejoin, Action::kRejoin, &Step::action);
  const etcd::OwnPart& own = balance.parting.first;
  if (etcd::JudgeLoss(balance.parting).maybe_deleted > 0 && !has_more) {
    cause.details.push_back(etcd::DescribeMaybeDeleted(own, s.name, "the cluster"));
  } else if (has_more || (own.keys && !own.is_contained()) || is_foreign ||
             compat::Contains(s.split, s.home->member)) {
    AddBalance(s, *s.home, cause);
  }
  if (s.has_data() && !s.is_empty() && !s.data.corruption.any() && !own.keys &&
      !balance.parting.is_one_history() &&
      std::ranges::any_of(s.others, &MemberState::are_keys_hidden)) {
    cause.details.push_back(fmt::format(
        "its keys were not compared with the cluster's, which takes a login or a client "
        "certificate; {}`compare` needs neither",
        rejoins ? "rejoin compares them first, and " : ""));
  }
  // Data that cannot be repaired is no alternative to a cluster that was restored from a backup.
  if (has_more && !(is_foreign && s.data.repair.is_possible.is_no())) {
    return WithComparison(s, std::move(cause));
  }
  if (const Status allowed = MayRejoin(FactsForRejoin(s)); !allowed) {
    // The others have quorum only together with this member, and no further voter can be started.
    const bool is_needed = allowed.error().code == "no-quorum" && s.serves &&
                           compat::Contains(s.leading, s.home->member) &&
                           Joined({s.waiting, s.silent, WithDisks(s.stopped)}).empty();
    if (!is_needed) return WithRefusal(std::move(cause), allowed.error());
    cause.details.push_back(allowed.error().message);
    return WithRecovery(s, std::move(cause));
  }
  // Unlike rejoin, a distribution would copy the leader's data without checking it.
  if (!rejoins && IsLeaderDisputed(s)) {
    cause.details.emplace_back(
        "the others have different data, so a new member may copy a corrupt one");
    return WithComparison(s, std::move(cause));
  }
  // By itself, rejoin looks at the members that the data and the configuration list.
  const bool is_unambiguous =
      s.split.empty() && (s.foreign.empty() || s.leading.empty()) &&
      (s.home->member.id != 0 ||
       (!s.has_data() && !s.configuration.name.empty() && !s.configuration.lists_only_itself));
  const raftlog::Member* const listed = FindByAddress(s.home->members, s.home->member);
  cause.cure = Cure::kRejoin;
  const bool finds_cluster = is_unambiguous || !s.commands.access.empty();
  cause.steps = CorrectLoopbackUrl(s, cause);
  if (!cause.steps.empty()) return cause;
  cause.steps = GetPastHiddenAlarm(FactsForRejoin(s));
  Append(cause.steps, RejoinSteps(s.commands.rejoin, finds_cluster ? nullptr : listed));
  AddOwnIdentity(s, cause);
  return cause;
}

void OfferReplacement(const Situation& s, std::string condition, Cause& cause) {
  Steps steps;
  if (s.home != nullptr) {
    const Cause replaced = WithRejoin(s, {});
    if (replaced.cure == Cure::kRejoin) steps = replaced.steps;
  } else if (!s.not_asked.empty() && !s.is_copy) {
    condition += " (only if the others serve)";
    steps = RejoinSteps(s.commands.rejoin, &s.not_asked.front());
  }
  if (!compat::Contains(steps, Action::kRejoin, &Step::action)) return;
  cause.note.push_back(Heading(std::move(condition)));
  Append(cause.note, steps);
}

Cause WithRepair(const Situation& s, Cause cause) {
  return s.home != nullptr ? WithRejoin(s, std::move(cause)) : WithRecovery(s, std::move(cause));
}

}  // namespace rescue::causes
