#include "rescue/repair/report/way_back.h"

#include "rescue/advice/procedures/etcdctl_steps.h"
#include "rescue/advice/procedures/local_steps.h"
#include "rescue/advice/procedures/replace_member.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/common/base/step_list.h"
#include "rescue/etcd/plan/json.h"
#include "rescue/repair/report/diagnosis_text.h"
#include "rescue/repair/report/steps_text.h"

namespace rescue::report {
namespace {

using causes::Reach;
using raftlog::Member;

bool IsSilent(const MemberNow& each) {
  return !each.here && each.reach != Reach::kNotProbed && each.reach < Reach::kAlive;
}
bool Hangs(const MemberNow& each) { return !each.here && each.reach == Reach::kNoAnswer; }
bool Serves(const MemberNow& each) { return each.reach == Reach::kHasLeader; }

Steps JoinOne(std::string heading, const WayBack& way, const Member& survivor,
              const Member& member) {
  std::vector<Member> all = way.missing;
  for (const MemberNow& each : way.members) all.push_back(each.member);
  node::Node host = way.host;
  host.replicas = procedures::CountReplicas(all);
  // Steps that start all pods at once must first delete the old data of all missing members.
  std::vector<Member> joining;
  if (node::UsesWord(host.kind->procedures.others, "lost_pods")) joining = way.missing;
  if (!compat::Contains(joining, member)) joining.push_back(member);
  Steps steps = {Heading(std::move(heading))};
  Append(steps, procedures::JoinSteps(host, survivor, joining, /*is_detailed=*/true));
  if (compat::Contains(steps, Action::kReplaceMember, &Step::action)) {
    Append(steps, procedures::UntriedNote(host));
  }
  return steps;
}

// A member was added and has not started, perhaps because of a typo in its address.
Steps FinishJoin(const WayBack& way, const Member& survivor, const MemberNow& added) {
  const std::string name = causes::NameOf(added.member);
  // Without quorum, etcd can neither remove that member nor let it join again.
  if (!way.diagnosis.serves) {
    return {{.sentence = fmt::format(
                 "start the newly added voting member {}; if that member cannot be started", name),
             .command = way.plan,
             .action = Action::kPlan}};
  }
  Member member = added.member;
  if (member.name.empty()) member.name = added.stands_for;
  const std::string host = Printable(procedures::HostOf(member), 253);
  Steps steps = JoinOne("the member at " + host + " has not started", way, survivor, member);
  // The heading and rejoin are enough: the steps for a new machine would add the member again.
  if (!procedures::RejoinCommands(way.host, survivor, {member}).empty()) {
    steps.resize(2);
    if (member.name.empty()) steps.back().place = StepPlace::On(host);
  }
  if (!added.member.name.empty() || !way.host.kind->procedures.compacts) return steps;
  Append(steps, procedures::GetEtcdctlStep(way.host, survivor));
  steps.push_back({.sentence = "if the member cannot be started at that address",
                   .command = fmt::format("{} member remove {}", way.etcdctl,
                                          raftlog::FormatMemberId(added.member.id)),
                   .place = StepPlace::Here(),
                   .action = Action::kRemoveMember,
                   .members = {name}});
  return steps;
}

// Whether the diagnosis has to be acted on before members can come back.
bool IsInTrouble(const WayBack& way) {
  return !way.diagnosis.serves || way.diagnosis.first().severity < causes::Severity::kWarning;
}

// A member that was added and has not started is a stage of the way back, with steps of its own.
const MemberNow* FindJoining(const WayBack& way) {
  if (IsInTrouble(way) && way.diagnosis.first().code != "member-never-started") return nullptr;
  const auto joining = std::ranges::find(way.members, false, &MemberNow::started);
  return joining == way.members.end() ? nullptr : &*joining;
}

// A member whose container exists can come back at once, so it goes first.
const Member& FirstToBringBack(const WayBack& way) {
  const auto ready = std::ranges::find_if(way.missing, [&](const Member& member) {
    const auto* const local = procedures::FindLocalMember(way.local, causes::NameOf(member));
    return local == nullptr || !local->lacks_container();
  });
  return ready != way.missing.end() ? *ready : way.missing.front();
}

Steps FindNextStep(const WayBack& way) {
  const auto here = std::ranges::find_if(way.members, &MemberNow::here);
  const Member survivor = here == way.members.end() ? Member() : here->member;
  if (FollowsDiagnosis(way)) return way.diagnosis.first().steps;
  if (way.diagnosis.serves && !way.api_server.empty()) return way.api_server;
  if (const MemberNow* const joining = FindJoining(way)) return FinishJoin(way, survivor, *joining);
  const auto learner = std::ranges::find_if(way.members, &Member::is_learner, &MemberNow::member);
  if (learner != way.members.end()) {
    const std::string name = causes::NameOf(learner->member);
    if (!procedures::Rejoins(way.host)) {
      return {
          {.sentence = fmt::format(
               "wait until {} has caught up; it is then promoted to a voting member automatically",
               name),
           .action = Action::kWait}};
    }
    Steps steps = procedures::GetEtcdctlStep(way.host, survivor);
    steps.push_back({.sentence = fmt::format("promote {} to a voting member", name),
                     .command = fmt::format("{} member promote {}", way.etcdctl,
                                            raftlog::FormatMemberId(learner->member.id)),
                     .place = StepPlace::Here()});
    return steps;
  }
  if (way.missing.empty()) return {};
  const Member& first = FirstToBringBack(way);
  // Whose a backup was, nobody may know.
  const bool perhaps = first.peer_urls.empty() && way.members.size() == 1;
  return JoinOne(fmt::format("bring {} back{}", causes::NameOf(first),
                             perhaps ? ", if the cluster had other members" : ""),
                 way, survivor, first);
}

}  // namespace

bool FollowsDiagnosis(const WayBack& way) {
  return IsInTrouble(way) && FindJoining(way) == nullptr;
}

Steps NextStep(const WayBack& way) {
  return procedures::ForThisMachine(FindNextStep(way), way.local);
}

std::vector<AnswerLine> Answer(const WayBack& way) {
  std::map<bool, std::vector<std::string>> names;  // by whether it is a learner
  const auto name_of = [](const MemberNow& each) { return each.member.name; };
  for (const MemberNow& each : raftlog::SortedByName(way.members, name_of)) {
    names[each.member.is_learner].push_back(causes::NameOf(each.member) +
                                            (each.here                    ? " (here)"
                                             : each.other_cluster         ? " (another cluster)"
                                             : Hangs(each)                ? " (hangs)"
                                             : way.runs && IsSilent(each) ? " (not responding)"
                                             : !way.runs && Serves(each)  ? " (serving)"
                                                                          : ""));
  }
  const std::size_t voters = names[false].size();
  const std::size_t all = way.members.size() + way.missing.size();
  const Steps step = NextStep(way);
  const causes::Cause& cause = way.diagnosis.first();
  const bool follows_diagnosis = FollowsDiagnosis(way);
  std::vector<AnswerLine> lines;
  if (follows_diagnosis || !way.diagnosis.serves) {
    lines = CauseLines(way.diagnosis);
  } else {
    lines.push_back({"", step.empty()
                             ? fmt::format("The cluster has {}: nothing is left to do.",
                                           Plural(voters, "# voting member", "# voting members"))
                             : fmt::format("The cluster has {} of {}.", voters,
                                           Plural(all, "# voting member", "# voting members"))});
    if (!way.diagnosis.is_healthy()) lines.push_back({"warning", cause.summary});
  }
  const auto say = [&](std::string label, const std::vector<std::string>& texts) {
    if (!texts.empty())
      lines.push_back({std::move(label), fmt::format("{}", fmt::join(texts, ", "))});
  };
  say("voters", names[false]);
  say("learners", names[true]);
  std::vector<std::string> missing;
  missing.reserve(way.missing.size());
  for (const Member& member : way.missing) {
    missing.push_back(member.peer_urls.empty() ? "an unknown member" : causes::NameOf(member));
  }
  say("missing", missing);
  if (follows_diagnosis) {
    SayCure(cause, lines);
  } else if (!step.empty()) {
    SaySteps("next", step, lines);
  }
  return lines;
}

nlohmann::json ToJson(const WayBack& way) {
  nlohmann::json members = nlohmann::json::array();
  for (const MemberNow& each : way.members) {
    nlohmann::json member = etcd::ToJson(each.member);
    member["here"] = each.here;
    if (each.reach != Reach::kNotProbed && !each.here)
      member["answers"] = each.reach >= Reach::kAlive;
    members.push_back(std::move(member));
  }
  nlohmann::json missing = nlohmann::json::array();
  for (const Member& member : way.missing) missing.push_back(etcd::ToJson(member));
  const Steps step = NextStep(way);
  return {{"certificates", way.expired},   {"members", std::move(members)},
          {"missing", std::move(missing)}, {"runs", way.runs},
          {"done", step.empty()},          {"step", AsScript(step).text()},
          {"steps", rescue::ToJson(step)}};
}

}  // namespace rescue::report
