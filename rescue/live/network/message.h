// HTTP requests and responses as values, and the percent-encoding of URLs.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/fields.h"
#include "rescue/common/base/url.h"

namespace rescue::http {

// A URL with a lower-case host, a port, and the scheme http or https.
struct Server : Url {
  bool tls = false;

  // A missing port is 80 or 443, and any scheme but http is https.
  static Server Of(std::string_view url);
};

struct Request {
  std::string method = "GET";
  std::string origin = {};  // "https://host:port"
  std::string path = "/";   // percent-encoded
  Fields query = {};        // not encoded
  Fields headers = {};      // names in lower case
  std::string body = {};

  std::string Host() const;  // the value of the Host header
};

struct Response {
  int status = 0;
  Fields headers;    // names in lower case
  std::string body;  // empty if a sink took it

  std::string Header(const std::string& name) const { return ValueIn(headers, name); }
};

// Receives the body of a successful response piece by piece; `at` is the offset of `bytes` in the
// body. Returns false to stop reading.
using Sink = std::function<bool(const Response& head, std::uint64_t at, ByteView bytes)>;

// Percent-encodes as in RFC 3986, with upper-case digits. With `slashes`, slashes are kept.
std::string Encode(std::string_view text, bool slashes = false);
std::string Decode(std::string_view text);
// Returns "a=b&c=d", sorted and encoded.
std::string EncodeForm(const Fields& fields);

// Returns the number that `text` starts with, or 0.
std::uint64_t NumberIn(std::string_view text, int base = 10);

}  // namespace rescue::http
