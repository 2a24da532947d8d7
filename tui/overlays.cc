// What is shown over or instead of a screen: the running task, help, log, details, the question
// whether to leave; and what other consoles see.
#include "rescue/report/report.h"
#include "tui/screens.h"

namespace rescue::tui {
namespace {

View Over(const Model& model, std::string title) {
  View view;
  view.title = std::move(title);
  view.boxed = true;
  view.scroll = model.overlay_spot.scroll;
  view.question = "Press Enter to close";
  view.commands = {{Action::kContinue, 0, 0, "Close"}, {Action::kBack, 'b', 0, ""}};
  return view;
}

// In the words of its screen.
View ShowHelp(const Model& model) {
  // By screen.
  static const std::vector<const char*> kHelp[] = {
      {"The steps are Disks, Secret, Diagnosis, Review, Apply and Report. Until you confirm on the "
       "Review screen, the wizard works on a copy-on-write overlay in memory and does not change "
       "the disk.",
       "After you confirm, the wizard saves an undo journal and then writes the changes. Undo "
       "restores every changed byte."},
      {"You can select a disk if it contains etcd data or is encrypted; its size and position do "
       "not matter. Disks that the running system uses cannot be selected.",
       "To compare several surviving members of one cluster, mark them with Space. The member with "
       "the most recent Raft log loses the least data."},
      {"Most disks unlock with a passphrase, or with a key from the machine that they belong to. "
       "If the disk key is derived from a cluster's master secret, you can enter the JSON file "
       "{\"key\": ..., \"salt\": ...}, the URI kms://cluster-kms?key=...&salt=..., or the 32-byte "
       "disk key in hex or base64.",
       "What you type is never shown or stored. After three failed attempts you return to the list "
       "of disks. Unlocking takes a few seconds, because key derivation is slow by design."},
      {"The best survivor is the one whose last Raft log entry has the highest term, and then the "
       "highest index. The best survivor lacks the fewest acknowledged writes. Healthy members "
       "rank above corrupt ones.",
       "Members with the same hash at the same revision have the same data. If the members' data "
       "or committed entries conflict, the screen shows DIVERGENCE, and you must decide which "
       "member to keep."},
      {"The first lines show whether this member can be recovered as a single-member cluster, and "
       "which data is at risk. Press d for details of the members, the database and the WAL.",
       "The recommended strategy has already been planned and rehearsed (tried in a dry run). "
       "Choosing a strategy does not write anything yet. Undo rolls back the last rescue, byte for "
       "byte."},
      {"Each strategy has been planned. If a strategy would lose data, the loss is shown below it.",
       "The first strategy keeps the WAL, the cluster ID and the member ID. The other strategies "
       "start a new WAL from this member's database and keep the entries of the old WAL. With new "
       "IDs, the old members can never reconnect."},
      {"The values shown were read from the disk; change them only if you need to. Each field "
       "matches a command-line option. An explanation appears below each value.",
       "Tab and the arrow keys move between fields, Space toggles a checkbox, and Enter continues. "
       "Letters that you type go into the selected field."},
      {"This screen shows the plan, which has already passed a rehearsal (a dry run). Details (F3) "
       "lists each change, the data that is kept, and the location of the undo journal.",
       "To apply the plan, type the requested confirmation and press Enter. The wizard then "
       "computes the plan again from the disk. If the plan has changed, or if your confirmation "
       "does not match, nothing is written.",
       "PgUp, PgDn and the arrow keys scroll. Letter shortcuts work after you press Tab to leave "
       "the text field."},
      {"The plan is first applied and undone on a copy-on-write overlay in memory. Then the wizard "
       "opens the disk, saves the undo journal, writes the changes, verifies them and closes the "
       "disk.",
       "This step cannot be interrupted. After a power failure, use undo to roll back the partial "
       "changes."},
      {"Follow the steps listed under \"next\". Start etcd with its usual flags, without "
       "--force-new-cluster. Never start the other members with their old data. Add new members "
       "one at a time.",
       "The report is also stored on the disk, next to the undo journal. Press s to save a copy, "
       "or u to undo the rescue."}};
  static_assert(std::size(kHelp) == CountOf<Screen>());
  View view = Over(model, fmt::format("Help: {}", Title(model.screen)));
  for (const char* const text : kHelp[static_cast<std::size_t>(model.screen)]) {
    view.body.push_back(Text(text));
    view.body.push_back(Text(""));
  }
  const std::pair<const char*, const char*> keys[] = {
      {"Enter", "continue, or choose the item marked with >"},
      {"arrows, Tab", "move between items, then scroll"},
      {"Space", "toggle a checkbox, or scroll down one page"},
      {"b, Esc, Left", "go back one screen; your answers are kept"},
      {"h, F1", "show this help"},
      {"l, F2", "show the log (stages, kernel and library messages)"},
      {"d, F3", "show details"},
      {"j k, PgDn PgUp", "page down, page up"},
      {"t, F9", "switch to line mode (one question at a time)"},
      {"Ctrl-L", "redraw the screen and detect the terminal size"},
      {"q, F10, Ctrl-C", "quit (asks for confirmation)"},
  };
  for (const auto& [key, what] : keys) {
    view.body.push_back(Text(fmt::format("{:<16} {}", key, what)));
  }
  return view;
}

View ShowLog(const Model& model) {
  View view = Over(model, "Log");
  for (const auto& line : model.log) view.body.push_back(Text(line));
  if (view.body.empty()) view.body.push_back(Text("The log is empty."));
  view.at_end = true;
  return view;
}

View ShowDetails(const Model& model) {
  View view = Over(model, "Details");
  const bool over = model.screen == Screen::kReport;
  const bool planned = model.screen == Screen::kReview && model.plan.plan;
  const auto& outcome = over ? model.result : planned ? model.plan : model.look;
  const bool is_safe_to_boot =
      outcome.disk && outcome.disk->boot.answer == report::BootSafety::Answer::kYes;
  view.body = FromReport(report::ToText(outcome), is_safe_to_boot);
  return view;
}

View ShowQuit(const Model& model) {
  View view = Over(model, "Quit?");
  const bool written = model.applied || model.undone;
  view.body = {
      Text("Quit the wizard?", Style::kStrong),
      Text(!written ? "Nothing was changed. Your answers will be discarded."
           : CanUndo(model)
               ? "The changes stay in place. You can undo the rescue until etcd starts again."
               : "The changes stay in place.")};
  view.choices = {{model.setup.appliance ? "Yes, start over" : "Yes, quit"}, {"No, continue"}};
  view.commands = {{Action::kYes, 'y', 0, "Yes"},
                   {Action::kNo, 'n', 0, "No"},
                   {Action::kBack, 0, 0, ""},
                   {Action::kQuit, 0, 0, ""}};
  if (model.setup.appliance) {
    view.choices.push_back({"Power off the machine"});
    view.commands.push_back({Action::kPowerOff, 'o', 8, "Power off"});
  }
  view.focus = model.overlay_spot.focus;
  view.question = "Number";
  return view;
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
  const std::int64_t took = model.now - work.stage_began;
  if (took < 1000 || work.done == 0) return text;
  const std::uint64_t rate = work.done * 1000 / static_cast<std::uint64_t>(took);
  if (rate == 0) return text;
  const std::uint64_t left = (work.total - std::min(work.done, work.total)) / rate;
  return text + fmt::format(", {}/s, {} s left", FormatSize(rate), left);
}

}  // namespace

View ShowWork(const Model& model) {
  const Work& work = model.work;
  View view = Blank(model);
  view.focus = -1;
  view.scroll = 0;
  // The newest stage stays in sight.
  view.at_end = true;
  view.body = {Text(work.what, Style::kStrong)};
  for (const auto& stage : work.stages) {
    const auto seconds = FormatSeconds(stage.took);
    view.body.push_back(Labelled(
        fmt::format("{:<9}{}", report::Name(stage.stage), stage.ok ? "ok" : "FAIL"),
        fmt::format("{}  {}", seconds, stage.text), stage.ok ? Style::kPlain : Style::kBad));
  }
  Gauge gauge;
  gauge.text = "working";
  if (work.stage) {
    gauge.done = work.done;
    gauge.total = work.total;
    gauge.text = fmt::format("{}: {}", report::Name(*work.stage), StageWord(*work.stage));
    if (work.total > 0) gauge.text += ", " + RateText(model);
  }
  gauge.text += fmt::format("; {} s elapsed", (model.now - work.began) / 1000);
  view.gauge = std::move(gauge);
  if (work.stage == session::Stage::kStart) {
    view.notice = {
        Text("The changes are written and verified. The wizard waits up to a minute for etcd; etcd "
             "starts even if the wizard stops waiting.")};
  } else if (work.writes()) {
    view.notice = {Text(
        "This step cannot be interrupted. The changes are tested in a dry run before they are "
        "written, and verified afterwards. If the power fails, undo can roll back the changes.")};
  } else if (work.abandoned) {
    view.notice = {
        Text("The wizard will go back to the previous screen when this step has finished.")};
  } else {
    view.notice = {Text("This step does not change the disk.")};
    view.commands = {{Action::kBack, 'b', 0, "Stop and go back"}};
  }
  view.commands.push_back({Action::kHelp, 'h', 1, "Help"});
  view.commands.push_back({Action::kLog, 'l', 2, "Log"});
  return view;
}

View ShowOverlay(const Model& model) {
  constexpr View (*kShow[])(const Model&) = {nullptr, ShowHelp, ShowLog, ShowDetails, ShowQuit};
  static_assert(std::size(kShow) == CountOf<Overlay>());
  return kShow[static_cast<std::size_t>(model.overlay)](model);
}

View ShowMirror(const Model& model, std::string_view owner, bool asking) {
  View view = Blank(model);
  view.focus = -1;
  view.scroll = 0;
  view.notice.clear();
  if (owner.empty()) {
    view.title = "Welcome";
    view.body = {Text("etcd-rescue is available on every console.", Style::kStrong),
                 Text("Press Enter to use this console.")};
    view.question = "Enter";
    view.commands = {{Action::kContinue, 0, 0, "Use this console"}};
    return view;
  }
  view.body = {Text(fmt::format("The wizard is in use on {}.", owner), Style::kStrong),
               Labelled("screen", fmt::format("{}, step {} of {}", Title(model.screen), view.step,
                                              view.steps))};
  if (!model.place.Name().empty()) view.body.push_back(Labelled("target", model.place.Name()));
  if (model.work.running) {
    const View work = ShowWork(model);
    for (const auto& line : work.body) view.body.push_back(line);
    view.gauge = work.gauge;
  }
  if (asking) {
    view.notice = {Text(fmt::format("Take over the wizard from {}? The wizard will continue here "
                                    "at the same step, and {} will become read-only.",
                                    owner, owner),
                        Style::kWarn)};
    view.commands = {{Action::kYes, 'y', 0, "Yes, take over"}, {Action::kNo, 'n', 0, "No"}};
    view.question = "Take over? y or n";
  } else {
    view.notice = {Text("This console is read-only. Press t to take over the wizard.")};
    view.commands = {{Action::kLines, 't', 0, "Take over"}};
    view.question = "Type t to take over";
  }
  return view;
}

}  // namespace rescue::tui
