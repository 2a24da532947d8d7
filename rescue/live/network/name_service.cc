#include "rescue/live/network/name_service.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <netdb.h>
#include <poll.h>
#include <resolv.h>
#include <sys/socket.h>

#include <ranges>

#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/live/network/sockets.h"

namespace rescue::host {
namespace {

constexpr std::size_t kMaxNameServers = 3;  // as in glibc
constexpr std::size_t kMaxSearchDomains = 32;
constexpr int kDnsTimeoutMs = 1000;

// Returns the words of each line, without comments.
std::vector<std::vector<std::string>> ConfigurationLines(std::string_view text) {
  std::vector<std::vector<std::string>> lines;
  for (const auto part : std::views::split(text, '\n')) {
    const std::string_view line(part);
    auto words = WordsOf(std::string(line.substr(0, line.find_first_of("#;"))));
    if (words.size() > 1) lines.push_back(std::move(words));
  }
  return lines;
}

UniqueFd ConnectToNameServer(const std::string& server) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_DGRAM;
  wanted.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* found = nullptr;
  if (::getaddrinfo(server.c_str(), "53", &wanted, &found) != 0) return {};
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> list(found, &::freeaddrinfo);
  UniqueFd socket(::socket(found->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!socket || ::connect(socket.get(), found->ai_addr, found->ai_addrlen) != 0) return {};
  return socket;
}

// Returns nullopt if the server does not respond, or fails.
std::optional<std::vector<std::string>> AskNameServer(const UniqueFd& server,
                                                      const std::string& name, int type) {
  std::array<unsigned char, NS_PACKETSZ> query{};
  const int size = ::res_mkquery(ns_o_query, name.c_str(), ns_c_in, type, nullptr, 0, nullptr,
                                 query.data(), static_cast<int>(query.size()));
  if (size < 0) return std::vector<std::string>();
  if (::send(server.get(), query.data(), static_cast<std::size_t>(size), 0) < 0) return {};
  pollfd entry{server.get(), POLLIN, 0};
  if (::poll(&entry, 1, kDnsTimeoutMs) != 1) return {};
  std::array<std::byte, 4096> response{};
  const ssize_t received = ::recv(server.get(), response.data(), response.size(), MSG_DONTWAIT);
  // The first two bytes are the ID of the query.
  if (received < NS_HFIXEDSZ || std::memcmp(response.data(), query.data(), 2) != 0) return {};
  // As in Go and glibc, only an answer and "no such name" are final.
  const int code = std::to_integer<int>(response[3]) & 0x0f;
  if (code != ns_r_noerror && code != ns_r_nxdomain) return {};
  return AddressesInDnsResponse(ByteView(response).first(static_cast<std::size_t>(received)));
}

}  // namespace

std::vector<std::string> AddressesInDnsResponse(ByteView response) {
  std::vector<std::string> addresses;
  if (response.size() < NS_HFIXEDSZ) return addresses;
  const auto* const bytes = reinterpret_cast<const unsigned char*>(response.data());
  const auto number_at = [&](std::size_t at) {
    return std::size_t{bytes[at]} << 8 | bytes[at + 1];
  };
  const std::size_t questions = number_at(4);
  const std::size_t answers = number_at(6);
  std::size_t at = NS_HFIXEDSZ;
  for (std::size_t record = 0; record < questions + answers; ++record) {
    const int name_size = ::dn_skipname(bytes + at, bytes + response.size());
    if (name_size < 0) break;
    const std::size_t fields = at + static_cast<std::size_t>(name_size);
    at = fields + (record < questions ? NS_QFIXEDSZ : NS_RRFIXEDSZ);
    if (at > response.size()) break;
    if (record < questions) continue;
    const std::size_t type = number_at(fields);
    const std::size_t size = number_at(at - 2);
    if (size > response.size() - at) break;
    const bool is_ipv4 = type == ns_t_a && size == NS_INADDRSZ;
    if (is_ipv4 || (type == ns_t_aaaa && size == NS_IN6ADDRSZ)) {
      std::array<char, INET6_ADDRSTRLEN> text{};
      (void)::inet_ntop(is_ipv4 ? AF_INET : AF_INET6, bytes + at, text.data(), text.size());
      addresses.emplace_back(text.data());
    }
    at += size;
  }
  return addresses;
}

NameService::NameService(std::string_view hosts, std::string_view resolver) {
  for (const auto& words : ConfigurationLines(hosts)) {
    if (!ParseIpAddress(words[0])) continue;
    for (const std::string& name : words | std::views::drop(1)) {
      hosts_[LowerCase(name)].push_back(words[0]);
    }
  }
  hosts_.try_emplace("localhost", std::vector<std::string>{"127.0.0.1"});
  for (const auto& words : ConfigurationLines(resolver)) {
    if (words[0] == "nameserver" && servers_.size() < kMaxNameServers) {
      servers_.push_back(words[1]);
    } else if (words[0] == "search" || words[0] == "domain") {
      search_.assign(words.begin() + 1, words.end());
      search_.resize(std::min(search_.size(), kMaxSearchDomains));
    } else if (words[0] == "options") {
      constexpr std::string_view kNdots = "ndots:";
      for (const std::string& word : words) {
        if (word.starts_with(kNdots)) ndots_ = std::strtoul(&word[kNdots.size()], nullptr, 10);
      }
    }
  }
}

std::vector<std::string> NameService::Candidates(const std::string& name) const {
  if (name.ends_with('.')) return {name};
  std::vector<std::string> names;
  names.reserve(search_.size() + 1);
  for (const std::string& domain : search_) names.push_back(fmt::format("{}.{}", name, domain));
  const bool is_tried_first = static_cast<std::size_t>(std::ranges::count(name, '.')) >= ndots_;
  names.insert(is_tried_first ? names.begin() : names.end(), name);
  return names;
}

std::vector<std::string> NameService::Resolve(const std::string& name) const {
  const auto listed = hosts_.find(LowerCase(name.substr(0, name.find_last_not_of('.') + 1)));
  if (listed != hosts_.end()) return listed->second;
  const auto ask = [&](const UniqueFd& server) -> std::optional<std::vector<std::string>> {
    for (const std::string& candidate : Candidates(name)) {
      for (const int type : {ns_t_a, ns_t_aaaa}) {
        auto addresses = AskNameServer(server, candidate, type);
        if (!addresses || !addresses->empty()) return addresses;
      }
    }
    return std::vector<std::string>();
  };
  for (const std::string& address : servers_) {
    const UniqueFd server = ConnectToNameServer(address);
    if (auto addresses = server ? ask(server) : std::nullopt) return *std::move(addresses);
  }
  return {};
}

}  // namespace rescue::host
