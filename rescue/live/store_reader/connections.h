// The HTTP client as object stores need it: proxies, long timeouts, connections that stay open, and
// errors whose hints name the --store options.
#pragma once

#include "rescue/common/base/text_encoding.h"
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

class Connections {
 public:
  explicit Connections(const Access& access)
      : ca_(access.ca), skips_verification_(access.Field("insecureSkipVerify") == "true") {}

  // Any status is an answer. Errors: "io" if the server is unreachable or the connection broke;
  // "store-certificate" if the CA or the server's certificate is invalid; "proxy".
  Result<Answer> Send(const Request& request, const Sink& sink = {});
  // Whether any of the servers has begun an answer.
  bool has_answered() const { return has_answered_; }

 private:
  std::string ca_;
  bool skips_verification_;
  http::Options options_{.use_proxy = true, .keep_alive = true};
  http::Client client_{options_};
  bool has_answered_ = false;
};

}  // namespace rescue::store
