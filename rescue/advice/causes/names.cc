#include "rescue/advice/causes/names.h"

namespace rescue::causes {

std::string NameOf(const raftlog::Member& member) {
  // The names of one cluster often differ only at the end, and may be as long as a host name.
  if (!member.name.empty()) return Printable(member.name, 253);
  if (!member.peer_urls.empty()) return Printable(member.peer_urls.front(), 100);
  return member.id == 0 ? "another member" : Hex16(member.id);
}

std::string NamesOf(const std::vector<raftlog::Member>& members, std::string_view between) {
  std::vector<std::string> names;
  std::ranges::transform(raftlog::SortedByName(members), std::back_inserter(names), NameOf);
  return names.empty() ? "the other members" : JoinWithAnd(names, between);
}

std::string ClientUrlOf(const raftlog::Member& member) {
  const bool is_one_machine = std::ranges::all_of(member.peer_urls, IsLoopback);
  for (const std::string& url : member.client_urls) {
    if (url.starts_with("http") && !ListensEverywhere(url) &&
        (is_one_machine || !IsLoopback(url))) {
      return url;
    }
  }
  return {};
}

StepCommand FetchCommand(const std::string& directory, const std::string& given_up) {
  return RescueCommand("deleted", "--data-dir " + directory, {{"--from", given_up}});
}

}  // namespace rescue::causes
