#include "rescue/report/etcdctl_steps.h"

#include "rescue/base/command.h"
#include "rescue/report/steps.h"

namespace rescue::report {
namespace {

// etcdctl's default of 5 seconds is too short for a full database.
constexpr std::string_view kLongTimeout = " --command-timeout=10m";

// `defrag --cluster` connects to the advertised client URLs, which may be loopback on every host.
bool HaveDistinctClientUrls(const raftlog::Member& self,
                            const std::vector<raftlog::Member>& others) {
  std::set<std::string> seen(self.client_urls.begin(), self.client_urls.end());
  return std::ranges::all_of(others, [&](const raftlog::Member& other) {
    return other.client_urls.empty() || seen.insert(other.client_urls.front()).second;
  });
}

}  // namespace

const node::NodeKind& WithUser(const node::NodeKind& kind, const etcd::Users& users) {
  // A row, which stays. NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter)
  if (!users.are_in_force || !kind.compacts || kind.etcdctl.contains(" --user ")) return kind;
  const bool is_root = users.administrators.empty() || users.administrators.contains("root");
  const std::string user = is_root ? "root" : ShellWord(Printable(*users.administrators.begin()));
  std::string command(kind.etcdctl.empty() ? "etcdctl --endpoints=ENDPOINT" : kind.etcdctl);
  // etcdctl asks for the password, for which it needs a terminal in a container too.
  for (const std::string_view exec :
       {"crictl exec ", "docker exec ", "podman exec ", ".yaml exec "}) {
    if (const std::size_t at = command.find(exec); at != std::string::npos)
      command.insert(at + exec.size(), "-it ");
  }
  return node::WithEtcdctl(kind, fmt::format("{} --user {}", command, user));
}

std::string CompactionStep(const node::NodeKind& kind, const raftlog::Member& self,
                           const std::vector<raftlog::Member>& others, std::uint64_t revision) {
  std::string step = "free space in the database, so that etcd accepts writes again:";
  if (!kind.shell.empty()) step += fmt::format("\n{}", kind.shell);
  if (!kind.no_etcdctl.empty()) {
    const std::string name = Printable(self.name, 100);
    const StandIn word[] = {{"SURVIVOR", name}};
    step += fmt::format("\nhere:  etcdctl is not on this host: {}", FillIn(kind.no_etcdctl, word));
  }
  const std::string call = WithEtcdctl("here:  etcdctl ", kind, self);
  if (call != "here:  etcdctl ") {
    const std::string_view command = std::string_view(call).substr(kHere.size());
    step += fmt::format("\nhere:  etcdctl() {{ {}{}\"$@\"; }}",
                        command.starts_with("etcdctl ") ? "command " : "", command);
  }
  const std::string_view timeout = kind.compacts ? kLongTimeout : "";
  if (kind.compacts && revision != 0) {
    step += fmt::format("\nhere:  etcdctl compact --physical {}{}", revision, timeout);
  }
  const bool reaches_all = !others.empty() && kind.compacts && HaveDistinctClientUrls(self, others);
  step += fmt::format("\nhere:  etcdctl defrag{}{}", reaches_all ? " --cluster" : "", timeout);
  if (!others.empty() && !reaches_all)
    step +=
        "\n"
        "then run the same defrag on every other member";
  return step + "\nhere:  etcdctl alarm disarm";
}

}  // namespace rescue::report
