#include "rescue/live/network/network.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <future>
#include <mutex>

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

std::string ReadOrEmpty(const std::string& path) {
  const auto bytes = ReadSmallFile(path, 16 * kMiB);
  return bytes && *bytes ? std::string(AsText(**bytes)) : std::string();
}

// The same files give the same object, which remembers its slow lookups.
std::shared_ptr<const NameService> NameServiceFor(std::string_view hosts,
                                                  std::string_view resolver) {
  static std::mutex mutex;
  static std::map<std::pair<std::string, std::string>, std::shared_ptr<const NameService>> services;
  const std::scoped_lock lock(mutex);
  auto& service = services[{std::string(hosts), std::string(resolver)}];
  if (!service) service = std::make_shared<NameService>(hosts, resolver);
  return service;
}

std::shared_ptr<const NameService> NamesOfMachine() {
  return NameServiceFor(ReadOrEmpty("/etc/hosts"), ReadOrEmpty("/etc/resolv.conf"));
}

// A link in a container must not lead to this machine's files.
std::string ReadWithoutLinks(const std::filesystem::path& path) {
  std::error_code error;
  if (is_symlink(path.parent_path(), error) || !is_regular_file(symlink_status(path, error))) {
    return {};
  }
  return ReadOrEmpty(path);
}

// Registers the name service of the calling thread's namespace for as long as it lives.
class EnteredNetwork {
 public:
  explicit EnteredNetwork(std::shared_ptr<const NameService> names) {
    const std::scoped_lock lock(Entered().mutex);
    Entered().by_namespace[id_] = std::move(names);
  }
  ~EnteredNetwork() {
    const std::scoped_lock lock(Entered().mutex);
    Entered().by_namespace.erase(id_);
  }
  EnteredNetwork(const EnteredNetwork&) = delete;
  EnteredNetwork& operator=(const EnteredNetwork&) = delete;

 private:
  const ino_t id_ = IdOfNamespace(PathOfThisThread("ns/net"));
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
  const auto read = [](std::string_view root, const char* name) {
    return ReadWithoutLinks(fmt::format("{}/etc/{}", root, name));
  };
  const std::string root = fmt::format("/proc/{}/root", process);
  std::string hosts = read(root, "hosts");
  if (hosts.empty()) hosts = ReadWithoutLinks(hosts_file);
  const std::string resolver = read(root, "resolv.conf");
  if (SharesNetworkWith(process)) {
    if (hosts == read("", "hosts") && resolver == read("", "resolv.conf")) return std::nullopt;
    space = {};
  }
  return Network{std::move(space),
                 process == ::getpid() ? NamesOfMachine() : NameServiceFor(hosts, resolver)};
}

Network NetworkWithAddress(const std::string& address,
                           const std::vector<std::string>& namespace_files, std::string_view hosts,
                           std::string_view resolver) {
  Network network{{}, NameServiceFor(hosts, resolver)};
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
  return found == Entered().by_namespace.end() ? NamesOfMachine() : found->second;
}

}  // namespace rescue::host
