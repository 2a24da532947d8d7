// Which disk is meant, when no partition or volume was named: the one that holds an etcd. Each file
// system without encryption is looked into, on a view.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/unlock/disk/find.h"
#include "rescue/unlock/disk/volume.h"

namespace rescue::session {

using OpenView = std::function<Result<std::unique_ptr<disk::Volume>>(const disk::FoundDisk&)>;

// What decides among disks, besides their content.
struct DiskPreference {
  std::string uuid;             // selects one of several candidates, as disk::HasUuid
  bool may_be_emptied = false;  // without a candidate, take a disk whose member/ is gone
};

// Makes candidates of the disks that hold an etcd, and says whose it is. Gives the first error that
// kept one from being looked into.
Status FindEtcds(std::vector<disk::FoundDisk>& disks, const OpenView& open);

// The disks of this machine, or what is on those that `selectors` name, with their etcds.
Result<std::vector<disk::FoundDisk>> FindDisks(const std::vector<std::string>& selectors = {});

// What `selectors` name (as disk::ExamineDisk), or the volume on them that holds an etcd; "": on
// any attached disk. Several are given only when they are encrypted: which one is meant is seen
// inside. Errors: those of disk::ExamineDisk and disk::ChooseDisk; where nothing else can be meant,
// why a volume cannot be opened.
Result<std::vector<disk::FoundDisk>> ChooseDisks(const std::vector<std::string>& selectors,
                                                 const DiskPreference& preference = {});

// The volume with an etcd on open LUKS2 disks (as disk::FindVolumesInside). With `only` nothing but
// what is on them can be meant: a single file system is taken as it is.
Result<disk::FoundDisk> ChooseInside(const std::vector<disk::FoundDisk>& disks,
                                     const std::vector<disk::FoundDisk>& beside,
                                     const disk::LuksKeys& keys, bool only,
                                     const DiskPreference& preference = {});

}  // namespace rescue::session
