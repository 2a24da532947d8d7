// Passes a new member's Raft replies on to the leader, until the member can reach it by itself.
//
// A member with an empty WAL has no member list, so it replies to the URL that the leader's requests
// name. That is the leader's --initial-advertise-peer-urls, which may be outdated, or localhost if
// the flag was removed. Without a reply, the leader never sends the data that has the member list.
//
// The relay sends only what the member's WAL shows, and acknowledges only entries that are already
// committed. It therefore cannot commit an entry, confirm a read, or change a term.
#pragma once

#include "rescue/etcd/raftlog/log.h"
#include "rescue/live/rejoin/cluster.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::rejoin {

class ReplyRelay {
 public:
  // Call this from the moment that the member is added, also while its etcd is not running.
  void NoteLeader(const MemberStatus& leader);
  // Call this regularly with the new member's WAL. It acts only if the member has heard from this
  // leader, and has received nothing since the previous call.
  void Assist(const datadir::Target& target, const ClusterMember& leader, const raftlog::Log& wal);

  // Why the last reply was not delivered; empty if it was, or if none was needed.
  const std::string& problem() const { return problem_; }

 private:
  std::uint64_t term_ = 0;
  std::uint64_t last_index_ = 0;
  std::uint64_t next_rejection_ = 0;
  std::string problem_;
};

}  // namespace rescue::rejoin
