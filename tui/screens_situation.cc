// The third screen: the members, what is wrong with them, and the one question that matters.

#include "rescue/advice/causes/names.h"
#include "tui/screens.h"

namespace rescue::tui {
namespace {

Effects ProposeRepair(Model& model) {
  model.proposal = model.chosen().proposal;
  return AskToConfirm(model, Purpose::kRescue);
}

// The label is made from the plan that the choice runs.
void AddRepair(const Model& model, std::string_view before, Page& page) {
  const Proposal& proposal = *model.chosen().proposal;
  Choice choice{Capitalized(std::string(before) + DescribeRepair(proposal))};
  if (const etcd::PlanFacts& facts = proposal.outcome.plan->facts; !facts.loss.none()) {
    choice.details = {Text("loses " + etcd::SummarizeLoss(facts), Style::kWarn)};
  }
  page.Add(std::move(choice), ProposeRepair);
}

void AddAlternatives(const Model& model, const std::string& before, Page& page) {
  for (const guide::Alternative& alternative : ListAlternatives(model)) {
    Choice choice{Capitalized(before + alternative.label)};
    if (!alternative.note.empty()) choice.details = {Text(alternative.note)};
    page.Add(std::move(choice), [preference = alternative.preference](Model& m) {
      m.preference = preference;
      return ShowSituation(m);
    });
  }
}

void AddBackups(Page& page) { page.Add(Choice{"Restore a backup"}, OpenRestore); }

void AddUndo(const Model& model, Page& page) {
  const edit::JournalInfo* const journal = model.chosen().last_rescue();
  if (journal == nullptr) return;
  const bool has_ended = journal->state == edit::JournalState::kApplied;
  page.Add(Choice{has_ended ? "Undo the last rescue" : "Undo the rescue that was interrupted"},
           [](Model& m) { return AskToConfirm(m, Purpose::kUndo); });
}

// The keys of the other disks are kept.
Effects ScanFromStart(Model& model) {
  Jump(model, Screen::kDisks, {});
  return Scan(model);
}

void AddNewDisk(const Model& model, Page& page) {
  if (!model.has_new_devices) return;
  page.FocusNext();
  page.Add(Choice{"Compare the new disk"}, ScanFromStart);
}

void AddReadOnlyRefusal(const Model& model, Page& page) {
  std::vector<Line> refusal = ReadOnlyLines(model);
  if (refusal.empty()) return;
  // A repair that was chosen anyway has left the same notice.
  if (model.notice.empty()) std::ranges::move(refusal, std::back_inserter(page.view.notice));
  page.FocusNext();
  page.Add(Choice{"Scan again"}, ScanFromStart);
}

// A disk that was not read may have the best data, so reading it is the default.
void AddSidePaths(const Model& model, Page& page) {
  const bool has_locked_disk = FindLockedDisk(model) != nullptr;
  const auto has_other_secret = [&](const Examined& one) {
    return model.chosen().ignored.contains(one.place.disk) && !one.has_never_joined();
  };
  if (has_locked_disk) page.FocusNext();
  if (has_locked_disk || std::ranges::any_of(model.examined, has_other_secret)) {
    page.Add(Choice{"Enter another secret, for the locked disk"},
             [](Model& m) { return AskForSecret(m, Purpose::kRescue); });
  }
  AddNewDisk(model, page);
  if (model.chosen().look.advice || model.examined.size() > 1) {
    page.Add(Choice{"Other repairs and settings"},
             [](Model& m) { return Open(m, Screen::kOptions); });
  }
}

// The image has no command line on which the error's hint could be followed.
void AddWayPastRefusal(const Error& refusal, Page& page) {
  if (refusal.code == "address-unclear") {
    page.Add(Choice{"Enter the peer URL"}, [](Model& m) {
      m.form = FormFor({.recommend = true});
      m.form.request.change.options.peer_urls = m.chosen().member.peer_urls;
      return Open(m, Screen::kSettings);
    });
  }
  if (refusal.code == "better-copy") {
    page.Add(Choice{"Keep this data anyway, and give up the better copy"}, [](Model& m) {
      m.form = FormFor({.recommend = true});
      m.form.request.change.options.accept_loss = true;
      return StartPlanning(m);
    });
  }
  const auto* const acceptable =
      std::ranges::find(etcd::kAcceptable, refusal.code, &etcd::Acceptable::code);
  if (refusal.retry.empty() || acceptable == std::end(etcd::kAcceptable)) return;
  page.Add(
      Choice{"Override this check",
             {Text(fmt::format("in the worst case, {}", acceptable->worst_case), Style::kWarn)}},
      [code = refusal.code](Model& m) {
        m.form = FormFor({.recommend = true});
        m.form.request.change.options.accepted = {code};
        return StartPlanning(m);
      });
}

// Without a WAL or a configuration, only the operator knows which member the data belongs to.
void AddNames(const Model& model, Page& page) {
  if (!model.chosen().needs_name()) return;
  for (const raftlog::Member& member : model.assessment.unseen) {
    if (member.name.empty()) continue;
    page.view.question = "It can be repaired with a new WAL. Which member is it?";
    page.Add(Choice{"Repair it as " + causes::NameOf(member)}, [name = member.name](Model& m) {
      m.form = FormFor(ChangeToRestore(m.chosen(), {}));
      m.form.request.change.options.name = name;
      return StartPlanning(m);
    });
  }
}

// ---- one function for each verdict ----

void ShowRepair(const Model& model, Page& page) {
  const std::vector<raftlog::Member> removed = MembersToSwitchOff(model);
  if (removed.empty()) {
    AddRepair(model, "", page);
  } else {
    page.view.question = fmt::format("{} {} switched off, or lost for good?",
                                     Plural(removed.size(), "Is", "Are"), causes::NamesOf(removed));
    AddRepair(model, "Yes: ", page);
    page.Add(Choice{"No, or I am not sure"},
             [](Model& m) { return Open(m, Screen::kOthersMayRun); });
  }
  if (CanStartAsItIs(model)) AddLeave(model, page, ", and start etcd without the backup");
  AddBackups(page);
  AddUndo(model, page);
}

void ShowNothingToDo(const Model& model, Page& page) {
  AddLeave(model, page);
  if (model.chosen().proposal->outcome.former) {
    page.Add(Choice{"Show the steps that follow the last rescue"}, [](Model& m) {
      m.result = m.chosen().proposal->outcome;
      return Open(m, Screen::kDone);
    });
  }
  AddUndo(model, page);
  AddBackups(page);
}

void ShowOtherCure(const Model& model, Page& page) {
  page.view.question = "A rescue will not fix this. What do you want to do?";
  AddLeave(model, page, ", and follow these steps");
  AddRepair(model, "Continue anyway: ", page);
  AddUndo(model, page);
  AddBackups(page);
}

void ShowNoRepair(const Model& model, Page& page) {
  // A wrong name gives the member another one's address, so no name is the default.
  AddLeave(model, page);
  AddNames(model, page);
  AddUndo(model, page);
  const Examined& chosen = model.chosen();
  if (chosen.look.diagnosis && chosen.look.diagnosis->serves) return;
  AddWayPastRefusal(chosen.status.error(), page);
  AddBackups(page);
}

void ShowInterrupted(const Model& model, Page& page) {
  AddUndo(model, page);
  AddLeave(model, page);
}

void ShowNoData(const Model& model, Page& page) {
  const bool has_backups = !model.backups.empty() || !model.chosen().backups.empty();
  if (has_backups) AddBackups(page);
  AddLeave(model, page);
  if (!has_backups) AddBackups(page);
}

void ShowMajority(const Model& model, Page& page) {
  if (IsMajorityUnsafeToBoot(model)) {
    AddLeave(model, page);
    return AddAlternatives(model, "", page);
  }
  page.view.question = model.assessment.majority.size() == 2 ? "Can both members be started?"
                                                             : "Can these members be started?";
  AddLeave(model, page, ", and start them");
  std::string& label = page.view.choices.back().label;
  label = "Yes: " + LowerCase(label);
  AddAlternatives(model, "No: ", page);
}

void ShowSeveralClusters(const Model& model, Page& page) {
  page.view.question = "Which cluster do you want to examine?";
  AddAlternatives(model, "", page);
}

void ShowEachLoses(const Model& model, Page& page) {
  page.view.question = "Which data do you want to keep?";
  AddAlternatives(model, "", page);
}

}  // namespace

Page SituationPage(const Model& model) {
  constexpr void (*kShow[])(const Model&, Page&) = {
      ShowRepair, ShowMajority,        ShowNothingToDo, ShowOtherCure,  ShowNoRepair,
      ShowNoData, ShowSeveralClusters, ShowEachLoses,   ShowInterrupted};
  static_assert(std::size(kShow) == CountOf<Verdict>());
  Page page = Blank(model);
  const Verdict verdict = model.assessment.verdict;
  page.Say(DescribeSituation(model));
  if (NeedsMasterSecret(model)) {
    page.Add(Choice{"First enter the master secret, to recover more data"}, AskForMasterSecret);
  }
  page.view.question = "What do you want to do?";  // unless the verdict has its own
  kShow[static_cast<std::size_t>(verdict)](model, page);
  if (verdict == Verdict::kRepair || verdict == Verdict::kInterrupted) {
    AddReadOnlyRefusal(model, page);
  }
  if (verdict != Verdict::kSeveralClusters) AddSidePaths(model, page);
  page.view.commands = {{Action::kDetails, "Details"}};
  const auto& [cluster, kept, disk] = model.preference;
  if (!cluster && !kept && !disk) return page;
  page.on_back = [](Model& m) {
    guide::Preference& last = m.preference;
    (last.disk ? last.disk : last.kept ? last.kept : last.cluster).reset();
    return ShowSituation(m);
  };
  return page;
}

Page OthersMayRunPage(const Model& model) {
  Page page = Blank(model);
  page.Say(
      "Nothing was changed. A rescue while other members are running would create a second "
      "cluster.",
      Style::kStrong);
  page.Say("");
  page.Say(StepLines(
      {{{.sentence = "if enough members can be started for a quorum, start them with their current "
                     "disks, and not with older copies; that needs no rescue"}},
       {{.sentence = "if they are running, find out on one of them why this member is missing",
         .command = RescueCommand("diagnose")}},
       {{.sentence = fmt::format("otherwise switch off {}; if you can, attach their disks to this "
                                 "machine too, so that the newest data is kept",
                                 causes::NamesOf(MembersToSwitchOff(model)))}}}));
  page.view.question = "What do you want to do?";
  AddLeave(model, page);
  page.Add(Choice{"Go back: they are switched off now"}, GoBack);
  AddNewDisk(model, page);
  return page;
}

Effects ShowSituation(Model& model) {
  model.assessment = Assess(model.examined, model.preference);
  model.form = {};
  Jump(model, Screen::kSituation, {Screen::kDisks});
  return {};
}

}  // namespace rescue::tui
