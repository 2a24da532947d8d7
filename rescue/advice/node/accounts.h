// The node's user accounts. Its files are read directly, because the node may be a disk, and the
// static binary has no name service. Private to this library.
#pragma once

#include "rescue/advice/node/layout.h"

namespace rescue::node {

struct Account {
  EtcdUser user;
  std::string home;
};
std::vector<Account> ReadAccounts(const NodeFiles& files);

// `user` is a name or a number.
std::optional<EtcdUser> FindUser(const NodeFiles& files, const std::string& user);

// Parses "UID[:GID]", and returns nullopt for root. A name would have to be looked up in the
// container's image.
std::optional<EtcdUser> ParseContainerUser(std::string_view text);

// Returns the first ID that `file`, which is /etc/subuid or /etc/subgid, gives to the user.
std::optional<std::uint32_t> FindSubordinateId(const NodeFiles& files, std::string_view file,
                                               const EtcdUser& user);

inline std::optional<std::uint32_t> ParseId(std::string_view text) {
  return ParseInteger<std::uint32_t>(text);
}

}  // namespace rescue::node
