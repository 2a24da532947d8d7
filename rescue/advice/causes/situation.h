// The observations, and the conclusions about the cluster that the detectors and the preconditions
// share. Private to this library.
#pragma once

#include "rescue/advice/causes/diagnosis.h"
#include "rescue/advice/causes/local_copies.h"
#include "rescue/advice/causes/names.h"

namespace rescue::causes {

using Members = std::vector<raftlog::Member>;

// Whether a member's etcd is running. A refused connection is the only proof that it is not.
Fact Runs(const MemberState& state);
std::size_t CountVoters(const Members& members);

struct Situation : Observations {
  explicit Situation(const Observations& observations);
  Situation(const Situation&) = delete;
  Situation& operator=(const Situation&) = delete;

  std::string name;                 // of this member, or "this node"
  bool serves = false;              // this member is proven to have a leader
  bool is_directory_empty = false;  // also if it is unknown whether etcd uses that directory

  // The other members, each in exactly one list.
  Members leading;      // they have a leader
  Members split;        // they have a leader too, in a separate cluster with the same ID
  Members foreign;      // they have another cluster ID
  Members waiting;      // they run, without a leader or without saying whether they have one
  Members silent;       // they accept connections, and do not answer
  Members stopped;      // their machines are up, and no etcd responds there
  Members unreachable;  // no other machine responds at their addresses
  Members not_asked;

  std::size_t voters = 0;  // of this cluster, including this member
  // A member of the working cluster that this one belongs to, or would have to join. Null if none
  // is known.
  const MemberState* home = nullptr;
  std::optional<BetterLocalCopy> better_copy;

  bool has_data() const { return data.state == DataState::kPresent; }
  // The local etcd has got past its startup checks.
  bool responds() const { return serves || self.reach >= Reach::kAlive; }
  // Whether it is known which other members there are.
  bool knows_members() const;
  // Whether the voters that respond, with this member, are too few for quorum. Unknown if that
  // depends on members that were not asked. It says nothing about a majority behind a partition.
  Fact LacksQuorum() const;
  // This member, as if it were running, and the voters that wait for a leader.
  std::size_t CountAvailableVoters() const;
  // Whether `other` lists a member at this member's peer address.
  bool IsListedBy(const MemberState& other) const;
  // The list of the running etcd counts first, because it is newer than the data that was read.
  bool IsListedAsLearner(const raftlog::Member& member) const;
  // Compares this member's data with that of `other`, which must be one of `others`.
  const Balance& WeighAgainst(const MemberState& other) const;
  bool WasRemovedByRescue(const MemberState& other) const;
  // A rejoin has moved the old data, or has begun to, and the new member is not a voter yet.
  bool IsRejoinUnfinished() const;
  // `member` must be in one of the lists above.
  const MemberState& StateOf(const raftlog::Member& member) const;
  // Whether etcd has exited with one of the messages of the row with this code.
  bool Logs(std::string_view code) const;

  // The same, if that message is what etcd has ended with.
  bool DiedOf(std::string_view code) const;
  // Whether the kernel has killed etcd, and etcd has not ended in another way since.
  bool WasKilledForMemory() const;
  // Whether the node's files, or etcd's log, show an error in etcd's settings.
  bool HasInvalidConfiguration() const;
  // Whether etcd may find its data elsewhere once its settings are corrected, as with --datadir,
  // or behind a script.
  bool MayUseOtherDirectory() const;
  // Returns the data on this machine that is not known to have been set aside by this member.
  std::vector<std::string> ListPossibleDirectories() const;
  // Whether etcd would found an empty cluster if nothing kept it from starting.
  bool WouldStartEmpty() const;

  // "etcd on cp-1", followed by "cannot start" if it does not respond, and otherwise by `running`.
  std::string Failing(std::string_view running) const;

 private:
  bool IsRelevant(const MemberState& other) const;
  bool IsSeparate(const MemberState& other) const;
  Members& GroupOf(const MemberState& other);
  const MemberState* FindHome() const;

  mutable std::map<const MemberState*, Balance> balances_;
};

// Returns the members of all the lists.
Members Joined(std::initializer_list<Members> lists);

// "etcd 3.5" for 3005.
std::string Release(unsigned version);

}  // namespace rescue::causes
