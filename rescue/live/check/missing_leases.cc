#include "rescue/live/check/missing_leases.h"

#include <ranges>

#include "rescue/etcd/mvcc/online_sweep.h"

namespace rescue::check {

LeaseScan::LeaseScan(const std::optional<etcd::Backend>& backend) {
  if (!backend) return;
  for (const etcd::Lease& lease : backend->leases) leases_.insert(lease.id);
  if (backend->problems.empty()) revision_ = backend->latest.main;
}

void LeaseScan::Add(const etcd::KeyOutline& record) {
  constexpr std::size_t kMaxKeys = 100'000;
  const std::string_view key = AsText(record.key);
  if (const auto earlier = suspects_.find(key); earlier != suspects_.end())
    suspects_.erase(earlier);
  if (record.lease == 0 || Exists(record.lease) || record.revision.main > revision_) return;
  if (suspects_.size() < kMaxKeys) suspects_.emplace(key, record.revision.main);
}

std::vector<std::string> LeaseScan::ConfirmKeys(const FileView& data, std::string_view path) const {
  std::vector<std::string> keys;
  if (suspects_.empty()) return keys;
  const auto backend = etcd::ReadBackend(data, path);
  if (!backend) return keys;
  LeaseScan again(*backend);
  const auto add = [&](const etcd::KeyOutline& record) {
    if (suspects_.contains(AsText(record.key))) again.Add(record);
    return true;
  };
  const std::uint64_t first = std::ranges::min(suspects_ | std::views::values);
  if (etcd::SweepBesideEtcd(data, path, {.first = first}, etcd::ForOutlines({}, add)))
    std::ranges::copy(again.suspects_ | std::views::keys, std::back_inserter(keys));
  return keys;
}

}  // namespace rescue::check
