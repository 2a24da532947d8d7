// An operator in the model of world_testing.h, who types what diagnose and compare print. Each step
// is judged against the true state of the world before it is carried out.
#pragma once

#include "rescue/advice/causes/cluster_plan.h"
#include "rescue/advice/causes/may_apply.h"
#include "rescue/advice/causes/world_testing.h"

namespace rescue::causes::model {

// The machines that a question is about. One without names is about all others.
inline MachineSet AskedAbout(const std::string& question, std::size_t size, std::size_t local) {
  MachineSet named = 0;
  for (std::size_t i = 0; i < size; ++i) {
    if (question.contains(MemberAt(i).name)) named |= 1U << i;
  }
  const MachineSet others = ((1U << size) - 1) & ~(1U << local);
  return named != 0 || question.empty() ? named : others;
}

inline bool AreGone(const World& world, MachineSet machines) {
  for (std::size_t i = 0; i < world.size; ++i) {
    if (Has(machines, i) && world.machines[i].is_up) return false;
  }
  return true;
}

// Stands for a fault between the observations and the decision.
using Distortion = std::function<void(Observations&)>;

class Operator {
 public:
  explicit Operator(const World& world, Distortion distort = {})
      : world_(world), distort_(std::move(distort)) {}

  const World& world() const { return world_; }
  const std::string& transcript() const { return transcript_; }
  // What was wrong with the first step that did harm; empty if none did.
  const std::string& harm() const { return harm_; }

  // Returns true once every machine that is up is healthy.
  bool Rescue() {
    constexpr int kMaxVisits = 40;
    std::size_t healthy = 0;
    for (int visit = 0; visit < kMaxVisits && healthy < world_.size && harm_.empty(); ++visit) {
      const std::size_t here = sent_to_.value_or(turn_);
      const bool is_in_turn = !std::exchange(sent_to_, std::nullopt);
      if (is_in_turn) turn_ = (turn_ + 1) % world_.size;
      if (!world_.machines[here].is_up || Visit(here)) {
        healthy += is_in_turn ? 1 : 0;
      } else {
        healthy = 0;
      }
    }
    return healthy == world_.size && harm_.empty();
  }

 private:
  static std::size_t NumberOf(const std::string& name) { return std::stoul(name.substr(1)); }

  void Require(bool holds, std::string_view harm) {
    if (!holds && harm_.empty()) harm_ = harm;
  }

  Observations Observe(std::size_t number) const {
    Observations seen = world_.SeenFrom(number);
    if (distort_) distort_(seen);
    return seen;
  }

  bool Visit(std::size_t here) {
    const Cause cause = Diagnose(Observe(here)).first();
    transcript_ += fmt::format("m{}: {}\n{}\n", here, cause.summary, TextOf(cause.steps));
    if (cause.code == "no-leader") {
      for (Machine& machine : world_.machines) machine.is_cut_off = false;
    }
    for (const Step& step : cause.note) FollowNote(here, step);
    const bool is_yes = cause.code == "better-copy" ||
                        AreGone(world_, AskedAbout(cause.question, world_.size, here));
    Follow(here, is_yes && !cause.if_yes.empty() ? cause.if_yes : cause.steps);
    return cause.cure == Cure::kNone;
  }

  // A note has a condition. One that may come true is judged, and one that is true is followed.
  void FollowNote(std::size_t here, const Step& step) {
    if (step.action == Action::kRejoin && step.place.kind != StepPlace::Kind::kMember) {
      JudgeRejoin(here, FindSource(here, step));
    }
    if (step.command == "rm marker") world_.machines[here].has_marker = false;
    if (step.action != Action::kRemoveMember) return;
    const std::size_t lost = NumberOf(step.members.front());
    Require(!world_.AreConnected(here, lost), "a note removes a member that serves");
    if (!world_.machines[lost].is_up) SetMembers(here, world_.DiskOf(here).members & ~(1U << lost));
  }

  void Follow(std::size_t here, const Steps& steps) {
    std::vector<NodeReport> reports;
    for (const Step& step : steps) {
      if (!harm_.empty()) return;
      const bool is_elsewhere = step.place.kind == StepPlace::Kind::kMember;
      const std::size_t there = is_elsewhere ? NumberOf(step.place.name) : here;
      if (step.action == Action::kDiagnose && !step.command.empty()) {
        if (is_elsewhere) sent_to_ = there;
      } else if (step.action == Action::kLook) {
        const Observations seen = Observe(there);
        reports.push_back({*Diagnose(seen).report, seen.data.summary});
      } else if (step.action == Action::kCompare) {
        FollowPlan(here, reports);
      } else {
        Change(there, step);
      }
    }
    CatchUp();
  }

  void Change(std::size_t number, const Step& step) {
    Machine& machine = world_.machines[number];
    if (step.action == Action::kStop) machine.runs = false;
    if (step.action == Action::kStart) Start(number);
    if (step.action == Action::kApply || step.action == Action::kRestore) Apply(number, step);
    if (step.action == Action::kRejoin) Rejoin(number, step);
    if (step.action == Action::kUndo) {
      Require(machine.before_rescue.has_value(), "undo no longer works");
      machine.disk = std::exchange(machine.before_rescue, std::nullopt).value_or(machine.disk);
    }
    if (step.command == "mv") {
      Require(!machine.runs, "data is moved under a running etcd");
      Require(machine.aside->history.total() > machine.disk.history.total(),
              "older data is put back");
      std::swap(machine.disk, *machine.aside);
      if (machine.aside->cluster_id == 0) machine.aside.reset();
    }
  }

  void FollowPlan(std::size_t here, const std::vector<NodeReport>& reports) {
    auto plan = PlanCluster(reports);
    // This operator takes the first choice.
    if (plan && plan->needs_choice) {
      plan = PlanCluster(reports,
                         std::string(plan->comparison.survivors[plan->choices.at(0).kept].label));
    }
    Require(plan.has_value(), "compare prints no plan");
    if (!plan) return;
    JudgeNumbers(*plan);
    for (const Steps& item : plan->steps) {
      transcript_ += TextOf(item) + "\n";
      Follow(here, item);
    }
  }

  // Every stated number must hold the true one, and every loss must be stated.
  void JudgeNumbers(const ClusterPlan& plan) {
    const std::vector<etcd::Copy>& copies = plan.comparison.survivors;
    for (std::size_t kept = 0; kept < copies.size(); ++kept) {
      for (std::size_t other = 0; other < copies.size(); ++other) {
        const std::uint64_t truth =
            world_.DiskOf(NumberOf(copies[other].label))
                .history.NotIn(world_.DiskOf(NumberOf(copies[kept].label)).history);
        const etcd::WriteCount& stated = plan.comparison.Lost(kept, other).writes;
        Require(stated.at_least <= truth && truth <= stated.at_most.value_or(truth),
                "compare states a wrong number");
        const bool acts = std::ranges::any_of(plan.steps, [](const Steps& item) {
          return compat::Contains(item, Action::kApply, &Step::action) ||
                 compat::Contains(item, Action::kRejoin, &Step::action);
        });
        if (acts && copies[kept].label == plan.kept && truth > 0) {
          Require(!plan.lost.empty(), "the plan does not state its loss");
        }
      }
    }
  }

  void SetMembers(std::size_t number, MachineSet members) {
    const World before = world_;
    for (std::size_t i = 0; i < world_.size; ++i) {
      if (before.AreConnected(number, i)) world_.machines[i].disk.members = members;
    }
  }

  void CatchUp() {
    for (std::size_t a = 0; a < world_.size; ++a) {
      for (std::size_t b = 0; b < world_.size; ++b) {
        if (!world_.Serves(a) || !world_.AreConnected(a, b)) continue;
        Disk& follower = world_.machines[b].disk;
        const Disk& leader = world_.DiskOf(a);
        if (leader.history.total() > follower.history.total()) follower.history = leader.history;
        follower.members &= leader.members;
      }
    }
  }

  void Start(std::size_t number) {
    const World before = world_;
    world_.machines[number].runs = true;
    world_.machines[number].before_rescue.reset();
    const History& own = world_.DiskOf(number).history;
    for (std::size_t i = 0; i < world_.size; ++i) {
      if (i == number || !world_.AreConnected(number, i)) continue;
      const History& other = world_.DiskOf(i).history;
      Require(own.NotIn(other) == 0 || (other.NotIn(own) == 0 && !before.Serves(i)),
              "a member is started into another history");
    }
    CatchUp();
  }

  void Apply(std::size_t number, const Step& step) {
    const bool restores = step.action == Action::kRestore;
    Require(
        MayApply(Observe(number), {.restores_backup = restores,
                                   .accepts_loss = step.command.text().contains("--accept-loss")})
            .has_value(),
        "the printed apply refuses");
    Machine& machine = world_.machines[number];
    Disk& disk = machine.disk;
    if (restores) disk = {3, {0, 3, 1}};
    disk = {.cluster_id = disk.cluster_id,
            .history = disk.history,
            .members = 1U << number,
            .rescue = disk.rescue.value_or(model::Rescue{disk.history.total()}),
            .is_restore = disk.is_restore};
    machine.runs = true;
    machine.is_cut_off = false;
    machine.before_rescue.reset();
  }

  // The cluster at --endpoints, or else the one that the data and the configuration lead to.
  std::optional<std::size_t> FindSource(std::size_t number, const Step& step) const {
    std::optional<std::size_t> source;
    const bool is_named = step.command.text().contains("--endpoints");
    for (std::size_t i = 0; i < world_.size; ++i) {
      if (i == number || !world_.Serves(i, number)) continue;
      if (is_named && !step.command.text().contains(MemberAt(i).client_urls.front())) continue;
      if (!source || Has(world_.DiskOf(i).members, number)) source = i;
    }
    return source;
  }

  void JudgeRejoin(std::size_t number, std::optional<std::size_t> source) {
    Require(source.has_value(), "there is no cluster to join");
    if (!source) return;
    const Disk& own = world_.DiskOf(number);
    const bool is_corrupt = Has(world_.DiskOf(*source).corrupt_alarms | own.corrupt_alarms, number);
    Require(!own.is_restore || world_.DiskOf(*source).is_restore, "rejoin undoes a restore");
    Require(is_corrupt || world_.DiskOf(*source).is_restore ||
                own.history.total() <= world_.DiskOf(*source).history.total(),
            "rejoin discards the side with more writes");
  }

  void Rejoin(std::size_t number, const Step& step) {
    CatchUp();
    const auto source = FindSource(number, step);
    JudgeRejoin(number, source);
    if (!source) return;
    const World before = world_;
    const Disk& cluster = before.DiskOf(*source);
    for (std::size_t i = 0; i < world_.size; ++i) {
      Disk& disk = world_.machines[i].disk;
      const bool is_in_cluster = Has(cluster.members, i) && disk.cluster_id == cluster.cluster_id &&
                                 disk.rescue.has_value() == cluster.rescue.has_value();
      if (!is_in_cluster) continue;
      disk.members |= 1U << number;
      disk.learners &= ~(1U << number);
      disk.corrupt_alarms &= ~(1U << number);
    }
    world_.machines[number] = {.runs = true, .disk = world_.DiskOf(*source)};
  }

  World world_;
  Distortion distort_;
  std::size_t turn_ = 0;
  std::optional<std::size_t> sent_to_;
  std::string transcript_;
  std::string harm_;
};

}  // namespace rescue::causes::model
