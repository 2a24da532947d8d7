// Welcome, Disks.

#include "tui/screens.h"

namespace rescue::tui {
namespace {

// ---- Welcome ----

View ShowWelcome(const Model& model) {
  View view = Blank(model);
  view.body = {
      Text("This wizard recovers an etcd cluster that has lost quorum, using one surviving member "
           "(the survivor)."),
      Text(""),
      Text("  1  It inspects the disk, the member, its WAL and its database."),
      Text("  2  It plans the changes and shows which data is kept or lost."),
      Text("  3  It asks you to confirm the plan."),
      Text("  4  It saves an undo journal, applies the plan and verifies the result."),
      Text(""),
      Text("Nothing is changed until you confirm. Before you confirm, you can go back.",
           Style::kStrong),
      Text(""),
      Text(NeedsSecret(model)
               ? "If the disk is encrypted, have its passphrase or master secret ready."
               : "If etcd is running on this machine, it is killed (SIGKILL) before the changes "
                 "are written, and then restarts."),
      Text("All other members are removed permanently. Never start a removed member again with its "
           "old data."),
  };
  view.question = "Continue";
  view.commands = {{Action::kContinue, 0, 0, "Continue"}};
  return view;
}

Effects Rescan(Model& model) {
  // Who does not want the directories of this machine is after a disk.
  model.setup.data_directories.clear();
  model.setup.found_here = false;
  return Start(model, TaskKind::kFind, "Scanning for disks",
               FindTask{model.setup.disks, model.setup.tpm, model.setup.after});
}

Effects ActOnWelcome(Model& model, Action action) {
  if (action != Action::kContinue) return {};
  GoTo(model, Screen::kDisks);
  if (!NeedsSecret(model)) {
    model.marks.resize(model.setup.data_directories.size(), true);
    return {};
  }
  return model.found ? Effects{} : Rescan(model);
}

// ---- Disks ----

std::size_t Places(const Model& model) {
  return NeedsSecret(model) ? model.disks.size() : model.setup.data_directories.size();
}

bool IsCandidate(const Model& model, std::size_t i) {
  return !NeedsSecret(model) || model.disks[i].is_candidate;
}

View ShowDisks(const Model& model) {
  View view = Blank(model);
  const bool disks = NeedsSecret(model);
  view.multiple = true;
  std::size_t candidates = 0;
  for (std::size_t i = 0; i < Places(model); ++i) {
    Choice choice;
    choice.selectable = IsCandidate(model, i);
    if (choice.selectable) {
      choice.marked = model.marks[i];
      ++candidates;
    }
    if (disks) {
      const auto& disk = model.disks[i];
      choice.label = disk::Identify(disk);
      choice.details = {Text(disk.why)};
      if (!disk.etcds.empty()) {
        // Who has to choose knows the node, not its device.
        choice.details.clear();
        for (const auto& other : std::span(disk.etcds).subspan(1)) {
          choice.details.push_back(Text(other));
        }
        choice.details.push_back(Text(std::exchange(choice.label, disk.etcds.front())));
      }
      std::string drive = disk.model;
      if (!disk.serial.empty()) drive += (drive.empty() ? "" : ", ") + ("serial " + disk.serial);
      if (!drive.empty()) choice.details.push_back(Text(drive));
    } else {
      choice.label = model.setup.data_directories[i];
    }
    view.choices.push_back(std::move(choice));
  }
  if (candidates == 0) {
    view.body = {Text("No disk was found that can be rescued.", Style::kBad),
                 Text("Attach the broken node's disk to this machine, then press r to scan again. "
                      "The list below shows why each attached disk cannot be used.")};
    if (!model.setup.appliance) {
      view.body.push_back(Text("If you only have a backup, quit the wizard and run:"));
      view.body.push_back(Text("etcd-rescue plan /var/lib/etcd --from BACKUP", Style::kStrong));
    }
  } else {
    view.body = {Text(
        disks ? "Which disk do you want to rescue?" : "Which data directory do you want to rescue?",
        Style::kStrong)};
    if (Places(model) > 1) {
      view.body.push_back(
          Text("If several members of the cluster survived, mark them all. The wizard compares the "
               "marked members, and you choose one. The others are not changed."));
    }
  }
  view.question = "Numbers, separated by commas";
  if (candidates > 0) view.commands.push_back({Action::kContinue, 0, 0, "Continue"});
  if (candidates > 1) view.body.push_back(Text("Press Space to mark, Enter to continue."));
  if (disks) view.commands.push_back({Action::kRescan, 'r', 5, "Scan again"});
  if (model.setup.found_here) view.commands.push_back({Action::kRescan, 'r', 5, "Scan disks"});
  view.commands.push_back({Action::kBack, 'b', 0, "Back"});
  return view;
}

Effects ContinueFromDisks(Model& model) {
  model.places.clear();
  for (std::size_t i = 0; i < Places(model); ++i) {
    if (!IsCandidate(model, i) || !model.marks[i]) continue;
    if (NeedsSecret(model)) {
      model.places.push_back({"", model.disks[i].path, model.disks[i].luks_uuid});
    } else {
      model.places.push_back({model.setup.data_directories[i], "", ""});
    }
  }
  if (model.places.empty()) {
    model.notice = {Text("Press Space to mark at least one entry first.", Style::kWarn)};
    return {};
  }
  model.comparison.reset();
  if (!IsEncrypted(model)) return LookAt(model, model.places, std::nullopt);
  GoTo(model, Screen::kSecret);
  model.for_undo = false;
  model.tries = 0;
  AskForOpener(model);
  return {};
}

Effects ChooseDisk(Model& model, std::size_t choice) {
  // Enter on the only thing there is to choose says enough.
  if (std::ranges::none_of(model.marks, [](bool mark) { return mark; })) model.marks[choice] = true;
  return ContinueFromDisks(model);
}

Effects MarkDisk(Model& model, std::size_t choice) {
  model.marks[choice] = !model.marks[choice];
  model.notice.clear();
  return {};
}

Effects ActOnDisks(Model& model, Action action) {
  if (action == Action::kContinue) return ContinueFromDisks(model);
  if (action == Action::kRescan) return Rescan(model);
  if (action == Action::kBack) GoTo(model, Screen::kWelcome);
  return {};
}

}  // namespace

const ScreenFunctions kWelcomeScreen = {ShowWelcome, nullptr, nullptr, nullptr, ActOnWelcome};
const ScreenFunctions kDisksScreen = {ShowDisks, ChooseDisk, MarkDisk, nullptr, ActOnDisks};

Effects LookAt(Model& model, std::vector<Place> places, std::optional<SecretFrom> secret) {
  const char* const what =
      places.size() > 1 ? "Comparing the survivors" : "Inspecting the survivor";
  RunTask task{session::Command::kPlan, std::move(places), {}, std::move(secret)};
  task.change.recommend = true;
  task.diagnose = true;
  return Start(model, TaskKind::kLook, what, std::move(task));
}

}  // namespace rescue::tui
