#include "rescue/live/local/rejoin_site.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "rescue/advice/node/quota.h"
#include "rescue/advice/node/unit.h"
#include "rescue/common/base/whole_file.h"
#include "rescue/live/cluster/peer_probe.h"
#include "rescue/live/local/process_state.h"
#include "rescue/live/network/message.h"
#include "rescue/live/network/sockets.h"
#include "rescue/repair/datadir/etcd_user.h"
#include "rescue/repair/datadir/rejoin_marker.h"
#include "rescue/repair/observe/node_state.h"

namespace rescue::live {
namespace {

using causes::RejoinObstacle;

// etcd preallocates the next WAL segment while it writes the current one.
constexpr std::uint64_t kNewWalBytes = std::uint64_t{2} * 64'000'000;
constexpr std::uint64_t kNewInodes = 16;

using datadir::FindEtcdUser;
using node::EtcdUser;

std::optional<struct stat> StatusOfPath(const std::string& path) {
  struct stat status{};
  return ::stat(path.c_str(), &status) == 0 ? std::optional(status) : std::nullopt;
}

std::string NearestExisting(std::string path) {
  while (!path.empty() && !StatusOfPath(path)) path = ParentPath(path);
  return path.empty() ? "/" : path;
}

// `wanted` has the bits of "others". The user may be in any group, or be named in an ACL.
bool MayUse(const EtcdUser& user, const struct stat& status, unsigned wanted) {
  const unsigned bits =
      status.st_uid == user.uid ? status.st_mode >> 6 : status.st_mode >> 3 | status.st_mode;
  return user.uid == 0 || (bits & wanted) == wanted;
}

std::vector<std::string> DirectoriesThatStay(const datadir::Target& target) {
  const std::string data = datadir::RealPathOf(target);
  return {data, data + "/member",
          target.places.log_path.empty() ? JoinPath(data, etcd::kLogDirectory)
                                         : target.places.log_path};
}

std::optional<RejoinObstacle> FindUnwritable(const datadir::Target& target) {
  const auto user = FindEtcdUser(target);
  if (!user) return std::nullopt;
  const std::string name = Printable(user->name, 40);
  const auto existing = StatusOfPath(NearestExisting(datadir::RealPathOf(target) + "/member"));
  const bool is_shared_with_group = existing && (existing->st_mode & S_IWGRP) != 0;
  if (::geteuid() != 0 && ::geteuid() != user->uid && !is_shared_with_group) {
    return RejoinObstacle{
        fmt::format("etcd runs as user {}, who could not read the files of user {}", name,
                    ::geteuid()),
        {{.sentence = fmt::format("become root or user {}", name)}}};
  }
  const auto describe = [&](const std::string& path, const struct stat& status) {
    return fmt::format("etcd runs as user {}, but {} has owner {} and mode {:04o}", name,
                       Printable(path, 200), status.st_uid, status.st_mode & 07777);
  };
  for (const std::string& path : DirectoriesThatStay(target)) {
    const auto status = StatusOfPath(path);
    if (!status || MayUse(*user, *status, S_IRWXO)) continue;
    return RejoinObstacle{
        describe(path, *status),
        {{.command = status->st_uid == user->uid ? "chmod u+rwx " + ShellWord(path)
                                                 : fmt::format("chown -R {}:{} {}", user->uid,
                                                               user->gid, ShellWord(path))}}};
  }
  causes::PathProblem parent = observe::FindClosedParent(target, *user);
  if (!parent.is_proven) return std::nullopt;
  return RejoinObstacle{std::move(parent.text), std::move(parent.cure)};
}

std::optional<RejoinObstacle> FindUnchangeable(const std::string& path) {
  const auto status = StatusOfPath(path);
  if (!status) return std::nullopt;
  const std::string shown = Printable(path, 200);
  const UniqueFd fd(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
  long flags = 0;
  if (::ioctl(fd.get(), FS_IOC_GETFLAGS, &flags) == 0 &&
      (flags & (FS_IMMUTABLE_FL | FS_APPEND_FL)) != 0) {
    return RejoinObstacle{shown + " is immutable or append-only",
                          {{.command = "chattr -ia " + ShellWord(path)}}};
  }
  if (!S_ISDIR(status->st_mode) || ::access(path.c_str(), W_OK) == 0) {
    return std::nullopt;
  }
  if (errno == EROFS) {
    return RejoinObstacle{shown + " is on a read-only file system",
                          {{.sentence = "check the kernel's log for disk errors, and mount the "
                                        "file system read-write"}}};
  }
  return RejoinObstacle{"this user may not write to " + shown,
                        {{.sentence = std::string(HintForDeniedAccess())}}};
}

std::optional<RejoinObstacle> FindImmovable(const datadir::Target& target) {
  const std::string data = datadir::RealPathOf(target);
  const std::string snap = JoinPath(data, etcd::kSnapDirectory);
  std::vector<std::string> changed = DirectoriesThatStay(target);
  const std::string wal = changed.back();
  changed.front() = NearestExisting(data);
  std::vector<std::string> moved = {snap};
  if (target.data) {
    for (const DirectoryEntry& entry : node::EntriesOf(*target.data, etcd::kLogDirectory)) {
      if (entry.type != FileType::kDirectory) moved.push_back(JoinPath(wal, entry.name));
    }
  }
  std::ranges::copy(moved, std::back_inserter(changed));
  for (const std::string& path : changed) {
    if (auto obstacle = FindUnchangeable(path)) return obstacle;
  }
  if (!datadir::IsMountPoint(snap)) return std::nullopt;
  return RejoinObstacle{
      fmt::format("{} is a mount point, so it cannot be moved aside", Printable(snap, 200)),
      {{.sentence = fmt::format("stop etcd, and mount that disk at {} instead, with its files in "
                                "member/snap",
                                Printable(data, 200))}}};
}

std::optional<std::uint64_t> FreeBytesForDatabase(const datadir::Target& target) {
  const std::vector<std::string> directories = DirectoriesThatStay(target);
  const std::array paths = {NearestExisting(directories[1]), NearestExisting(directories[2])};
  std::array<std::uint64_t, 2> free = {};
  for (std::size_t i = 0; i < paths.size(); ++i) {
    const auto files = RealFileSystem::OpenRoot(paths[i]);
    const auto space = files ? (*files)->SpaceFor(datadir::EtcdUidOf(target)) : Fail(files.error());
    if (!space) return std::nullopt;
    if (space->free_inodes < kNewInodes) return 0;
    free[i] = space->free;
  }
  if (free[1] < kNewWalBytes) return 0;
  const auto database = StatusOfPath(paths[0]);
  const auto wal = StatusOfPath(paths[1]);
  const bool is_apart = database && wal && database->st_dev != wal->st_dev;
  return is_apart ? free[0] : free[0] - std::min(free[0], kNewWalBytes);
}

// Address translation or a proxy can lead any URL to etcd. So the answer is no only if the protocol
// differs, or a connection ends on this machine at a port that nothing else serves.
Fact ReachesListener(const std::string& url, const std::vector<std::string>& listen_urls) {
  const auto is_http = [](const std::string& each) { return each.starts_with("http"); };
  if (!is_http(url) || !std::ranges::all_of(listen_urls, is_http)) return Fact::Unknown();
  const http::Server wanted = http::Server::Of(url);
  bool has_same_port = false;
  bool has_same_scheme = false;
  for (const std::string& listen_url : listen_urls) {
    const http::Server listener = http::Server::Of(listen_url);
    if (listener.tls != wanted.tls) {
      if (listener.port == wanted.port && listen_urls.size() == 1) return Fact::No();
      continue;
    }
    has_same_scheme = true;
    if (listener.port != wanted.port) continue;
    if (listener.host == wanted.host || (ListensEverywhere(listen_url) && IsLocalUrl(url))) {
      return Fact::Yes();
    }
    has_same_port = true;
  }
  const bool is_address = host::ParseIpAddress(wanted.host).has_value();
  if (has_same_port) {
    const bool only_loopback = std::ranges::all_of(listen_urls, IsLoopback);
    const bool misses = is_address && !IsLoopback(url) && (only_loopback || IsLocalUrl(url));
    return misses ? Fact::No() : Fact::Unknown();
  }
  const auto port = static_cast<unsigned>(std::strtoul(wanted.port.c_str(), nullptr, 10));
  if (host::IsListenedTo(port)) return Fact::Unknown();
  return !has_same_scheme || IsLocalUrl(url) ? Fact::No() : Fact::Unknown();
}

std::optional<RejoinObstacle> FindStartFailure(const datadir::Target& target) {
  const node::Manifest& etcd = *target.manifest();
  for (const auto& [flag, path] : target.node->layout.tls) {
    // The file may be in the container's image.
    const auto given = etcd.tls.find(flag);
    if (given == etcd.tls.end() || !given->second.starts_with('/') ||
        (!etcd.image.empty() && !node::HostPath(etcd, given->second))) {
      continue;
    }
    if (path.empty() || ::access(("/" + path).c_str(), F_OK) == 0 || errno != ENOENT) continue;
    const std::string shown = Printable("/" + path, 200);
    return RejoinObstacle{fmt::format("etcd's --{} {} does not exist", flag, shown),
                          {{.sentence = "restore or create " + shown}}};
  }
  if (const std::string address = FindForeignListener(etcd); !address.empty()) {
    return RejoinObstacle{
        fmt::format("etcd is to listen on {}, which is not an address of this machine", address),
        {{.sentence = "correct the address in etcd's flags, or give it to this machine"}}};
  }
  return std::nullopt;
}

std::optional<RejoinObstacle> FindOtherDirectory(const datadir::Target& target) {
  if (!target.node) return std::nullopt;
  const node::Layout& layout = target.node->layout;
  if (target.is_copy()) {
    return RejoinObstacle{"the directory is on the disk of another node",
                          {{.sentence = "boot the node that owns the disk, and run rejoin there"}}};
  }
  if (!layout.covered_by.empty()) {
    return RejoinObstacle{fmt::format("the volume {} is not mounted over {}",
                                      Printable(layout.covered_by), Printable(target.name, 200)),
                          {{.sentence = "mount etcd's volume, then run this command again"}}};
  }
  if (layout.instead.empty()) return std::nullopt;
  return RejoinObstacle{fmt::format("the node's etcd uses /{}, and not {}",
                                    Printable(layout.instead), Printable(target.name, 200)),
                        {{.command = RescueCommand("rejoin", ShellWord("/" + layout.instead)),
                          .action = Action::kRejoin}}};
}

std::optional<RejoinObstacle> FindForcedNewCluster(const node::Manifest& etcd) {
  if (!etcd.force_new_cluster) return std::nullopt;
  const auto where = etcd.where.find("force-new-cluster");
  return RejoinObstacle{
      "etcd is configured with --force-new-cluster, so it would leave the cluster",
      {{.sentence =
            fmt::format("remove {}, and restart etcd",
                        where == etcd.where.end() ? "--force-new-cluster"
                                                  : Printable(where->second.Text(), 200))}}};
}

std::optional<std::size_t> MaxLearnersOf(const node::Manifest& etcd) {
  if (!etcd.max_learners.empty()) return std::strtoul(etcd.max_learners.c_str(), nullptr, 10);
  const bool is_hidden = etcd.shell_command || etcd.where.contains("config-file");
  return is_hidden ? std::nullopt : std::optional<std::size_t>(1);
}

}  // namespace

bool SharesNetworkWithEtcd(const datadir::Target& target) {
  const node::Manifest* const etcd = target.manifest();
  if (etcd == nullptr || etcd->shell_command || target.is_copy()) return false;
  const std::string& seen_at = target.node->layout.data_directory;
  if (seen_at.starts_with("host/") || seen_at.contains("/kubelet/pods/")) return false;
  return etcd->mounts.empty() || node::IsStaticPod(*target.places.host.kind);
}

Attributes AttributesForEtcd(const datadir::Target& target) {
  Attributes attributes = OwnAttributes(0700);
  const auto user = FindEtcdUser(target);
  if (attributes.uid != 0) {
    if (user && user->uid != attributes.uid) {
      attributes.gid = user->gid;
      attributes.mode = 0770;
    }
  } else if (user) {
    attributes.uid = user->uid;
    attributes.gid = user->gid;
  } else if (const auto above = StatusOfPath(NearestExisting(datadir::RealPathOf(target)))) {
    attributes.uid = above->st_uid;
    attributes.gid = above->st_gid;
    // Kubernetes gives a volume to the pod's fsGroup, and leaves root as its owner.
    if (above->st_uid == 0 && above->st_gid != 0 && (above->st_mode & S_IWGRP) != 0) {
      attributes.mode = 0770;
    }
  }
  return attributes;
}

causes::RejoinSite ObserveRejoinSite(const datadir::Target& target,
                                     const std::vector<std::string>& peer_urls) {
  causes::RejoinSite site;
  site.other_directory = FindOtherDirectory(target);
  if (target.is_copy()) return site;
  site.free_bytes = FreeBytesForDatabase(target);
  site.immovable = FindImmovable(target);
  site.unwritable = FindUnwritable(target);
  const node::Manifest* const etcd = target.manifest();
  if (etcd == nullptr) return site;
  site.forces_new_cluster = FindForcedNewCluster(*etcd);
  site.quota = node::QuotaOf(&target.node->layout);
  site.how_to_raise_quota = [layout = target.node->layout](std::uint64_t database_bytes) {
    return node::HowToSetQuota(&layout, node::SuggestQuota(database_bytes));
  };
  site.max_learners = MaxLearnersOf(*etcd);
  site.advertised_peer_urls = etcd->initial_advertise_peer_urls;
  if (!SharesNetworkWithEtcd(target)) return site;
  site.cannot_start = FindStartFailure(target);
  site.listen_peer_urls = etcd->listen_peer_urls;
  if (site.listen_peer_urls.empty()) return site;
  for (const auto* urls : {&etcd->initial_advertise_peer_urls, &peer_urls}) {
    for (const std::string& url : *urls) {
      if (!site.listens_on.contains(url)) {
        site.listens_on[url] = ReachesListener(url, site.listen_peer_urls);
      }
    }
  }
  return site;
}

}  // namespace rescue::live
