// What is shown over or instead of a screen: the running task, help, log, details and
// the menu; and what other consoles see.
#include "rescue/repair/report/report.h"
#include "tui/screens.h"

namespace rescue::tui {
namespace {

Effects CloseOverlay(Model& model) {
  model.overlay = Overlay::kNone;
  return {};
}

void SayHelp(const Model& model, Page& page) {
  // By screen.
  constexpr const char* kHelp[] = {
      "Every disk that is encrypted or has etcd data is marked. The marked disks are compared, so "
      "that the newest data is kept, and at most one of them is changed. A disk that you attach "
      "now appears automatically.",
      "A Constellation disk unlocks with the master secret, as JSON or as a kms:// URI, or with "
      "its own key. Other disks take a passphrase, a key file, or a key of their machine. Each of "
      "these can be encrypted with age, for a key that exists only until power-off. That hides it "
      "from logs, proxies and onlookers, but not from a cloud that shows you another key. "
      "Unlocking "
      "takes a few seconds by design.",
      "The table lists the members that are recorded in the data. \"Behind\" and \"ahead\" count "
      "WAL "
      "entries. "
      "The wizard cannot see whether another machine is running, so it asks you: recovering one "
      "member "
      "while others are running creates a second cluster. No choice on this screen writes "
      "anything.",
      "The plan has passed a rehearsal on a copy in memory. After you confirm, the wizard saves an "
      "undo journal, writes the changes and verifies them. If the data has changed meanwhile, "
      "nothing is written. If data will be lost, you have to type \"accept\".",
      "Follow the steps in order. The report with these steps is also stored on the disk, "
      "next to the undo journal, and the wizard shows them again whenever you open the disk.",
      "Starting the other members is better than a rescue: with a quorum, etcd loses no "
      "acknowledged write.",
      "Each strategy has been planned, and its loss is shown below it. All of them keep the "
      "entries "
      "of the WAL. Choosing one does not write anything.",
      "The values were read from the disk; change them only if you need to. Nothing is written "
      "before you have confirmed the plan.",
      "A backup replaces the data on one disk. An emptied disk is the best place for it, because "
      "the other disks then keep their data.",
      "The wizard searches attached disks without etcd data, and the usual backup directories of "
      "the chosen disk. The newest backup comes first. It is verified before you confirm.",
      "Undo rolls back the repair of etcd's data, as long as etcd has not started on the result. "
      "Starting "
      "over wipes all keys from memory and scans the disks again."};
  static_assert(std::size(kHelp) == CountOf<Screen>());
  page.view.title = fmt::format("Help: {}", Title(model.screen));
  page.Say(kHelp[static_cast<std::size_t>(model.screen)]);
  page.Say("");
  constexpr std::pair<const char*, const char*> kKeys[] = {
      {"Enter", "choose the highlighted item"},
      {"Up, Down", "move between the items (also Tab)"},
      {"Space", "mark or unmark a disk, or change an option"},
      {"PgUp, PgDn", "scroll the text (also Left and Right)"},
      {"Esc", "go back; answers and unlocked disks are kept"},
      {"F1, F2, F3", "show the help, the log, the details"},
      {"F9", "switch between the full screen and line mode"},
      {"F10, Ctrl-C", "show the menu, which also lets you start over or leave"},
      {"Ctrl-L", "redraw the screen, and detect its size"}};
  for (const auto& [key, what] : kKeys) page.Say(Labelled(key, what));
}

void SayLog(const Model& model, Page& page) {
  page.view.title = "Log";
  for (const auto& line : model.log) page.Say(line);
  if (model.log.empty()) page.Say("The log is empty.");
  page.view.at_end = true;
}

void SayDetails(const Model& model, Page& page) {
  page.view.title = "Details";
  const auto say = [&](const session::Outcome& outcome) {
    const bool is_safe_to_boot =
        outcome.disk && outcome.disk->boot.answer == report::BootSafety::Answer::kYes;
    page.Say(FromReport(report::Details(outcome), is_safe_to_boot));
  };
  if (model.screen == Screen::kDone) return say(ResultToShow(model));
  if (model.screen == Screen::kConfirm) {
    const etcd::PlanFacts& facts = model.proposal->outcome.plan->facts;
    if (!facts.loss.none()) {
      page.Say(FromReport(report::LossDetails(facts)));
      page.Say("");
    }
    return say(model.proposal->outcome);
  }
  if (model.screen == Screen::kDisks) {
    for (const disk::FoundDisk& disk : model.disks) page.Say(disk::Describe(disk));
    if (model.disks.empty()) page.Say("No disk is attached.");
    return;
  }
  for (const Examined& examined : model.examined) {
    page.Say(examined.place.Name(), Style::kStrong);
    if (!examined.status) page.Say(ErrorLines(examined.status.error()));
    for (const guide::RefusedWay& way : examined.refused)
      page.Say(Labelled("refused", way.reason.message));
    say(examined.proposal ? examined.proposal->outcome : examined.look);
    page.Say("");
  }
}

// Everything that has a function key can be chosen here too, because some consoles swallow those.
void AddMenu(const Model& model, const View& below, Page& page) {
  page.view.title = "Menu";
  page.Say(model.has_written ? "If you leave, any changes stay in place." : "Nothing was changed.");
  page.Add(Choice{"Return to the wizard"}, CloseOverlay);
  for (const Command& command : below.commands) {
    if (FunctionKeyOf(command.action) == 0 || command.action == Action::kMenu) continue;
    page.Add(Choice{command.label}, [action = command.action](Model& m) {
      m.overlay = Overlay::kNone;
      return Do(m, action);
    });
  }
  page.Add(Choice{"Start over"}, StartOver);
  AddLeave(model, page);
  page.view.commands = {
      {Action::kContinue, "Continue"}, {Action::kBack, "Back"}, {Action::kMenu, ""}};
}

std::string_view StageWord(session::Stage stage) {
  return WordFor(
      stage, {"checking the disk header", "opening the disk", "reading the WAL and the database",
              "planning", "rehearsing the plan (dry run)", "writing", "verifying the changes",
              "rolling back the changes", "closing the disk", "reading the WAL and the database",
              "waiting for etcd to restart"});
}

std::string RateText(const Model& model) {
  const Work& work = model.work;
  std::string text = fmt::format("{} of {}", FormatSize(work.done), FormatSize(work.total));
  constexpr std::int64_t kShortestSample = 3000;  // milliseconds; a disk's first reads are slow
  const std::int64_t took = model.now - work.measured_since;
  if (took < kShortestSample) return text;
  const std::uint64_t rate =
      (work.done - work.done_before) * 1000 / static_cast<std::uint64_t>(took);
  if (rate == 0) return text;
  const std::uint64_t left = (work.total - std::min(work.done, work.total)) / rate;
  return text + fmt::format(", {}/s, {} s left", FormatSize(rate), left);
}

}  // namespace

Page WorkPage(const Model& model) {
  const Work& work = model.work;
  Page page = Blank(model);
  View& view = page.view;
  view.title = WordFor(
      work.kind, {"Disks", "Examining", "Planning", "Writing", "Undoing", "Sealing", "Saving"});
  page.Say(work.what, Style::kStrong);
  Gauge gauge;
  // Between two stages, the earlier one stays in sight.
  const std::string_view last =
      work.stages.empty() ? "starting" : StageWord(work.stages.back().stage);
  gauge.text = Capitalized(std::string(work.activity ? work.activity->name : last));
  if (work.shows_activity()) {
    gauge.done = work.activity->done;
    gauge.total = work.activity->total;
    gauge.text = Capitalized(std::string(work.activity->name));
    if (const auto left = work.activity->SecondsLeft())
      gauge.text += fmt::format(", {} s left", *left);
  } else if (work.stage) {
    gauge.done = work.done;
    gauge.total = work.total;
    gauge.text = Capitalized(std::string(StageWord(*work.stage)));
    if (work.total > 0) gauge.text += ", " + RateText(model);
  }
  gauge.text += fmt::format("; {} s elapsed", (model.now - work.began) / 1000);
  if (work.kind != TaskKind::kFind || model.now - work.began >= 5000) view.gauge = std::move(gauge);
  if (work.stage == session::Stage::kStart) {
    view.notice = {
        Text("The changes are written and verified. The wizard waits up to a minute for etcd; etcd "
             "starts even if the wizard stops waiting.")};
  } else if (work.kind == TaskKind::kSeal) {
    view.notice = {Text("This step cannot be interrupted. It does not change any disk.")};
  } else if (work.writes()) {
    view.notice = {Text(
        "This step cannot be interrupted. The changes are tested in a dry run before they are "
        "written, and verified afterwards. If the power fails, undo can roll back the changes.")};
  } else if (work.abandoned) {
    view.notice = {
        Text("The wizard will go back to the previous screen when this step has finished.")};
  } else {
    view.notice = {Text("This step does not change the disk.")};
    view.commands = {{Action::kBack, "Stop"}};
  }
  view.commands.push_back({Action::kHelp, "Help"});
  view.commands.push_back({Action::kLog, "Log"});
  page.on_back = [](Model& m) {
    m.work.abandoned = true;
    return Effects();
  };
  return page;
}

Page OverlayPage(const Model& model, const Page& below) {
  Page page;
  page.on_enter = page.on_back = CloseOverlay;
  page.view.commands = {{Action::kContinue, "Close"}, {Action::kBack, "Back"}};
  if (model.overlay == Overlay::kHelp) SayHelp(model, page);
  if (model.overlay == Overlay::kLog) SayLog(model, page);
  if (model.overlay == Overlay::kDetails) SayDetails(model, page);
  if (model.overlay == Overlay::kMenu) AddMenu(model, below.view, page);
  return page;
}

View ShowMirror(const Model& model, std::string_view owner, bool asking) {
  Page page = Blank(model);
  page.view.notice.clear();
  page.Say(fmt::format("The wizard is in use on {}.", owner), Style::kStrong);
  if (model.work.running) {
    page.Say(model.work.what);
    page.view.gauge = WorkPage(model).view.gauge;
  }
  if (asking) {
    page.Say(
        fmt::format("It can continue here at the same step, and {} becomes read-only.", owner));
    page.view.question = "Take over the wizard? Type y for yes.";
    page.view.commands = {{Action::kBack, "Back"}};
  } else {
    page.view.question = "This console is read-only. Press Enter to use the wizard here.";
    page.view.commands = {{Action::kContinue, "Continue"}};
  }
  return page.view;
}

}  // namespace rescue::tui
