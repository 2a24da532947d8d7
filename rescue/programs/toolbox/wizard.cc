// wizard: its options; the screens are in tui/.
#include "tui/wizard.h"

#include "rescue/live/local/directories.h"
#include "rescue/live/local/this_node.h"
#include "rescue/programs/shared/serve_rpc.h"
#include "rescue/programs/toolbox/words.h"

namespace rescue::cli {
namespace {

struct WizardCommand {
  tui::WizardOptions options;
  std::string ui = "auto";

  void Declare(CLI::App& command) {
    tui::Setup& setup = options.setup;
    Group(command, "Target");
    auto* directory =
        command
            .add_option("--data-dir,DIRECTORY", setup.data_directories,
                        "etcd's data directory; may be repeated for several survivors")
            ->allow_extra_args(false)
            ->type_name("DIR");
    command
        .add_option(
            "--disk", setup.disks,
            "use only this disk or image file; may be repeated; default: all disks that are found")
        ->excludes(directory)
        ->allow_extra_args(false)
        ->type_name("DISK");
    command
        .add_option(
            "--secret", setup.secret_file,
            "file with the secret that unlocks the disk; you can still type the secret instead")
        ->type_name("FILE");
    command
        .add_option("--journal", options.journal_directory,
                    "directory of the undo journal; default: next to the data directory")
        ->type_name("DIR");
    Group(command, kOutput);
    command
        .add_option("--ui", ui,
                    "whether the wizard uses the full screen or asks one question at a time; auto "
                    "(default) asks line by line on limited terminals")
        ->check(CLI::IsMember({"auto", "screen", "line"}));
    command.add_flag("--mono", options.mono,
                     "disable colors; setting NO_COLOR has the same effect");
    command
        .add_option("--console", options.consoles,
                    "run the wizard on this terminal; with several terminals, the first one on "
                    "which a key is pressed controls the wizard, and the others mirror it")
        ->allow_extra_args(false)
        ->type_name("DEVICE");
    command.add_flag("--appliance", setup.appliance,
                     "run in rescue image mode; the wizard then offers to power off or reboot");
  }
  int Run(const Typed&) const {
    GuardSecrets();
    tui::WizardOptions wizard = options;
    if (ui != "auto") {
      wizard.interface = ui == "line" ? tui::WizardOptions::Interface::kLines
                                      : tui::WizardOptions::Interface::kScreen;
    }
    wizard.live = live::ThisNode();
    tui::Setup& setup = wizard.setup;
    setup.output = Console(STDOUT_FILENO).medium();
    if (!setup.appliance && setup.data_directories.empty() && setup.disks.empty()) {
      setup.data_directories = live::DirectoriesWithData();
      setup.found_here = !setup.data_directories.empty();
    }
    // A client could reach other disks than those that the wizard was limited to.
    if (setup.appliance && setup.data_directories.empty() && setup.disks.empty()) {
      wizard.rpc = MakeRpcHooks({.consoles = {}, .appliance = true, .live = wizard.live});
    }
    tui::CompleteFromMachine(wizard);
    return tui::RunWizard(wizard);
  }
};

}  // namespace

const Command kWizardCommand = {.name = "wizard",
                                .help = "recover step by step in an interactive wizard",
                                .examples = R"(
  etcd-rescue wizard
  etcd-rescue wizard /var/lib/etcd
  etcd-rescue wizard --ui line --disk /dev/vdb --secret master-secret.json)",
                                .declare = Own<WizardCommand>};

}  // namespace rescue::cli
