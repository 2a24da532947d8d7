// etcd's member as JSON: in configuration changes (context), in the v2 store, in the backend's
// `members` bucket. etcd: server/etcdserver/api/membership/member.go and cluster.go.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "rescue/common/base/base.h"
#include "rescue/common/base/url.h"

namespace rescue::raftlog {

struct Member {
  std::uint64_t id = 0;
  std::string name;  // empty: added, but never started
  std::vector<std::string> peer_urls;
  std::vector<std::string> client_urls;
  bool is_learner = false;
  bool operator==(const Member&) const = default;
};

// Returns the entry of `list` that has one of the member's peer URLs, or null.
inline const Member* FindByAddress(const std::vector<Member>& list, const Member& member) {
  const auto found = std::ranges::find_if(list, [&](const Member& listed) {
    return HaveCommonUrl(listed.peer_urls, member.peer_urls);
  });
  return found == list.end() ? nullptr : &*found;
}

// A restore or a rejoin changes a member's ID, and a move changes its peer URLs.
inline bool IsSameMember(const Member& a, const Member& b) {
  return (a.id != 0 && a.id == b.id) || HaveCommonUrl(a.peer_urls, b.peer_urls);
}

// Sorts into the order in which all text lists members: by name, and those without a name last.
template <typename Item, typename GetName = std::string Member::*>
std::vector<Item> SortedByName(std::vector<Item> items, GetName get_name = &Member::name) {
  std::ranges::stable_sort(items, {}, [&](const Item& item) {
    const std::string& name = std::invoke(get_name, item);
    return std::pair(name.empty(), name);
  });
  return items;
}

// A configuration change's context: the member and, since 3.4, whether a learner is promoted (the
// other fields of the member are then not to be taken over).
struct MemberContext {
  Member member;
  bool is_promote = false;
  bool operator==(const MemberContext&) const = default;
};

// Fail with "member-json-malformed" (kDataDamaged). Unknown keys are skipped, `null` lists are
// empty, identifiers are unsigned 64-bit and exact; at most 1 MiB, 1024 URLs and 16 levels. A part of
// a member is one, too: raftAttributes and attributes in the v2 store.
Result<Member> ParseMemberJson(std::string_view json);
Result<MemberContext> ParseMemberContext(std::string_view json);

// The bytes that Go's encoding/json gives: keys in the order of the Go struct, empty optional ones
// left out, no spaces, '<', '>', '&' and U+2028/9 escaped, an empty URL list as null.
// Member: id, peerURLs, isLearner, name, clientURLs (bootstrap entries, `members` bucket).
std::string WriteMemberJson(const Member& member);
// The same followed by isPromote (what `member add`, `update` and `promote` write).
std::string WriteMemberContext(const Member& member, bool is_promote);
// Its second and third field, and the last two: the halves that the v2 store has.
std::string WriteRaftAttributes(const Member& member);
std::string WriteMemberAttributes(const Member& member);

// A member ID in names of the v2 store and of the backend: lower-case hex without leading zeros.
std::string FormatMemberId(std::uint64_t id);
std::optional<std::uint64_t> ParseMemberId(std::string_view text);

// As Go writes it; bytes that are not UTF-8 become U+FFFD.
std::string GoJson(const nlohmann::ordered_json& json);

}  // namespace rescue::raftlog
