// Compares the data of running members by their hashes. To hash, etcd parses its whole database, and
// a corrupt page that no client has read yet can make it exit or hang. So a voter is asked only if
// the quorum can spare it, and only one at a time.
#pragma once

#include "rescue/advice/causes/observations.h"
#include "rescue/live/cluster/peer.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

// Returns whether a cluster keeps its quorum if one of its serving voters stops.
constexpr bool CanSpareVoter(std::size_t serving, std::size_t voters) {
  return 2 * serving > voters + 2;
}

struct MemberHash {
  std::optional<std::uint64_t> revision = {};  // the member's newest
  std::optional<causes::KeyHash> hash = {};
  std::optional<std::uint64_t> lacked_revision = {};  // as in causes::MemberState
  bool has_read_database = false;  // for any hash, so that none of its pages is corrupt
  std::string fault = {};          // as in causes::MemberState; it ends the comparison
  bool has_stopped = false;        // it served before the comparison, and no longer does
};

// A member's response to one request for its hash.
struct HashAnswer : MemberHash {
  bool is_future = false;
  bool is_compacted = false;
  bool is_dropped = false;
};

class HashComparison {
 public:
  // `voters` have a leader. Only they count towards the quorum, and only while they serve reads.
  // `database_size` sets the time limit.
  HashComparison(const datadir::Target& target, std::vector<Peer> voters,
                 std::uint64_t database_size);

  // Has the voters hash their keys at `revision`, or at a later one if that has been compacted. The
  // others only tell their revision. Different hashes are kept only if they differed twice.
  void Hash(std::uint64_t revision);
  // Completes the result of Hash for members that serve in one cluster (divergence.h).
  void FindDivergence();

  // In the order of `voters`.
  const std::vector<MemberHash>& results() const { return results_; }

 private:
  void HashSome(const std::vector<std::size_t>& numbers, std::uint64_t revision);
  HashAnswer AskIfSpared(std::size_t number, std::uint64_t revision);
  bool CanSpare(std::size_t number) const;
  void NoteWhoHasStopped();
  void TakeHashesOfLiveKeys(std::uint64_t revision);
  bool has_failed() const;

  const datadir::Target& target_;
  const std::vector<Peer> voters_;
  const std::uint64_t database_size_;
  std::vector<std::size_t> order_;
  std::vector<Fact> serves_;
  std::vector<MemberHash> results_;
};

// Returns the hash of a member that the quorum may need, if its pages are known to be intact.
// Revision 0 is the newest one.
std::optional<causes::KeyHash> HashIntactMember(const datadir::Target& target, const Peer& peer,
                                                std::uint64_t revision,
                                                std::uint64_t database_size);

// Returns the member's newest revision, without putting it at risk. No login is needed.
std::optional<std::uint64_t> AskRevision(const datadir::Target& target, const Peer& peer,
                                         std::uint64_t database_size);

}  // namespace rescue::live
