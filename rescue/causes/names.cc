#include "rescue/causes/names.h"

namespace rescue::causes {

std::string NameOf(const raftlog::Member& member) {
  if (!member.name.empty()) return Printable(member.name, 40);
  if (!member.peer_urls.empty()) return Printable(member.peer_urls.front(), 100);
  return member.id == 0 ? "another member" : Hex16(member.id);
}

std::string NamesOf(const std::vector<raftlog::Member>& members, std::string_view between) {
  std::string names;
  for (std::size_t i = 0; i < members.size(); ++i) {
    if (i > 0) names += i + 1 < members.size() ? ", " : between;
    names += NameOf(members[i]);
  }
  return names.empty() ? "the other members" : names;
}

}  // namespace rescue::causes
