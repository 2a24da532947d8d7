#include "rescue/advice/node/accounts.h"

#include <charconv>
#include <ranges>

namespace rescue::node {
namespace {

// Returns the fields of each line of a file in the format of /etc/passwd.
std::vector<std::vector<std::string>> ReadColonTable(const NodeFiles& files,
                                                     std::string_view path) {
  const std::string text = files.Text(path).value_or("");
  std::vector<std::vector<std::string>> rows;
  for (const auto line : std::views::split(text, '\n')) {
    std::vector<std::string>& fields = rows.emplace_back();
    for (const auto field : std::views::split(line, ':')) {
      fields.emplace_back(std::string_view(field));
    }
  }
  return rows;
}

}  // namespace

std::optional<std::uint32_t> ParseId(std::string_view text) {
  std::uint32_t id = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), id);
  return error == std::errc() && end == text.end() ? std::optional(id) : std::nullopt;
}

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
