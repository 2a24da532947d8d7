#include "rescue/live/rejoin/reply_relay.h"

#include "rescue/common/base/proto.h"
#include "rescue/live/cluster/member_client.h"
#include "rescue/live/network/client.h"

namespace rescue::rejoin {
namespace {

// The leader accepts a rejection only for the index that it has offered (raft's MaybeDecrTo): the
// one before its last index when it added the member, or its last index if it was elected later.
// Neither is known here, so the indexes are tried downwards from a little above the commit index.
constexpr std::uint64_t kUncommittedEntries = 32;
constexpr std::uint64_t kMaxRejections = 4096;
constexpr std::chrono::seconds kToRelay{1};

// raftpb.MessageType
constexpr std::uint64_t kAppendResponse = 4;
constexpr std::uint64_t kHeartbeatResponse = 9;

// raftpb.Message
struct RaftReply {
  std::uint64_t type = kAppendResponse;
  std::uint64_t to = 0;
  std::uint64_t from = 0;
  std::uint64_t term = 0;
  std::uint64_t index = 0;
  bool is_rejection = false;
  std::uint64_t last_index = 0;  // with a rejection
};

auto FieldsOf(const RaftReply& reply) {
  return std::tuple{Field{1, reply.type},       Field{2, reply.to},
                    Field{3, reply.from},       Field{4, reply.term},
                    Field{6, reply.index},      Field{10, reply.is_rejection},
                    Field{11, reply.last_index}};
}

// The handler is in etcd's server/etcdserver/api/rafthttp/http.go.
Status PostReply(http::Client& client, const std::string& url, const MemberStatus& leader,
                 const RaftReply& reply) {
  const http::Request request = {
      .method = "POST",
      .origin = url,
      .path = "/raft",
      .headers = {{"x-etcd-cluster-id", raftlog::FormatMemberId(leader.cluster_id)},
                  {"x-server-version", Printable(leader.version)}},
      .body = EncodeText(reply)};
  ASSIGN_OR_RETURN(const http::Response response, client.Send(request));
  if (response.status / 100 == 2) return {};
  return Fail(ErrorKind::kOther, http::failure::kMalformed,
              fmt::format("the leader answered with HTTP {}", response.status));
}

}  // namespace

void ReplyRelay::NoteLeader(const MemberStatus& leader) {
  if (std::exchange(term_, leader.term) != leader.term || next_rejection_ <= last_index_) {
    next_rejection_ = leader.commit_index + kUncommittedEntries;
  }
}

void ReplyRelay::Assist(const datadir::Target& target, const ClusterMember& leader,
                        const raftlog::Log& wal) {
  const MemberStatus& status = *leader.status;
  const bool has_advanced = std::exchange(last_index_, wal.last_index()) != wal.last_index();
  problem_.clear();
  if (has_advanced || !wal.hard_state || wal.hard_state->term != term_) return;

  const std::uint64_t committed = std::min(wal.hard_state->commit, last_index_);
  http::Client client({.tls = live::LoadTlsForProbe(live::PeerTlsFiles(target)),
                       .limits = {.total = kToRelay},
                       .keep_alive = true});
  const auto relay_to = [&](const std::string& url) -> Status {
    const auto post = [&](std::uint64_t type, std::uint64_t index) {
      return PostReply(client, url, status,
                       {type, leader.member.id, wal.metadata.node_id, term_, index,
                        index > committed, committed});
    };
    RETURN_IF_ERROR(post(kHeartbeatResponse, 0));
    if (committed > 0) RETURN_IF_ERROR(post(kAppendResponse, committed));
    const http::Timer timer({.total = kToRelay});
    for (std::uint64_t sent = 0;
         sent < kMaxRejections && next_rejection_ > last_index_ && !timer.HasExpired(); ++sent) {
      RETURN_IF_ERROR(post(kAppendResponse, next_rejection_));
      --next_rejection_;
    }
    return {};
  };
  for (const std::string& url : leader.member.peer_urls) {
    const Status relayed = relay_to(url);
    problem_ = relayed ? "" : relayed.error().message;
    if (relayed) return;
  }
}

}  // namespace rescue::rejoin
