#include "rescue/repair/observe/other_copies.h"

#include <ctime>

#include "rescue/advice/causes/local_copies.h"
#include "rescue/advice/node/inventory.h"
#include "rescue/advice/node/local_members.h"
#include "rescue/common/base/linked_files.h"
#include "rescue/etcd/compare/read_keys.h"
#include "rescue/repair/datadir/etcd_user.h"
#include "rescue/repair/datadir/rejoin_marker.h"
#include "rescue/repair/datadir/set_aside.h"
#include "rescue/repair/observe/observe.h"
#include "rescue/repair/observe/repair.h"

namespace rescue::observe {
namespace {

using Origin = datadir::SetAside::Origin;

// A copy that was last written this long before the member's own data was left behind on purpose,
// unless it shows that the member has lost data.
constexpr std::chrono::hours kAbandonedAfter{24};

// Returns the time since the database or the WAL was last written.
std::optional<std::chrono::seconds> AgeOfData(const FileView& data) {
  std::vector<std::string> paths = {std::string(etcd::kBackendPath)};
  for (const DirectoryEntry& entry : node::EntriesOf(data, etcd::kLogDirectory))
    paths.push_back(JoinPath(etcd::kLogDirectory, entry.name));
  std::optional<std::int64_t> newest;
  for (const std::string& path : paths) {
    if (const auto status = data.Stat(path))
      newest = std::max<std::int64_t>(newest.value_or(0), SecondsOf(status->modified));
  }
  if (!newest) return std::nullopt;
  return std::chrono::seconds(std::max<std::int64_t>(std::time(nullptr) - *newest, 0));
}

bool IsContainer(const datadir::Target& target) {
  return target.node && target.places.host.supervisor() == node::Supervisor::kContainer;
}

// The volumes of removed containers are not among the node's data directories.
bool MayHaveNeighbors(const datadir::Target& target) {
  return !target.other_directories.empty() || IsContainer(target);
}

bool IsByItsPlace(const datadir::SetAside& copy) {
  return copy.evidence == node::Evidence::kInside || copy.evidence == node::Evidence::kNamedAfter;
}

// Whether a file of the node says how this etcd is started.
bool IsConfigured(const datadir::Target& target) {
  return target.manifest() != nullptr && !target.node->layout.manifest.empty() &&
         target.node->layout.instead.empty() && !target.node->layout.is_guessed;
}

std::string DirectoryOf(const datadir::SetAside& copy) {
  return LastName(copy.path) == "member" ? ParentPath(copy.path) : copy.path;
}

class CopyReader {
 public:
  explicit CopyReader(Observation& observation)
      : observation_(observation),
        target_(observation.target),
        seen_(observation.seen),
        own_(seen_.data.summary),
        serves_(seen_.self.reach == causes::Reach::kHasLeader || seen_.process.commits),
        has_leader_(serves_ || compat::Contains(seen_.others, causes::Reach::kHasLeader,
                                                &causes::MemberState::reach)) {}

  std::vector<causes::OtherCopy> Run() && {
    for (const datadir::SetAside& copy : datadir::ListCopies(target_)) {
      const node::Role role = IsByItsPlace(copy) ? node::Role::kSetAside : Identify(copy);
      if (role == node::Role::kSetAside) AddSetAside(copy);
      if (copy.origin != Origin::kPartialRestore) Mention(DirectoryOf(copy), role);
    }
    if (target_.volume != nullptr && seen_.is_empty()) {
      const auto inventory = node::TakeVolumeInventory(*VolumeFiles(*target_.volume), true);
      for (const std::string& path : inventory.UnusedData()) {
        if (path.substr(1) != target_.node->layout.data_directory) Mention(path.substr(1));
      }
    }
    if (!has_leader_) {
      for (const std::string& directory : FindStoppedNeighbors()) AddNeighbor(directory);
    }
    return std::move(copies_);
  }

 private:
  // Only the content shows whose data a directory with an unrelated name has. It counts as this
  // member's if it has this member's name or ID.
  node::Role Identify(const datadir::SetAside& aside) const {
    const std::string& name = seen_.self.member.name;
    if (!IsConfigured(target_) || name.empty()) return node::Role::kUnknown;
    const auto data = datadir::OpenSetAside(target_, aside);
    if (!data || IsOlderBy(**data, etcd::kLeftoverAge)) return node::Role::kUnknown;
    const auto findings = etcd::Inspect(**data, {.check_backend = false, .progress = {}});
    if (!findings) return node::Role::kUnknown;
    const etcd::Copy copy = etcd::DescribeCopy(**data, *findings, "");
    if (HadOtherName(aside, copy)) return node::Role::kSetAside;
    if (copy.member_name == name) {
      // Every etcd that is given no name has this one.
      return name == "default" ? node::Role::kUnknown : node::Role::kSetAside;
    }
    const bool are_ids_known = own_.cluster_id != 0 && copy.cluster_id != 0;
    return are_ids_known && copy.cluster_id != own_.cluster_id ? node::Role::kOtherCluster
                                                               : node::Role::kUnknown;
  }

  // A member's ID comes from its peer URLs, so it outlasts a change of its name. But all etcds with
  // the default URL have the same ID, so then etcd must have chosen both directories by the name.
  bool HadOtherName(const datadir::SetAside& aside, const etcd::Copy& copy) const {
    if (own_.member_id == 0 || copy.member_id != own_.member_id) return false;
    const std::vector<std::string> default_urls = {"http://localhost:2380"};
    return own_.peer_urls != default_urls ||
           (LastName(DirectoryOf(aside)) == copy.member_name + ".etcd" &&
            LastName(target_.node->layout.data_directory) == own_.member_name + ".etcd");
  }

  // The diagnosis of a member without keys names all data that is elsewhere.
  void Mention(const std::string& path, node::Role role = node::Role::kUnknown) {
    causes::MachineSearch& search = observation_.seen.search;
    if (!seen_.is_empty() || compat::Contains(search.copies, path) ||
        compat::Contains(search.other_clusters, path)) {
      return;
    }
    (role == node::Role::kOtherCluster ? search.other_clusters : search.copies).push_back(path);
  }

  // Every page is checked only if the copy has writes that this member lacks, or could repair it.
  etcd::Copy Read(const FileView& data, const std::string& label) const {
    const auto quick = etcd::Inspect(data, {.check_backend = false, .progress = {}});
    if (!quick) return etcd::UnreadableCopy(label, quick.error().message);
    etcd::Copy copy = etcd::DescribeCopy(data, *quick, label);
    const bool is_own_intact = !seen_.data.corruption.any() && own_.damage.empty();
    // A restore is compared with every copy, whatever the member has.
    const bool is_contained = is_own_intact && etcd::FindParting(own_, copy).second.is_contained();
    if (is_contained && !observation_.options.is_for_restore) return copy;
    observation_.ReadKeys();
    if (serves_ || is_contained) {
      copy.keys = etcd::ReadKeys(data, *quick);
      return copy;
    }
    const auto full = etcd::Inspect(data, {.progress = {}, .earlier = &*quick});
    if (!full) return etcd::UnreadableCopy(label, full.error().message);
    copy = etcd::DescribeCopy(data, *full, label);
    copy.keys = etcd::ReadKeys(data, *full);
    if (copy.damage.empty()) return copy;
    // This sets what the repair of the copy would lose.
    const auto advice = PlanEveryStrategy(target_, data, *full);
    if (advice) (void)AssessRepair(target_, *full, &*advice, {}, copy);
    return copy;
  }

  bool IsOlderBy(const FileView& data, std::chrono::seconds time) const {
    if (!target_.data || !observation_.has_data() || seen_.is_empty()) return false;
    const auto own = AgeOfData(*target_.data);
    return own && AgeOfData(data) > *own + time;
  }

  // Other users may be able to create directories beside the data directory.
  bool IsProtected(const FileView& data) const {
    const std::uint32_t user = datadir::EtcdUidOf(target_);
    const std::string_view paths[] = {"member", etcd::kSnapDirectory, etcd::kBackendPath,
                                      etcd::kLogDirectory};
    return std::ranges::all_of(paths, [&](std::string_view path) {
      auto status = data.Stat(path);
      if (status) status->attributes.mode &= ~020U;  // A pod's volume belongs to its fsGroup.
      return !status || IsOnlyWritableBy(status->attributes, user);
    });
  }

  bool IsOfUnfinishedRejoin(const datadir::SetAside& aside) const {
    return aside.origin == Origin::kRejoin &&
           std::ranges::any_of(seen_.access.rejoin_markers, [&](const std::string& marker) {
             return LastName(ParentPath(marker)) == LastName(DirectoryOf(aside));
           });
  }

  // The directory beside this one may belong to an etcd that nothing on this machine names.
  bool IsOfThisMember(const etcd::Copy& copy) const {
    const std::string& name = seen_.self.member.name;
    return name.empty() || copy.member_name.empty() || copy.member_name == name ||
           copy.member_id == seen_.self.member.id;
  }

  void AddSetAside(const datadir::SetAside& aside) {
    causes::OtherCopy copy{.path = aside.path, .is_from_rejoin = IsOfUnfinishedRejoin(aside)};
    // rejoin, apply --from and the steps that put a copy back have stated this loss already.
    copy.is_given_up = aside.origin != Origin::kByHand;
    if (copy.is_given_up && serves_) return;
    const std::string label = aside.path;
    const auto data = datadir::OpenSetAside(target_, aside);
    const bool is_leftover = data && IsOlderBy(**data, etcd::kLeftoverAge);
    if (serves_ && (!data || is_leftover)) return;
    copy.data = data ? Read(**data, label) : etcd::UnreadableCopy(label, data.error().message);
    copy.is_outside = aside.evidence != node::Evidence::kInside;
    if (copy.is_outside && !IsOfThisMember(copy.data)) {
      // Without a configuration, several members may have been started by hand beside each other.
      if (target_.node && target_.manifest() == nullptr && !has_leader_) {
        AddNeighbor(DirectoryOf(aside));
      }
      return;
    }
    if (data && IsOlderBy(**data, kAbandonedAfter)) {
      copy.is_given_up |= is_leftover || !causes::JudgeBeside(seen_, copy).has_lost_data();
    }
    if (data) copy.age = AgeOfData(**data);
    copy.is_untrusted = copy.is_outside && data && !IsProtected(**data);
    copy.is_partial = aside.origin == Origin::kPartialRestore;
    copy.put_back = datadir::PutBackSteps(target_, aside);
    copies_.push_back(std::move(copy));
  }

  // A running member is probed instead.
  std::vector<std::string> FindStoppedNeighbors() const {
    if (target_.volume != nullptr || !MayHaveNeighbors(target_)) return target_.other_directories;
    std::vector<std::string> stopped = target_.other_directories;
    const std::vector<std::string> configured = node::TakeInventory(*MachineFiles()).in_use();
    std::erase_if(stopped, [&](const std::string& directory) {
      return !compat::Contains(configured, directory);
    });
    if (!IsContainer(target_)) return stopped;
    return node::FindNeighborVolumes(*MachineFiles(), "/" + target_.node->layout.data_directory,
                                     std::move(stopped));
  }

  void AddNeighbor(const std::string& directory) {
    const auto data = target_.volume != nullptr ? target_.volume->OpenAsRoot(directory)
                                                : RealFileSystem::OpenRoot(directory);
    if (data && !(*data)->Stat("member")) return;
    if (!data && IsNotFound(data.error())) return;
    causes::OtherCopy copy{.path = JoinPath(directory, "member"), .is_other_member = true};
    if (data && !IsOfThisCluster(**data)) return;
    copy.data =
        data ? Read(**data, directory) : etcd::UnreadableCopy(directory, data.error().message);
    copies_.push_back(std::move(copy));
  }

  // By the member list, which also covers a cluster that was restored with new IDs.
  bool IsOfThisCluster(const FileView& data) const {
    const auto backend = etcd::ReadBackend(data, etcd::kBackendPath);
    const auto is_known = [&](const raftlog::Member& member) {
      const auto& urls = seen_.self.member.peer_urls;
      return (member.id != 0 && member.id == seen_.self.member.id) ||
             (member.name == seen_.self.member.name && member.peer_urls == urls &&
              backend->members.size() > 1);
    };
    if (backend && std::ranges::any_of(backend->members, is_known)) return true;
    const auto ids = raftlog::ReadMetadata(data, etcd::kLogDirectory);
    // Two single-member clusters with etcd's default flags have the same IDs.
    return ids && own_.cluster_id != 0 && ids->cluster_id == own_.cluster_id &&
           ids->node_id != own_.member_id;
  }

  Observation& observation_;
  const datadir::Target& target_;
  const causes::Observations& seen_;
  const etcd::Copy& own_;
  const bool serves_;
  const bool has_leader_;
  std::vector<causes::OtherCopy> copies_;
};

}  // namespace

std::vector<causes::OtherCopy> ReadOtherCopies(Observation& observation) {
  return CopyReader(observation).Run();
}

bool MayHaveOtherCopies(const datadir::Target& target) {
  const auto may_count = [&](const auto& copy) {
    return IsByItsPlace(copy) || IsConfigured(target);
  };
  return MayHaveNeighbors(target) || std::ranges::any_of(datadir::ListCopies(target), may_count);
}

}  // namespace rescue::observe
