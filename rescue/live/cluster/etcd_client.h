// The calls of etcd's v3 API that this program makes (api/etcdserverpb/rpc.proto, etcd 3.4 to 3.7).
// Each call is sent once to the given endpoint; retrying is up to the caller.
#pragma once

#include <atomic>
#include <mutex>

#include "rescue/common/base/secret_bytes.h"
#include "rescue/etcd/mvcc/replay.h"
#include "rescue/etcd/raftlog/member.h"
#include "rescue/live/cluster/grpc.h"

namespace rescue::live {

struct MemberStatus {
  std::uint64_t cluster_id = 0;
  std::uint64_t member_id = 0;
  std::uint64_t revision = 0;
  std::string version = {};
  std::uint64_t db_size = 0;
  std::uint64_t leader = 0;  // 0: it has none
  std::uint64_t commit_index = 0;
  std::uint64_t term = 0;
  std::uint64_t applied_index = 0;
  std::vector<std::string> errors = {};  // an alarm of any member is one
  std::uint64_t quota = 0;               // 0 before etcd 3.6
};

struct KeyHash {
  std::uint64_t current_revision = 0;
  std::uint32_t hash = 0;
  std::int64_t compact_revision = 0;
};

using KeyVisitor = std::function<void(std::string_view key, const etcd::KeyState&)>;

struct Credentials {
  http::TlsContext tls;
  std::string user;
  SecretBytes password;
};

// Returns whether etcd answered with an error that contains `text`.
bool EtcdSaid(const Error& error, std::string_view text);
// Returns whether other credentials are needed, so that a retry is useless.
bool IsAccessError(const Error& error);

// Thread-safe. It logs in when an endpoint asks for a user, and again when a token expires.
class EtcdClient {
 public:
  // `time_limit` shortens the time that each call may take.
  explicit EtcdClient(Credentials credentials,
                      std::chrono::milliseconds time_limit = std::chrono::milliseconds::max());

  // Whether a call has failed because it needs a user, and none was given.
  bool lacks_login() const { return lacks_login_; }

  // A learner cannot issue tokens, so they are requested from this voter instead.
  void SetLoginEndpoint(std::string endpoint);

  Result<MemberStatus> GetStatus(const std::string& endpoint);
  Result<std::vector<raftlog::Member>> ListMembers(const std::string& endpoint);
  Result<std::vector<etcd::Alarm>> ListAlarms(const std::string& endpoint);
  // Revision 0 is the current one. A key that does not exist has `created` 0.
  Result<etcd::KeyState> GetKey(const std::string& endpoint, std::string_view key,
                                std::uint64_t revision);
  Result<std::uint64_t> CountKeys(const std::string& endpoint);
  // Checks every page of a voter's snapshot, which etcd sends without parsing it. ForEachKey and
  // HashKeys make etcd exit on a corrupt page, so this comes first. It reads each endpoint once.
  // Error kDataDamaged if a page is corrupt.
  Status CheckPages(const std::string& endpoint);
  // Visits the keys from `from` up to `to`, which is empty for no limit, in pages of a few MiB.
  Status ForEachKey(const std::string& endpoint, std::string from, const std::string& to,
                    std::uint64_t revision, const KeyVisitor& visit);
  // Returns the page /debug/vars. A port that serves only gRPC does not have it.
  Result<std::string> GetDebugVariables(const std::string& endpoint) const;
  Result<KeyHash> HashKeys(const std::string& endpoint, std::uint64_t revision);
  // Fails if the credentials do not allow membership changes. It changes nothing.
  Status CheckAdministrator(const std::string& endpoint);

  Status AddMember(const std::string& endpoint, const std::vector<std::string>& peer_urls,
                   bool is_learner);
  Status RemoveMember(const std::string& endpoint, std::uint64_t id);
  Status PromoteMember(const std::string& endpoint, std::uint64_t id);
  Status MoveLeader(const std::string& endpoint, std::uint64_t to);
  Status Disarm(const std::string& endpoint, const etcd::Alarm& alarm);

 private:
  using Timeout = std::chrono::milliseconds;

  Result<std::string> Call(const std::string& endpoint, GrpcRequest request, Timeout timeout);
  Result<std::string> Range(const std::string& endpoint, std::string_view message,
                            std::optional<std::uint32_t> max_response = {});
  Status Change(const std::string& endpoint, std::string_view method, std::string_view message);
  Result<std::string> Send(const std::string& endpoint, const GrpcRequest& request,
                           Timeout timeout) const;
  Result<std::string> LogIn(const std::string& endpoint) const;

  const Credentials credentials_;
  const Timeout time_limit_;
  std::atomic<bool> lacks_login_ = false;
  std::atomic<std::uint64_t> keys_in_page_ = 16;  // adapts to the size of the values
  std::mutex mutex_;
  std::string login_endpoint_;
  std::map<std::string, Status> checked_pages_;  // by endpoint
  std::map<std::string, std::string> tokens_;    // by endpoint, which may be of different clusters
};

}  // namespace rescue::live
