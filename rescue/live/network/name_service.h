// Resolves host names by the rules of Go's resolver, which etcd uses. c-ares sends the DNS queries
// and parses the responses. README.md explains why it does not read the configuration too.
#pragma once

#include <chrono>
#include <mutex>
#include <stop_token>

#include "rescue/common/base/base.h"

namespace rescue::host {

// The untrusted configuration of a machine or a container.
struct NameConfiguration {
  std::string hosts = {};     // the text of hosts(5)
  std::string resolver = {};  // the text of resolv.conf(5)
  std::string nsswitch = {};  // the text of nsswitch.conf(5)
  std::string host_name = {};

  auto operator<=>(const NameConfiguration&) const = default;
};

class NameService {
 public:
  // IP addresses as text, and none if the name does not exist. Nullopt if no name server answered.
  using Answer = std::optional<std::vector<std::string>>;

  explicit NameService(const NameConfiguration& configuration, std::uint16_t dns_port = 53);

  // This can take some seconds. The result of a slow lookup is remembered for a minute, even if it
  // is a failure. Both functions are thread-safe.
  Answer Resolve(const std::string& name) const;
  void ForgetLookups() const;

  // Returns the names that the name servers are asked for, in this order.
  std::vector<std::string> Candidates(const std::string& name) const;

 private:
  struct Remembered {
    Answer answer;
    std::chrono::steady_clock::time_point until;
  };

  void SetOption(const std::string& option);
  Answer AskServer(const std::string& server, const std::string& name, int type,
                   const std::stop_token& stop) const;
  Answer Search(const std::string& name) const;

  std::map<std::string, std::vector<std::string>> hosts_;  // by name, in lower case
  std::vector<std::string> servers_;
  std::vector<std::string> search_;
  std::uint16_t port_;
  long ndots_ = 1;
  long attempts_ = 2;
  std::chrono::seconds timeout_{5};
  bool uses_tcp_ = false;
  bool prefers_dns_ = false;
  bool relies_on_dns_ = true;  // otherwise the machine is not expected to have a name server
  mutable std::mutex mutex_;   // guards slow_lookups_
  mutable std::map<std::string, Remembered> slow_lookups_;
};

}  // namespace rescue::host
