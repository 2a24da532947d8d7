// Confines a test to loopback where it cannot have a network namespace. Test data contain addresses
// such as 10.0.0.5, and the program probes them.
//
// These functions replace those of the C library, and fail as they would in an empty namespace. The
// unit tests are linked with them, and other programs get them through LD_PRELOAD. That has no
// effect on Go programs and static binaries.
#include <dlfcn.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>

namespace {

bool IsLocalIpv4(in_addr_t address) {
  return address == INADDR_ANY || ntohl(address) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET;
}

// Also refuses a name server on loopback, because that forwards the query.
bool IsReachable(const sockaddr* address, socklen_t size) {
  const in_port_t dns = htons(53);
  if (address == nullptr || size < sizeof(sockaddr_in)) return true;
  if (address->sa_family == AF_INET) {
    const auto& to = *reinterpret_cast<const sockaddr_in*>(address);
    return to.sin_port != dns && IsLocalIpv4(to.sin_addr.s_addr);
  }
  if (address->sa_family != AF_INET6) return true;
  const auto& to = *reinterpret_cast<const sockaddr_in6*>(address);
  if (size < sizeof(to) || to.sin6_port == dns) return false;
  if (IN6_IS_ADDR_V4MAPPED(&to.sin6_addr)) return IsLocalIpv4(to.sin6_addr.s6_addr32[3]);
  return IN6_IS_ADDR_LOOPBACK(&to.sin6_addr) || IN6_IS_ADDR_UNSPECIFIED(&to.sin6_addr);
}

int FailAsUnreachable() {
  errno = ENETUNREACH;
  return -1;
}

}  // namespace

#define ORIGINAL(function) reinterpret_cast<decltype(&function)>(::dlsym(RTLD_NEXT, #function))

int connect(int socket, const sockaddr* address, socklen_t size) {
  if (!IsReachable(address, size)) return FailAsUnreachable();
  return ORIGINAL(connect)(socket, address, size);
}

ssize_t sendto(int socket, const void* data, size_t length, int flags, const sockaddr* address,
               socklen_t size) {
  if (!IsReachable(address, size)) return FailAsUnreachable();
  return ORIGINAL(sendto)(socket, data, length, flags, address, size);
}

// The C library's resolver does not call the functions above, so it is given only addresses.
int getaddrinfo(const char* host, const char* service, const addrinfo* hints, addrinfo** found) {
  addrinfo numeric = hints != nullptr ? *hints : addrinfo{};
  const bool may_be_name = host != nullptr && (numeric.ai_flags & AI_NUMERICHOST) == 0;
  if (may_be_name && std::strcmp(host, "localhost") == 0) {
    host = numeric.ai_family == AF_INET6 ? "::1" : "127.0.0.1";
  }
  numeric.ai_flags |= AI_NUMERICHOST;
  const int error = ORIGINAL(getaddrinfo)(host, service, &numeric, found);
  return error == EAI_NONAME && may_be_name ? EAI_AGAIN : error;
}

// A restore would otherwise name its member after this machine.
int getifaddrs(ifaddrs** found) noexcept {
  const int result = ORIGINAL(getifaddrs)(found);
  for (ifaddrs* each = result == 0 ? *found : nullptr; each != nullptr; each = each->ifa_next) {
    if ((each->ifa_flags & IFF_LOOPBACK) == 0) each->ifa_addr = nullptr;
  }
  return result;
}
