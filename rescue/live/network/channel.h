// Parses the responses that arrive on one connection (RFC 9112). They are untrusted, so every
// length is bounded.
#pragma once

#include "rescue/live/network/proxy.h"
#include "rescue/live/network/stream.h"

namespace rescue::http {

// Parses the first response in `bytes`. Errors: failure::kMalformed; failure::kBroken if it is
// incomplete.
Result<Response> ParseResponse(std::string_view bytes, std::size_t max_body);

class Channel {
 public:
  // `proxy` is set for http through a proxy, where each request is addressed to the proxy.
  Channel(Stream stream, std::optional<Proxy> proxy)
      : stream_(std::move(stream)), proxy_(std::move(proxy)) {}

  const std::optional<Proxy>& proxy() const { return proxy_; }
  // Whether the last response was read completely, so that another request may follow.
  bool is_clean() const { return is_clean_; }
  // Whether the head of a response has arrived, even if its body broke off.
  bool has_responded() const { return has_responded_; }

  // Sends the request as it is, and reads the response.
  Result<Response> Exchange(std::string_view request, bool has_body, const Sink& sink,
                            const Timer& timer);

 private:
  Status Fill();
  Result<std::string> ReadLine();
  Result<Response> ReadHead();
  Status ReadBody(Response& response, const Sink& sink, std::size_t max_body);

  Stream stream_;
  std::optional<Proxy> proxy_;
  Timer timer_;  // of the current request
  std::vector<char> buffer_ = std::vector<char>(64 * kKiB);
  std::string_view unread_;  // the part of the buffer that has not been parsed yet
  bool is_clean_ = true;
  bool has_responded_ = false;
};

}  // namespace rescue::http
