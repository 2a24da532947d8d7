#include "rescue/causes/may_rejoin.h"

namespace rescue::causes {

Status MayRejoin(const RejoinFacts& facts) {
  std::size_t voters = facts.listed && !facts.listed->is_learner ? 1 : 0;
  std::size_t live = 0;
  for (const ClusterPeer& other : facts.others) {
    if (other.member.is_learner) continue;
    ++voters;
    if (other.follows_leader.is_yes()) ++live;
  }
  if (2 * live > voters) return {};
  return Fail(ErrorKind::kRefused, "no-quorum",
              fmt::format("rejoin: without this member, {} of {} voters are up, which is not a "
                          "quorum",
                          live, voters));
}

}  // namespace rescue::causes
