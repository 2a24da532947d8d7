#include "rescue/repair/observe/node_state.h"

#include <sys/stat.h>

#include "rescue/advice/node/node_commands.h"
#include "rescue/advice/node/quota.h"
#include "rescue/common/base/linked_files.h"
#include "rescue/repair/datadir/full_disk.h"
#include "rescue/repair/datadir/rejoin_marker.h"

namespace rescue::observe {
namespace {

bool MayReadAndWrite(std::uint32_t uid, const Attributes& file) {
  constexpr std::uint32_t kReadWrite = 06;
  // The user may be in the file's group, or be granted the group's bits by an ACL.
  const std::uint32_t bits = file.uid == uid ? file.mode >> 6 : file.mode >> 3 | file.mode;
  return uid == 0 || (bits & kReadWrite) == kReadWrite;
}

// Names the first of etcd's files that its user may not use.
std::string FindUnusableFile(const FileView& data, const std::string& user, std::uint32_t uid) {
  std::vector<std::string> paths = {"", "member", std::string(etcd::kSnapDirectory),
                                    std::string(etcd::kLogDirectory),
                                    std::string(etcd::kBackendPath)};
  for (const DirectoryEntry& entry : node::EntriesOf(data, etcd::kLogDirectory)) {
    if (entry.name.ends_with(".wal")) paths.push_back(JoinPath(etcd::kLogDirectory, entry.name));
  }
  for (const std::string& path : paths) {
    const auto status = data.Stat(path);
    if (!status || status->type == FileType::kSymlink || MayReadAndWrite(uid, status->attributes)) {
      continue;
    }
    return fmt::format("etcd runs as {}, but {} has owner {} and mode {:04o}", Printable(user, 40),
                       path.empty() ? "the directory" : Printable(path), status->attributes.uid,
                       status->attributes.mode);
  }
  return {};
}

std::string CreateCommand(const std::string& path, const std::optional<node::EtcdUser>& user) {
  return fmt::format("install -d -m 700 {}{}",
                     user ? fmt::format("-o {} -g {} ", user->uid, user->gid) : "",
                     ShellWord(path));
}

// The WAL may be on a disk that is not mounted, so it is not taken for lost.
causes::PathProblem FindMissingWal(const datadir::Target& target, const FileView& root) {
  const node::Layout& layout = target.node->layout;
  if (target.data || layout.log_named.empty()) return {};
  const std::string text =
      fmt::format("etcd's --wal-dir {} was not found", Printable(layout.log_named, 200));
  if (layout.log_directory.empty()) {
    if (!node::HoldsMember(root, layout.data_directory)) return {};
    return {text, {{.sentence = "mount the volume that has the WAL"}}, true};
  }
  if (Exists(root, layout.log_directory).value_or(true)) return {};
  return {text,
          {{"if its disk is not mounted, mount it; otherwise create the directory",
            CreateCommand("/" + layout.log_directory, layout.user)}},
          true};
}

// `shown` is a path as the operator sees it, which on a machine begins with a slash.
Result<FileStatus> StatShown(const NodeView& node, std::string_view shown) {
  return node.view().Stat(shown.substr(shown.starts_with('/') ? 1 : 0));
}

// A migration reads the SQLite file right after K3s has last written to it.
bool IsSqliteRecent(const datadir::Target& target, const NodeView& node) {
  constexpr std::chrono::nanoseconds kLongestMigration = std::chrono::hours(24);
  const auto sqlite = StatShown(node, target.node->layout.sqlite);
  const auto database = target.data->Stat(etcd::kBackendPath);
  return !sqlite || !database || sqlite->modified + kLongestMigration.count() > database->modified;
}

std::vector<Error> FindRefusals(const datadir::Target& target) {
  std::vector<Error> refusals;
  etcd::PlanOptions options;
  for (Status allowed; !(allowed = datadir::RefuseUnused(target, options));) {
    refusals.push_back(allowed.error());
    if (!options.accepted.insert(allowed.error().code).second) break;
  }
  return refusals;
}

void NoteRejoins(const datadir::Target& target, causes::Access& access) {
  const auto runs = datadir::FindUnfinishedRejoins(*target.data);
  for (const std::string& name : runs.value_or(std::vector<std::string>())) {
    access.rejoin_markers.push_back(JoinPath(JoinPath(target.name, name), datadir::kRejoinMarker));
  }
  access.has_rejoin_guard = target.data->Stat(datadir::kRejoinGuard).has_value();
  if (target.volume == nullptr) access.remove_guard = datadir::RemoveGuardSteps(target);
}

// A running etcd keeps the arguments that it was started with, but its next start takes those of the
// node's configuration.
Steps FindForceFlag(const datadir::Target& target, bool is_running) {
  const node::Manifest* etcd = target.manifest();
  // A distribution that generates the flags does so again at each start.
  const bool is_generated = !target.places.host.kind->procedures.edited_in.empty();
  if (!etcd->force_new_cluster || (is_generated && !is_running)) return {};
  node::Layout configured;
  if (is_running) {
    configured = node::LayoutOnMachine(*MachineFiles(), datadir::RealPathOf(target));
    if (configured.etcd && !configured.etcd->shell_command) etcd = &*configured.etcd;
  }
  if (!etcd->force_new_cluster) return {};
  const auto where = etcd->where.find("force-new-cluster");
  const bool is_in_file = where != etcd->where.end() && where->second.place.starts_with('/');
  return {{.sentence = is_in_file
                           ? "remove " + Printable(where->second.Text(), 200)
                           : "remove --force-new-cluster from etcd's flags, and restart etcd"}};
}

// An etcd that has started from the file as it is now, and has found its data, refutes the fault.
bool IsRefutedByProcess(const Observation& observation, std::string_view file) {
  const causes::Observations& seen = observation.seen;
  const bool responds = seen.self.reach >= causes::Reach::kAlive || seen.process.commits;
  if (!responds || !seen.process.age || seen.data.summary.revision <= 1) return false;
  const auto status = StatShown(observation.node, file);
  const auto started = std::chrono::system_clock::now().time_since_epoch() - *seen.process.age;
  return status && std::chrono::nanoseconds(status->modified) < started;
}

// An ignored line matters if etcd may miss its data without it, and start as an empty member.
bool IsHarmless(const Observation& observation, const node::ConfigurationFault& fault) {
  if (!fault.is_ignored || !fault.may_name_data) return fault.is_ignored;
  if (!observation.has_data() || observation.seen.is_empty()) return false;
  const auto file = StatShown(observation.node, fault.file);
  // An etcd that is restarted after an edit still writes while it shuts down.
  constexpr std::int64_t kSecondsToRestart = 3600;
  return file && SecondsOf(file->modified) + kSecondsToRestart < observation.findings->last_written;
}

void FindPlacesOfSettings(const node::Layout& layout, const NodeView& node,
                          causes::Configuration& configuration) {
  if (layout.manifest.empty()) return;
  for (const auto& [flag, origin] : layout.etcd->where)
    configuration.places["--" + flag] = node::PlaceOfFlags(layout, origin);
  if (!node.unit()) return;
  for (const auto& [name, file] : node.unit()->places) {
    if (name.starts_with("ETCD_")) configuration.places[name] = PlaceOfFlags(layout, {name, file});
    if (name == "ExecStart") configuration.places[name] = PlaceOfFlags(layout, {"--", file});
  }
}

}  // namespace

NodeView::NodeView(const datadir::Target& target) : view_(target.OpenNodeFiles()) {
  if (!target.node) return;
  const node::Layout& layout = target.node->layout;
  if (layout.is_mounted || !layout.instead.empty()) return;
  std::optional<std::string> root;
  if (target.volume == nullptr) root = layout.data_directory.starts_with("host/") ? "host" : "";
  files_.emplace(*view_, *target.places.host.kind, root);
  unit_ = node::ReadUnit(*files_, target.places.host.unit.value);
}

causes::Configuration ReadConfiguration(const datadir::Target& target, bool is_running) {
  constexpr unsigned kEtcd3 = 3;
  causes::Configuration configuration;
  configuration.quota = node::QuotaOf(target.node ? &target.node->layout : nullptr);
  const node::Node& host = target.places.host;
  configuration.file = node::SentenceFor(host, host.kind->procedures.edited_in);
  configuration.is_generated = !host.kind->procedures.edited_in.empty();
  configuration.checks_own_address = host.kind->checks_own_address;
  configuration.is_pod =
      host.supervisor() == node::Supervisor::kKubelet || (target.node && target.node->layout.pod);
  const node::Manifest* const etcd = target.manifest();
  if (etcd == nullptr) return configuration;
  configuration.name = etcd->name;
  configuration.lists_only_itself = etcd->initial_cluster.size() == 1;
  configuration.remove_force_flag = FindForceFlag(target, is_running);
  if (!configuration.is_generated) configuration.file = node::PlaceOfFlags(target.node->layout);
  const auto origin = etcd->where.find("initial-advertise-peer-urls");
  configuration.is_address_set = origin != etcd->where.end() && origin->second.name == "node-ip";
  // The tag of an image that wraps etcd is not etcd's version.
  if (const unsigned version = etcd::MinorOf(etcd->version); version / 1000 == kEtcd3) {
    configuration.version = version;
  }
  return configuration;
}

void CheckConfiguration(Observation& observation, const node::Resolver& resolve) {
  if (!observation.target.node) return;
  const node::Layout& layout = observation.target.node->layout;
  causes::Configuration& configuration = observation.seen.configuration;
  for (const node::ConfigurationFault& fault : layout.faults) {
    if (IsRefutedByProcess(observation, fault.file)) continue;
    auto& list =
        IsHarmless(observation, fault) ? configuration.ignored_lines : configuration.faults;
    list.push_back({fault.file, static_cast<std::uint64_t>(fault.line), fault.reason});
  }
  configuration.has_default_directory =
      !layout.etcd || layout.etcd->data_dir.empty() ||
      LastName(layout.etcd->data_dir) == node::UsualDirectory(*layout.etcd);
  configuration.is_directory_guessed = layout.is_guessed;
  if (!layout.etcd) return;
  const node::Manifest& etcd = *layout.etcd;
  configuration.settings_file = etcd.settings_file;
  const node::Mount* const mount = node::FindMount(etcd, etcd.data_dir);
  configuration.is_on_docker_volume = mount != nullptr && !mount->unmounted.empty();
  if (!configuration.is_generated) FindPlacesOfSettings(layout, observation.node, configuration);
  const raftlog::Member& self = observation.seen.self.member;
  if (node::CompareAddress(etcd, self.name, self.peer_urls, resolve) == node::Address::kMoved) {
    configuration.new_peer_urls = etcd.initial_advertise_peer_urls;
    configuration.new_client_urls = etcd.advertise_client_urls;
  }
}

causes::PathProblem FindClosedParent(const datadir::Target& target, const node::EtcdUser& user) {
  // A container reaches the directory through a mount, and not through its parents.
  const node::Manifest* const etcd = target.manifest();
  if (etcd == nullptr || !etcd->mounts.empty() || !etcd->image.empty() || target.is_copy() ||
      target.node->layout.pod || user.uid == 0) {
    return {};
  }
  const std::string data = datadir::RealPathOf(target);
  // With DynamicUser, systemd gives the service its own view of this directory.
  if (data.starts_with("/host/") || data.starts_with("/var/lib/private/")) return {};
  struct stat status{};
  causes::PathProblem problem;
  std::vector<std::string> commands;
  for (std::string path = data; path.size() > 1;) {
    path = std::max(ParentPath(path), std::string("/"));
    if (::stat(path.c_str(), &status) != 0) continue;
    const bool is_owner = status.st_uid == user.uid;
    const unsigned bits = status.st_mode >> (is_owner ? 6 : status.st_gid == user.gid ? 3 : 0);
    if ((bits & S_IXOTH) != 0) continue;
    commands.insert(commands.begin(), "chmod a+x " + ShellWord(path));
    // The user may be in further groups.
    problem.is_proven |= is_owner || (status.st_mode & S_IXGRP) == 0;
    problem.text = fmt::format("etcd runs as user {}, but {} has owner {} and mode {:04o}",
                               Printable(user.name, 40), Printable(path, 200), status.st_uid,
                               status.st_mode & 07777);
  }
  if (!commands.empty()) problem.cure = {{.command = fmt::to_string(fmt::join(commands, " && "))}};
  return problem;
}

causes::Access CheckAccess(const datadir::Target& target, const NodeView& node) {
  causes::Access access;
  if (target.node) {
    const node::Layout& layout = target.node->layout;
    access.sqlite = layout.sqlite;
    access.missing_wal = FindMissingWal(target, node.view());
    if (layout.user) access.closed_parent = FindClosedParent(target, *layout.user);
    access.without_etcd = layout.without_etcd;
    access.unmounted = layout.covered_by;
    if (!layout.instead.empty()) access.other_directory = "/" + layout.instead;
    const node::Manifest* const etcd = target.manifest();
    if (etcd != nullptr && !etcd->image.empty() && !etcd->data_dir.empty() &&
        !node::HostPath(*etcd, etcd->data_dir)) {
      access.no_volume = etcd->data_dir;
    }
  }
  if (!target.data) return access;
  if (const auto space = datadir::SpaceForEtcd(target)) {
    if (space->free < datadir::kWalSegmentSize + datadir::SpaceForStartupCopy(target))
      access.free_bytes = space->free;
    access.lacks_inodes = target.volume == nullptr && space->free_inodes == 0;
  }
  access.is_sqlite_recent = !access.sqlite.empty() && IsSqliteRecent(target, node);
  access.refusals = FindRefusals(target);
  NoteRejoins(target, access);
  if (const Status finished = datadir::RefuseUnfinished(target);
      !finished && finished.error().code == "unfinished-journal") {
    access.unfinished_apply = finished.error();
  }
  if (target.node && target.node->layout.user) {
    const node::EtcdUser& user = *target.node->layout.user;
    access.etcd_user = user.name;
    access.unusable = FindUnusableFile(*target.data, user.name, user.uid);
  }
  return access;
}

}  // namespace rescue::observe
