// The HTTP/1.1 client (RFC 9112) for object stores and etcd members. It sends one request at a
// time, reads responses of any size in bounded memory, and never follows a redirect.
// Debian's libcurl cannot be linked statically; README.md has more reasons against it.
#pragma once

#include "rescue/live/network/channel.h"

namespace rescue::http {

struct Options {
  TlsContext tls = {};  // needed for https
  Limits limits = {};
  bool use_proxy = false;  // HTTPS_PROXY, HTTP_PROXY and NO_PROXY
  // Keeps connections open, and repeats a request that fails on a reused connection. Without it,
  // a request is sent at most once.
  bool keep_alive = false;
};

class Client {
 public:
  explicit Client(Options options) : options_(std::move(options)) {}

  // Any status is a response. The error codes are listed in failure.h.
  Result<Response> Send(const Request& request, const Sink& sink = {});

  // Whether any server has sent the head of a response.
  bool has_responded() const { return has_responded_; }
  // The result of verifying the certificate of the last server that completed a TLS handshake:
  // empty if it was valid, otherwise OpenSSL's reason.
  const std::optional<std::string>& certificate_problem() const { return certificate_problem_; }

 private:
  Result<Channel*> Open(const std::string& origin, const Timer& timer);

  Options options_;
  std::map<std::string, Channel> by_origin_;
  bool has_responded_ = false;
  std::optional<std::string> certificate_problem_;
};

}  // namespace rescue::http
