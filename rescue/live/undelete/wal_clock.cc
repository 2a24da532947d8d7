#include "rescue/live/undelete/wal_clock.h"

#include "rescue/etcd/inspect/lease_renewal.h"

namespace rescue::undelete {
namespace {

constexpr std::string_view kControllerLease = "/leases/kube-system/kube-controller-manager";
constexpr std::string_view kApiServerLeases = "/leases/kube-system/apiserver-";
constexpr std::int64_t kControllerRenewalSeconds = 2;
// Without leases, distances are estimated from the rate of a nearly idle cluster.
constexpr std::int64_t kAssumedEntriesPerSecond = 2;

}  // namespace

void WalClock::Observe(std::uint32_t entry, std::string_view key, ByteView value) {
  const bool is_controller = key.ends_with(kControllerLease);
  const std::int64_t time = etcd::RenewedAt(key, value);
  if (time != 0) {
    Readings& readings =
        is_controller || key.contains(kApiServerLeases) ? control_plane_ : other_leases_;
    readings.emplace_back(entry, time);
  } else if (is_controller) {
    counted_renewals_.emplace_back(entry,
                                   std::ssize(counted_renewals_) * kControllerRenewalSeconds);
  }
}

Moment WalClock::At(std::uint32_t entry) const {
  for (const Readings* const readings : {&control_plane_, &other_leases_, &counted_renewals_}) {
    if (readings->empty()) continue;
    const auto next = std::ranges::lower_bound(*readings, entry, {}, &Readings::value_type::first);
    const std::int64_t latest = (next == readings->end() ? next - 1 : next)->second;
    return {.entry = entry,
            .earliest = (next == readings->begin() ? next : next - 1)->second,
            .latest = latest,
            .time = readings == &counted_renewals_ ? 0 : latest};
  }
  const std::int64_t estimate = entry / kAssumedEntriesPerSecond;
  return {.entry = entry, .earliest = estimate, .latest = estimate};
}

}  // namespace rescue::undelete
