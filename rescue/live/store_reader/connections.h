// The HTTP client as object stores need it: proxies, long timeouts, connections that stay open, and
// errors whose hints name the --store options.
#pragma once

#include <mutex>

#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/trusted_cas.h"
#include "rescue/live/network/client.h"
#include "rescue/repair/store/access.h"

namespace rescue::store {

using Answer = http::Response;
using http::Decode;
using http::Encode;
using http::EncodeForm;
using http::NumberIn;
using http::Request;
using http::Server;
using http::Sink;

// The TLS settings that all connections to one store share. The context is made at its first use,
// because decoding a system's CAs takes longer than reading a small store without TLS.
class StoreTls {
 public:
  // The CA in `access` replaces those of the system.
  StoreTls(const Access& access, SystemCas system);

  // Error: "store-certificate" if there is no CA. Threads may call it at the same time.
  const Result<http::TlsContext>& Context();
  // Returns what is wrong with the locations of the CAs, to be appended to a message.
  std::string DescribeProblems() const;

 private:
  Result<http::TlsContext> MakeContext() const;

  bool has_own_ca_;
  bool skips_verification_;
  SystemCas cas_;
  std::once_flag made_;
  Result<http::TlsContext> context_;
};

class Connections {
 public:
  explicit Connections(StoreTls& tls) : tls_(tls) {}

  // Any status is an answer. Errors: "io" if the server is unreachable or the connection broke;
  // "store-certificate" if the CA or the server's certificate is invalid; "proxy".
  Result<Answer> Send(const Request& request, const Sink& sink = {});
  // Whether any of the servers has begun an answer.
  bool has_answered() const { return has_answered_; }

 private:
  StoreTls& tls_;
  http::Options options_{.use_proxy = true, .keep_alive = true};
  http::Client client_{options_};
  bool has_answered_ = false;
};

}  // namespace rescue::store
