// The third screen when the intact disks are a quorum. It is the last one then, so it has the steps.

#include "rescue/advice/procedures/steps.h"
#include "tui/screens.h"

namespace rescue::tui {
namespace {

// "cp-0 (LUN 1) and cp-2 (LUN 2)"
std::string NodesToStart(const Model& model) {
  std::vector<std::string> nodes;
  for (const std::size_t i : model.assessment.majority) {
    const Examined& one = model.examined[i];
    nodes.push_back(WithIdentity(model, causes::NameOf(one.member), one.place));
  }
  return JoinWithAnd(raftlog::SortedByName(std::move(nodes), std::identity()));
}

// A member that stays in the list keeps a new one from being added.
Steps RemoveMissingMembers(const Model& model) {
  std::vector<raftlog::Member> missing = raftlog::SortedByName(model.chosen().others);
  std::erase_if(missing, [&](const raftlog::Member& member) {
    return std::ranges::any_of(model.assessment.majority, [&](std::size_t i) {
      return session::IsSameMember(model.examined[i].member, member);
    });
  });
  if (missing.empty()) return {};
  return {
      {.sentence = fmt::format("if {} {} lost, remove {} from etcd's member list before you add "
                               "a node",
                               causes::NamesOf(missing), Plural(missing.size(), "is", "are"),
                               Plural(missing.size(), "it", "them"))}};
}

std::vector<Steps> StepsToQuorum(const Model& model) {
  const Examined& chosen = model.chosen();
  const bool is_disk = chosen.place.is_disk();
  std::vector<Steps> items = {
      {{.sentence = (is_disk ? "return the disks, and start " : "start ") + NodesToStart(model)}},
      is_disk ? procedures::AfterNodesStart(
                    chosen.look.host, chosen.look.supervision.starts_at_boot, chosen.member.name)
              : Steps(),
      RemoveMissingMembers(model)};
  std::erase(items, Steps());
  return items;
}

// The first warning if there is one, and otherwise the verdict that all disks share.
std::vector<Line> BootLinesOfQuorum(const Model& model) {
  std::vector<Line> verdict;
  for (const std::size_t i : model.assessment.majority) {
    std::vector<Line> lines = BootLines(model.examined[i].look);
    if (!lines.empty() && lines.front().style == Style::kBad) return lines;
    if (verdict.empty()) verdict = std::move(lines);
  }
  return verdict;
}

void SayQuorum(const Model& model, Page& page) {
  const Assessment& assessment = model.assessment;
  const bool loses_nothing = assessment.lost.empty() && UnreadDisks(model).empty();
  page.Say(fmt::format("No rescue is needed: {} of {} are a quorum.{}", assessment.majority.size(),
                       assessment.voters, loses_nothing ? " Starting them loses nothing." : ""),
           Style::kGood);
  for (const std::string& lost : assessment.lost) page.Say(Labelled("Lost", lost, Style::kBad));
  const Examined& chosen = model.chosen();
  if (chosen.proposal && chosen.proposal->outcome.plan->database.compaction) {
    page.Say("The database is full. Compact it once etcd has a leader.", Style::kWarn);
  }
  if (assessment.diverged.empty()) return;
  page.Say(
      fmt::format("Never start {} with that data again.",
                  JoinWithAnd(raftlog::SortedByName(assessment.diverged, std::identity()), " or ")),
      Style::kWarn);
}

}  // namespace

void ShowMajority(const Model& model, Page& page) {
  SayQuorum(model, page);
  std::vector<Line> boot = BootLinesOfQuorum(model);
  const bool is_unsafe = !boot.empty() && boot.front().style == Style::kBad;
  std::ranges::move(boot, std::back_inserter(page.view.notice));
  if (is_unsafe) {
    page.Say("Do not boot from the disk that the warning names until its cause is fixed.");
    page.view.question = "What do you want to do?";
    AddLeave(model, page);
  } else {
    page.Say(StepLines(StepsToQuorum(model)));
    page.view.question = model.assessment.majority.size() == 2 ? "Can both members be started?"
                                                               : "Can these members be started?";
    AddLeave(model, page, ", and start them");
    std::string& label = page.view.choices.back().label;
    label = "Yes: " + LowerCase(label);
  }
  const std::optional<Proposal>& proposal = model.chosen().proposal;
  if (!proposal) return;
  // The next screen asks whether the other members are switched off.
  page.Add(Choice{Capitalized((is_unsafe ? "" : "No: ") + DescribeRepair(*proposal))},
           [](Model& m) {
             m.preference.disk = m.assessment.chosen;
             return ShowSituation(m);
           });
}

}  // namespace rescue::tui
