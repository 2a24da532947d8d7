#include "rescue/programs/toolbox/static_help.h"

namespace rescue::cli {
namespace {

bool NeedsDisk(const std::string& name) {
  using enum session::Option::Kind;
  constexpr std::string_view kOwn[] = {"disk", "remove-disposable", "wait-for-disk", "appliance"};
  if (compat::Contains(kOwn, name)) return true;
  return std::ranges::any_of(session::AllOptions(), [&](const session::Option& option) {
    return option.name == name && option.Is(kSecret | kUnlocking);
  });
}

// Removes each part that is about disks. `ends` are what may separate the parts.
std::string WithoutDisks(std::string text, std::initializer_list<std::string_view> ends) {
  for (const std::string_view mark : {"--disk", "--secret", "--appliance", "LABEL="}) {
    for (std::size_t at = 0; (at = text.find(mark)) != std::string::npos;) {
      std::size_t begin = 0;
      std::size_t end = text.size();
      for (const std::string_view separator : ends) {
        const std::size_t before = text.rfind(separator, at);
        if (before != std::string::npos) begin = std::max(begin, before);
        end = std::min(end, text.find(separator, at));
      }
      text.erase(begin, end - begin);
    }
  }
  return text;
}

}  // namespace

void HideDisksInHelp(CLI::App& command) {
  for (const Command& other : {kDisksCommand, kSealSecretCommand, kDeriveKeyCommand}) {
    if (command.get_name() != other.name) continue;
    command.group("");
    return;
  }
  for (CLI::Option* const option : command.get_options()) {
    if (NeedsDisk(option->get_single_name())) option->group("");
    option->description(WithoutDisks(option->get_description(), {"; ", ". "}));
  }
  command.footer(WithoutDisks(command.get_footer(), {"\n"}));
}

}  // namespace rescue::cli
