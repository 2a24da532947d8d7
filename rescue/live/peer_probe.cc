#include "rescue/live/peer_probe.h"

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <nss.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <resolv.h>

#include <ctime>
#include <mutex>

#include "rescue/base/side_by_side.h"
#include "rescue/host/sockets.h"
#include "rescue/node/machine.h"
#include "rescue/store/connection.h"

namespace rescue::live {
namespace {

using raftlog::Member;
using Clock = std::chrono::steady_clock;

constexpr std::chrono::seconds kToBeThere{1};
constexpr std::chrono::seconds kToAnswer{2};  // of one that has taken the connection
constexpr std::size_t kLongestAnswer = 256 * kKiB;

struct Url {
  bool tls = false;
  std::string host;
  std::string port;
};

// "https://[fd00::1]:2380"; nothing for one that is no http.
std::optional<Url> ParseUrl(std::string_view text) {
  Url url;
  url.tls = text.starts_with("https://");
  if (!url.tls && !text.starts_with("http://")) return std::nullopt;
  text.remove_prefix(text.find("//") + 2);
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  url.port = text.substr(colon + 1);
  url.host = text.substr(0, colon);
  if (url.host.starts_with('[')) url.host = url.host.substr(1, url.host.size() - 2);
  return url;
}

// Of another node, as far as that can be seen.
bool IsCopy(const datadir::Target& target) {
  return target.volume != nullptr || (target.node && target.node->layout.is_mounted);
}

std::unique_ptr<FileView> NodeFilesOf(const datadir::Target& target) {
  return target.volume != nullptr ? node::VolumeFiles(*target.volume) : node::MachineFiles();
}

struct FreeAddresses {
  void operator()(addrinfo* list) const { ::freeaddrinfo(list); }
};
using Addresses = std::unique_ptr<addrinfo, FreeAddresses>;

// Returns null if the host name does not resolve.
Addresses Resolve(const Url& url) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  if (host::ParseIpAddress(url.host)) {
    wanted.ai_flags = AI_NUMERICHOST;
  } else {
    // The static binary must not load NSS modules of another C library.
    static std::once_flag configured;
    std::call_once(configured, [] { (void)::__nss_configure_lookup("hosts", "files dns"); });
    // These settings are per thread. A name server that is down must not delay a rescue.
    (void)::res_init();
    _res.retrans = _res.retry = 1;
  }
  addrinfo* found = nullptr;
  if (::getaddrinfo(url.host.c_str(), url.port.c_str(), &wanted, &found) != 0) return nullptr;
  return Addresses(found);
}

bool IsLocal(const addrinfo& address) {
  std::array<char, NI_MAXHOST> text{};
  if (::getnameinfo(address.ai_addr, address.ai_addrlen, text.data(), text.size(), nullptr, 0,
                    NI_NUMERICHOST) != 0) {
    return false;
  }
  const auto parsed = host::ParseIpAddress(text.data());
  return parsed && host::IsOfThisMachine(*parsed);
}

// A host name belongs to this machine if the local etcd advertises it, or if it resolves to a local
// address.
bool IsOwn(std::string_view text, const node::Manifest* etcd) {
  const auto url = ParseUrl(text);
  if (!url) return false;
  if (const auto address = host::ParseIpAddress(url->host)) return host::IsOfThisMachine(*address);
  const auto has_host = [&](const std::string& own) {
    const auto parsed = ParseUrl(own);
    return parsed && parsed->host == url->host;
  };
  if (etcd != nullptr && std::ranges::any_of(etcd->initial_advertise_peer_urls, has_host)) {
    return true;
  }
  const Addresses addresses = Resolve(*url);
  for (const addrinfo* one = addresses.get(); one != nullptr; one = one->ai_next) {
    if (IsLocal(*one)) return true;
  }
  return false;
}

// The etcd here is asked where it listens: others may reach it by way of another address.
std::vector<std::string> ListensAt(const datadir::Target& target, const Member& self) {
  const node::Manifest* const etcd = target.manifest();
  if (etcd == nullptr || etcd->listen_peer_urls.empty()) return self.peer_urls;
  std::vector<std::string> urls = etcd->listen_peer_urls;
  for (std::string& url : urls) {
    for (const std::string_view anywhere : {"//0.0.0.0:", "//[::]:"}) {
      const std::size_t at = url.find(anywhere);
      if (at != std::string::npos) url.replace(at, anywhere.size(), "//127.0.0.1:");
    }
  }
  return urls;
}

// What etcd itself would use: its peer certificate, and the CA that the others' come from.
store::Trust MakeContext(const datadir::Target& target) {
  const auto file = [&](const char* flag) {
    const auto found =
        target.node ? target.node->layout.tls.find(flag) : node::Variables::iterator();
    const bool is_named = target.node && found != target.node->layout.tls.end();
    return is_named ? "/" + found->second : std::string();
  };
  // This machine's settings may name modules, which the program of one file must not load.
  (void)::OPENSSL_init_ssl(OPENSSL_INIT_NO_LOAD_CONFIG, nullptr);
  store::Trust context(::SSL_CTX_new(::TLS_client_method()));
  // Who answers with a certificate that has ended is alive, too.
  ::SSL_CTX_set_verify(context.get(), SSL_VERIFY_NONE, nullptr);
  (void)::X509_VERIFY_PARAM_set_flags(::SSL_CTX_get0_param(context.get()),
                                      X509_V_FLAG_NO_CHECK_TIME);
  // Nobody is asked for a passphrase. Without one of them there is an answer all the same, but no more
  // than a handshake.
  ::SSL_CTX_set_default_passwd_cb(context.get(), [](char*, int, int, void*) { return 0; });
  (void)::SSL_CTX_load_verify_file(context.get(), file("peer-trusted-ca-file").c_str());
  if (::SSL_CTX_use_certificate_chain_file(context.get(), file("peer-cert-file").c_str()) == 1) {
    (void)::SSL_CTX_use_PrivateKey_file(context.get(), file("peer-key-file").c_str(),
                                        SSL_FILETYPE_PEM);
  }
  ::ERR_clear_error();
  return context;
}

// Only a refused connection shows that no etcd is listening. After any other failure, `unchecked`
// is set to the reason.
UniqueFd ConnectTo(const addrinfo& address, std::string& unchecked) {
  UniqueFd socket(::socket(address.ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  int error =
      !socket || ::connect(socket.get(), address.ai_addr, address.ai_addrlen) != 0 ? errno : 0;
  if (error == EINPROGRESS) {
    pollfd entry{socket.get(), POLLOUT, 0};
    const int patience = std::chrono::duration_cast<std::chrono::milliseconds>(kToBeThere).count();
    socklen_t size = sizeof(error);
    if (::poll(&entry, 1, patience) != 1 ||
        ::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size) != 0) {
      error = ETIMEDOUT;
    }
  }
  if (error != 0) {
    if (error != ECONNREFUSED) unchecked = error == ETIMEDOUT ? "timeout" : "unreachable from here";
    return {};
  }
  const timeval silence{kToAnswer.count(), 0};
  for (const int direction : {SO_RCVTIMEO, SO_SNDTIMEO}) {
    (void)::setsockopt(socket.get(), SOL_SOCKET, direction, &silence, sizeof(silence));
  }
  (void)::fcntl(socket.get(), F_SETFL, 0);
  return socket;
}

UniqueFd ConnectTo(const Url& url, std::string& unchecked) {
  const Addresses addresses = Resolve(url);
  if (!addresses) unchecked = "host name does not resolve";
  const auto port = static_cast<unsigned>(std::strtoul(url.port.c_str(), nullptr, 10));
  UniqueFd socket;
  for (const addrinfo* one = addresses.get(); one != nullptr && !socket; one = one->ai_next) {
    // For a local address, the kernel's socket table has the answer without a connection.
    if (!IsLocal(*one) || host::IsListenedTo(port)) socket = ConnectTo(*one, unchecked);
  }
  return socket;
}

struct Reply {
  Presence presence = Presence::kNobody;
  std::string unchecked;  // as in Peer
  std::string text;       // status, headers and body
  bool Is(int status) const { return text.starts_with(fmt::format("HTTP/1.0 {}", status)); }
};

// Whether all is there that the headers promise. etcd may leave a connection open, even to one who
// speaks HTTP/1.0.
bool IsWhole(const std::string& text) {
  constexpr std::string_view kLength = "Content-Length: ";
  const std::size_t body = text.find("\r\n\r\n");
  const std::size_t length = text.find(kLength);
  return body != std::string::npos && length < body &&
         text.size() - body - 4 >=
             std::strtoull(text.c_str() + length + kLength.size(), nullptr, 10);
}

Reply Get(const Url& url, SSL_CTX* context, std::string_view path) {
  Reply reply;
  UniqueFd socket = ConnectTo(url, reply.unchecked);
  if (!socket) return reply;
  reply.presence = Presence::kAccepts;
  store::Stream stream(::BIO_new_socket(::fcntl(socket.get(), F_DUPFD_CLOEXEC, 0), BIO_CLOSE));
  if (url.tls) {
    store::Stream secure(::BIO_new_ssl(context, /*client=*/1));
    SSL* ssl = nullptr;
    ::BIO_get_ssl(secure.get(), &ssl);
    // A proxy in front of etcd may route by server name.
    if (!host::ParseIpAddress(url.host)) (void)::SSL_set_tlsext_host_name(ssl, url.host.c_str());
    (void)::BIO_push(secure.get(), stream.release());
    stream = std::move(secure);
    if (::BIO_do_handshake(stream.get()) != 1) {
      // Who refuses is alive: without certificates of its own, perhaps.
      const bool refuses = ERR_GET_REASON(::ERR_peek_error()) > SSL_AD_REASON_OFFSET;
      ::ERR_clear_error();
      if (refuses) reply.presence = Presence::kAnswers;
      return reply;
    }
    // With the cluster's own certificate it need not say more.
    if (::SSL_get_verify_result(ssl) == X509_V_OK) reply.presence = Presence::kAnswers;
  }
  const std::string request =
      fmt::format("GET {} HTTP/1.0\r\nhost: {}:{}\r\n\r\n", path, url.host, url.port);
  if (!store::SendText(stream.get(), request)) return reply;
  const auto end = Clock::now() + kToAnswer;
  std::array<char, 4096> piece;
  while (Clock::now() < end && reply.text.size() < kLongestAnswer && !IsWhole(reply.text)) {
    const auto count = store::ReadSome(stream.get(), piece);
    if (!count || *count == 0) break;
    reply.text.append(piece.data(), *count);
  }
  return reply;
}

// etcd's server/etcdserver/api/etcdhttp/peer.go, the same in 3.4 to 3.7: /members has the cluster's
// ID in a header, and the list as this member has it. /downgrade/enabled is answered only where more
// than half of the members follow a leader; 3.4 does not have it.
Peer Ask(const Member& member, const Member& self, std::uint64_t cluster_id, SSL_CTX* context) {
  constexpr std::string_view kCluster = "X-Etcd-Cluster-Id: ";
  Peer peer;
  peer.member = member;
  for (const std::string& text : member.peer_urls) {
    const auto url = ParseUrl(text);
    if (!url) {
      peer.unchecked = "unsupported peer URL";
      continue;
    }
    const Reply members = Get(*url, context, "/members");
    if (!members.unchecked.empty()) peer.unchecked = members.unchecked;
    Presence presence = members.presence;
    if (const std::size_t at = members.text.find(kCluster); at != std::string::npos) {
      const std::string id = raftlog::FormatMemberId(cluster_id) + "\r\n";
      const bool is_same = members.text.substr(at + kCluster.size()).starts_with(id);
      // A new cluster on the machine of a lost member.
      peer.other_cluster = !is_same && cluster_id != 0;
      if (peer.other_cluster) continue;
      peer.knows_survivor =
          self.id == 0 || members.text.contains(fmt::format("\"id\":{},", self.id));
      const Reply leader = Get(*url, context, "/downgrade/enabled");
      peer.cannot_say = leader.Is(404);
      presence = leader.Is(200) ? Presence::kServes : Presence::kAnswers;
    }
    peer.presence = std::max(peer.presence, presence);
  }
  if (member.peer_urls.empty()) peer.unchecked = "peer URL unknown";
  if (peer.presence != Presence::kNobody || peer.other_cluster) peer.unchecked.clear();
  return peer;
}

}  // namespace

std::string WhyNotProbed(const datadir::Target& target, const std::vector<std::string>& own_urls) {
  if (IsCopy(target)) return "the data is on another node's disk";
  const auto is_own = [&](const std::string& url) { return IsOwn(url, target.manifest()); };
  if (std::ranges::any_of(own_urls, is_own)) return {};
  return "this machine does not have the member's peer address";
}

std::vector<Peer> AskPeers(const datadir::Target& target, const Member& self,
                           std::uint64_t cluster_id, std::vector<Member> members) {
  const bool is_here = WhyNotProbed(target, self.peer_urls).empty();
  std::erase_if(members, [&](Member& member) {
    if (member.id != self.id) return !is_here;
    member.peer_urls = ListensAt(target, member);
    return !WhyNotProbed(target, member.peer_urls).empty();
  });
  return ProbePeers(target, self, cluster_id, members);
}

std::vector<Peer> ProbePeers(const datadir::Target& target, const Member& self,
                             std::uint64_t cluster_id, const std::vector<Member>& members) {
  if (members.empty()) return {};
  const store::Trust context = MakeContext(target);
  std::vector<Peer> peers(members.size());
  SideBySide(members.size(),
             [&](std::size_t i) { peers[i] = Ask(members[i], self, cluster_id, context.get()); });
  // Learners do not decide.
  std::size_t voters = self.id != 0 && std::ranges::contains(members, self.id, &Member::id) ? 0 : 1;
  std::size_t alive = 0;
  for (const Peer& peer : peers) {
    if (peer.member.is_learner) continue;
    ++voters;
    if (peer.presence >= Presence::kAnswers) ++alive;
  }
  for (Peer& peer : peers) {
    if (peer.cannot_say && 2 * alive > voters) {
      peer.presence = Presence::kServes;
    }
  }
  return peers;
}

node::CertificateFaults FindCertificateFaults(const datadir::Target& target) {
  if (!target.node) return {};
  return node::CheckCertificates(*NodeFilesOf(target), target.node->layout, std::time(nullptr));
}

std::vector<std::string> CertificateAddressWarnings(const datadir::Target& target,
                                                    const std::vector<std::string>& peer_urls) {
  if (!target.node) return {};
  return node::CheckCertificateAddresses(*NodeFilesOf(target), target.node->layout, peer_urls);
}

Status RefuseEndedCertificates(const datadir::Target& target, const etcd::PlanOptions& options) {
  if (IsCopy(target) || options.accepted.contains("certificates-ended")) return {};
  const auto faults = FindCertificateFaults(target);
  if (faults.refused.empty()) return {};
  std::string renew = node::RenewStep(*target.places.kind, faults);
  for (std::size_t at = renew.find('\n'); at != std::string::npos; at = renew.find('\n')) {
    renew.replace(at, 1, "; ");
  }
  return Fail(
      ErrorKind::kRefused, "certificates-ended",
      fmt::format("plan: {}: members that are alive cannot reach each other",
                  faults.refused.front()),
      fmt::format("{}; etcd then finds the others by itself. When they are lost all the same, add "
                  "--accept certificates-ended",
                  renew));
}

std::vector<std::string> CertificateWarnings(const datadir::Target& target) {
  auto faults = FindCertificateFaults(target);
  for (std::string& text : faults.refused) text += ": others that are alive may only seem lost";
  // What a copy or a disk lacks may be on another one. One is enough: they lie in one folder.
  if (!IsCopy(target) && !faults.warnings.empty()) {
    faults.refused.push_back(std::move(faults.warnings.front()));
  }
  return std::move(faults.refused);
}

}  // namespace rescue::live
