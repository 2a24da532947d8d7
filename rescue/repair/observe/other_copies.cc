#include "rescue/repair/observe/other_copies.h"

#include "rescue/advice/node/data_search.h"
#include "rescue/advice/node/local_members.h"
#include "rescue/common/base/linked_files.h"
#include "rescue/etcd/inspect/read_keys.h"
#include "rescue/repair/datadir/rejoin_marker.h"
#include "rescue/repair/datadir/set_aside.h"
#include "rescue/repair/observe/observe.h"
#include "rescue/repair/observe/repair.h"

namespace rescue::observe {
namespace {

using Origin = datadir::SetAside::Origin;

// A copy that was last written this long before the member's own data was left behind on purpose.
constexpr std::chrono::nanoseconds kAbandonedAfter = std::chrono::hours(24);

bool IsContainer(const datadir::Target& target) {
  return target.node && target.places.kind->supervisor == node::Supervisor::kContainer;
}

// The volumes of removed containers are not among the node's data directories.
bool MayHaveNeighbors(const datadir::Target& target) {
  return !target.other_directories.empty() || IsContainer(target);
}

class CopyReader {
 public:
  explicit CopyReader(Observation& observation)
      : observation_(observation),
        target_(observation.target),
        seen_(observation.seen),
        own_(seen_.data.summary),
        serves_(seen_.self.reach == causes::Reach::kHasLeader || seen_.process.commits) {}

  std::vector<causes::OtherCopy> Run() && {
    for (const datadir::SetAside& copy : datadir::FindSetAside(target_)) AddSetAside(copy);
    const bool has_leader = serves_ || compat::Contains(seen_.others, causes::Reach::kHasLeader,
                                                        &causes::MemberState::reach);
    if (!has_leader) {
      for (const std::string& directory : FindStoppedNeighbors()) AddNeighbor(directory);
    }
    return std::move(copies_);
  }

 private:
  // Every page is checked only if the copy has writes that this member lacks, or could repair it.
  etcd::Copy Read(const FileView& data, const std::string& label) const {
    const auto quick = etcd::Inspect(data, {.check_backend = false, .progress = {}});
    if (!quick) return etcd::UnreadableCopy(label, quick.error().message);
    etcd::Copy copy = etcd::DescribeCopy(data, *quick, label);
    const bool is_own_intact = !seen_.data.corruption.any() && own_.damage.empty();
    // A restore is compared with every copy, whatever the member has.
    const bool is_contained = is_own_intact && etcd::FindParting(own_, copy).second.none();
    if (is_contained && !observation_.options.is_for_restore) return copy;
    observation_.ReadKeys();
    if (serves_ || is_contained) {
      copy.keys = etcd::ReadKeys(data, *quick);
      return copy;
    }
    const auto full = etcd::Inspect(data);
    if (!full) return etcd::UnreadableCopy(label, full.error().message);
    copy = etcd::DescribeCopy(data, *full, label);
    copy.keys = etcd::ReadKeys(data, *full);
    if (!copy.damage.empty()) AssessCopy(target_, data, *full, copy);
    return copy;
  }

  bool IsAbandoned(const FileView& data) const {
    if (!target_.data || own_.revision <= 1) return false;
    const auto own = target_.data->Stat(etcd::kBackendPath);
    const auto other = data.Stat(etcd::kBackendPath);
    return own && other && other->modified + kAbandonedAfter.count() < own->modified;
  }

  // The directory beside this one may belong to an etcd that nothing on this machine names.
  bool IsOfThisMember(const etcd::Copy& copy) const {
    const std::string& name = seen_.self.member.name;
    return name.empty() || copy.member_name.empty() || copy.member_name == name ||
           copy.member_id == seen_.self.member.id;
  }

  void AddSetAside(const datadir::SetAside& aside) {
    causes::OtherCopy copy{.path = aside.path, .is_from_rejoin = aside.origin == Origin::kRejoin};
    // rejoin and apply --from have compared the data before they replaced it.
    copy.is_given_up = aside.origin != Origin::kByHand;
    if (copy.is_given_up && serves_) return;
    const std::string label = Printable(aside.path, 200);
    const auto data = datadir::OpenSetAside(target_, aside);
    if (serves_ && (!data || IsAbandoned(**data))) return;
    copy.data = data ? Read(**data, label) : etcd::UnreadableCopy(label, data.error().message);
    if (!aside.is_inside && !IsOfThisMember(copy.data)) return;
    copy.is_given_up = copy.is_given_up || (data && IsAbandoned(**data));
    copy.is_outside = !aside.is_inside;
    copy.is_partial = aside.origin == Origin::kPartialRestore;
    copy.put_back = datadir::PutBackSteps(target_, aside);
    copies_.push_back(std::move(copy));
  }

  // A running member is probed instead.
  std::vector<std::string> FindStoppedNeighbors() const {
    if (target_.volume != nullptr || !MayHaveNeighbors(target_)) return target_.other_directories;
    std::vector<std::string> stopped = target_.other_directories;
    const std::vector<std::string> configured = node::SearchForData(*MachineFiles()).in_use;
    std::erase_if(stopped, [&](const std::string& directory) {
      return !compat::Contains(configured, directory);
    });
    if (!IsContainer(target_)) return stopped;
    return node::FindNeighborVolumes(*MachineFiles(), "/" + target_.node->layout.data_directory,
                                     std::move(stopped));
  }

  void AddNeighbor(const std::string& directory) {
    const std::string label = Printable(directory, 200);
    const auto data = target_.volume != nullptr ? target_.volume->OpenAsRoot(directory)
                                                : RealFileSystem::OpenRoot(directory);
    if (data && !(*data)->Stat("member")) return;
    if (!data && IsNotFound(data.error())) return;
    causes::OtherCopy copy{.path = JoinPath(directory, "member"), .is_other_member = true};
    if (data && !IsOfThisCluster(**data)) return;
    copy.data = data ? Read(**data, label) : etcd::UnreadableCopy(label, data.error().message);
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
    const auto log = raftlog::ReadLog(data, etcd::kLogDirectory);
    // Two single-member clusters with etcd's default flags have the same IDs.
    return log && own_.cluster_id != 0 && log->metadata.cluster_id == own_.cluster_id &&
           log->metadata.node_id != own_.member_id;
  }

  Observation& observation_;
  const datadir::Target& target_;
  const causes::Observations& seen_;
  const etcd::Copy& own_;
  const bool serves_;
  std::vector<causes::OtherCopy> copies_;
};

}  // namespace

std::vector<causes::OtherCopy> ReadOtherCopies(Observation& observation) {
  return CopyReader(observation).Run();
}

bool MayHaveOtherCopies(const datadir::Target& target) {
  return MayHaveNeighbors(target) || !datadir::FindSetAside(target).empty();
}

}  // namespace rescue::observe
