#include "tui/wizard_consoles.h"

#include <langinfo.h>

#include <clocale>
#include <cstdlib>

namespace rescue::tui {
namespace {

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
  bool possible = false;      // ncurses encodes by the locale; without one it writes blanks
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

}  // namespace rescue::tui
