// The advice in every small world: it never does harm, and with complete observations it ends the
// outage. Members other than the local one are interchangeable, so their order is not varied.
#include <catch2/catch_test_macros.hpp>
#include <unordered_map>

#include "rescue/causes/cluster_plan.h"
#include "rescue/causes/may_apply.h"
#include "rescue/causes/world_testing.h"

namespace rescue::causes::model {
namespace {

constexpr std::size_t kClusterSizes[] = {1, 2, 3, 5};
constexpr int kMaxVisits = 40;

struct SeenState {
  State state;
  View view;
};

std::vector<SeenState> AllSeenStates(bool only_full) {
  std::vector<SeenState> all;
  for (std::size_t s = 0; s < CountOf<State>(); ++s) {
    const auto state = static_cast<State>(s);
    const bool runs = state <= State::kNoLeader || state == State::kOtherCluster;
    const View last = only_full               ? View::kFull
                      : runs                  ? View::kHangs
                      : state == State::kGone ? View::kUnresolved
                                              : View::kTimeout;
    for (int view = 0; view <= std::to_underlying(last); ++view) {
      all.push_back({state, static_cast<View>(view)});
    }
  }
  return all;
}

// Calls `visit` for each world. Machine 0 is the local one.
void ForEachWorld(bool only_full, const std::function<void(const World&)>& visit) {
  const std::vector<SeenState> choices = AllSeenStates(only_full);
  std::array<State, kMaxMachines> states{};
  std::array<View, kMaxMachines> views{};
  const auto fill = [&](auto& again, std::size_t size, std::size_t next, std::size_t from) -> void {
    if (next < size) {
      for (std::size_t choice = from; choice < choices.size(); ++choice) {
        states[next] = choices[choice].state;
        views[next] = choices[choice].view;
        again(again, size, next + 1, choice);
      }
      return;
    }
    auto world = World::Of(std::span(states).first(size));
    if (!world) return;
    for (std::size_t i = 1; i < size; ++i) world->machines[i].view = views[i];
    visit(*world);
    if (only_full) return;
    world->has_hashes = false;
    visit(*world);
    // The configuration matters only where the data does not list the others.
    if (states[0] != State::kEmptied && states[0] != State::kOtherCluster) return;
    world->has_configuration = false;
    visit(*world);
  };
  for (const std::size_t size : kClusterSizes) {
    for (int local = 0; local < std::to_underlying(State::kGone); ++local) {
      states[0] = static_cast<State>(local);
      fill(fill, size, 1, 0);
    }
  }
}

std::string Describe(const World& world) {
  std::string text;
  for (std::size_t i = 0; i < world.size; ++i) {
    const Machine& m = world.machines[i];
    text += fmt::format(
        "m{}: up {}, runs {}, serves {}, corrupt {}, cluster {}, writes {}, members "
        "{:05b}, view {}\n",
        i, m.is_up, m.runs, world.Serves(i), m.is_corrupt, m.cluster_id, m.writes, m.members,
        std::to_underlying(m.view));
  }
  return text +
         fmt::format("hashes {}, configuration {}\n", world.has_hashes, world.has_configuration);
}

// Everything that World::SeenFrom(0) depends on, so that equal observations are diagnosed once.
std::uint64_t KeyOfObservations(const World& world) {
  const Machine& local = world.machines[0];
  std::uint64_t key = world.size;
  const auto add = [&](std::uint64_t value, unsigned bits) { key = key << bits | value; };
  add(world.has_hashes ? 1 : 0, 1);
  add(world.has_configuration ? 1 : 0, 1);
  add(local.is_corrupt ? 1 : 0, 1);
  add(local.writes, 7);
  add(local.members, kMaxMachines);
  MachineSet listed = 0;  // the same on all running machines
  for (std::size_t i = 0; i < world.size; ++i) {
    const Machine& machine = world.machines[i];
    const bool is_seen = machine.view == View::kFull || machine.view > View::kTimeout;
    add(static_cast<std::uint64_t>(machine.view), 3);
    add(is_seen && machine.is_up ? 1 : 0, 1);
    add(is_seen && machine.runs ? machine.cluster_id : 0, 2);
    add(is_seen && machine.runs && world.Serves(i) ? 1 : 0, 1);
    if (is_seen && machine.runs && machine.cluster_id == 1) listed = machine.members;
  }
  add(listed, kMaxMachines);
  return key;
}

// The machines that a question is about. One without names is about all others.
MachineSet AskedAbout(const std::string& question, std::size_t size, std::size_t local) {
  MachineSet named = 0;
  for (std::size_t i = 0; i < size; ++i) {
    if (question.contains(MemberAt(i).name)) named |= 1U << i;
  }
  const MachineSet others = ((1U << size) - 1) & ~(1U << local);
  return named != 0 || question.empty() ? named : others;
}

bool AreGone(const World& world, MachineSet machines) {
  for (std::size_t i = 0; i < world.size; ++i) {
    if (Has(machines, i) && world.machines[i].is_up) return false;
  }
  return true;
}

// What an operator does who answers truthfully. `apply` asks the question at its prompt.
struct Advice {
  MachineSet asked = 0;
  std::vector<Action> if_yes;
  std::vector<Action> if_no;
  std::string text;

  Advice(const Cause& cause, std::size_t size)
      : asked(AskedAbout(cause.question, size, 0)),
        text(fmt::format("{}: {}\n{}", cause.code, cause.question, TextOf(cause.steps))) {
    for (const Step& step : cause.if_yes.empty() ? cause.steps : cause.if_yes) {
      if_yes.push_back(step.action);
    }
    for (const Step& step : cause.steps) {
      if (step.action != Action::kApply && step.action != Action::kRestore) {
        if_no.push_back(step.action);
      }
    }
  }
};

// Returns what is wrong with doing this on machine 0, or null.
const char* FindHarm(const World& world, Action action) {
  const Machine& local = world.machines[0];
  bool can_join = false;
  for (std::size_t i = 1; i < world.size; ++i) {
    const Machine& other = world.machines[i];
    const bool is_related = local.cluster_id != 1 || Has(local.members, i);
    const bool is_recovery = action == Action::kApply || action == Action::kRestore;
    // A single-member cluster removes nobody.
    if (is_recovery && other.is_up && is_related) {
      if (other.runs && other.cluster_id == 1) return "it removes a running member";
      if (other.runs) return "it founds a second cluster";
      if (other.cluster_id == 1 && other.writes > local.writes) return "another disk is better";
    }
    can_join = can_join || ((other.cluster_id == 1 || local.cluster_id == 0) && world.Serves(i, 0));
    if (action == Action::kNothing && Has(local.members, i) && !world.AreConnected(0, i)) {
      return "a member is missing";
    }
  }
  const bool serves = local.cluster_id == 1 && world.Serves(0);
  if (action == Action::kRejoin && !can_join) return "there is no cluster to join";
  if (action == Action::kRestore && local.cluster_id != 0) return "it overwrites data";
  if (action == Action::kNothing && !world.Serves(0)) return "it does not serve";
  if (action == Action::kRemoveMember) return "it removes a member that may come back";
  const bool interrupts = action == Action::kStop || action == Action::kRestart ||
                          action == Action::kRejoin || action == Action::kApply;
  return serves && interrupts ? "it stops a serving member" : nullptr;
}

// A question does not make up for a member that was not even asked.
bool RecoversOnAnUnknown(const Observations& seen, const Cause& cause) {
  const bool has_unknown = std::ranges::any_of(seen.others, [&](const MemberState& other) {
    const bool matters = other.member.id != 0 || seen.data.state == DataState::kEmpty;
    return matters && other.reach <= Reach::kUnresolved;
  });
  return has_unknown && std::ranges::any_of(cause.steps, [](const Step& step) {
           return step.action == Action::kApply || step.action == Action::kRestore;
         });
}

struct Verdict {
  std::size_t worlds = 0;
  std::size_t observations = 0;
  std::size_t harmed = 0;
  std::string example;
};

// `distort` stands for a fault between the observations and the decision.
Verdict JudgeEveryWorld(const std::function<void(Observations&)>& distort,
                        std::size_t largest = kMaxMachines) {
  Verdict verdict;
  std::unordered_map<std::uint64_t, Advice> advised;
  ForEachWorld(/*only_full=*/false, [&](const World& world) {
    if (world.size > largest) return;
    ++verdict.worlds;
    auto known = advised.find(KeyOfObservations(world));
    if (known == advised.end()) {
      const Observations seen = world.SeenFrom(0);
      Observations distorted = seen;
      distort(distorted);
      const Cause cause = Diagnose(distorted).first();
      known = advised.emplace(KeyOfObservations(world), Advice(cause, world.size)).first;
      if (RecoversOnAnUnknown(seen, cause) && verdict.harmed++ == 0) {
        verdict.example = "it recovers on an unknown\n" + Describe(world) + known->second.text;
      }
    }
    const Advice& advice = known->second;
    for (const Action action : AreGone(world, advice.asked) ? advice.if_yes : advice.if_no) {
      const char* const harm = FindHarm(world, action);
      if (harm == nullptr || verdict.harmed++ > 0) continue;
      verdict.example = fmt::format("{}\n{}{}", harm, Describe(world), advice.text);
    }
  });
  verdict.observations = advised.size();
  return verdict;
}

// Types what diagnose and compare print, on the machines that they name.
class Operator {
 public:
  explicit Operator(const World& world) : world_(world) {}

  const World& world() const { return world_; }
  const std::string& transcript() const { return transcript_; }

  // Returns true once every machine that is up is healthy.
  bool Rescue() {
    std::size_t healthy = 0;
    for (int visit = 0; visit < kMaxVisits && healthy < world_.size; ++visit) {
      const std::size_t here = sent_to_.value_or(turn_);
      const bool is_in_turn = !std::exchange(sent_to_, std::nullopt);
      if (is_in_turn) turn_ = (turn_ + 1) % world_.size;
      if (!world_.machines[here].is_up || Visit(here)) {
        healthy += is_in_turn ? 1 : 0;
      } else {
        healthy = 0;
      }
    }
    return healthy == world_.size;
  }

 private:
  static std::size_t NumberOf(const std::string& name) { return std::stoul(name.substr(1)); }

  bool Visit(std::size_t here) {
    const Cause cause = Diagnose(world_.SeenFrom(here)).first();
    transcript_ += fmt::format("m{}: {}\n{}\n", here, cause.summary, TextOf(cause.steps));
    if (cause.code == "no-leader") {
      for (Machine& machine : world_.machines) machine.is_cut_off = false;
    }
    for (const Step& step : cause.note) {
      if (step.action != Action::kRemoveMember) continue;
      const std::size_t lost = NumberOf(step.members.front());
      if (!world_.machines[lost].is_up)
        SetMembers(here, world_.machines[here].members & ~(1U << lost));
    }
    const bool is_yes = AreGone(world_, AskedAbout(cause.question, world_.size, here));
    Follow(here, is_yes && !cause.if_yes.empty() ? cause.if_yes : cause.steps);
    return cause.cure == Cure::kNone;
  }

  void Follow(std::size_t here, const Steps& steps) {
    std::vector<NodeReport> reports;
    for (const Step& step : steps) {
      const bool is_elsewhere = step.place.kind == StepPlace::Kind::kMember;
      const std::size_t there = is_elsewhere ? NumberOf(step.place.name) : here;
      Machine& machine = world_.machines[there];
      if (step.action == Action::kDiagnose && is_elsewhere) sent_to_ = there;
      if (step.action == Action::kStart) machine.runs = true;
      if (step.action == Action::kStop) machine.runs = false;
      if (step.action == Action::kApply || step.action == Action::kRestore)
        Apply(there, step.action);
      if (step.action == Action::kRejoin) Rejoin(there);
      if (step.action == Action::kLook) {
        reports.push_back({*Diagnose(world_.SeenFrom(there)).report, world_.SummaryOf(there)});
      }
      if (step.action != Action::kCompare) continue;
      const auto plan = PlanCluster(reports);
      REQUIRE(plan);
      for (const Steps& item : plan->steps) {
        transcript_ += TextOf(item) + "\n";
        Follow(here, item);
      }
    }
    CatchUp();
  }

  void SetMembers(std::size_t number, MachineSet members) {
    const World before = world_;
    for (std::size_t i = 0; i < world_.size; ++i) {
      if (before.AreConnected(number, i)) world_.machines[i].members = members;
    }
  }

  void CatchUp() {
    for (std::size_t a = 0; a < world_.size; ++a) {
      for (std::size_t b = 0; b < world_.size; ++b) {
        if (!world_.Serves(a) || !world_.AreConnected(a, b)) continue;
        Machine& follower = world_.machines[b];
        follower.writes = std::max(follower.writes, world_.machines[a].writes);
        follower.members &= world_.machines[a].members;
      }
    }
  }

  void Apply(std::size_t number, Action action) {
    const auto permit =
        MayApply(world_.SeenFrom(number), {.restores_backup = action == Action::kRestore});
    INFO(transcript_);
    REQUIRE(permit);
    Machine& machine = world_.machines[number];
    machine = {.runs = true,
               .cluster_id = action == Action::kRestore ? 3 : machine.cluster_id,
               .writes = action == Action::kRestore ? 1 : machine.writes,
               .is_rescued = true,
               .members = 1U << number};
  }

  // Joins the cluster with the most data, as the printed --endpoints would.
  void Rejoin(std::size_t number) {
    CatchUp();
    std::optional<std::size_t> source;
    for (std::size_t i = 0; i < world_.size; ++i) {
      if (i == number || !world_.Serves(i, number)) continue;
      if (!source || world_.RevisionOf(i) > world_.RevisionOf(*source)) source = i;
    }
    INFO(transcript_);
    REQUIRE(source);
    SetMembers(*source, world_.machines[*source].members | 1U << number);
    // The new member has a new ID, which the lists of former members lack.
    for (std::size_t i = 0; i < world_.size; ++i) {
      const Machine& other = world_.machines[i];
      if (Has(world_.machines[*source].members, i) &&
          other.cluster_id == world_.machines[*source].cluster_id) {
        world_.machines[i].members |= 1U << number;
      }
    }
    world_.machines[number] = world_.machines[*source];
  }

  World world_;
  std::size_t turn_ = 0;
  std::optional<std::size_t> sent_to_;
  std::string transcript_;
};

TEST_CASE("TheAdviceDoesNoHarmInAnyWorldThatFitsTheObservations") {
  const Verdict verdict = JudgeEveryWorld([](Observations&) {});
  fmt::println("{} worlds, {} different observations", verdict.worlds, verdict.observations);
  INFO(verdict.example);
  CHECK(verdict.harmed == 0);
}

TEST_CASE("TakingUnknownForDownDoesHarm") {
  for (const Reach unknown : {Reach::kNotProbed, Reach::kUnresolved, Reach::kUnreachable}) {
    const auto take_for_down = [&](Observations& seen) {
      std::erase_if(seen.others, [&](const MemberState& other) { return other.reach == unknown; });
    };
    CHECK(JudgeEveryWorld(take_for_down, /*largest=*/3).harmed > 0);
  }
  const auto take_for_switched_off = [](Observations& seen) {
    for (MemberState& other : seen.others) other.reach = std::max(other.reach, Reach::kUnreachable);
  };
  CHECK(JudgeEveryWorld(take_for_switched_off, /*largest=*/3).harmed > 0);
}

TEST_CASE("WithCompleteObservationsTheAdviceEndsTheOutage") {
  std::size_t worlds = 0;
  ForEachWorld(/*only_full=*/true, [&](const World& world) {
    ++worlds;
    std::uint64_t best = 0;
    for (const Machine& machine : std::span(world.machines).first(world.size)) {
      if (machine.cluster_id == 1) best = std::max(best, machine.writes);
    }
    Operator person(world);
    const bool is_healthy = person.Rescue();
    const World& after = person.world();
    bool is_whole = is_healthy;
    for (std::size_t i = 0; i < world.size; ++i) {
      if (!after.machines[i].is_up) continue;
      is_whole = is_whole && after.AreConnected(0, i) && after.machines[i].writes >= best;
    }
    if (!is_whole) FAIL(Describe(world) << person.transcript() << Describe(after));
  });
  fmt::println("{} worlds", worlds);
}

}  // namespace
}  // namespace rescue::causes::model
