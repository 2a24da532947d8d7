#include "rescue/etcd/raftlog/member.h"

#include "rescue/common/base/json.h"

namespace rescue::raftlog {
namespace {

using nlohmann::json;
using nlohmann::ordered_json;

constexpr std::size_t kMaxJsonBytes = std::size_t{1} << 20;
constexpr std::size_t kMaxUrls = 1024;
constexpr std::size_t kMaxMemberDepth = 16;

bool Fits(const json& value, const std::uint64_t&) { return value.is_number_unsigned(); }
bool Fits(const json& value, const bool&) { return value.is_boolean(); }
bool Fits(const json& value, const std::string&) { return value.is_string(); }
bool Fits(const json& value, const std::vector<std::string>&) {
  return value.is_array() && value.size() <= kMaxUrls &&
         std::ranges::all_of(value, [](const json& url) { return url.is_string(); });
}

// Like Go's decoder: null leaves the field as it is, another type is an error.
template <typename T>
bool Take(const json& object, const char* name, T& into) {
  const auto found = object.find(name);
  if (found == object.end() || found->is_null()) return true;
  if (!Fits(*found, into)) return false;
  found->get_to(into);
  return true;
}

void AddRaftAttributes(const Member& member, ordered_json& into) {
  into["peerURLs"] = member.peer_urls.empty() ? ordered_json() : ordered_json(member.peer_urls);
  if (member.is_learner) into["isLearner"] = true;
}

void AddAttributes(const Member& member, ordered_json& into) {
  if (!member.name.empty()) into["name"] = member.name;
  if (!member.client_urls.empty()) into["clientURLs"] = member.client_urls;
}

ordered_json AllOf(const Member& member) {
  ordered_json all = {{"id", member.id}};
  AddRaftAttributes(member, all);
  AddAttributes(member, all);
  return all;
}

}  // namespace

Result<MemberContext> ParseMemberContext(std::string_view text) {
  const auto parsed = text.size() <= kMaxJsonBytes ? ParseJson(text, kMaxMemberDepth) : json();
  MemberContext context;
  Member& member = context.member;
  if (parsed && parsed->is_object() && Take(*parsed, "id", member.id) &&
      Take(*parsed, "name", member.name) && Take(*parsed, "peerURLs", member.peer_urls) &&
      Take(*parsed, "clientURLs", member.client_urls) &&
      Take(*parsed, "isLearner", member.is_learner) &&
      Take(*parsed, "isPromote", context.is_promote)) {
    return context;
  }
  return Fail(
      ErrorKind::kDataDamaged, "member-json-malformed",
      fmt::format("decode member: invalid member JSON: {}", Printable(text.substr(0, 80), 80)));
}

Result<Member> ParseMemberJson(std::string_view text) {
  ASSIGN_OR_RETURN(MemberContext context, ParseMemberContext(text));
  return std::move(context.member);
}

std::string WriteMemberJson(const Member& member) { return GoJson(AllOf(member)); }

std::string WriteMemberContext(const Member& member, bool is_promote) {
  ordered_json context = AllOf(member);
  context["isPromote"] = is_promote;
  return GoJson(context);
}

std::string WriteRaftAttributes(const Member& member) {
  ordered_json attributes;
  AddRaftAttributes(member, attributes);
  return GoJson(attributes);
}

std::string WriteMemberAttributes(const Member& member) {
  ordered_json attributes = ordered_json::object();
  AddAttributes(member, attributes);
  return GoJson(attributes);
}

std::string FormatMemberId(std::uint64_t id) { return fmt::format("{:x}", id); }

std::optional<std::uint64_t> ParseMemberId(std::string_view text) {
  const auto id = ParseInteger(text, 16);
  // One spelling only, so that two names never mean the same member.
  return id && FormatMemberId(*id) == text ? id : std::nullopt;
}

std::string GoJson(const ordered_json& value) {
  // What Go escapes besides; the last one takes the place of bytes that are not UTF-8.
  constexpr std::pair<std::string_view, std::string_view> kEscapes[] = {
      {"<", "\\u003c"},      {">", "\\u003e"},      {"&", "\\u0026"},
      {"\u2028", "\\u2028"}, {"\u2029", "\\u2029"}, {"\ufffd", "\\ufffd"}};
  const std::string plain = value.dump(-1, ' ', false, ordered_json::error_handler_t::replace);
  std::string text;
  for (std::string_view rest = plain; !rest.empty();) {
    const auto* const found = std::ranges::find_if(
        kEscapes, [&](const auto& escape) { return rest.starts_with(escape.first); });
    const bool is_plain = found == std::end(kEscapes);
    text += is_plain ? rest.substr(0, 1) : found->second;
    rest.remove_prefix(is_plain ? 1 : found->first.size());
  }
  return text;
}

}  // namespace rescue::raftlog
