#include "rescue/live/cluster/etcd_client.h"

#include "rescue/common/base/proto.h"
#include "rescue/etcd/mvcc/streamed_check.h"
#include "rescue/live/network/client.h"

namespace rescue::live {
namespace {

constexpr std::chrono::seconds kToRespond{3};
// etcd itself gives up on a proposal after 5 s plus two election timeouts.
constexpr std::chrono::seconds kToCommit{20};
constexpr std::chrono::minutes kToHash{5};
constexpr std::uint64_t kDeactivateAlarm = 2;
constexpr std::uint64_t kBytesInPage = 2 * kMiB;
constexpr std::uint32_t kMaxBytesInPage = 16 * kMiB;
constexpr std::uint64_t kMaxKeysInPage = 10'000;

template <typename... T>
std::string EncodeRequest(const Field<T>&... fields) {
  std::string encoded;
  ProtoWriter writer(encoded);
  (AddValue(writer, fields.number, fields.value), ...);
  return encoded;
}

std::unexpected<Error> Undecodable() {
  return Fail(ErrorKind::kOther, http::failure::kMalformed, "etcd's response cannot be decoded");
}

template <typename... T>
Status ReadResponse(ByteView message, const Field<T>&... fields) {
  if (ReadMessage(message, "response", fields...)) return {};
  return Undecodable();
}

Result<std::pair<std::string_view, etcd::KeyState>> ReadKeyValue(ByteView message) {
  etcd::KeyState state;
  ByteView key;
  ByteView value;
  RETURN_IF_ERROR(ReadResponse(message, Field{1, key}, Field{2, state.created},
                               Field{3, state.modified}, Field{4, state.version}, Field{5, value},
                               Field{6, state.lease}));
  state.value = etcd::DigestOf(value);
  return std::pair(AsText(key), state);
}

// The response to a range request. It may have more keys than ReadResponse accepts.
struct Page {
  std::vector<ByteView> keys;
  bool has_more = false;
};

Result<Page> ReadPage(ByteView response) {
  Page page;
  const Status read = ReadFields(response, "response", [&](ProtoReader& field) {
    if (field.tag() == 2) {
      return page.keys.size() < kMaxKeysInPage && TakeValue(field, page.keys.emplace_back());
    }
    if (field.tag() == 3) return TakeValue(field, page.has_more);
    field.skip();
    return true;
  });
  if (!read) return Undecodable();
  return page;
}

bool NeedsLogin(const Error& error) {
  constexpr std::string_view kTexts[] = {"user name is empty", "user name not found",
                                         "user not found",     "permission denied",
                                         "invalid auth token", "revision of auth store is old"};
  return std::ranges::any_of(kTexts, [&](auto text) { return EtcdSaid(error, text); });
}

bool IsTlsError(const Error& error) {
  return error.code == http::failure::kUntrusted || error.code == http::failure::kRejected;
}

}  // namespace

bool EtcdSaid(const Error& error, std::string_view text) {
  return error.code == kEtcdError && error.message.contains(text);
}

bool IsAccessError(const Error& error) {
  // A member that is catching up may not know a valid token yet.
  if (EtcdSaid(error, "invalid auth token") || EtcdSaid(error, "auth store is old")) return false;
  return IsTlsError(error) || NeedsLogin(error) || EtcdSaid(error, "authentication failed");
}

EtcdClient::EtcdClient(Credentials credentials, std::chrono::milliseconds time_limit)
    : credentials_(std::move(credentials)), time_limit_(time_limit) {}

void EtcdClient::SetLoginEndpoint(std::string endpoint) {
  const std::scoped_lock lock(mutex_);
  login_endpoint_ = std::move(endpoint);
}

Result<std::string> EtcdClient::Send(const std::string& endpoint, const GrpcRequest& request,
                                     Timeout timeout) const {
  return CallGrpc(http::Server::Of(endpoint), credentials_.tls, request,
                  std::min(timeout, time_limit_));
}

Result<std::string> EtcdClient::LogIn(const std::string& endpoint) const {
  const ByteView password = credentials_.password.Reveal();
  std::string request;
  // A string that grows would leave copies of the password behind.
  request.reserve(credentials_.user.size() + password.size() + 32);
  ProtoWriter writer(request);
  writer.add_string(1, credentials_.user);
  writer.add_bytes(2, ProtoView(password));
  const auto response = Send(endpoint, {"Auth/Authenticate", request}, 2 * kToRespond);
  Wipe(std::as_writable_bytes(std::span(request)));
  if (!response) return Fail(response.error());
  std::string token;
  RETURN_IF_ERROR(ReadResponse(AsBytes(*response), Field{2, token}));
  return token;
}

Result<std::string> EtcdClient::Call(const std::string& endpoint, GrpcRequest request,
                                     Timeout timeout) {
  std::unique_lock lock(mutex_);
  const std::string known = tokens_[endpoint];
  const std::string voter = login_endpoint_;
  lock.unlock();
  request.token = known;
  auto response = Send(endpoint, request, timeout);
  if (response || !NeedsLogin(response.error())) return response;
  if (credentials_.user.empty()) {
    lacks_login_ = true;
    return response;
  }
  auto token = LogIn(endpoint);
  if (!token && EtcdSaid(token.error(), "learner") && !voter.empty()) token = LogIn(voter);
  if (!token) return token;
  lock.lock();
  tokens_[endpoint] = *token;
  lock.unlock();
  request.token = *token;
  return Send(endpoint, request, timeout);
}

// etcd fails the linearizable reads that are waiting when a leader is elected. A member with a
// higher term causes such elections as long as it is not replaced.
Result<std::string> EtcdClient::Range(const std::string& endpoint, std::string_view message,
                                      std::optional<std::uint32_t> max_response) {
  constexpr int kMaxElections = 10;
  for (int elections = 0;; ++elections) {
    auto response = Call(endpoint, {"KV/Range", message, {}, max_response}, kToCommit);
    if (response || !EtcdSaid(response.error(), "leader changed") || elections == kMaxElections) {
      return response;
    }
  }
}

Status EtcdClient::Change(const std::string& endpoint, std::string_view method,
                          std::string_view message) {
  RETURN_IF_ERROR(Call(endpoint, {method, message}, kToCommit));
  return {};
}

Result<MemberStatus> EtcdClient::GetStatus(const std::string& endpoint) {
  ASSIGN_OR_RETURN(const auto response, Call(endpoint, {"Maintenance/Status", {}}, kToRespond));
  MemberStatus status;
  ByteView header;
  RETURN_IF_ERROR(ReadResponse(
      AsBytes(response), Field{1, header}, Field{2, status.version}, Field{3, status.db_size},
      Field{4, status.leader}, Field{5, status.commit_index}, Field{6, status.term},
      Field{7, status.applied_index}, Field{8, status.errors}, Field{12, status.quota}));
  RETURN_IF_ERROR(ReadResponse(header, Field{1, status.cluster_id}, Field{2, status.member_id},
                               Field{3, status.revision}));
  return status;
}

Result<std::vector<raftlog::Member>> EtcdClient::ListMembers(const std::string& endpoint) {
  ASSIGN_OR_RETURN(const auto response, Call(endpoint, {"Cluster/MemberList", {}}, kToRespond));
  std::vector<ByteView> messages;
  RETURN_IF_ERROR(ReadResponse(AsBytes(response), Field{2, messages}));
  std::vector<raftlog::Member> members;
  for (const ByteView message : messages) {
    raftlog::Member& member = members.emplace_back();
    RETURN_IF_ERROR(ReadResponse(message, Field{1, member.id}, Field{2, member.name},
                                 Field{3, member.peer_urls}, Field{4, member.client_urls},
                                 Field{5, member.is_learner}));
  }
  return members;
}

Result<std::vector<etcd::Alarm>> EtcdClient::ListAlarms(const std::string& endpoint) {
  ASSIGN_OR_RETURN(const auto response, Call(endpoint, {"Maintenance/Alarm", {}}, kToCommit));
  std::vector<ByteView> messages;
  RETURN_IF_ERROR(ReadResponse(AsBytes(response), Field{2, messages}));
  std::vector<etcd::Alarm> alarms;
  for (const ByteView message : messages) {
    etcd::Alarm& alarm = alarms.emplace_back();
    RETURN_IF_ERROR(ReadResponse(message, Field{1, alarm.member_id}, Field{2, alarm.type}));
  }
  return alarms;
}

Result<etcd::KeyState> EtcdClient::GetKey(const std::string& endpoint, std::string_view key,
                                          std::uint64_t revision) {
  const ByteView name = AsBytes(key);
  const std::string request = EncodeRequest(Field{1, name}, Field{4, revision});
  ASSIGN_OR_RETURN(const auto response, Range(endpoint, request));
  std::optional<ByteView> found;
  RETURN_IF_ERROR(ReadResponse(AsBytes(response), Field{2, found}));
  if (!found) return etcd::KeyState();
  ASSIGN_OR_RETURN(const auto key_value, ReadKeyValue(*found));
  return key_value.second;
}

Result<std::uint64_t> EtcdClient::CountKeys(const std::string& endpoint) {
  const ByteView all = AsBytes(std::string_view("\0", 1));
  const std::uint64_t count_only = 1;
  ASSIGN_OR_RETURN(const auto response, Range(endpoint, EncodeRequest(Field{1, all}, Field{2, all},
                                                                      Field{9, count_only})));
  std::uint64_t count = 0;
  RETURN_IF_ERROR(ReadResponse(AsBytes(response), Field{4, count}));
  return count;
}

Status EtcdClient::CheckPages(const std::string& endpoint) {
  if (const auto known = checked_pages_.find(endpoint); known != checked_pages_.end())
    return known->second;
  const auto check = [](const NextMessage& next) {
    std::string message;
    return etcd::CheckStreamedDatabase([&]() -> Result<ByteView> {
      ASSIGN_OR_RETURN(message, next());
      ByteView blob;
      RETURN_IF_ERROR(ReadResponse(AsBytes(message), Field{3, blob}));
      return blob;
    });
  };
  const auto sent =
      Call(endpoint, {"Maintenance/Snapshot", {}, {}, kMaxBytesInPage, check}, kToCommit);
  if (!sent && sent.error().kind != ErrorKind::kDataDamaged) return Fail(sent.error());
  return checked_pages_[endpoint] = sent ? Status() : Fail(sent.error());
}

Status EtcdClient::ForEachKey(const std::string& endpoint, std::string from, const std::string& to,
                              std::uint64_t revision, const KeyVisitor& visit) {
  constexpr std::string_view kNoEnd("\0", 1);
  const ByteView end = AsBytes(to.empty() ? kNoEnd : std::string_view(to));
  for (bool has_more = true; has_more;) {
    const std::uint64_t limit = keys_in_page_;
    const ByteView start = AsBytes(from);
    const std::string request =
        EncodeRequest(Field{1, start}, Field{2, end}, Field{3, limit}, Field{4, revision});
    const auto response =
        Range(endpoint, request, limit == 1 ? std::nullopt : std::optional(kMaxBytesInPage));
    if (!response) {
      // After small values, a page of large ones may exceed the limit of a response.
      if (limit == 1 || response.error().code != http::failure::kMalformed) {
        return Fail(response.error());
      }
      keys_in_page_ = std::max<std::uint64_t>(limit / 16, 1);
      continue;
    }
    ASSIGN_OR_RETURN(const Page page, ReadPage(AsBytes(*response)));
    const std::vector<ByteView>& found = page.keys;
    has_more = page.has_more;
    if (found.empty()) break;
    std::string_view last;
    for (const ByteView message : found) {
      ASSIGN_OR_RETURN(const auto key_value, ReadKeyValue(message));
      last = key_value.first;
      visit(last, key_value.second);
    }
    if (last < from) {
      return Fail(ErrorKind::kOther, http::failure::kMalformed, "etcd returned keys out of order");
    }
    from = std::string(last) + '\0';
    keys_in_page_ = std::clamp<std::uint64_t>(kBytesInPage * found.size() / response->size(), 1,
                                              std::min(4 * limit, kMaxKeysInPage));
  }
  return {};
}

Result<std::string> EtcdClient::GetDebugVariables(const std::string& endpoint) const {
  constexpr std::chrono::seconds kToAnswer{2};
  http::Client client(
      {.tls = credentials_.tls,
       .limits = {.connect = kToAnswer, .total = kToAnswer, .max_body = 64 * kKiB}});
  ASSIGN_OR_RETURN(auto response, client.Send({.origin = endpoint, .path = "/debug/vars"}));
  return std::move(response.body);
}

Result<KeyHash> EtcdClient::HashKeys(const std::string& endpoint, std::uint64_t revision) {
  ASSIGN_OR_RETURN(
      const auto response,
      Call(endpoint, {"Maintenance/HashKV", EncodeRequest(Field{1, revision})}, kToHash));
  KeyHash hash;
  ByteView header;
  RETURN_IF_ERROR(ReadResponse(AsBytes(response), Field{1, header}, Field{2, hash.hash},
                               Field{3, hash.compact_revision}));
  RETURN_IF_ERROR(ReadResponse(header, Field{3, hash.current_revision}));
  return hash;
}

// HashKV needs the same role as a membership change, and etcd checks the role before the revision.
Status EtcdClient::CheckAdministrator(const std::string& endpoint) {
  const auto hash = HashKeys(endpoint, etcd::kLargestRevision);
  if (hash || EtcdSaid(hash.error(), "future revision")) return {};
  return Fail(hash.error());
}

Status EtcdClient::AddMember(const std::string& endpoint, const std::vector<std::string>& peer_urls,
                             bool is_learner) {
  std::string request;
  ProtoWriter writer(request);
  for (const std::string& url : peer_urls) writer.add_string(1, url);
  writer.add_bool(2, is_learner);
  return Change(endpoint, "Cluster/MemberAdd", request);
}

Status EtcdClient::RemoveMember(const std::string& endpoint, std::uint64_t id) {
  return Change(endpoint, "Cluster/MemberRemove", EncodeRequest(Field{1, id}));
}

Status EtcdClient::PromoteMember(const std::string& endpoint, std::uint64_t id) {
  return Change(endpoint, "Cluster/MemberPromote", EncodeRequest(Field{1, id}));
}

Status EtcdClient::MoveLeader(const std::string& endpoint, std::uint64_t to) {
  return Change(endpoint, "Maintenance/MoveLeader", EncodeRequest(Field{1, to}));
}

Status EtcdClient::Disarm(const std::string& endpoint, const etcd::Alarm& alarm) {
  return Change(
      endpoint, "Maintenance/Alarm",
      EncodeRequest(Field{1, kDeactivateAlarm}, Field{2, alarm.member_id}, Field{3, alarm.type}));
}

}  // namespace rescue::live
