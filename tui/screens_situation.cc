// The third screen: the members, what is wrong with them, and the one question that matters.

#include "rescue/advice/causes/names.h"
#include "rescue/repair/report/next_steps.h"
#include "tui/screens.h"

namespace rescue::tui {
namespace {

// ---- the table of members ----

using TableRow = std::array<std::string, 3>;

std::string ShortPath(const std::string& path) {
  constexpr std::size_t kLongest = 16;
  return path.size() <= kLongest ? path : "..." + path.substr(path.size() - kLongest + 3);
}

std::string DescribeState(const Model& model, std::size_t position) {
  const Examined& one = model.examined[position];
  const Assessment& assessment = model.assessment;
  if (one.has_never_joined()) return "never joined; ignored";
  if (one.is_locked()) return "locked";
  if (one.is_interrupted()) return "rescue interrupted";
  if (one.is_empty()) return "no etcd data";
  if (!one.has_data()) return "cannot be read";
  if (assessment.verdict == Verdict::kSeveralClusters) {
    return "cluster " + Hex16(one.data.cluster_id).substr(0, 8);
  }
  if (!compat::Contains(assessment.cluster, position)) return "another cluster";
  const char* const state = one.data.removed ? "removed" : one.is_intact() ? "intact" : "corrupt";
  const bool is_comparable = model.chosen().has_data() && !model.chosen().is_interrupted();
  if (position == assessment.chosen || !is_comparable) return state;
  const etcd::OwnPart& ahead = WritesOnlyOn(assessment, position, assessment.chosen);
  const etcd::OwnPart& behind = WritesOnlyOn(assessment, assessment.chosen, position);
  if (ahead.none() && behind.none()) return state;
  if (!ahead.none() && !behind.none()) return fmt::format("{}, diverged", state);
  const etcd::WriteCount& lead = ahead.none() ? behind.writes : ahead.writes;
  const char* const direction = ahead.none() ? "behind" : "ahead";
  return lead.at_most ? fmt::format("{}, {} {}", state, Describe(lead), direction)
                      : fmt::format("{}, may be {}", state, direction);
}

void SayCopies(const Model& model, Page& page) {
  std::set<std::string> named;
  for (const Examined& one : model.examined) {
    std::vector<std::string> paths = {one.place.disk};
    for (const auto* const copy : CopiesOf(model, one.place)) paths.push_back(copy->path);
    if (paths.size() == 1 || named.contains(one.place.disk)) continue;
    named.insert(paths.begin(), paths.end());
    page.Say(JoinWithAnd(paths) + " are copies of one disk.");
  }
}

void SayMembers(const Model& model, Page& page) {
  if (std::ranges::none_of(model.examined, &Examined::has_data) && model.examined.size() < 2)
    return;
  std::vector<TableRow> rows = {{"Member", "Seen on", "State"}};
  const auto name_of = [&](const raftlog::Member& member) {
    return member.name.empty() && member.peer_urls.empty() ? "unknown"
                                                           : model.names.In(causes::NameOf(member));
  };
  const auto add_disk = [&](std::size_t i) {
    const Examined& one = model.examined[i];
    rows.push_back({one.has_never_joined() ? "replacement" : name_of(one.member),
                    ShortPath(one.place.Name()), DescribeState(model, i)});
  };
  add_disk(model.assessment.chosen);
  for (std::size_t i = 0; i < model.examined.size(); ++i) {
    if (i != model.assessment.chosen) add_disk(i);
  }
  const auto& silent = model.chosen().look.members.not_responding;
  // The steps for a quorum need the room, and name the members that were not seen.
  const bool has_steps = model.assessment.verdict == Verdict::kStartMajority;
  for (const raftlog::Member& member : model.assessment.unseen) {
    if (has_steps && model.assessment.voters > 3) break;
    const bool is_silent = compat::Contains(silent, member.id, &raftlog::Member::id);
    rows.push_back({name_of(member), "not seen", is_silent ? "does not respond" : "unknown"});
  }
  // After the heading and the chosen disk, the members come in the order of the later screens.
  std::ranges::stable_sort(std::span(rows).subspan(2), {},
                           [](const TableRow& row) { return std::string_view(row.front()); });
  std::array<std::size_t, 2> widths{};
  for (const TableRow& row : rows) {
    for (std::size_t i = 0; i < widths.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  for (const TableRow& row : rows) {
    page.Say(fmt::format("{:<{}}   {:<{}}   {}", row[0], widths[0], row[1], widths[1], row[2]),
             &row == &rows.front() ? Style::kLabel : Style::kPlain);
  }
  SayCopies(model, page);
  if (!has_steps) page.Say("");
}

// ---- what is wrong ----

// Returns null if the diagnosis only says that no etcd runs on a disk that was attached here.
const causes::Cause* FindCause(const Examined& examined) {
  if (!examined.look.diagnosis) return nullptr;
  const causes::Cause& first = examined.look.diagnosis->first();
  if (!examined.place.is_disk()) return &first;
  return first.severity == causes::Severity::kOutage && first.code != "stopped" ? &first : nullptr;
}

std::string DescribeQuorum(const Model& model) {
  const std::size_t voters = model.assessment.voters;
  const Examined& chosen = model.chosen();
  if (model.preference.disk || model.preference.kept) {
    return fmt::format("You chose the data on {}.", chosen.place.Name());
  }
  if (chosen.proposal->outcome.plan->nothing_to_do()) {
    return "etcd's data needs no repair, but the node cannot run from the disk as it is.";
  }
  if (voters < 2) return "etcd cannot serve from this data until it is repaired.";
  if (model.assessment.cluster.size() > 1) {
    return fmt::format(
        "Too few members are intact for quorum, and {} has the best data.",
        chosen.place.is_disk() ? chosen.place.Name() : causes::NameOf(chosen.member));
  }
  return fmt::format("Only 1 of {} is here, and etcd needs {} for quorum.",
                     Plural(voters, "# member", "# members"), voters / 2 + 1);
}

void SayCure(const causes::Cause& cause, Page& page) {
  if (!cause.evidence.empty()) page.Say(Capitalized(cause.evidence) + ".");
  for (const Steps& steps : {cause.note, cause.steps}) {
    if (steps.empty()) continue;
    page.Say("");
    page.Say(StepLines({steps}));
  }
}

// A disk here may be a copy, so its member's machine may be running as well as any other.
std::vector<raftlog::Member> MembersToSwitchOff(const Model& model) {
  std::vector<raftlog::Member> members = raftlog::SortedByName(model.chosen().others);
  std::erase_if(members, [](const raftlog::Member& member) { return member.name.empty(); });
  return members;
}

// ---- the choices ----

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
  const std::vector<etcd::Copy> unread = UnreadDisks(model);
  const auto can_be_unlocked = [&](const Examined& one) {
    return one.is_locked() && compat::Contains(unread, one.place.Name(), &etcd::Copy::label);
  };
  const auto has_secret = [&](const Examined& one) {
    return can_be_unlocked(one) ||
           (model.chosen().ignored.contains(one.place.disk) && !one.has_never_joined());
  };
  if (std::ranges::any_of(model.examined, can_be_unlocked)) page.FocusNext();
  if (std::ranges::any_of(model.examined, has_secret)) {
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
      m.form = {};
      m.form.request.change.options.peer_urls = m.chosen().member.peer_urls;
      return Open(m, Screen::kSettings);
    });
  }
  if (refusal.code == "better-copy") {
    page.Add(Choice{"Keep this data anyway, and give up the better copy"}, [](Model& m) {
      m.form = {};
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
        m.form = {};
        m.form.request.change.options.accepted = {code};
        return StartPlanning(m);
      });
}

// Starting these disks involves no rescue, which would prepare them.
void WarnOfUnpreparedDisks(const Model& model, Page& page) {
  for (const std::size_t i : model.assessment.majority) {
    const Examined& one = model.examined[i];
    if (!one.look.disk) continue;
    const report::DiskPreparation& preparation = one.look.disk->preparation;
    if (!preparation.full && preparation.initialized_bytes == 0) continue;
    page.view.notice.push_back(
        Text(fmt::format(
                 "A node cannot run from {}, because it is {}. If the other disks are no quorum, "
                 "choose Other repairs, and rescue one of them.",
                 one.place.Name(), preparation.full ? "full" : "a larger copy"),
             Style::kBad));
  }
}

// ---- one function for each verdict ----

void ShowRepair(const Model& model, Page& page) {
  const causes::Cause* const cause = FindCause(model.chosen());
  const bool is_compared = model.assessment.cluster.size() > 1;
  const bool has_own_fault = cause != nullptr && (!is_compared || cause->code != "quorum-lost");
  page.Say(has_own_fault ? cause->summary : DescribeQuorum(model), Style::kStrong);
  if (const auto& disk = model.chosen().proposal->outcome.disk; disk && disk->preparation.full)
    page.Say(Capitalized(report::Describe(*disk->preparation.full)) + ".", Style::kWarn);
  const causes::ApplyPermit& permit = model.chosen().proposal->outcome.members;
  if (permit.is_member_running) page.Say(Capitalized(permit.warning) + ".", Style::kWarn);
  if (!permit.caution.empty()) page.Say(Capitalized(permit.caution) + ".", Style::kWarn);
  const std::vector<raftlog::Member> removed = MembersToSwitchOff(model);
  if (removed.empty()) {
    page.view.question = "What do you want to do?";
    AddRepair(model, "", page);
  } else {
    page.view.question = fmt::format("{} {} switched off, or lost for good?",
                                     Plural(removed.size(), "Is", "Are"), causes::NamesOf(removed));
    AddRepair(model, "Yes: ", page);
    page.Add(Choice{"No, or I am not sure"},
             [](Model& m) { return Open(m, Screen::kOthersMayRun); });
  }
  AddBackups(page);
  AddUndo(model, page);
}

void ShowNothingToDo(const Model& model, Page& page) {
  const Examined& chosen = model.chosen();
  const session::Outcome& outcome = chosen.proposal->outcome;
  const causes::Cause* const cause = FindCause(chosen);
  if (cause != nullptr) page.Say(cause->summary, Style::kStrong);
  page.Say(causes::NameOf(outcome.plan->cluster.survivor) +
               " is already a single-member cluster: there is nothing to repair.",
           Style::kGood);
  for (const std::string& lost : LossesOnOtherDisks(model.examined, model.assessment, {}, {})) {
    page.Say(Labelled("Lost", lost, Style::kBad));
  }
  for (const std::string& lost : WithoutOptions(etcd::DescribeFacts(outcome.plan->facts).lost)) {
    page.Say(Labelled("Lost", lost, Style::kBad));
  }
  if (report::IsFull(outcome))
    page.Say("The database is full, so etcd refuses writes.", Style::kBad);
  if (cause != nullptr && cause->severity < causes::Severity::kWarning) SayCure(*cause, page);
  std::ranges::move(BootLines(outcome), std::back_inserter(page.view.notice));
  page.view.question = "What do you want to do?";
  AddLeave(model, page);
  if (outcome.former) {
    page.Add(Choice{"Show the steps that follow the last rescue"}, [](Model& m) {
      m.result = m.chosen().proposal->outcome;
      return Open(m, Screen::kDone);
    });
  }
  AddUndo(model, page);
  AddBackups(page);
}

void ShowOtherCure(const Model& model, Page& page) {
  const causes::Cause& cause = *FindCause(model.chosen());
  page.Say(cause.summary, Style::kStrong);
  SayCure(cause, page);
  page.view.question = "A rescue will not fix this. What do you want to do?";
  AddLeave(model, page, ", and follow these steps");
  AddRepair(model, "Continue anyway: ", page);
  AddUndo(model, page);
  AddBackups(page);
}

void ShowNoRepair(const Model& model, Page& page) {
  const Examined& chosen = model.chosen();
  const causes::Cause* const cause = FindCause(chosen);
  const bool serves = chosen.look.diagnosis && chosen.look.diagnosis->serves;
  if (cause != nullptr) page.Say(cause->summary, Style::kStrong);
  if (cause != nullptr && !chosen.place.is_disk()) {
    if (!serves) page.Say(ErrorLines(chosen.status.error()).front());
    SayCure(*cause, page);
  } else {
    page.Say(ErrorLines(chosen.status.error()));
  }
  page.view.question = "What do you want to do?";
  AddLeave(model, page);
  AddUndo(model, page);
  if (serves) return;
  AddWayPastRefusal(chosen.status.error(), page);
  AddBackups(page);
}

void ShowInterrupted(const Model& model, Page& page) {
  page.Say(fmt::format("A rescue was interrupted while it was writing to {}.",
                       model.chosen().place.Name()),
           Style::kStrong);
  page.Say(
      "Do not start etcd on this data. Undo restores it, and the wizard then repeats the "
      "rescue.");
  page.view.question = "What do you want to do?";
  AddUndo(model, page);
  AddLeave(model, page);
}

void ShowNoData(const Model& model, Page& page) {
  const Examined& chosen = model.chosen();
  const causes::Cause* const cause = chosen.place.is_disk() ? nullptr : FindCause(chosen);
  page.Say(
      cause != nullptr ? cause->summary : fmt::format("{} has no etcd data.", chosen.place.Name()),
      Style::kStrong);
  if (cause != nullptr) SayCure(*cause, page);
  page.Say("Another member's disk would have newer data than a backup. Attach one if you can.");
  page.view.question = "What do you want to do?";
  const bool has_backups = !model.backups.empty() || !chosen.backups.empty();
  if (has_backups) AddBackups(page);
  AddLeave(model, page);
  if (!has_backups) AddBackups(page);
}

void ShowSeveralClusters(const Model& model, Page& page) {
  page.Say("These disks belong to different clusters.", Style::kStrong);
  page.view.question = "Which cluster do you want to examine?";
  std::set<std::uint64_t> offered;
  for (std::size_t i = 0; i < model.examined.size(); ++i) {
    const Examined& one = model.examined[i];
    const std::uint64_t id = one.data.cluster_id;
    if (!one.has_data() || (id != 0 && !offered.insert(id).second)) continue;
    page.Add(Choice{fmt::format("The cluster of {} on {}", causes::NameOf(one.member),
                                one.place.Name())},
             [i](Model& m) {
               m.preference.cluster = i;
               return ShowSituation(m);
             });
  }
}

void ShowEachLoses(const Model& model, Page& page) {
  page.Say("No copy has all writes, so each choice loses some.", Style::kStrong);
  page.view.question = "Which data do you want to keep?";
  for (const etcd::Choice& choice : model.assessment.choices) {
    Choice item{Capitalized(choice.text)};
    if (const std::string& last = model.examined[choice.kept].data.last_change; !last.empty())
      item.details = {Text(last)};
    page.Add(std::move(item), [kept = choice.kept](Model& m) {
      m.preference.kept = kept;
      return ShowSituation(m);
    });
  }
}

}  // namespace

Page SituationPage(const Model& model) {
  constexpr void (*kShow[])(const Model&, Page&) = {
      ShowRepair, ShowMajority,        ShowNothingToDo, ShowOtherCure,  ShowNoRepair,
      ShowNoData, ShowSeveralClusters, ShowEachLoses,   ShowInterrupted};
  static_assert(std::size(kShow) == CountOf<Verdict>());
  Page page = Blank(model);
  const Verdict verdict = model.assessment.verdict;
  SayMembers(model, page);
  kShow[static_cast<std::size_t>(verdict)](model, page);
  if (verdict == Verdict::kRepair || verdict == Verdict::kInterrupted) {
    AddReadOnlyRefusal(model, page);
  }
  if (verdict == Verdict::kStartMajority) WarnOfUnpreparedDisks(model, page);
  if (verdict != Verdict::kSeveralClusters) {
    for (std::string& line : LeftOut(model)) {
      page.view.notice.push_back(Text(Capitalized(std::move(line)) + ".", Style::kWarn));
    }
    AddSidePaths(model, page);
  }
  page.view.commands = {{Action::kDetails, "Details"}};
  const auto& [cluster, kept, disk] = model.preference;
  if (!cluster && !kept && !disk) return page;
  page.on_back = [](Model& m) {
    Preference& last = m.preference;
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
      {{{.sentence = "if enough members can be started for a quorum, start them with their disks; "
                     "that needs no rescue and loses nothing"}},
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
