// HTTP requests to etcd members: their peer ports, and the JSON gateway on their client ports.
// No proxy is used. Host names, IPv6 and TLS with client certificates work in the static binary too.
#pragma once

#include <nlohmann/json.hpp>

#include "rescue/http/client.h"
#include "rescue/node/layout.h"

namespace rescue::live {

// PEM files on this machine, named like etcdctl's options. Any of them may be empty.
struct TlsFiles {
  std::string cacert = {};
  std::string cert = {};
  std::string key = {};
  bool insecure_skip_tls_verify = false;
};

// Returns the certificate that this node's etcd presents when it connects to other members.
TlsFiles PeerTlsFiles(const node::Layout& layout);
// Returns a certificate from the node's configuration that etcd's client port should accept.
TlsFiles ClientTlsFiles(const node::Layout& layout);

// Errors: kUsage "bad-certificate" names a file that cannot be loaded.
Result<http::TlsContext> LoadTls(const TlsFiles& files);
// Loads what it can, and accepts any server, because a member with an invalid certificate is alive
// too. No credentials may be sent with this context.
http::TlsContext LoadTlsForProbe(const TlsFiles& files);

// Calls etcd's JSON gateway. Not thread-safe; use one for each thread.
class Gateway {
 public:
  // `timeout` limits each call as a whole.
  Gateway(http::TlsContext tls, std::chrono::milliseconds timeout);
  explicit Gateway(http::Options options);

  // The token from /v3/auth/authenticate, sent with every later call.
  void SetToken(std::string token) { token_ = std::move(token); }

  // Posts `request` to `endpoint` ("https://10.0.0.1:2379") and `path` ("/v3/cluster/member/list").
  // Each call uses a new connection and is sent at most once.
  //
  // Errors: those of http::Client::Send; "etcd-error", whose message ends with etcd's own text
  // ("etcdserver: unhealthy cluster"); "no-gateway" if the gateway is disabled (HTTP 404).
  Result<nlohmann::json> Call(const std::string& endpoint, std::string_view path,
                              const nlohmann::json& request = nlohmann::json::object());

 private:
  http::Options options_;
  std::string token_;
};

// Returns a 64-bit field of a gateway response, where it is a decimal string. The gateway omits
// fields that are 0, so a missing field is 0. `pointer` is a JSON pointer: "/header/raft_term".
std::uint64_t NumberAt(const nlohmann::json& response, const std::string& pointer);

}  // namespace rescue::live
