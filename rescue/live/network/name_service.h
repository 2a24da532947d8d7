// Resolves host names as etcd does: with a hosts file, and then with DNS. getaddrinfo could use
// neither a pod's files nor, in the static binary, another C library's modules.
#pragma once

#include <chrono>
#include <mutex>

#include "rescue/common/base/base.h"

namespace rescue::host {

class NameService {
 public:
  // IP addresses as text, and none if the name does not exist. Nullopt if no name server answered.
  using Answer = std::optional<std::vector<std::string>>;

  // Takes the untrusted texts of hosts(5) and resolv.conf(5).
  NameService(std::string_view hosts, std::string_view resolver);

  // Asks the name servers unless the hosts file has the name, which can take some seconds. The
  // result of a slow lookup is remembered for a minute. Thread-safe.
  Answer Resolve(const std::string& name) const;

  // Returns the names that the name servers are asked for, in this order.
  std::vector<std::string> Candidates(const std::string& name) const;

 private:
  struct Remembered {
    Answer answer;
    std::chrono::steady_clock::time_point until;
  };

  Answer AskNameServers(const std::string& name) const;

  std::map<std::string, std::vector<std::string>> hosts_;  // by name, in lower case
  std::vector<std::string> servers_;
  std::vector<std::string> search_;
  std::size_t ndots_ = 1;
  mutable std::mutex mutex_;  // guards slow_lookups_
  mutable std::map<std::string, Remembered> slow_lookups_;
};

// Returns the addresses in a DNS response (RFC 1035, section 4.1), which is untrusted.
std::vector<std::string> AddressesInDnsResponse(ByteView response);

}  // namespace rescue::host
