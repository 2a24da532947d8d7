#include "rescue/advice/node/accounts.h"

#include "rescue/advice/node/flags.h"

namespace rescue::node {
namespace {

// Returns the fields of each line of a file in the format of /etc/passwd.
std::vector<std::vector<std::string>> ReadColonTable(const NodeFiles& files,
                                                     std::string_view path) {
  std::vector<std::vector<std::string>> rows;
  for (const std::string& line : SplitAt(files.Text(path).value_or(""), '\n')) {
    rows.push_back(SplitAt(line, ':'));
  }
  return rows;
}

}  // namespace

std::vector<Account> ReadAccounts(const NodeFiles& files) {
  constexpr std::size_t kHomeField = 5;
  std::vector<Account> accounts;
  for (const std::vector<std::string>& fields : ReadColonTable(files, "/etc/passwd")) {
    const auto uid = fields.size() < 4 ? std::nullopt : ParseId(fields[2]);
    if (!uid) continue;
    accounts.push_back({{fields[0], *uid, ParseId(fields[3]).value_or(*uid)},
                        fields.size() > kHomeField ? fields[kHomeField] : ""});
  }
  return accounts;
}

std::optional<EtcdUser> FindUser(const NodeFiles& files, const std::string& user) {
  if (user.empty()) return std::nullopt;
  for (const Account& account : ReadAccounts(files)) {
    if (account.user.name == user || account.user.uid == ParseId(user)) return account.user;
  }
  return std::nullopt;
}

std::optional<EtcdUser> ParseContainerUser(std::string_view text) {
  const std::size_t colon = std::min(text.find(':'), text.size());
  const auto uid = ParseId(text.substr(0, colon));
  if (!uid || *uid == 0) return std::nullopt;
  return EtcdUser{std::to_string(*uid), *uid,
                  ParseId(text.substr(std::min(colon + 1, text.size()))).value_or(0)};
}

std::optional<std::uint32_t> FindSubordinateId(const NodeFiles& files, std::string_view file,
                                               const EtcdUser& user) {
  for (const std::vector<std::string>& fields : ReadColonTable(files, file)) {
    if (fields.size() == 3 && (fields[0] == user.name || ParseId(fields[0]) == user.uid)) {
      return ParseId(fields[1]);
    }
  }
  return std::nullopt;
}

}  // namespace rescue::node
