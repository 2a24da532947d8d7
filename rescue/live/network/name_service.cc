#include "rescue/live/network/name_service.h"

#define CARES_NO_DEPRECATED  // Debian 12's c-ares lacks the successors of these functions.
#include <ares.h>
#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <netdb.h>

#include <future>
#include <ranges>

#include "rescue/common/base/text_encoding.h"
#include "rescue/live/network/sockets.h"
#include "rescue/live/network/stream.h"

namespace rescue::host {
namespace {

constexpr std::size_t kMaxNameServers = 3;  // as in Go
constexpr std::size_t kMaxSearchDomains = 32;
constexpr std::chrono::seconds kBeforeResending{1};
constexpr std::chrono::seconds kToStartLastAttempt{12};
constexpr std::chrono::seconds kForIpv6Too{1};  // Some servers ignore queries for IPv6 addresses.
constexpr std::chrono::milliseconds kSlowLookup{200};

// Returns the words of each line, without comments.
std::vector<std::vector<std::string>> ConfigurationLines(std::string_view text) {
  std::vector<std::vector<std::string>> lines;
  for (const auto part : std::views::split(text, '\n')) {
    const std::string_view line(part);
    auto words = WordsOf(line.substr(0, line.find_first_of("#;")));
    if (!words.empty()) lines.push_back(std::move(words));
  }
  return lines;
}

std::string HostsKey(const std::string& name) {
  return LowerCase(name.substr(0, name.find_last_not_of('.') + 1));
}

bool HasAddresses(const NameService::Answer& answer) { return answer && !answer->empty(); }

struct DnsQuery {
  int type = 0;
  bool is_done = false;
  NameService::Answer answer = {};
};

void OnDnsResponse(void* context, int status, int /*timeouts*/, unsigned char* response, int size) {
  DnsQuery& query = *static_cast<DnsQuery*>(context);
  // The caller keeps the time, because c-ares shortens a timeout of more than five seconds.
  if (status == ARES_ETIMEOUT || std::exchange(query.is_done, true)) return;
  // An empty response that is neither authoritative nor recursive only refers to other servers.
  if (status == ARES_ENODATA && size > 3 && !(response[2] & 0x04) && !(response[3] & 0x80)) return;
  hostent* found = nullptr;
  if (status == ARES_SUCCESS) {
    status = query.type == ns_t_a
                 ? ::ares_parse_a_reply(response, size, &found, nullptr, nullptr)
                 : ::ares_parse_aaaa_reply(response, size, &found, nullptr, nullptr);
  }
  const std::unique_ptr<hostent, decltype(&::ares_free_hostent)> host(found, &::ares_free_hostent);
  if (!host && status != ARES_ENODATA && status != ARES_ENOTFOUND && status != ARES_EBADNAME)
    return;
  auto& addresses = query.answer.emplace();
  for (std::size_t i = 0; host && host->h_addr_list[i] != nullptr; ++i) {
    std::array<char, INET6_ADDRSTRLEN> text{};
    (void)::inet_ntop(host->h_addrtype, host->h_addr_list[i], text.data(), text.size());
    addresses.emplace_back(text.data());
  }
}

void OnDnsSocket(void* context, int socket, int reads, int writes) {
  auto& sockets = *static_cast<std::vector<pollfd>*>(context);
  std::erase_if(sockets, [&](const pollfd& entry) { return entry.fd == socket; });
  const auto events = static_cast<short>((reads != 0 ? POLLIN : 0) | (writes != 0 ? POLLOUT : 0));
  if (events != 0) sockets.push_back({socket, events, 0});
}

}  // namespace

NameService::NameService(const NameConfiguration& configuration, std::uint16_t dns_port)
    : port_(dns_port) {
  const auto is_address = [](const auto& text) {
    return ParseIpAddress(text.substr(0, text.find('%')));
  };
  for (const auto& words : ConfigurationLines(configuration.hosts)) {
    if (!is_address(words[0])) continue;
    for (const auto& name : words | std::views::drop(1)) hosts_[HostsKey(name)].push_back(words[0]);
  }
  hosts_.try_emplace("localhost", std::vector<std::string>{"127.0.0.1"});
  for (const auto& words : ConfigurationLines(configuration.nsswitch)) {
    if (words[0] != "hosts:") continue;
    prefers_dns_ = std::ranges::find(words, "dns") < std::ranges::find(words, "files");
    relies_on_dns_ = compat::Contains(words, "dns") || compat::Contains(words, "resolve");
  }
  for (const auto& words : ConfigurationLines(configuration.resolver)) {
    if (words[0] == "nameserver" && words.size() > 1 && is_address(words[1])) {
      if (servers_.size() < kMaxNameServers) servers_.push_back(words[1]);
    } else if (words[0] == "search" || words[0] == "domain") {
      search_.assign(words.begin() + 1, words.end());
      search_.resize(std::min(search_.size(), kMaxSearchDomains));
    } else if (words[0] == "options") {
      for (const std::string& word : words) SetOption(word);
    }
  }
  if (servers_.empty()) servers_ = {"127.0.0.1", "::1"};
  std::erase(search_, ".");
  const std::string own = HostsKey(configuration.host_name);
  if (search_.empty() && own.contains('.')) search_ = {own.substr(own.find('.') + 1)};
}

// The upper limits are those of resolv.conf(5).
void NameService::SetOption(const std::string& option) {
  const long value = std::strtol(&option[option.find(':') + 1], nullptr, 10);
  if (option.starts_with("ndots:")) ndots_ = std::clamp(value, 0L, 15L);
  if (option.starts_with("attempts:")) attempts_ = std::clamp(value, 1L, 5L);
  if (option.starts_with("timeout:")) timeout_ = std::chrono::seconds(std::clamp(value, 1L, 30L));
  if (option == "use-vc" || option == "usevc" || option == "tcp") uses_tcp_ = true;
}

std::vector<std::string> NameService::Candidates(const std::string& name) const {
  if (name.ends_with('.')) return {name};
  std::vector<std::string> names;
  names.reserve(search_.size() + 1);
  for (const std::string& domain : search_) names.push_back(fmt::format("{}.{}", name, domain));
  names.insert(std::ranges::count(name, '.') >= ndots_ ? names.begin() : names.end(), name);
  return names;
}

NameService::Answer NameService::AskServer(const std::string& server, const std::string& name,
                                           int type, const std::stop_token& stop) const {
  static const int library_status = ::ares_library_init(ARES_LIB_INIT_ALL);
  DnsQuery query{.type = type};
  std::vector<pollfd> sockets;
  std::string no_file = "/dev/null";
  ares_options options{};
  // With EDNS, c-ares would send a cookie, and drop the responses of routers that mishandle it.
  options.flags = uses_tcp_ ? ARES_FLAG_USEVC : 0;
  options.timeout = static_cast<int>(std::chrono::milliseconds(timeout_).count());
  options.tries = 1;
  options.udp_port = options.tcp_port = port_;
  options.resolvconf_path = no_file.data();
  options.sock_state_cb = OnDnsSocket;
  options.sock_state_cb_data = &sockets;
  const int given = ARES_OPT_FLAGS | ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_UDP_PORT |
                    ARES_OPT_TCP_PORT | ARES_OPT_RESOLVCONF | ARES_OPT_SOCK_STATE_CB;
  ares_channel channel = nullptr;
  if (library_status != 0 || ::ares_init_options(&channel, &options, given) != 0) return {};
  const std::unique_ptr<ares_channeldata, decltype(&::ares_destroy)> owner(channel,
                                                                           &::ares_destroy);
  if (::ares_set_servers_csv(channel, server.c_str()) != 0) return {};
  const http::Timer timer({.total = timeout_, .stop = stop});
  const auto is_waiting = [&] { return !query.is_done && !timer.HasExpired(); };
  while (is_waiting()) {
    ::ares_query(channel, name.c_str(), ns_c_in, type, OnDnsResponse, &query);
    while (is_waiting() && timer.Wait(sockets, uses_tcp_ ? timeout_ : kBeforeResending)) {
      const pollfd ready = std::ranges::max(sockets, {}, &pollfd::revents);
      ::ares_process_fd(channel, (ready.revents & ~POLLOUT) != 0 ? ready.fd : ARES_SOCKET_BAD,
                        (ready.revents & POLLOUT) != 0 ? ready.fd : ARES_SOCKET_BAD);
    }
  }
  return query.answer;
}

// The first candidate with addresses wins, and for each one the first server that answers. Slow
// candidates overlap, so that a silent server does not cost its timeout for every search domain.
NameService::Answer NameService::Search(const std::string& name) const {
  std::stop_source stop;
  const http::Timer timer({.total = kToStartLastAttempt, .stop = stop.get_token()});
  const auto ask = [&](const std::string& candidate, int type) -> Answer {
    for (long attempt = 0; attempt < attempts_ && !timer.HasExpired(); ++attempt) {
      for (const std::string& server : servers_) {
        if (Answer answer = AskServer(server, candidate, type, stop.get_token())) return answer;
      }
    }
    return {};
  };
  std::vector<std::pair<std::shared_future<Answer>, std::shared_future<Answer>>> lookups;
  for (const std::string& candidate : Candidates(name)) {
    lookups.emplace_back(std::async(std::launch::async, ask, candidate, ns_t_a),
                         std::async(std::launch::async, ask, candidate, ns_t_aaaa));
    const auto& ipv4 = lookups.back().first;
    if (ipv4.wait_for(kSlowLookup) == std::future_status::ready && HasAddresses(ipv4.get())) break;
  }
  std::vector<std::string> addresses;
  bool has_failed = false;
  for (const auto& [ipv4, ipv6] : lookups) {
    for (const auto& family : {ipv4, ipv6}) {
      if (!addresses.empty() && family.wait_for(kForIpv6Too) != std::future_status::ready) break;
      const Answer& answer = family.get();
      if (answer) std::ranges::copy(*answer, std::back_inserter(addresses));
      has_failed = has_failed || !answer;
    }
    if (!addresses.empty()) break;
  }
  stop.request_stop();
  return has_failed && relies_on_dns_ && addresses.empty() ? Answer() : addresses;
}

NameService::Answer NameService::Resolve(const std::string& name) const {
  const auto listed = hosts_.find(HostsKey(name));
  if (listed != hosts_.end() && !prefers_dns_) return listed->second;
  const auto start = std::chrono::steady_clock::now();
  std::unique_lock lock(mutex_);
  const auto known = slow_lookups_.find(name);
  if (known != slow_lookups_.end() && start < known->second.until) return known->second.answer;
  lock.unlock();
  Answer answer = Search(name);
  if (listed != hosts_.end() && !HasAddresses(answer)) answer = listed->second;
  const auto end = std::chrono::steady_clock::now();
  lock.lock();
  if (end - start > kSlowLookup) slow_lookups_[name] = {answer, end + std::chrono::minutes(1)};
  return answer;
}

void NameService::ForgetLookups() const {
  const std::scoped_lock lock(mutex_);
  slow_lookups_.clear();
}

}  // namespace rescue::host
