// Resolves host names with a given hosts file and resolver configuration. getaddrinfo can only use
// those of this process.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::host {

class NameService {
 public:
  NameService() = default;
  // Takes the untrusted texts of hosts(5) and resolv.conf(5).
  NameService(std::string_view hosts, std::string_view resolver);

  // Returns IP addresses as text, or none. Asks the name servers unless the hosts file has the name,
  // which can take some seconds.
  std::vector<std::string> Resolve(const std::string& name) const;

  // Returns the names that the name servers are asked for, in this order.
  std::vector<std::string> Candidates(const std::string& name) const;

 private:
  std::map<std::string, std::vector<std::string>> hosts_;  // by name, in lower case
  std::vector<std::string> servers_;
  std::vector<std::string> search_;
  std::size_t ndots_ = 1;
};

// Returns the addresses in a DNS response (RFC 1035, section 4.1), which is untrusted.
std::vector<std::string> AddressesInDnsResponse(ByteView response);

}  // namespace rescue::host
