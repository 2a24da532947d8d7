// Observes the member of a request, with the running node if there is one. Private to this library.
#pragma once

#include "rescue/repair/observe/observe.h"
#include "rescue/repair/session/context.h"

namespace rescue::session {

class MemberObserver {
 public:
  // The target need not be open. Fails for a disk that is not, and as LiveNode::ObserveDirectory.
  Result<observe::Observed> Observe(const Request& request, const datadir::Target& target,
                                    const observe::Options& options);

 private:
  std::unique_ptr<observe::LiveSource> source_;
};

}  // namespace rescue::session
