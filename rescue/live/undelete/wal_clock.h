// Estimates when a WAL entry was written. Entries have no timestamps, but Kubernetes renews Lease
// objects every few seconds, and each renewal contains the time.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::undelete {

struct Moment {
  std::uint32_t entry = 0;  // in Log::entries
  // The entry was written between these two points, in seconds. Only differences are meaningful.
  std::int64_t earliest = 0;
  std::int64_t latest = 0;
  std::int64_t time = 0;  // seconds since 1970; 0 if unknown
};

class WalClock {
 public:
  // Must be called for each put, in the order of the entries.
  void Observe(std::uint32_t entry, std::string_view key, ByteView value);
  Moment At(std::uint32_t entry) const;

 private:
  using Readings = std::vector<std::pair<std::uint32_t, std::int64_t>>;  // entry and seconds

  // The first of these that has readings is used. A worker node's clock may be wrong.
  Readings control_plane_;
  Readings other_leases_;
  Readings counted_renewals_;  // for encrypted leases
};

}  // namespace rescue::undelete
