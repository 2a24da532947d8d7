// The codes of this library's errors. Callers translate them, because the right hint depends on
// what kind of server was asked.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::http::failure {

// No connection was made, so the request was not sent.
inline constexpr std::string_view kUnresolved = "unresolved";
inline constexpr std::string_view kRefused = "connection-refused";
inline constexpr std::string_view kUnreachable = "unreachable";
inline constexpr std::string_view kConnectTimeout = "connect-timeout";
inline constexpr std::string_view kProxy = "proxy";  // the proxy refused, or is misconfigured

// TLS failed, so the server did not process the request.
inline constexpr std::string_view kNotTls = "not-tls";
inline constexpr std::string_view kUntrusted = "untrusted-server";
inline constexpr std::string_view kRejected = "tls-rejected";  // the server sent a TLS alert

// The server accepted the connection, and may have processed the request.
inline constexpr std::string_view kTimeout = "timeout";
inline constexpr std::string_view kBroken = "connection-broken";
inline constexpr std::string_view kMalformed = "bad-response";

}  // namespace rescue::http::failure
