// Opens a connection to a server: to whichever of its addresses responds first, through a proxy if
// there is one, and with TLS for https.
#pragma once

#include <sys/socket.h>

#include "rescue/live/network/proxy.h"
#include "rescue/live/network/stream.h"

namespace rescue::http {

struct Address {
  sockaddr_storage socket = {};
  socklen_t size = 0;
  std::string text;  // "10.0.0.1", "fd00::1"
};

// Error: failure::kUnresolved.
Result<std::vector<Address>> Resolve(const Server& server);

// Returns whether the server has a name for which the DNS servers return an error or nothing at all.
// That they do not know the name is no failure.
bool HasDnsFailed(const Server& server);

// With TLS, the server is offered `protocol`, such as "h2". The error codes are listed in failure.h.
Result<Stream> Connect(const Server& server, const std::optional<Proxy>& proxy,
                       const TlsContext& tls, const Timer& timer, std::string_view protocol = {});

}  // namespace rescue::http
