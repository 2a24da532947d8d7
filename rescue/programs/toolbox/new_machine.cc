#include "rescue/programs/toolbox/new_machine.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <unistd.h>

#include <climits>
#include <ranges>

#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/unique_fd.h"

namespace rescue::cli {
namespace {

struct FreeAddresses {
  void operator()(ifaddrs* all) const { ::freeifaddrs(all); }
};

// On the default route's interface, as kubeadm chooses; else the only one that there is.
std::string OwnAddress() {
  const std::string interface = DefaultInterface(ReadTextOrEmpty("/proc/net/route"));
  ifaddrs* found = nullptr;
  if (::getifaddrs(&found) != 0) return {};
  const std::unique_ptr<ifaddrs, FreeAddresses> all(found);
  std::vector<std::string> others;
  for (const ifaddrs* each = all.get(); each != nullptr; each = each->ifa_next) {
    if (each->ifa_addr == nullptr || each->ifa_addr->sa_family != AF_INET) continue;
    char text[INET_ADDRSTRLEN];
    const auto* const address = reinterpret_cast<const sockaddr_in*>(each->ifa_addr);
    if (::inet_ntop(AF_INET, &address->sin_addr, text, sizeof(text)) == nullptr) continue;
    const std::string_view shown = text;
    if (shown.starts_with("127.") || shown.starts_with("169.254.")) continue;
    if (interface == each->ifa_name) return text;
    others.emplace_back(text);
  }
  return others.size() == 1 ? others.front() : "";
}

}  // namespace

std::string DefaultInterface(std::string_view routes) {
  // "eth0 00000000 0100000A ...": interface, destination.
  for (const auto part : std::views::split(routes, '\n')) {
    const std::string_view line(part);
    const std::size_t end = line.find_first_of("\t ");
    if (end != std::string_view::npos && Trimmed(line.substr(end)).starts_with("00000000")) {
      return std::string(line.substr(0, end));
    }
  }
  return {};
}

std::optional<OwnNames> NamesOfThisMachine() {
  char host[HOST_NAME_MAX + 1] = {};
  if (::gethostname(host, HOST_NAME_MAX) != 0) return std::nullopt;
  const std::string name = LowerCase(host);
  const std::string address = OwnAddress();
  if (name.empty() || name == "localhost" || address.empty()) return std::nullopt;
  return OwnNames{name, fmt::format("https://{}:2380", address)};
}

}  // namespace rescue::cli
