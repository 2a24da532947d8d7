// A running member as an etcd::Copy, so that it is compared like any other (compare/parting.h).
#pragma once

#include "rescue/etcd/compare/copy.h"
#include "rescue/live/cluster/etcd_client.h"

namespace rescue::live {

// Sets the Raft position from the text of /debug/vars, which needs no login. For a leader, that
// includes where the other members' logs have ended. Anything unexpected leaves `copy` as it is.
void TakeRaftStatus(std::string_view variables, etcd::Copy& copy);

// Sets the revision and the Raft position, as far as the member tells them.
void AskPosition(EtcdClient& client, const std::string& endpoint, etcd::Copy& copy);

// Reads all keys at one revision, and sets the position that belongs to it. `local` are the keys
// that it will be compared with. Where the member still has the history, it is asked how far it has
// had their writes. Errors: those of EtcdClient::CheckPages, which comes first, and of the requests.
Status AskKeys(EtcdClient& client, const std::string& endpoint, const etcd::KeyIndex& local,
               etcd::Copy& copy);

}  // namespace rescue::live
