// etcd's --quota-backend-bytes on this node: its value, and where to change it.
#pragma once

#include "rescue/advice/node/layout.h"

namespace rescue::node {

// etcd's default (server/storage/quota.go).
inline constexpr std::uint64_t kDefaultQuota = 2 * kGiB;

// Returns the quota of the running etcd, or else the configured one. Returns nullopt if etcd's flags
// or its configuration file were not seen. A negative value disables the quota, and gives the
// largest number.
std::optional<std::uint64_t> QuotaOf(const Layout* layout);

// Returns a quota that leaves a database of this size room to grow.
std::uint64_t SuggestQuota(std::uint64_t database_bytes);

// Returns an instruction such as "add --quota-backend-bytes=N to etcd's command in FILE". `layout`
// may be null.
std::string HowToSetQuota(const Layout* layout, std::uint64_t bytes);

}  // namespace rescue::node
