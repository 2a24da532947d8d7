#include "rescue/report/way_back.h"

#include <ranges>

#include "rescue/base/command.h"
#include "rescue/etcd/plan/json.h"
#include "rescue/report/steps.h"

namespace rescue::report {
namespace {

using raftlog::Member;

// Of a step's commands: those up to the one with this word, that one, those after it. All three are
// empty without it.
struct Split {
  std::string before;
  std::string line;
  std::string after;
};
Split SplitAt(std::string_view lines, std::string_view word) {
  const std::size_t at = lines.find(word);
  if (at == std::string_view::npos) return {};
  const std::size_t begin = lines.rfind('\n', at) + 1;
  const std::size_t end = std::min(lines.find('\n', at), lines.size());
  return {std::string(lines.substr(0, begin)), std::string(lines.substr(begin, end - begin)),
          std::string(lines.substr(std::min(end + 1, lines.size())))};
}

std::vector<Member> Where(const WayBack& way, const std::function<bool(const MemberNow&)>& is) {
  std::vector<Member> found;
  for (const MemberNow& each : way.members) {
    if (is(each)) found.push_back(each.member);
  }
  return found;
}

bool IsSilent(const MemberNow& each) {
  return !each.here && each.presence && *each.presence < Presence::kAnswers;
}
bool Hangs(const MemberNow& each) { return !each.here && each.presence == Presence::kAccepts; }
bool Serves(const MemberNow& each) { return each.presence == Presence::kServes; }

// What it is called, or is to be called when it starts.
std::string NameThen(const MemberNow& each) {
  Member member = each.member;
  if (member.name.empty()) member.name = each.stands_for;
  return NewNameOf(member);
}

// The steps with what `etcdctl member add` has printed for it, for a terminal that has scrolled away.
// The name is part of it: etcd looks for its own among those of the cluster.
std::string WithPrinted(const WayBack& way, const MemberNow& added, std::string steps) {
  constexpr std::string_view kPrinted = "what this printed";
  const std::size_t at = steps.find(kPrinted);
  if (at == std::string::npos) return steps;
  std::vector<std::string> cluster;
  for (const MemberNow& each : way.members) {
    for (const std::string& url : each.member.peer_urls) {
      cluster.push_back(fmt::format("{}={}", NameThen(each), Printable(url, 200)));
    }
  }
  const std::size_t line = steps.rfind('\n', at) + 1;
  const std::string before = steps.substr(line, at - line);
  const std::string printed[] = {
      "ETCD_NAME=" + ShellWord(NameThen(added)),
      "ETCD_INITIAL_CLUSTER=" + ShellWord(fmt::format("{}", fmt::join(cluster, ","))),
      "ETCD_INITIAL_ADVERTISE_PEER_URLS=" + ShellWord(UrlsOf(added.member)),
      "ETCD_INITIAL_CLUSTER_STATE=existing"};
  // A file takes one variable a line.
  const std::string between = before.contains("add to /") ? "\n" + before : " ";
  return steps.replace(at, kPrinted.size(), fmt::format("{}", fmt::join(printed, between)));
}

// Empty where another member's way back begins with it, or it has words of its own.
std::string RemoveCommand(const node::NodeKind& kind, const Member& survivor,
                          const Member& member) {
  if (!kind.no_etcdctl.empty() || !kind.compacts) return {};
  return WithEtcdctl(
      fmt::format("here:  etcdctl member remove {}", raftlog::FormatMemberId(member.id)), kind,
      survivor);
}

// One was added, and has never started. Nobody may be there who could: with a typo in its address, say.
std::string FinishJoin(const WayBack& way, const Member& survivor, const MemberNow& added) {
  Member member = added.member;
  member.name = NameThen(added);
  const std::string name = NameOf(added.member);
  const std::string all = BringBack(survivor, {member}, *way.kind);
  const std::string rest = SplitAt(all, kAdd).after;
  const Split promote = SplitAt(rest, kPromote);
  std::string step =
      rest.empty()
          ? fmt::format("{} has begun to join: do it again:\n{}", name, all)
          : fmt::format("{} was added, and has to be started:\n{}", name,
                        WithPrinted(way, added,
                                    promote.line.empty()
                                        ? rest
                                        : promote.before.substr(0, promote.before.size() - 1)));
  const bool serves = HasMajority(way);
  const std::string give_up = serves ? RemoveCommand(*way.kind, survivor, added.member) : way.plan;
  // While the cluster serves, one that comes back to its old address has time.
  if (give_up.empty() || (serves && !added.member.name.empty())) return step;
  return step + fmt::format("\nwhen it cannot be started at that address:\n{}", give_up);
}

std::string RemoveOrStart(const WayBack& way, const Member& silent, const Member& survivor) {
  const std::string name = NameOf(silent);
  const node::NodeKind& kind = *way.kind;
  const std::string remove = RemoveCommand(kind, survivor, silent);
  return fmt::format("start etcd on {}; when its data is lost for good:\n{}", name,
                     remove.empty() ? BringBack(survivor, {silent}, kind) : remove);
}

// The cluster lives, and the member that is here does not: the others have all of its data. Who
// types "here" in the table's commands is one of them.
std::string Heal(const WayBack& way, const Member& own, const Member& healthy) {
  const node::NodeKind& kind = *way.kind;
  std::string lines;
  if (!way.removed) lines = RemoveCommand(kind, healthy, own);
  lines += (lines.empty() ? "" : "\n") + BringBack(healthy, {own}, kind);
  // Whatever becomes of the others meanwhile, this copy stays.
  const std::string keep =
      fmt::format("here:  {0}mkdir {1}.old && mv {1}/member {1}.old/",
                  kind.stop.empty() ? "" : fmt::format("{}; ", kind.stop), way.directory);
  return fmt::format(
      "{}\n{}\n{}",
      way.removed
          ? fmt::format("bring {} back:", NameOf(own))
          : fmt::format("{}\nwhen it ends again, heal {} from the others:", way.start, NameOf(own)),
      keep, WithPlaces(lines, On(healthy), kHere));
}

}  // namespace

bool HasMajority(const WayBack& way) {
  for (const MemberNow& each : way.members) {
    if (each.here && each.presence) return each.presence == Presence::kServes;
  }
  const auto voters = Where(way, [](const auto& each) { return !each.member.is_learner; });
  const auto silent =
      Where(way, [](const auto& each) { return !each.member.is_learner && IsSilent(each); });
  return 2 * (voters.size() - silent.size()) > voters.size();
}

std::string NextStep(const WayBack& way) {
  const auto here = Where(way, [](const auto& each) { return each.here; });
  const Member survivor = way.removed ? *way.removed : here.empty() ? Member() : here.front();
  const auto others =
      Where(way, [](const auto& each) { return !each.here && !each.member.is_learner; });
  if (!way.broken.empty()) return "put that right:\n" + way.renew;
  const auto serving = Where(way, [](const auto& each) { return !each.here && Serves(each); });
  if (!serving.empty() && (!way.runs || way.removed)) return Heal(way, survivor, serving.front());
  if (!way.runs) {
    return others.empty()
               ? way.start
               : fmt::format("{}\nwhen {} {} lost for good:\n{}", way.start,
                             NamesOf(others, " and "), others.size() == 1 ? "is" : "are", way.plan);
  }
  const auto unstarted = std::ranges::find(way.members, false, &MemberNow::started);
  if (unstarted != way.members.end()) return FinishJoin(way, survivor, *unstarted);
  const auto silent = Where(way, IsSilent);
  if (!HasMajority(way)) {
    if (silent.empty()) {
      return "wait a minute; when it stays so, look at the disks of all members: they answer, and "
             "no write gets through";
    }
    const auto strangers = Where(way, [](const auto& each) { return each.other_cluster; });
    if (!strangers.empty()) {
      return fmt::format(
          "{} run{}, and as another cluster, as after a restore of each: keep the one that has "
          "most "
          "(etcd-rescue compare), and let the others join it with empty data directories:\n{}",
          NamesOf(strangers, " and "), strangers.size() == 1 ? "s" : "", way.plan);
    }
    const bool hang = Where(way, Hangs).size() == silent.size();
    return fmt::format("{} etcd on {}; when {} lost for good:\n{}", hang ? "restart" : "start",
                       NamesOf(silent, " and "), silent.size() == 1 ? "it is" : "they are",
                       way.plan);
  }
  if (!way.free_space.empty()) return way.free_space;
  if (!silent.empty()) return RemoveOrStart(way, silent.front(), survivor);
  const auto learners = Where(way, [](const auto& each) { return each.member.is_learner; });
  if (!learners.empty()) {
    const std::string promote = SplitAt(way.kind->others, kPromote).line;
    const std::string id = raftlog::FormatMemberId(learners.front().id);
    const StandIn word[] = {{"ID", id}};
    const std::string name = NameOf(learners.front());
    if (promote.empty()) return fmt::format("wait: {} votes as soon as it has all data", name);
    return fmt::format("let {} vote:\n{}", name,
                       WithEtcdctl(FillIn(promote, word), *way.kind, survivor));
  }
  if (way.missing.empty()) return {};
  const Member& first = way.missing.front();
  const std::string all = BringBack(survivor, {first}, *way.kind);
  // What comes after that is seen then.
  const Split add = SplitAt(all, kAdd);
  // Whose a backup was, nobody may know.
  const bool perhaps = first.peer_urls.empty() && way.members.size() == 1;
  return fmt::format("bring {} back{}:\n{}", NameOf(first), perhaps ? ", if there were others" : "",
                     add.line.empty() ? all : add.before + add.line);
}

std::vector<AnswerLine> Answer(const WayBack& way) {
  constexpr std::string_view kNumbers[] = {"No", "One", "Two", "Three", "Four", "Five"};
  const auto in_words = [&](std::size_t number) {
    return number < std::size(kNumbers) ? std::string(kNumbers[number]) : std::to_string(number);
  };
  std::map<bool, std::vector<std::string>> names;  // by whether it is a learner
  for (const MemberNow& each : way.members) {
    names[each.member.is_learner].push_back(NameOf(each.member) +
                                            (each.here                    ? " (here)"
                                             : each.other_cluster         ? " (another cluster)"
                                             : Hangs(each)                ? " (hangs)"
                                             : way.runs && IsSilent(each) ? " (does not answer)"
                                             : !way.runs && Serves(each)  ? " (serves)"
                                                                          : ""));
  }
  const std::size_t voters = names[false].size();
  const std::size_t all = way.members.size() + way.missing.size();
  const std::string step = NextStep(way);
  std::string first;
  if (step.empty()) {
    first = fmt::format("{} member{}: nothing is left to do.", in_words(voters),
                        voters == 1 ? " votes" : "s vote");
  } else if (!way.broken.empty()) {
    first = "Members cannot reach each other: certificates do not count.";
  } else if (way.removed) {
    first = "The cluster goes on without this member, which was removed from it.";
  } else if (!way.runs) {
    first = std::ranges::any_of(way.members, Serves)
                ? "etcd does not run here; the others serve without it."
                : "etcd does not run here.";
  } else if (!HasMajority(way)) {
    first = "etcd waits for a majority, and serves nobody.";
  } else {
    first = fmt::format("{} of {} members vote{}.", voters, all, voters == 1 ? "s" : "");
  }
  std::vector<AnswerLine> lines = {{"", first}};
  const auto say = [&](std::string label, const std::vector<std::string>& texts) {
    if (!texts.empty())
      lines.push_back({std::move(label), fmt::format("{}", fmt::join(texts, ", "))});
  };
  for (const std::string& fault : way.broken) lines.push_back({"broken", fault});
  say(voters == 1 ? "votes" : "vote", names[false]);
  say("learns", names[true]);
  std::vector<std::string> missing;
  missing.reserve(way.missing.size());
  for (const Member& member : way.missing) {
    missing.push_back(member.peer_urls.empty() ? "one more" : NameOf(member));
  }
  say("missing", missing);
  if (!step.empty()) SayStep("next", step, lines);
  return lines;
}

nlohmann::json ToJson(const WayBack& way) {
  nlohmann::json members = nlohmann::json::array();
  for (const MemberNow& each : way.members) {
    nlohmann::json member = etcd::ToJson(each.member);
    member["here"] = each.here;
    if (each.presence && !each.here) member["answers"] = *each.presence >= Presence::kAnswers;
    members.push_back(std::move(member));
  }
  nlohmann::json missing = nlohmann::json::array();
  for (const Member& member : way.missing) missing.push_back(etcd::ToJson(member));
  const std::string step = NextStep(way);
  return {{"certificates", way.broken},    {"members", std::move(members)},
          {"missing", std::move(missing)}, {"runs", way.runs},
          {"done", step.empty()},          {"step", step}};
}

}  // namespace rescue::report
