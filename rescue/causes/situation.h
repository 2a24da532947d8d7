// The observations, and the conclusions about the cluster that several detectors share. Private to
// this library.
#pragma once

#include "rescue/causes/diagnosis.h"
#include "rescue/causes/names.h"

namespace rescue::causes {

using Members = std::vector<raftlog::Member>;

struct Situation : Observations {
  explicit Situation(const Observations& observations);

  std::string name;     // of this member, or "this node"
  bool serves = false;  // this member is proven to have a leader

  // The other members, each in exactly one list.
  Members leading;  // they have a leader
  Members waiting;  // they run, without a leader or without saying whether they have one
  Members silent;   // they accept connections, and do not answer
  Members down;     // nothing listens there, or the host cannot be reached
  Members not_probed;
  Members foreign;  // they have another cluster ID

  std::size_t voters = 0;  // of this cluster, including this member
  // The others have a leader, or they form a majority that could not be asked about its leader.
  bool others_lead = false;

  bool has_data() const { return data.state == DataState::kPresent; }
  // The local etcd has got past its startup checks.
  bool responds() const { return serves || self.reach >= Reach::kAlive; }
  // Even with this member running, no majority of the voters would respond.
  bool lacks_quorum() const;
  // Whether `other` lists a member at this member's peer address.
  bool IsListedBy(const MemberState& other) const;
  // Whether etcd has exited with one of the messages of the row with this code.
  bool Logs(std::string_view code) const;

  // "etcd on cp-1", followed by "cannot start" if it does not respond, and otherwise by `running`.
  std::string Failing(std::string_view running) const;
  // "etcd-rescue plan /var/lib/etcd"
  std::string Command(std::string_view verb) const;

  // The note for a cause of which only the log tells, and which may therefore be over.
  std::string IfAlreadyCorrected() const;

  // These set the cure of a cause.
  Cause WithApply(Cause cause) const;
  Cause WithRejoin(Cause cause) const;
  // Chooses by the state of the other members, for data that etcd cannot use as it is.
  Cause WithRepair(Cause cause) const;
};

// The cure for a problem that is best seen from another member's node.
std::string DiagnoseOn(const raftlog::Member& member);

// Returns `singular` for a list of one member, and otherwise `plural`.
std::string_view Verb(const Members& members, std::string_view singular, std::string_view plural);

// "etcd 3.5" for 3005.
std::string Release(unsigned version);

// Describes the other members in one line. `after_leading` follows those that have a leader.
std::string DescribeCluster(const Situation& situation, std::string_view after_leading);

}  // namespace rescue::causes
