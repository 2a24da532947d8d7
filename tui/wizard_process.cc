#include "tui/wizard_process.h"

#include <langinfo.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <clocale>
#include <csignal>
#include <cstdio>
#include <cstdlib>

#include "rescue/common/base/rescue_image.h"
#include "rescue/common/base/signals_wait.h"
#include "rescue/repair/report/answer.h"
#include "rescue/unlock/secret/supply.h"
#include "rescue/unlock/secret/tpm_places.h"

namespace rescue::tui {
namespace {

constexpr const char* kInterfaceWord = "etcd-rescue.ui";

std::string TypeOf(const std::string& console) {
  if (console.empty()) {
    const char* type = std::getenv("TERM");
    return type == nullptr ? "" : type;
  }
  const std::string name = LastName(console);
  const bool screen =
      name.starts_with("tty") && name.size() > 3 && name[3] >= '0' && name[3] <= '9';
  return screen ? "linux" : "vt220-ansi";  // serial.terminfo
}

bool EncodesUtf8() { return std::string_view(::nl_langinfo(CODESET)) == "UTF-8"; }

struct Encoding {
  bool own_terminal = false;  // takes UTF-8, says the environment
  bool possible = false;      // ncurses encodes by the locale; without one it writes spaces
};

Encoding FindEncoding() {
  Encoding encoding;
  (void)std::setlocale(LC_CTYPE, "");
  encoding.own_terminal = EncodesUtf8();
  for (const char* locale : {"C.UTF-8", "en_US.UTF-8"}) {
    if (!encoding.possible && std::setlocale(LC_CTYPE, locale) != nullptr) {
      encoding.possible = EncodesUtf8();
    }
  }
  return encoding;
}

}  // namespace

void CompleteFromMachine(WizardOptions& options) {
  const std::string credentials = secret::DefaultSources().credentials;
  if (!credentials.empty()) {
    const std::string secret = credentials + "/" + secret::kSecretCredential;
    if (::access(secret.c_str(), R_OK) == 0) options.setup.credential = secret;
  }
  if (options.interface == WizardOptions::Interface::kAuto) {
    const std::string ui = host::AskedAtBoot(kInterfaceWord);
    if (ui == "line") options.interface = WizardOptions::Interface::kLines;
    if (ui == "screen") options.interface = WizardOptions::Interface::kScreen;
  }
  Setup& setup = options.setup;
  setup.has_secret_file = ::access(setup.secret_file.c_str(), R_OK) == 0;
  setup.key = secret::OneTimeKey();
  if (setup.appliance) {
    setup.tpm = ::access("/dev/tpmrm0", R_OK | W_OK) == 0;
    setup.secure_boot = !kIsOneFile && secret::SecureBootIsOn();
    setup.report_path = "etcd-rescue-report";
  } else if (setup.report_path.empty()) {
    const char* home = std::getenv("HOME");
    setup.report_path = std::string(home == nullptr ? "/run" : home) + "/etcd-rescue-report";
  }
}

std::vector<ConsoleOptions> ConsolesFor(const WizardOptions& options) {
  std::vector<ConsoleOptions> consoles;
  const Encoding encoding = FindEncoding();
  const bool colours = !options.mono && std::getenv("NO_COLOR") == nullptr;
  std::vector<std::string> paths = options.consoles;
  if (paths.empty()) paths.emplace_back();
  for (const auto& path : paths) {
    ConsoleOptions console;
    console.path = path;
    console.type = TypeOf(path);
    // The kernel's own screen is UTF-8; serial lines are asked.
    console.utf8 = path.empty() ? encoding.own_terminal : console.type == "linux";
    console.ascii_only = !encoding.possible;
    console.colours = colours;
    console.lines = options.interface == WizardOptions::Interface::kLines;
    console.ours = options.setup.appliance;
    console.is_shared = options.rpc && !path.empty() && console.type != "linux";
    consoles.push_back(std::move(console));
  }
  return consoles;
}

UniqueFd WatchWizardSignals() {
  SignalsWait::UntilTheEnd();
  sigset_t set;
  sigemptyset(&set);
  for (const int number : {SIGINT, SIGTERM, SIGHUP, SIGWINCH, SIGTSTP}) {
    sigaddset(&set, number);
  }
  (void)::sigprocmask(SIG_BLOCK, &set, nullptr);
  // Writing to a terminal that is not ours any more must not stop us.
  (void)std::signal(SIGTTOU, SIG_IGN);
  return UniqueFd(::signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK));
}

void PrintNextSteps(const Model& model) {
  if (!model.applied && !model.undone) return;
  report::NextCommands next;
  if (const Place& place = model.chosen().place; !place.is_disk()) {
    next.undo = place.CommandFor("undo");
    next.way = place.CommandFor("next");
  }
  const auto command = model.undone ? session::Command::kUndo : session::Command::kApply;
  const report::TextLines lines = report::LayOut(report::Answer(command, model.result, next));
  for (const auto& line : report::Format(lines, model.setup.output)) {
    (void)std::puts(line.c_str());
  }
}

}  // namespace rescue::tui
