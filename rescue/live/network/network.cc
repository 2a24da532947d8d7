#include "rescue/live/network/network.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/stat.h>
#include <sys/utsname.h>

#include <future>
#include <mutex>

#include "rescue/common/base/linked_files.h"
#include "rescue/live/network/sockets.h"

namespace rescue::host {
namespace {

// A thread does not inherit thread-local variables, but it does inherit its network namespace.
struct EnteredNetworks {
  std::mutex mutex;
  std::map<ino_t, std::shared_ptr<const NameService>> by_namespace;
};

EnteredNetworks& Entered() {
  static EnteredNetworks entered;
  return entered;
}

std::string NamespaceOf(pid_t process) { return fmt::format("/proc/{}/ns/net", process); }

// Returns 0 if the namespace cannot be seen.
ino_t IdOfNamespace(const std::string& path) {
  struct stat status{};
  return ::stat(path.c_str(), &status) == 0 ? status.st_ino : 0;
}

// The same configuration gives the same object, which remembers its slow lookups.
std::shared_ptr<const NameService> NameServiceFor(const NameConfiguration& configuration) {
  static std::mutex mutex;
  static std::map<NameConfiguration, std::shared_ptr<const NameService>> services;
  const std::scoped_lock lock(mutex);
  auto& service = services[configuration];
  if (!service) service = std::make_shared<NameService>(configuration);
  return service;
}

NameConfiguration ReadNameConfiguration(const std::function<std::string(const char*)>& read) {
  utsname system{};
  (void)::uname(&system);
  return {read("/etc/hosts"), read("/etc/resolv.conf"), read("/etc/nsswitch.conf"),
          system.nodename};
}

// A link in a container must not lead to this machine's files.
std::string ReadBelow(const std::string& root, std::string_view path) {
  const auto bytes = ReadWhole(*FilesBelowRoot(root), path, 16 * kMiB);
  return bytes ? std::string(AsText(*bytes)) : std::string();
}

// The calling thread takes the process's host name for good, if it has the permission.
NameConfiguration EnterNameConfigurationOf(pid_t process) {
  const UniqueFd space(
      ::open(fmt::format("/proc/{}/ns/uts", process).c_str(), O_RDONLY | O_CLOEXEC));
  (void)::setns(space.get(), CLONE_NEWUTS);
  return ReadNameConfiguration(std::bind_front(ReadBelow, fmt::format("/proc/{}/root", process)));
}

// Registers the name service of the calling thread's namespace for as long as it lives. An inner one
// leaves the outer one in place afterwards.
class EnteredNetwork {
 public:
  explicit EnteredNetwork(std::shared_ptr<const NameService> names) {
    const std::scoped_lock lock(Entered().mutex);
    outer_ = std::exchange(Entered().by_namespace[id_], std::move(names));
  }
  ~EnteredNetwork() {
    const std::scoped_lock lock(Entered().mutex);
    Entered().by_namespace[id_] = std::move(outer_);
  }
  EnteredNetwork(const EnteredNetwork&) = delete;
  EnteredNetwork& operator=(const EnteredNetwork&) = delete;

 private:
  const ino_t id_ = IdOfNamespace(PathOfThisThread("ns/net"));
  std::shared_ptr<const NameService> outer_;
};

}  // namespace

bool SharesNetworkWith(pid_t process) {
  const ino_t own = IdOfNamespace(PathOfThisThread("ns/net"));
  const ino_t its = IdOfNamespace(NamespaceOf(process));
  return own == 0 || its == 0 || own == its;
}

std::optional<Network> NetworkOf(pid_t process, const std::string& hosts_file) {
  UniqueFd space(::open(NamespaceOf(process).c_str(), O_RDONLY | O_CLOEXEC));
  if (!space) return std::nullopt;
  NameConfiguration names = std::async(std::launch::async, EnterNameConfigurationOf, process).get();
  if (names.hosts.empty()) names.hosts = ReadBelow("", hosts_file);
  if (SharesNetworkWith(process)) {
    if (names == ReadNameConfiguration(ReadTextOrEmpty)) return std::nullopt;
    space = {};
  }
  return Network{std::move(space), NameServiceFor(names)};
}

Network NetworkWithAddress(const std::string& address,
                           const std::vector<std::string>& namespace_files,
                           const NameConfiguration& names) {
  Network network{{}, NameServiceFor(names)};
  const auto wanted = ParseIpAddress(address);
  // A pod in the node's own network has the node's address.
  if (!wanted || IsOfThisMachine(*wanted)) return network;
  std::async(std::launch::async, [&] {
    for (const std::string& file : namespace_files) {
      UniqueFd space(::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
      if (!space || ::setns(space.get(), CLONE_NEWNET) != 0 || !IsOfThisMachine(*wanted)) continue;
      network.space = std::move(space);
      return;
    }
  }).get();
  return network;
}

void RunIn(const std::optional<Network>& network, const std::function<void()>& work) {
  if (!network) return work();
  // The thread never has to come back, which may not be permitted. An exception is passed on.
  std::async(std::launch::async, [&] {
    if (network->space && ::setns(network->space.get(), CLONE_NEWNET) != 0) return work();
    const EnteredNetwork entered(network->names);
    work();
  }).get();
}

std::shared_ptr<const NameService> CurrentNameService() {
  const std::scoped_lock lock(Entered().mutex);
  const auto found = Entered().by_namespace.find(IdOfNamespace(PathOfThisThread("ns/net")));
  if (found != Entered().by_namespace.end() && found->second) return found->second;
  return NameServiceFor(ReadNameConfiguration(ReadTextOrEmpty));
}

}  // namespace rescue::host
