#include "rescue/live/cluster/divergence.h"

#include "rescue/common/base/checksum.h"
#include "rescue/common/base/side_by_side.h"

namespace rescue::live {

bool FindLackedRevisions(std::span<ServingMember> members) {
  SideBySide(members.size(), [&](std::size_t i) {
    if (!members[i].revision) members[i].revision = members[i].ask_revision();
  });
  std::uint64_t highest = 0;
  for (const ServingMember& member : members)
    highest = std::max(highest, member.revision.value_or(0));
  SideBySide(members.size(), [&](std::size_t i) {
    ServingMember& member = members[i];
    if (!member.revision || member.revision == highest) return;
    member.revision = member.confirm_read() ? member.ask_revision() : std::nullopt;
    if (member.revision && *member.revision < highest) member.lacked_revision = highest;
  });
  return std::ranges::any_of(
      members, [](const ServingMember& member) { return member.lacked_revision.has_value(); });
}

Result<std::uint32_t> HashLiveKeys(EtcdClient& client, const std::string& endpoint,
                                   std::uint64_t revision) {
  std::uint32_t hash = 0;
  const KeyVisitor add = [&](std::string_view key, const etcd::KeyState& state) {
    hash = Crc32c(hash, AsBytes(fmt::format("{} {} {}\n", key, state.modified, state.value)));
  };
  RETURN_IF_ERROR(client.ForEachKey(endpoint, std::string(1, '\0'), "", revision, add));
  return hash;
}

}  // namespace rescue::live
