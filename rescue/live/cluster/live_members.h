// Finds the members of a data directory's cluster, and probes them. They are taken from the data,
// from the node's configuration, which still lists them when the data is gone, and from the member
// lists of those that answer.
#pragma once

#include "rescue/etcd/inspect/identity.h"
#include "rescue/live/cluster/peer.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

struct MemberSurvey {
  raftlog::Member self;          // from the configuration, with ID 0, if the data does not tell
  std::uint64_t cluster_id = 0;  // 0 without a WAL
  bool is_removed = false;       // the data records the removal of this member
  std::optional<Peer> local;     // the local etcd, if it was probed
  // Members that the data does not list have the ID 0.
  std::vector<Peer> others;
  // They were probed from another address than the member's, so a firewall may treat it differently.
  bool is_from_elsewhere = false;
  std::vector<Peer> skipped;                  // not probed, for the reason in Peer::problem
  bool is_dns_down = false;                   // as in causes::Observations
  std::string endpoint_problem;               // likewise
  std::vector<std::uint64_t> named_clusters;  // the IDs of those that respond at --endpoints
};

struct SurveyOptions {
  std::string name = {};     // of this member, for data without a WAL
  std::string why_not = {};  // if it is set, nothing is probed
  bool includes_local = false;
  // Peer URLs that etcd has logged for members that it does not know.
  std::vector<std::string> logged_urls = {};
  // Those of the --initial-cluster in its log. A pod's flags are in no file on its node.
  std::vector<std::string> logged_cluster = {};
  // The name and the peer URLs in its log, for the same reason.
  raftlog::Member logged_self = {};
  // Members that a rescue has removed, and that may have returned since.
  std::vector<raftlog::Member> former_members = {};
  // Otherwise a former member is left out of the survey unless it has a leader.
  bool lists_all_former_members = false;
};

// `findings` is null if the data directory has no member/.
MemberSurvey SurveyMembers(const datadir::Target& target, const etcd::Findings* findings,
                           const SurveyOptions& options);

}  // namespace rescue::live
