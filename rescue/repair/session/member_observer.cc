#include "rescue/repair/session/member_observer.h"

#include "rescue/repair/session/live_node.h"

namespace rescue::session {

Result<observe::Observed> MemberObserver::Observe(const Request& request,
                                                  const datadir::Target& target,
                                                  const observe::Options& options) {
  const LiveNode* const live = request.live;
  if (!source_) {
    source_ = live != nullptr ? live->NewSource() : std::make_unique<observe::LiveSource>();
  }
  if (target.data) return observe::Observe(target, options, *source_);
  if (request.disk || live == nullptr) {
    return Fail(ErrorKind::kUsage, "no-target", "cannot observe the member: its data is not open");
  }
  return live->ObserveDirectory(request, options, *source_);
}

}  // namespace rescue::session
