#include "rescue/advice/causes/cluster_plan.h"

#include <nlohmann/json.hpp>

#include "rescue/advice/causes/cures.h"
#include "rescue/common/base/step_list.h"

namespace rescue::causes {
namespace {

using Nodes = std::vector<const NodeReport*>;

std::string NameOfNode(const NodeReport& node) { return NameOf(node.member.member); }

Members MembersOf(const Nodes& nodes) {
  Members members;
  for (const NodeReport* node : nodes) members.push_back(node->member.member);
  return members;
}

Nodes Select(const Nodes& nodes, const std::function<bool(const NodeReport&)>& matches) {
  Nodes selected;
  std::ranges::copy_if(nodes, std::back_inserter(selected),
                       [&](const NodeReport* node) { return matches(*node); });
  return selected;
}

// Returns the only member that has one of these addresses, or null.
const raftlog::Member* FindOnMachine(const Members& members,
                                     const std::vector<std::string>& addresses) {
  const raftlog::Member* found = nullptr;
  for (const raftlog::Member& member : members) {
    const auto is_there = [&](const std::string& url) {
      return compat::Contains(addresses, CanonicalHost::Of(Url::Of(url).host).text);
    };
    if (std::ranges::none_of(member.peer_urls, is_there)) continue;
    if (found != nullptr && found->peer_urls != member.peer_urls) return nullptr;
    if (found == nullptr) found = &member;
  }
  return found;
}

// An emptied node may not know which member it was. Its report then counts for the member that has
// its address, or after which the file is named. Any other such report is left out, so that the plan
// asks for it by name.
std::vector<NodeReport> Identify(const std::vector<NodeReport>& reports) {
  const auto is_anonymous = [](const NodeReport& it) { return it.member.member.peer_urls.empty(); };
  std::vector<NodeReport> nodes;
  std::ranges::remove_copy_if(reports, std::back_inserter(nodes), is_anonymous);
  Members listed;
  for (const NodeReport& node : nodes) listed = Joined({listed, node.member.others});
  // Without its WAL, a member of K3s starts again at localhost, with its old name and client URL.
  for (NodeReport& node : nodes) {
    raftlog::Member& own = node.member.member;
    const auto former = std::ranges::find_if(listed, [&](const raftlog::Member& it) {
      return it.name == own.name && HaveCommonUrl(it.client_urls, own.client_urls) &&
             std::ranges::none_of(it.client_urls, IsLoopback);
    });
    if (former != listed.end() && std::ranges::all_of(own.peer_urls, IsLoopback))
      own.peer_urls = former->peer_urls;
  }
  for (const NodeReport& report : reports) {
    if (!is_anonymous(report) || report.member.has_data) continue;
    const auto named = std::ranges::find(listed, report.file, [](const raftlog::Member& member) {
      std::vector<std::string> taken;
      return ReportFileOf(NameOf(member), taken);
    });
    const raftlog::Member* member = FindOnMachine(listed, report.member.addresses);
    if (member == nullptr && named != listed.end()) member = &*named;
    if (member != nullptr) nodes.emplace_back(report).member.member = *member;
  }
  return nodes;
}

Members VotersOf(const NodeReport& node) {
  Members voters = Joined({{node.member.member}, node.member.others});
  std::erase_if(voters, [&](const raftlog::Member& member) {
    return member.is_learner || (member.id == 0 && node.data.alone);
  });
  return voters;
}

// Whether the node's data, and not only its configuration, names other members.
bool ListsOthers(const NodeReport& node) {
  return std::ranges::any_of(node.member.others, [](const auto& other) { return other.id != 0; });
}

bool AreRelated(const NodeReport& a, const NodeReport& b) {
  return (a.data.cluster_id != 0 && a.data.cluster_id == b.data.cluster_id) ||
         FindByAddress(a.member.others, b.member.member) != nullptr ||
         FindByAddress(b.member.others, a.member.member) != nullptr;
}

// Whether there is one report for each node, and all of them are connected by AreRelated.
bool AreOneCluster(const Nodes& nodes) {
  Nodes reached = {nodes.front()};
  for (std::size_t i = 0; i < reached.size(); ++i) {
    for (const NodeReport* node : nodes) {
      if (node != reached[i] && FindByAddress({node->member.member}, reached[i]->member.member)) {
        return false;
      }
      if (!compat::Contains(reached, node) && AreRelated(*reached[i], *node)) {
        reached.push_back(node);
      }
    }
  }
  return reached.size() == nodes.size();
}

// The nodes that have data, or may have.
Nodes WithData(const Nodes& nodes) {
  return Select(nodes, [](const NodeReport& node) {
    return node.member.has_data || node.member.is_unreadable;
  });
}

etcd::Comparison CompareNodes(const Nodes& nodes) {
  std::vector<etcd::Copy> copies;
  for (const NodeReport* node : nodes) copies.push_back(CopyOf(*node));
  return etcd::Compare(std::move(copies));
}

// Returns a node's commands, without the sentences that describe them. In the procedure of a
// distribution, a sentence may be a condition.
Steps On(const NodeReport& node, Steps steps) {
  for (Step& step : steps) {
    if (!step.command.empty() && step.action != Action::kReplaceMember) step.sentence = {};
    if (step.place.name.empty()) step.place = StepPlace::On(NameOfNode(node));
  }
  return steps;
}

class Planner {
 public:
  Planner(Nodes nodes, std::string_view keep)
      : nodes_(std::move(nodes)),
        compared_(WithData(nodes_)),
        best_(nodes_.front()),
        is_chosen_(!keep.empty()) {
    plan_.comparison = CompareNodes(compared_);
    const std::vector<std::size_t>& ranking = plan_.comparison.ranking;
    const auto kept = std::ranges::find_if(ranking, [&](std::size_t copy) {
      return plan_.comparison.CanBeKept(copy) &&
             (keep.empty() || plan_.comparison.survivors[copy].label == keep);
    });
    if (kept == ranking.end()) return;
    best_ = compared_[*kept];
    plan_.kept = plan_.comparison.survivors[*kept].label;
    for (const std::size_t copy : plan_.comparison.History(StandingOf(best_).history)) {
      history_.push_back(compared_[copy]);
    }
    plan_.choices = etcd::ListChoices(plan_.comparison);
  }

  ClusterPlan Make() && {
    const Nodes intact = FindIntactMajority();
    const Nodes needed = intact.empty() ? Nodes{best_} : intact;
    const Nodes ready =
        Select(needed, [](const NodeReport& node) { return node.member.obstacle.empty(); });
    const Members unreported = FindUnreported();
    const Nodes with_better_copy =
        Select(nodes_, [&](const NodeReport& node) { return HasBetterCopyAside(node); });
    if (intact.empty() && !unreported.empty()) {
      AskForReports(unreported);
    } else if (!with_better_copy.empty()) {
      AskToPutBack(*with_better_copy.front());
    } else if (plan_.comparison.needs_choice && !is_chosen_ && !plan_.choices.empty()) {
      plan_.summary = etcd::kChooseHistory;
      plan_.needs_choice = true;
      plan_.kept.clear();
    } else if (intact.empty() ? ready.empty() : !IsMajority(ready)) {
      RemoveObstacle(**std::ranges::find_if(
          needed, [](const NodeReport* node) { return !node->member.obstacle.empty(); }));
    } else {
      intact.empty() ? Recover() : Start(ready);
      Add("check the result on any node",
          {{.command = RescueCommand("diagnose"), .action = Action::kDiagnose}});
    }
    return std::move(plan_);
  }

 private:
  // For a node that has data.
  std::size_t NumberOf(const NodeReport* node) const {
    return static_cast<std::size_t>(std::ranges::find(compared_, node) - compared_.begin());
  }
  const etcd::Standing& StandingOf(const NodeReport* node) const {
    return plan_.comparison.standings[NumberOf(node)];
  }

  bool HasBetterCopyAside(const NodeReport& node) const {
    const std::uint64_t writes = node.member.set_aside_writes;
    if (writes == 0 || history_.empty() || &node == best_) return writes > 0;
    // Only its node has compared that copy. Beside a serving member, it has compared it with that.
    return best_->member.serves || writes > StandingOf(best_).writes;
  }

  // A member without an ID is known only from the configuration.
  bool IsListedByBest(const NodeReport& node) const {
    const raftlog::Member* const listed = FindByAddress(best_->member.others, node.member.member);
    return listed != nullptr && listed->id != 0;
  }

  bool IsMajority(const Nodes& nodes) const { return 2 * nodes.size() > VotersOf(*best_).size(); }

  // Raft keeps every acknowledged write if a majority starts, unless a disk has lost data. That
  // shows as an entry that the best copy has committed and that members lack which can elect a
  // leader among themselves.
  Nodes FindIntactMajority() const {
    const Members voters = VotersOf(*best_);
    Nodes intact = Select(history_, [&](const NodeReport& node) {
      return node.member.is_intact &&
             compat::Contains(voters, node.member.member.id, &raftlog::Member::id);
    });
    const std::uint64_t committed = std::max(best_->data.commit, best_->data.consistent_index);
    const Nodes lacking = Select(intact, [&](const NodeReport& node) {
      return &node != best_ && StandingOf(&node).position < committed;
    });
    // A member that serves is behind only because its report was made earlier.
    const Nodes behind =
        Select(lacking, [](const NodeReport& node) { return !node.member.serves; });
    const bool may_outvote = std::ranges::any_of(
        behind, [&](const NodeReport* node) { return 2 * behind.size() > VotersOf(*node).size(); });
    return IsMajority(intact) && lacking.size() < intact.size() && !may_outvote ? intact : Nodes();
  }

  // A first node that has bootstrapped again lists nobody, so the other reports count then.
  Members Absent() const {
    Members absent = best_->member.others;
    for (const NodeReport* node : ListsOthers(*best_) ? Nodes() : nodes_) {
      for (const raftlog::Member& member : node->member.others) {
        if (FindByAddress(absent, member) == nullptr) absent.push_back(member);
      }
    }
    std::erase_if(absent, [&](const raftlog::Member& member) {
      return member.name.empty() || FindByAddress(MembersOf(nodes_), member) != nullptr;
    });
    return absent;
  }

  Members FindUnreported() const {
    Members up = Absent();
    std::erase_if(up, [&](const raftlog::Member& member) {
      return std::ranges::none_of(nodes_, [&](const NodeReport* node) {
        return compat::Contains(node->member.seen_up, NameOf(member));
      });
    });
    return up;
  }

  void Add(std::string heading, Steps steps) {
    if (steps.empty()) return;
    steps.insert(steps.begin(), Heading(std::move(heading)));
    plan_.steps.push_back(std::move(steps));
  }

  void AskForReports(const Members& members) {
    plan_.summary = fmt::format("{} may have better data, and {} no report.", NamesOf(members),
                                Plural(members.size(), "has", "have"));
    Steps steps;
    std::vector<std::string> files;
    for (const raftlog::Member& member : raftlog::SortedByName(members)) {
      steps.push_back(SaveReportOn(member, files));
    }
    Add("make the missing reports, then compare all of them", std::move(steps));
  }

  void RemoveObstacle(const NodeReport& node) {
    plan_.summary = node.member.obstacle;
    Add("repair that first, then make new reports and compare them",
        DiagnoseOn(node.member.member));
  }

  void AskToPutBack(const NodeReport& node) {
    plan_.summary =
        fmt::format("{} has better data in a directory that was set aside.", NameOfNode(node));
    Add("put that back as diagnose shows, then make new reports and compare them",
        DiagnoseOn(node.member.member));
  }

  void Stop(const Nodes& nodes, std::string_view which) {
    Steps steps;
    for (const NodeReport* node : nodes) Append(steps, On(*node, node->member.stop));
    Add(fmt::format("stop {}, and wait until etcd has exited", which), std::move(steps));
  }

  // The report of a follower includes its cluster's later writes. Only rejoin can tell them apart.
  bool IsLeftToRejoin(const NodeReport* node) const {
    return StandingOf(node).is_outvoted && !StandingOf(best_).is_outvoted;
  }

  // This plan has stated the loss. Without the consent, rejoin would refuse, or lead back here. A
  // loss that the reports do not show gets none in advance, because rejoin can compare more.
  bool GetsConsent(const NodeReport* node) const {
    if (history_.empty() || !node->member.has_data || !node->member.is_repairable) return false;
    if (IsLeftToRejoin(node)) return false;
    return etcd::CanConsentInAdvance(plan_.comparison.Verdict(NumberOf(best_), NumberOf(node)));
  }

  Steps Replace(const Nodes& nodes) {
    Steps steps;
    for (const NodeReport* node : nodes) {
      Steps rejoin = RejoinSteps(node->member.rejoin, &best_->member.member);
      const bool gets_consent = GetsConsent(node);
      for (Step& step : rejoin) {
        if (!gets_consent || step.action != Action::kRejoin) continue;
        step.command.options.push_back({"--accept-loss"});
        plan_.accepts_loss = true;
      }
      Append(steps, On(*node, std::move(rejoin)));
      for (const Step& untried : node->member.untried) {
        if (!compat::Contains(plan_.note, untried)) plan_.note.push_back(untried);
      }
    }
    return steps;
  }

  void ReplaceLater(const Nodes& nodes) {
    Steps steps = Replace(nodes);
    for (const raftlog::Member& member : Absent()) Append(steps, DiagnoseOn(member));
    if (steps.empty()) return;
    steps.insert(steps.begin(), Heading("bring the other members back, one at a time"));
    plan_.later.push_back(std::move(steps));
  }

  // The nodes whose data is outside the history that is kept.
  Nodes Outsiders() const {
    return Select(nodes_, [&](const NodeReport& node) {
      return node.member.has_data && !compat::Contains(history_, &node) &&
             (history_.empty() || node.data.usable());
    });
  }

  void StateLossOfOtherCopies(const Nodes& started = {}) {
    if (history_.empty()) return;
    std::vector<std::size_t> handled;
    for (const NodeReport* node : compared_) {
      const std::string name = NameOfNode(*node);
      if (IsLeftToRejoin(node)) {
        handled.push_back(NumberOf(node));
        if (!compat::Contains(node->member.rejoin, Action::kRejoin, &Step::action))
          plan_.lost.push_back(fmt::format("any write that only {} has", name));
      } else if (compat::Contains(started, node) &&
                 plan_.comparison.Verdict(NumberOf(best_), NumberOf(node)).maybe_deleted > 0) {
        handled.push_back(NumberOf(node));
        Append(plan_.note, NoteBeforeStart(plan_.comparison.Lost(NumberOf(best_), NumberOf(node)),
                                           name, node->member.target, StepPlace::On(name)));
      }
    }
    const etcd::Cost cost = etcd::CostOfKeeping(plan_.comparison, NumberOf(best_), handled);
    std::ranges::copy(cost.lost, std::back_inserter(plan_.lost));
    for (const Prose& note : cost.notes) Append(plan_.note, Say(note));
  }

  void Start(const Nodes& intact) {
    const Members members = MembersOf(intact);
    const Members stopped =
        MembersOf(Select(intact, [](const NodeReport& node) { return !node.member.responds; }));
    const std::string verdict = plan_.comparison.needs_choice
                                    ? "The data of " + plan_.kept + " is kept"
                                    : "No rescue is needed";
    const std::string state =
        fmt::format("{} {} intact", NamesOf(members), Plural(members.size(), "is", "are"));
    plan_.summary =
        stopped.empty()
            ? fmt::format("{}: {}, which is enough for quorum.", verdict, state)
            : fmt::format("Start {} to restore quorum. {}: {}.", NamesOf(stopped), verdict, state);
    const Nodes outsiders = Outsiders();
    StateLossOfOtherCopies(intact);
    for (const NodeReport* node : intact) plan_.started.push_back(node->data.label);
    // rejoin can tell a follower's own writes from its leader's only while it is running.
    Stop(Select(outsiders, [&](const NodeReport& node) { return !IsLeftToRejoin(&node); }),
         "the members with other data");
    Steps starts;
    for (const NodeReport* node : intact) {
      if (!node->member.responds) Append(starts, On(*node, node->member.start));
    }
    const bool is_running = starts.empty();
    Add("start the intact members", std::move(starts));
    // A majority that runs already and has no leader lacks something else than members.
    if (IsMajority(Select(intact, [](const NodeReport& node) { return node.member.responds; })) &&
        std::ranges::none_of(intact, [](auto* node) { return node->member.serves; })) {
      plan_.steps.push_back(Say("check the network between the members' peer ports"));
      return;
    }
    // diagnose leads the way for the others, but it would send an outsider back to compare.
    const auto is_due = [&](const NodeReport& node) {
      return is_running || compat::Contains(outsiders, &node);
    };
    const Nodes others = Select(nodes_, [&](const NodeReport& node) {
      return !compat::Contains(intact, &node) &&
             (!node.member.is_intact || compat::Contains(outsiders, &node) ||
              FindByAddress(best_->member.others, node.member.member) == nullptr);
    });
    Add("replace the members that cannot follow, one at a time", Replace(Select(others, is_due)));
    ReplaceLater(Select(others, std::not_fn(is_due)));
  }

  std::string ExplainChoice() const {
    if (history_.empty()) return "No member has usable data, so a backup has to be restored.";
    const std::string best = NameOfNode(*best_);
    return NumberOf(best_) == plan_.comparison.ranking.front() && !plan_.comparison.needs_choice
               ? fmt::format("{} has the best copy, and has to be recovered.", best)
               : fmt::format("To keep the data of {}, that member has to be recovered.", best);
  }

  // Returns the node whose intact database the best copy's WAL is replayed on, or null.
  const NodeReport* FindBase() const {
    const auto base = history_.empty() ? std::nullopt : StandingOf(best_).base;
    return base ? compared_[*base] : nullptr;
  }

  Steps ApplyOnBase(const NodeReport& base) const {
    const std::string file = SnapshotFileOf(NameOfNode(base));
    const std::string best = NameOfNode(*best_);
    return {{.command = RescueCommand("snapshot save", base.member.target, {{"--out", file}}),
             .place = StepPlace::On(NameOfNode(base))},
            {.sentence = fmt::format("copy {} to {}", file, best)},
            {.command = RescueCommand("apply", best_->member.target, {{"--from", file}}),
             .place = StepPlace::On(best),
             .action = Action::kApply}};
  }

  void Recover() {
    const MemberReport& best = best_->member;
    plan_.summary = ExplainChoice();
    if (Select(nodes_, ListsOthers).empty()) {
      plan_.summary +=
          " No report has a list of the members. If there are others, compare their reports first.";
    }
    const NodeReport* const base = FindBase();
    if (!best.loss.empty() && base == nullptr)
      plan_.lost.push_back(fmt::format("by the repair: {}", best.loss));
    if (best_->data.removed && !history_.empty()) {
      plan_.lost.push_back(fmt::format("all writes after the removal of {}", NameOfNode(*best_)));
    }
    const std::size_t own_losses = plan_.lost.size();
    const Nodes others = Select(nodes_, [&](const NodeReport& node) { return &node != best_; });
    const Nodes outsiders = Outsiders();
    StateLossOfOtherCopies();
    plan_.question = AskWhetherOff(Absent());
    base != nullptr ? Stop(nodes_, "all members") : Stop(others, "the other members");

    std::vector<CommandOption> consents;
    if (base == nullptr) consents = best.consents;
    if (consents.empty() && plan_.lost.size() > own_losses) consents = {{"--accept-loss"}};
    plan_.accepts_loss = !consents.empty();
    Steps apply = base != nullptr ? ApplyOnBase(*base) : On(*best_, best.apply);
    if (!apply.empty())
      std::ranges::copy(consents, std::back_inserter(apply.back().command.options));
    Add("make it a single-member cluster, and follow the steps that apply prints",
        std::move(apply));
    // On a node that does not know the survivor, diagnose would lead to a second cluster. The steps
    // that apply prints cover only the members that the survivor lists.
    const auto is_stray = [&](const NodeReport& node) {
      return compat::Contains(outsiders, &node) && !IsListedByBest(node) &&
             (node.data.alone || FindByAddress(node.member.others, best.member) == nullptr);
    };
    Add("replace the members that have a cluster of their own", Replace(Select(others, is_stray)));
    ReplaceLater(Select(others, std::not_fn(is_stray)));
  }

  const Nodes nodes_;
  const Nodes compared_;  // in the order of the comparison's survivors
  Nodes history_;         // the one that is kept, best first; empty if no data is usable
  const NodeReport* best_;
  const bool is_chosen_;  // by the operator
  ClusterPlan plan_;
};

}  // namespace

etcd::Copy CopyOf(const NodeReport& report) {
  etcd::Copy copy = report.data;
  if (copy.label.empty()) copy.label = NameOfNode(report);
  if (report.member.is_unreadable) copy.unreadable = "its data cannot be read";
  copy.is_beyond_repair = !report.member.is_repairable;
  copy.serves = report.member.serves;
  copy.differs_from = report.member.differs_from;
  copy.is_outvoted = report.member.is_outvoted;
  return copy;
}

std::optional<ClusterPlan> PlanCluster(const std::vector<NodeReport>& reports,
                                       std::string_view keep) {
  const std::vector<NodeReport> nodes = Identify(reports);
  Nodes all;
  for (const NodeReport& node : nodes) all.push_back(&node);
  if (all.empty() || !AreOneCluster(all)) return std::nullopt;
  return Planner(std::move(all), keep).Make();
}

nlohmann::json ToJson(const ClusterPlan& plan) {
  const auto flatten = [](const std::vector<Steps>& items) {
    Steps steps;
    for (const Steps& item : items) Append(steps, item);
    return rescue::ToJson(steps);
  };
  nlohmann::json choices = nlohmann::json::array();
  for (const etcd::Choice& choice : plan.choices) choices.push_back(choice.text);
  return {{"summary", plan.summary},
          {"kept", plan.kept},
          {"needs_choice", plan.needs_choice},
          {"choices", std::move(choices)},
          {"lost", plan.lost},
          {"note", TextOf(plan.note)},
          {"question", plan.question},
          {"accepts_loss", plan.accepts_loss},
          {"steps", flatten(plan.steps)},
          {"later", flatten(plan.later)}};
}

}  // namespace rescue::causes
