// A member as JSON, in the four forms that etcd writes it in.
//
// Promise: what a parser accepts, its writer writes so that it parses to the same.
#include "rescue/etcd/raftlog/member.h"
#include "tests/suites/fuzz/fuzz.h"

using namespace rescue;  // NOLINT(google-build-using-namespace): the hooks are global

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view json = AsText(fuzz::Input(data, size));
  const auto member = raftlog::ParseMemberJson(json);
  const auto context = raftlog::ParseMemberContext(json);
  PROMISE(member.has_value() == context.has_value());
  if (!member) {
    PROMISE(member.error().code == "member-json-malformed");
    PROMISE(member.error().message.find('\n') == std::string::npos);
    return 0;
  }
  PROMISE(raftlog::ParseMemberJson(raftlog::WriteMemberJson(*member)) == *member);
  const std::string written = raftlog::WriteMemberContext(context->member, context->is_promote);
  PROMISE(raftlog::ParseMemberContext(written) == *context);
  const auto raft = raftlog::ParseMemberJson(raftlog::WriteRaftAttributes(*member));
  PROMISE(raft && raft->peer_urls == member->peer_urls && raft->is_learner == member->is_learner);
  const auto others = raftlog::ParseMemberJson(raftlog::WriteMemberAttributes(*member));
  PROMISE(others && others->name == member->name && others->client_urls == member->client_urls);
  PROMISE(raftlog::ParseMemberId(raftlog::FormatMemberId(member->id)) == member->id);
  return 0;
}
