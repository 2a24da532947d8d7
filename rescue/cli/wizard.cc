// wizard: its options; the screens are in tui/.
#include "tui/wizard.h"

#include "rescue/cli/output.h"
#include "rescue/cli/words.h"

namespace rescue::cli {
namespace {

struct WizardCommand {
  tui::WizardOptions options;
  std::string ui = "auto";

  void Declare(CLI::App& command) {
    tui::Setup& setup = options.setup;
    Group(command, "What to work on");
    auto* directory =
        command
            .add_option("--data-dir,DIRECTORY", setup.data_directories,
                        "etcd's data directory; may be repeated for several survivors")
            ->allow_extra_args(false)
            ->type_name("DIR");
    command
        .add_option("--disk", setup.disks,
                    "only this disk or image file; may be repeated; default: whatever is found")
        ->excludes(directory)
        ->allow_extra_args(false)
        ->type_name("DISK");
    command
        .add_option("--secret", setup.secret_file, "file with the secret, offered beside typing it")
        ->type_name("FILE");
    command
        .add_option("--journal", options.journal_directory,
                    "where the undo journal lies; default: beside the data directory")
        ->type_name("DIR");
    Group(command, kOutput);
    command
        .add_option("--ui", ui,
                    "screen, line (numbered questions, one at a time), or auto: line on terminals "
                    "that can do no more")
        ->check(CLI::IsMember({"auto", "screen", "line"}));
    command.add_flag("--mono", options.mono, "no colours; so does NO_COLOR in the environment");
    command
        .add_option(
            "--console", options.consoles,
            "use this terminal; may be repeated: the first key takes the wizard, the others "
            "watch")
        ->allow_extra_args(false)
        ->type_name("DEVICE");
    command.add_flag("--appliance", setup.appliance,
                     "the machine is there for this only: offers power-off and reboot");
    // The appliance's own; nobody types it, so no help lists it.
    command.add_option("--after", setup.after)->group("");
  }
  int Run(const Typed&) const {
    GuardSecrets();
    tui::WizardOptions wizard = options;
    if (ui != "auto") {
      wizard.interface = ui == "line" ? tui::WizardOptions::Interface::kLines
                                      : tui::WizardOptions::Interface::kScreen;
    }
    tui::CompleteFromMachine(wizard);
    return tui::RunWizard(wizard);
  }
};

}  // namespace

const Command kWizardCommand = {.name = "wizard",
                                .help = "the whole way, screen by screen or question by question",
                                .examples = R"(
  etcd-rescue wizard
  etcd-rescue wizard /var/lib/etcd
  etcd-rescue wizard --ui line --disk /dev/vdb --secret master-secret.json)",
                                .declare = Own<WizardCommand>};

}  // namespace rescue::cli
