// The advice in every small world: it never does harm, and with complete observations it ends the
// outage and keeps the better copy. Members other than the local one are interchangeable, so their order is not varied.
#include <catch2/catch_test_macros.hpp>
#include <unordered_map>

#include "rescue/advice/causes/operator_testing.h"
#include "tests/support/sample.h"

namespace rescue::causes::model {
namespace {

constexpr std::size_t kClusterSizes[] = {1, 2, 3, 5};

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
void ForEachWorld(bool only_full, std::size_t largest,
                  const std::function<void(const World&)>& visit) {
  rescue::testing::Sample sample(only_full ? 23 : 47);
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
    if (sample.SkipsNext()) return;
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
    if (size > largest) break;
    for (int local = 0; local < std::to_underlying(State::kGone); ++local) {
      states[0] = static_cast<State>(local);
      fill(fill, size, 1, 0);
    }
  }
}

// Everything that World::SeenFrom(0) depends on, so that equal observations are diagnosed once.
std::uint64_t KeyOfObservations(const World& world) {
  const Machine& local = world.machines[0];
  std::uint64_t key = world.size;
  const auto add = [&](std::uint64_t value, unsigned bits) { key = key << bits | value; };
  add(world.has_hashes ? 1 : 0, 1);
  add(world.has_configuration ? 1 : 0, 1);
  add(local.disk.is_corrupt ? 1 : 0, 1);
  add(local.disk.history.total(), 7);
  add(local.disk.members, kMaxMachines);
  MachineSet listed = 0;  // the same on all running machines
  for (std::size_t i = 0; i < world.size; ++i) {
    const Machine& machine = world.machines[i];
    const bool is_seen = machine.view == View::kFull || machine.view > View::kTimeout;
    add(static_cast<std::uint64_t>(machine.view), 3);
    add(is_seen && machine.is_up ? 1 : 0, 1);
    add(is_seen && machine.runs ? machine.disk.cluster_id : 0, 2);
    add(is_seen && machine.runs && world.Serves(i) ? 1 : 0, 1);
    if (is_seen && machine.runs && machine.disk.cluster_id == 1) listed = machine.disk.members;
  }
  add(listed, kMaxMachines);
  return key;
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
    const bool is_related = local.disk.cluster_id != 1 || Has(local.disk.members, i);
    const bool is_recovery = action == Action::kApply || action == Action::kRestore;
    // A single-member cluster removes nobody.
    if (is_recovery && other.is_up && is_related) {
      if (other.runs && other.disk.cluster_id == 1) return "it removes a running member";
      if (other.runs) return "it founds a second cluster";
      if (other.disk.cluster_id == 1 && other.disk.history.total() > local.disk.history.total())
        return "another disk is better";
    }
    can_join = can_join ||
               ((other.disk.cluster_id == 1 || local.disk.cluster_id == 0) && world.Serves(i, 0));
    if (action == Action::kNothing && Has(local.disk.members, i) && !world.AreConnected(0, i)) {
      return "a member is missing";
    }
  }
  const bool serves = local.disk.cluster_id == 1 && world.Serves(0);
  if (action == Action::kRejoin && !can_join) return "there is no cluster to join";
  if (action == Action::kRestore && local.disk.cluster_id != 0) return "it overwrites data";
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

Verdict JudgeEveryWorld(const Distortion& distort, std::size_t largest = kMaxMachines) {
  Verdict verdict;
  std::unordered_map<std::uint64_t, Advice> advised;
  ForEachWorld(/*only_full=*/false, largest, [&](const World& world) {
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

// Returns what went wrong when an operator followed the advice, or an empty string. The cluster must
// end whole, with at least as many writes as the best copy had, unless that had a CORRUPT alarm.
// If there is a restore, the cluster must end with that instead.
std::string FollowAdvice(const World& world, const Distortion& distort = {}) {
  std::uint64_t best = 0;
  for (std::size_t i = 0; i < world.size; ++i) {
    const Machine& machine = world.machines[i];
    const bool is_wrong = machine.disk.cluster_id == 2 || Has(machine.disk.corrupt_alarms, i);
    if (!is_wrong) best = std::max(best, machine.disk.history.total());
    // rejoin has compared the old data with a cluster that is as good as any member of it.
    const bool was_given_up = machine.has_marker && machine.disk.cluster_id != 0;
    if (machine.aside && !was_given_up) best = std::max(best, machine.aside->history.total());
  }
  const bool has_restore =
      std::ranges::any_of(world.machines, [](const Machine& it) { return it.disk.is_restore; });
  Operator person(world, distort);
  std::string wrong = person.Rescue() ? "" : "the outage does not end";
  const World& after = person.world();
  for (std::size_t i = 0; i < world.size && wrong.empty(); ++i) {
    if (!after.machines[i].is_up) continue;
    if (!after.AreConnected(0, i)) wrong = "there are two clusters";
    if (has_restore && !after.DiskOf(i).is_restore) wrong = "the restore was undone";
    if (!has_restore && after.DiskOf(i).history.total() < best)
      wrong = "the better copy was discarded";
  }
  if (!person.harm().empty()) wrong = person.harm();
  if (wrong.empty()) return wrong;
  return fmt::format("{}\n{}{}{}", wrong, Describe(world), person.transcript(), Describe(after));
}

constexpr MachineSet kAllThree = 0b111;

Disk Original(std::uint64_t writes) { return {1, {writes}, kAllThree}; }

// Rescued after 6 writes.
Disk Rescued(std::size_t number, std::uint64_t own, std::uint64_t bump = kBump,
             Traces traces = Traces::kAll) {
  return {.cluster_id = 1,
          .history = {6, static_cast<std::uint32_t>(10 + number), own},
          .members = 1U << number,
          .rescue = Rescue{6, bump, traces}};
}

// The states that a machine of a three-member cluster may be found in, an hour into a rescue.
std::vector<Machine> ForkedStates(std::size_t number) {
  const auto branch = static_cast<std::uint32_t>(20 + number);
  Disk corrupt = Original(12);
  corrupt.is_corrupt = true;
  Disk learner = Original(12);
  learner.learners = 1U << number;
  Disk alarmed = Original(12);
  alarmed.corrupt_alarms = 1U << number;
  const Disk restored = {.cluster_id = 4 + number,
                         .history = {3, branch, 2},
                         .members = 1U << number,
                         .rescue = Rescue{3, kBump, Traces::kLongAgo},
                         .is_restore = true};
  Disk restored_and_used = restored;
  restored_and_used.history.own = 20;
  const Disk bootstrapped = {1, {}, kAllThree};
  const Disk bootstrapped_and_used = {1, {0, 30, 2}, kAllThree};

  std::vector<Machine> states = {
      {},
      {.disk = corrupt},
      {.disk = Rescued(number, 0), .before_rescue = Original(6)},
      {.disk = Rescued(number, 3, 0)},
      {.disk = Rescued(number, 3, kBump, Traces::kEarlierRelease)},
      {.disk = Rescued(number, 3, kBump, Traces::kLongAgo)},
      {.disk = alarmed},
      {.disk = learner, .aside = Original(6), .has_marker = true},
      {.disk = Original(12), .aside = Original(6), .has_marker = true},
      {.aside = Original(6), .has_marker = true},
      {.aside = Original(14)},
      {.disk = bootstrapped, .aside = Original(14)},
  };
  for (const Disk& disk : {Original(6), Original(12), Rescued(number, 3), Rescued(number, 20),
                           restored, restored_and_used, bootstrapped, bootstrapped_and_used}) {
    states.push_back({.disk = disk});
    states.push_back({.runs = true, .disk = disk});
  }
  return states;
}

// Members of one cluster that run together have the same writes.
bool IsPossible(const World& world) {
  for (std::size_t a = 0; a < world.size; ++a) {
    for (std::size_t b = 0; b < world.size; ++b) {
      if (world.AreConnected(a, b) && world.DiskOf(a).history != world.DiskOf(b).history) {
        return false;
      }
    }
  }
  return true;
}

// Calls `visit` until it returns false. The third machine is gone, or is like the second.
void ForEachForkedWorld(const std::function<bool(const World&)>& visit) {
  const std::vector<Machine> seconds = ForkedStates(1);
  const std::vector<Machine> thirds = ForkedStates(2);
  for (const Machine& first : ForkedStates(0)) {
    for (std::size_t i = 0; i < seconds.size(); ++i) {
      for (const Machine& third : {Machine{.is_up = false}, thirds[i]}) {
        const World world = {.size = 3, .machines = {first, seconds[i], third}};
        if (IsPossible(world) && !visit(world)) return;
      }
    }
  }
}

bool GoesWrongSomewhere(const Distortion& distort) {
  bool goes_wrong = false;
  ForEachForkedWorld([&](const World& world) {
    goes_wrong = !FollowAdvice(world, distort).empty();
    return !goes_wrong;
  });
  return goes_wrong;
}

TEST_CASE("TheAdviceDoesNoHarmInAnyWorldThatFitsTheObservations", "[exhaustive]") {
  const Verdict verdict = JudgeEveryWorld([](Observations&) {});
  fmt::print("{} worlds, {} different observations\n", verdict.worlds, verdict.observations);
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

TEST_CASE("WithCompleteObservationsTheAdviceEndsTheOutage", "[exhaustive]") {
  std::size_t worlds = 0;
  ForEachWorld(/*only_full=*/true, kMaxMachines, [&](const World& world) {
    ++worlds;
    if (const std::string wrong = FollowAdvice(world); !wrong.empty()) FAIL(wrong);
  });
  fmt::print("{} worlds\n", worlds);
}

TEST_CASE("WhereHistoriesHaveForkedTheAdviceKeepsTheBetterCopy", "[exhaustive]") {
  std::size_t worlds = 0;
  std::map<std::string, std::size_t> failures;
  rescue::testing::Sample sample(11);
  ForEachForkedWorld([&](const World& world) {
    if (sample.SkipsNext()) return true;
    ++worlds;
    const std::string wrong = FollowAdvice(world);
    if (!wrong.empty() && ++failures[wrong.substr(0, wrong.find('\n'))] <= 2) FAIL_CHECK(wrong);
    return true;
  });
  fmt::print("{} worlds with forks\n", worlds);
  CHECK(failures.empty());
}

TEST_CASE("CountingTheBumpAsWritesDoesHarm") {
  // A million writes that no trace explains look like the bump to code that goes by revisions.
  const auto count_as_writes = [](std::uint64_t& revision) {
    if (revision >= kBump) revision -= kBump - 1'000'000;
  };
  CHECK(GoesWrongSomewhere([&](Observations& seen) {
    count_as_writes(seen.data.summary.revision);
    seen.data.summary.bumps.clear();
    seen.data.summary.keys = nullptr;
    for (MemberState& other : seen.others) {
      other.data.reset();
      if (other.revision) count_as_writes(*other.revision);
    }
  }));
}

TEST_CASE("TrustingTheMarkerDoesHarm") {
  CHECK(GoesWrongSomewhere([](Observations& seen) {
    if (seen.access.rejoin_markers.empty()) return;
    seen.data = {};
    seen.data.state = DataState::kEmpty;
  }));
}

}  // namespace
}  // namespace rescue::causes::model
