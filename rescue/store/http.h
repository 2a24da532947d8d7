// HTTP/1.1 (RFC 9112), as far as reading from a store needs it: requests one after the other,
// answers of any size in bounded memory. Our own, because what HTTP libraries do behind one's back
// (passwords for the next server, addresses that are not tried) is what goes wrong at stores.
#pragma once

#include "rescue/base/text_encoding.h"
#include "rescue/store/access.h"

namespace rescue::store {

struct Request {
  std::string method = "GET";
  std::string origin = {};  // "https://host:port"
  std::string path = "/";   // percent-encoded
  Fields query = {};        // as it is meant; EncodeForm encodes it
  Fields headers = {};      // names in lower case
  // Of a POST to a token service; such requests do nothing when they come twice.
  std::string body = {};

  std::string Host() const;  // as the header says it
};

// RFC 3986, with upper-case digits; a slash stays when `slashes` says so.
std::string Encode(std::string_view text, bool slashes = false);
std::string Decode(std::string_view text);
// "a=b&c=d", sorted and encoded: a query, or a form.
std::string EncodeForm(const Fields& fields);

// Of a header or an element; 0 for what is none.
std::uint64_t NumberIn(std::string_view text);

struct Answer {
  int status = 0;
  Fields headers;    // names in lower case
  std::string body;  // what no sink took

  std::string Header(const std::string& name) const { return ValueIn(headers, name); }
};

// Takes the body of an answer that succeeded: `at` is the place of these bytes in it. False: that
// was enough.
using Sink = std::function<bool(const Answer& head, std::uint64_t at, ByteView bytes)>;

}  // namespace rescue::store
