#include "rescue/live/network/name_service.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <netdb.h>
#include <poll.h>
#include <resolv.h>
#include <sys/socket.h>

#include <condition_variable>
#include <ranges>
#include <thread>

#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/live/network/sockets.h"
#include "rescue/live/network/stream.h"

namespace rescue::host {
namespace {

constexpr std::size_t kMaxNameServers = 3;  // as in glibc
constexpr std::size_t kMaxSearchDomains = 32;
// Together 5 seconds, which is the default of resolv.conf(5).
constexpr int kDnsAttempts = 5;
constexpr std::chrono::milliseconds kToAnswerQuery{1000};
constexpr std::chrono::milliseconds kBeforeNextServer{500};
constexpr std::chrono::milliseconds kSlowLookup{200};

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

NameService::Answer SendQuery(const std::string& address, const std::string& name, int type,
                              int attempts, const http::Timer& timer) {
  std::array<unsigned char, NS_PACKETSZ> query{};
  const int size = ::res_mkquery(ns_o_query, name.c_str(), ns_c_in, type, nullptr, 0, nullptr,
                                 query.data(), static_cast<int>(query.size()));
  if (size < 0) return std::vector<std::string>();
  const UniqueFd server = ConnectToNameServer(address);
  pollfd entry{server.get(), POLLIN, 0};
  do {
    if (attempts-- == 0 || timer.HasExpired()) return {};
    if (::send(server.get(), query.data(), static_cast<std::size_t>(size), 0) < 0) return {};
  } while (!timer.Wait({&entry, 1}, kToAnswerQuery));
  std::array<std::byte, 4096> response{};
  const ssize_t received = ::recv(server.get(), response.data(), response.size(), MSG_DONTWAIT);
  // The first two bytes are the ID of the query.
  if (received < NS_HFIXEDSZ || std::memcmp(response.data(), query.data(), 2) != 0) return {};
  // As in Go and glibc, only an answer and "no such name" are final.
  const int code = std::to_integer<int>(response[3]) & 0x0f;
  if (code != ns_r_noerror && code != ns_r_nxdomain) return {};
  auto addresses =
      AddressesInDnsResponse(ByteView(response).first(static_cast<std::size_t>(received)));
  const bool is_truncated = (std::to_integer<int>(response[2]) & 0x02) != 0;
  if (addresses.empty() && is_truncated) return {};
  return addresses;
}

NameService::Answer AskNameServer(const std::string& server,
                                  const std::vector<std::string>& candidates,
                                  const std::stop_token& stop) {
  // A failure in one search domain does not end the search, but two timeouts do.
  const http::Timer timer({.total = 2 * kDnsAttempts * kToAnswerQuery, .stop = stop});
  NameService::Answer without_address = std::vector<std::string>();
  for (const std::string& name : candidates) {
    auto addresses = SendQuery(server, name, ns_t_a, kDnsAttempts, timer);
    // Some servers ignore queries for IPv6 addresses.
    const int attempts = !addresses ? 0 : addresses->empty() ? kDnsAttempts : 1;
    const auto ipv6 = SendQuery(server, name, ns_t_aaaa, attempts, timer);
    if (addresses && ipv6) std::ranges::copy(*ipv6, std::back_inserter(*addresses));
    if (addresses && !addresses->empty()) return addresses;
    if (!ipv6) without_address.reset();
  }
  return without_address;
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
  if (servers_.empty()) servers_.emplace_back("127.0.0.1");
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

// Each server has a head start over the next one. The first addresses count at once, but "no such
// name" only after the earlier servers have failed, because a later one may lack internal names.
NameService::Answer NameService::AskNameServers(const std::string& name) const {
  std::mutex mutex;
  std::condition_variable changed;
  std::map<std::size_t, Answer> answers;  // by the number of the server
  const auto conclude = [&]() -> Answer {
    for (const auto& [server, answer] : answers) {
      if (answer && !answer->empty()) return answer;
    }
    for (std::size_t server = 0; answers.contains(server); ++server) {
      if (answers[server]) return answers[server];
    }
    return {};
  };
  std::vector<std::jthread> queries;
  const auto is_settled = [&] { return conclude() || answers.size() == queries.size(); };
  std::unique_lock lock(mutex);
  for (std::size_t server = 0; server < servers_.size() && !conclude(); ++server) {
    queries.emplace_back([&, server](const std::stop_token& stop) {
      Answer answer = AskNameServer(servers_[server], Candidates(name), stop);
      const std::scoped_lock answering(mutex);
      answers[server] = std::move(answer);
      changed.notify_one();
    });
    changed.wait_for(lock, kBeforeNextServer, is_settled);
  }
  changed.wait(lock, is_settled);
  return conclude();
}

NameService::Answer NameService::Resolve(const std::string& name) const {
  const auto listed = hosts_.find(LowerCase(name.substr(0, name.find_last_not_of('.') + 1)));
  if (listed != hosts_.end()) return listed->second;
  const auto start = std::chrono::steady_clock::now();
  std::unique_lock lock(mutex_);
  const auto known = slow_lookups_.find(name);
  if (known != slow_lookups_.end() && start < known->second.until) return known->second.answer;
  lock.unlock();
  Answer answer = AskNameServers(name);
  const auto end = std::chrono::steady_clock::now();
  lock.lock();
  if (end - start > kSlowLookup) slow_lookups_[name] = {answer, end + std::chrono::minutes(1)};
  return answer;
}

}  // namespace rescue::host
