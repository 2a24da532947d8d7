// Follows the member that `rejoin` has added until it is a voter with the leader's data.
#pragma once

#include "rescue/live/rejoin/membership.h"
#include "rescue/live/rejoin/reply_relay.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::rejoin {

// The member list shows the learner as a voter, so etcd will never promote it (raft_roles.h).
inline constexpr std::string_view kFalseVoter = "learner-listed-as-voter";

// Something has deleted or replaced the files that `rejoin` prepared.
inline constexpr std::string_view kDataReplaced = "data-replaced";

class NewMember {
 public:
  // All references must outlive this object.
  NewMember(std::uint64_t id, const datadir::Target& target, EtcdClient& client,
            ClusterWatcher& watcher, Membership& membership)
      : id_(id), target_(target), client_(client), watcher_(watcher), membership_(membership) {}

  // Waits for it to catch up, and promotes it. With `is_started`, the operator is not asked to start
  // etcd. Errors: "rejoin-timeout"; kVerificationFailed kFalseVoter, kDataReplaced, "log-diverges",
  // "quota-too-small".
  Status MakeVoter(bool is_started);
  // Returns the number of voters. Errors: kVerificationFailed "hash-mismatch", "quota-too-small".
  Result<std::size_t> Verify();

  // Whether its etcd has been seen running.
  bool has_run() const { return has_run_; }

 private:
  Result<ClusterMember> FindIn(const Cluster& cluster);
  Result<bool> IsCaughtUp(const Cluster& cluster);
  Result<bool> IsPromoted(const Cluster& cluster);
  Status CheckIsRunning(ClusterMember& own);
  Status CheckFilesRemain(bool is_listed);
  Status CheckQuota(const Cluster& cluster, const ClusterMember& own,
                    bool always_list_alarms = false);
  void ProposeEntry(const Cluster& cluster);
  std::uint64_t FollowWal(const Cluster& cluster, bool is_receiving_snapshot);
  void NoteProgress(std::uint64_t now, std::uint64_t& most);

  const std::uint64_t id_;
  const datadir::Target& target_;
  EtcdClient& client_;
  ClusterWatcher& watcher_;
  Membership& membership_;

  bool is_started_ = false;
  bool has_run_ = false;
  std::string exit_;      // as from causes::DescribeExit
  int times_behind_ = 0;  // its revision was below the goal although it had applied the entries
  std::optional<MemberStatus> goal_;      // the leader's state when the member first connected
  std::uint64_t first_commit_index_ = 0;  // the leader's, when the wait began
  std::uint64_t quota_ = 0;               // of the new member; 0 while it is unknown
  std::uint64_t most_incoming_ = 0;
  std::uint64_t most_bytes_ = 0;
  std::uint64_t most_applied_ = 0;
  ReplyRelay relay_;
  std::uint64_t last_index_ = 0;
  std::chrono::steady_clock::time_point wal_read_at_ = std::chrono::steady_clock::now();
  std::chrono::steady_clock::time_point proposed_at_;
  std::chrono::steady_clock::time_point files_seen_at_ = wal_read_at_;
  std::chrono::steady_clock::time_point log_read_at_ = wal_read_at_;
};

}  // namespace rescue::rejoin
