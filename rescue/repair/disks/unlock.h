// The key of a LUKS2 disk, from wherever it is: what was given, the disk's own token, or, on a disk
// of Talos, this machine and the partition beside it.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/repair/pipeline/request.h"
#include "rescue/unlock/disk/volume.h"

namespace rescue::session {

// `header` has passed its check. The secret is asked for only when it is needed, and never when no
// secret could open the disk. Errors: kCannotUnlock, those of DiskRequest::secret, disk/key_holders.h,
// UnlockKey and UnlockWithToken.
Result<disk::Unlocked> FindVolumeKey(const DiskRequest& request, const disk::FoundDisk& found,
                                     const disk::Header& header);

}  // namespace rescue::session
