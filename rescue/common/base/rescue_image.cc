#include "rescue/common/base/rescue_image.h"

#include <csignal>
#include <cstdlib>
#include <fstream>

namespace rescue::host {
namespace {

bool Says(const std::string& os_release, std::string_view wanted) {
  std::ifstream file(os_release);
  for (std::string line; std::getline(file, line);) {
    std::erase(line, '"');
    if (line == wanted) return true;
  }
  return false;
}

}  // namespace

bool IsAppliance(const std::string& os_release) { return Says(os_release, "IMAGE_ID=etcd-rescue"); }

std::string ImageMark(const std::string& os_release) {
  return IsAppliance(os_release) && Says(os_release, "VARIANT_ID=debug")
             ? "DEBUG IMAGE WITH A SHELL"
             : "";
}

std::string_view Name(AtEnd at_end) { return WordFor(at_end, {"wait", "power-off", "reboot"}); }

Status CarryOut(AtEnd at_end) {
  if (at_end == AtEnd::kWait) return {};
  // systemd(1): these start poweroff.target and reboot.target, which end the services in order.
  const int signal = SIGRTMIN + (at_end == AtEnd::kPowerOff ? 4 : 5);
  return ::kill(1, signal) == 0
             ? Status()
             : FailErrno("request " + std::string(Name(at_end)), "from PID 1", errno);
}

std::string AskedAtBoot(const std::string& name) {
  std::string value;
  if (const char* const directory = std::getenv("CREDENTIALS_DIRECTORY")) {
    std::ifstream(fmt::format("{}/{}", directory, name)) >> value;
  }
  if (!value.empty()) return value;
  std::ifstream file("/proc/cmdline");
  for (std::string word; file >> word;) {
    if (word.starts_with(name + "=")) value = word.substr(name.size() + 1);
  }
  return value;
}

}  // namespace rescue::host
