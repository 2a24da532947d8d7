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
  view.question = "Enter closes";
  view.commands = {{Action::kContinue, 0, 0, "Close"}, {Action::kBack, 'b', 0, ""}};
  return view;
}

// In the words of its screen.
View ShowHelp(const Model& model) {
  // By screen.
  static const std::vector<const char*> kHelp[] = {
      {"The way through: Disks, Secret, Diagnosis, Review, Apply, Report. Up to Review everything "
       "is only looked at, on a view of the disk in memory: the disk itself stays as it is, to the "
       "byte.",
       "What is written after your confirmation is a few hundred bytes, after an undo journal. "
       "Undo gives every byte back."},
      {"A disk is known by its content, never by size or position: there is an etcd on it, or it "
       "is encrypted. Disks that this system uses itself are never candidates.",
       "Mark several survivors of the same cluster with Space to have them compared: the one whose "
       "log is ahead loses least."},
      {"Most disks open with a passphrase, or with what their own machine has. Where the key is "
       "derived from a cluster's master secret, taken are: the JSON file {\"key\": ..., \"salt\": "
       "...}, the URI kms://cluster-kms?key=...&salt=..., or the disk's key of 32 bytes in hex or "
       "base64.",
       "Nothing that is typed is shown or kept. After three wrong ones you are back at the "
       "disks. Opening takes some seconds: the disk's key derivation is meant to be slow."},
      {"The higher term of the last log entry wins, then the higher index: that survivor "
       "lacks the least of what was acknowledged. Healthy ones come before damaged ones.",
       "Equal hashes at the common revision mean equal data. Where data that must be equal "
       "differs, that is said as DIVERGENCE, and no program should decide for you."},
      {"The first lines say whether this survivor can lead alone, and what would be lost. d "
       "shows all that was found: members, backend, log, and what they mean.",
       "The recommended way has been planned and rehearsed already; choosing it writes nothing "
       "yet. Undo takes the last rescue back, to the byte."},
      {"Every way was planned, and what it would lose is said with it.",
       "Keep this cluster: the log goes on under the same IDs. A new log after the survivor's "
       "own backend carries the log's entries over; with new IDs no former member can ever "
       "come back."},
      {"What is filled in comes from the disk; leave it unless you know better. Below each "
       "field stands what it does; these are the options of the command line.",
       "Tab and arrows move, Space sets and clears a box, Enter goes on. Letters go into the "
       "field with the cursor."},
      {"What will be done, already rehearsed. d shows each edit, all that is kept, and where "
       "the undo journal will lie.",
       "To write it, type the word that is asked for, and Enter. Anything else "
       "writes nothing. The plan is made again on the disk itself; if it is not this very "
       "plan, nothing is written either.",
       "PgUp, PgDn and the arrows scroll. Tab leaves the field: letters are keys there, as on "
       "the other screens."},
      {"The plan is rehearsed once more on a view in memory, applied and taken back there; "
       "then the disk is opened, the journal written, the edits done, and everything "
       "verified and closed.",
       "It cannot be stopped half-way. After a power failure the journal says what to take "
       "back."},
      {"next says what to do now, with commands. Start etcd with its old flags, without "
       "--force-new-cluster; never start the other members with their old data; add new ones "
       "one at a time.",
       "The report was also kept beside the journal on the disk. s saves a copy, u takes "
       "everything back."}};
  static_assert(std::size(kHelp) == CountOf<Screen>());
  View view = Over(model, fmt::format("Help: {}", Title(model.screen)));
  for (const char* const text : kHelp[static_cast<std::size_t>(model.screen)]) {
    view.body.push_back(Text(text));
    view.body.push_back(Text(""));
  }
  const std::pair<const char*, const char*> keys[] = {
      {"Enter", "goes on, or takes what is marked with >"},
      {"arrows, Tab", "move; at the end they scroll"},
      {"Space", "sets and clears a box; pages through text"},
      {"b, Esc, Left", "one screen back, with everything as you left it"},
      {"h, F1", "this help"},
      {"l, F2", "the log: stages, kernel, libraries"},
      {"d, F3", "details"},
      {"j k, PgDn PgUp", "a page down, a page up"},
      {"t, F9", "line mode: the same questions, one at a time"},
      {"Ctrl-L", "draws the screen anew, and asks the terminal for its size"},
      {"q, F10, Ctrl-C", "leave, after a question"},
  };
  for (const auto& [key, what] : keys) {
    view.body.push_back(Text(fmt::format("{:<16} {}", key, what)));
  }
  return view;
}

View ShowLog(const Model& model) {
  View view = Over(model, "Log");
  for (const auto& line : model.log) view.body.push_back(Text(line));
  if (view.body.empty()) view.body.push_back(Text("Nothing has happened yet."));
  view.at_end = true;
  return view;
}

View ShowDetails(const Model& model) {
  View view = Over(model, "Details");
  const bool over = model.screen == Screen::kReport;
  const bool planned = model.screen == Screen::kReview && model.plan.plan;
  const auto& outcome = over ? model.result : planned ? model.plan : model.look;
  view.body = FromReport(report::ToText(outcome));
  return view;
}

View ShowQuit(const Model& model) {
  View view = Over(model, "Leave?");
  const bool written = model.applied || model.undone;
  view.body = {Text("Leave the wizard?", Style::kStrong),
               Text(!written         ? "Nothing was changed. What was typed is forgotten."
                    : CanUndo(model) ? "What was written stays; undo works until etcd runs again."
                                     : "What was written stays.")};
  view.choices = {{model.setup.appliance ? "Yes, back to the start" : "Yes, leave"}, {"No, go on"}};
  view.commands = {{Action::kYes, 'y', 0, "Yes"},
                   {Action::kNo, 'n', 0, "No"},
                   {Action::kBack, 0, 0, ""},
                   {Action::kQuit, 0, 0, ""}};
  if (model.setup.appliance) {
    view.choices.push_back({"Power the machine off"});
    view.commands.push_back({Action::kPowerOff, 'o', 8, "Power off"});
  }
  view.focus = model.overlay_spot.focus;
  view.question = "Number";
  return view;
}

std::string_view StageWord(session::Stage stage) {
  return WordFor(stage, {"checking the disk's header", "opening the disk",
                         "reading log and backend", "planning", "rehearsing the whole plan",
                         "writing", "verifying what was written", "taking back", "closing the disk",
                         "reading log and backend", "waiting until etcd is started again"});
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
  gauge.text += fmt::format("; {} s in all", (model.now - work.began) / 1000);
  view.gauge = std::move(gauge);
  if (work.stage == session::Stage::kStart) {
    view.notice = {
        Text("All is written and verified. This waits a minute at most: etcd starts without it.")};
  } else if (work.writes()) {
    view.notice = {
        Text("This cannot be stopped half-way: what is written has been rehearsed, and will be "
             "verified. If the power fails meanwhile, the journal takes it back.")};
  } else if (work.abandoned) {
    view.notice = {Text("Going back as soon as this step has ended.")};
  } else {
    view.notice = {Text("Nothing is changed on the disk by this.")};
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
    view.body = {Text("etcd-rescue waits for you on every console.", Style::kStrong),
                 Text("Press Enter to use it on this one.")};
    view.question = "Enter";
    view.commands = {{Action::kContinue, 0, 0, "Use this console"}};
    return view;
  }
  view.body = {Text(fmt::format("The wizard is in use on {}.", owner), Style::kStrong),
               Labelled("there", fmt::format("{}, step {} of {}", Title(model.screen), view.step,
                                             view.steps))};
  if (!model.place.Name().empty()) view.body.push_back(Labelled("rescue", model.place.Name()));
  if (model.work.running) {
    const View work = ShowWork(model);
    for (const auto& line : work.body) view.body.push_back(line);
    view.gauge = work.gauge;
  }
  if (asking) {
    view.notice = {Text(fmt::format("Take the wizard over from {}? It goes on here, at the same "
                                    "step, and {} only watches.",
                                    owner, owner),
                        Style::kWarn)};
    view.commands = {{Action::kYes, 'y', 0, "Yes, take over"}, {Action::kNo, 'n', 0, "No"}};
    view.question = "Take over? y or n";
  } else {
    view.notice = {Text("This console watches. Press t to take the wizard over.")};
    view.commands = {{Action::kLines, 't', 0, "Take over"}};
    view.question = "t takes over";
  }
  return view;
}

}  // namespace rescue::tui
