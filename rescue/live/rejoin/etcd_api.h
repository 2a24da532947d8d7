// The client of etcd's API, which nearly every file of this library uses.
#pragma once

#include "rescue/live/cluster/etcd_client.h"

namespace rescue::rejoin {

using live::Credentials;
using live::EtcdClient;
using live::EtcdSaid;
using live::IsAccessError;
using live::kEtcdError;
using live::KeyHash;
using live::MemberStatus;

}  // namespace rescue::rejoin
