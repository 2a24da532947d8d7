// Chooses the proxy for a server from HTTPS_PROXY, HTTP_PROXY and NO_PROXY, as curl and Go do.
#pragma once

#include "rescue/live/network/message.h"

namespace rescue::http {

struct Proxy {
  Server server;
  std::string authorization;  // "Basic ...", or empty. Only the proxy may see it.
};

// Returns nullopt for a direct connection. Error: "proxy" (kUsage) if it is not an HTTP proxy.
Result<std::optional<Proxy>> ProxyFor(const Server& server);

// Whether a list as in NO_PROXY names the server: names and the domains below them, addresses,
// ranges (10.0.0.0/8), "*"; each may have a port.
bool IsNamed(std::string_view list, const Server& server);

}  // namespace rescue::http
