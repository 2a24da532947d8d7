#include "rescue/advice/node/program_settings.h"

#include <cctype>

#include "rescue/advice/node/settings_files.h"
#include "rescue/common/base/fields.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::node {

Result<Manifest> ReadNodeFile(const NodeFiles& files, const std::string& node_path,
                              ManifestForm form) {
  const auto path = files.Find(node_path);
  if (!path) return Fail(ErrorKind::kUsage, "not-found", "");
  return ReadManifest(files.view(), *path, form, files.Shown(*path));
}

std::string ValueOf(const std::vector<std::string>& command, std::string_view flag,
                    std::string_view letter) {
  for (std::size_t i = 0; i < command.size(); ++i) {
    const std::string& word = command[i];
    if (word.starts_with(fmt::format("{}=", flag))) return word.substr(flag.size() + 1);
    const bool is_it = word == flag || (word == letter && !word.empty());
    if (is_it && i + 1 < command.size()) return command[i + 1];
  }
  return {};
}

std::string SettingIn(const NodeFiles& files, const std::string& node_path, std::string_view flag) {
  const auto settings = ReadNodeFile(files, node_path, ManifestForm::kYaml);
  return settings ? ValueOf(settings->flags, flag) : "";
}

ProgramSettings::ProgramSettings(const NodeFiles& files, const Node& host)
    : files_(files),
      home_(host.kind->home),
      unit_(ReadUnit(files, host.unit.value).value_or(Unit())) {}

std::string ProgramSettings::Find(std::string_view flag, std::string_view letter,
                                  std::string_view variable) const {
  if (flag.empty()) return ValueIn(unit_.environment, std::string(variable));
  std::string found = ValueOf(unit_.command, flag, letter);
  if (!found.empty()) return found;
  for (const std::string& path : Files()) {
    if (const std::string value = SettingIn(files_, path, flag); !value.empty()) found = value;
  }
  return found.empty() ? ValueIn(unit_.environment, std::string(variable)) : found;
}

std::string ProgramSettings::PlaceOf(std::string_view flag) const {
  const auto is_on = [&](const std::vector<std::string>& words) {
    return compat::Contains(words, flag) || compat::Contains(words, fmt::format("{}=true", flag));
  };
  if (is_on(unit_.command)) return unit_.path;
  for (const std::string& path : Files()) {
    const auto read = ReadNodeFile(files_, path, ManifestForm::kYaml);
    if (read && is_on(read->flags)) return path;
  }
  return {};
}

bool ProgramSettings::IsSet(std::string_view flag) const {
  const std::string value = Find(flag, "", VariableFor(flag));
  return value.empty() ? !PlaceOf(flag).empty() : value != "false";
}

void ProgramSettings::ReportFaults(Said& said) const {
  if (home_.usual.empty()) return;
  AddFaults(unit_.faults, said);
  for (const std::string& path : Files()) {
    (void)ReadSettingsFile(files_, path, ManifestForm::kYaml, said, {.may_be_empty = true});
  }
}

std::string ProgramSettings::Config() const {
  const std::string named = ValueOf(unit_.command, "--config", "-c");
  return named.empty() ? ValueIn(unit_.environment, VariableFor("--config-file")) : named;
}

std::vector<std::string> ProgramSettings::OptionsForReset() const {
  constexpr std::string_view kOmitted[] = {"--server", "-s", "-t", "--data-dir", "-d"};
  constexpr std::string_view kOmittedParts[] = {"token",   "secret=",    "password",     "vpn-auth",
                                                "etcd-s3", "datastore-", "cluster-reset"};
  const std::vector<std::string>& words = unit_.command;
  const auto is_option = [](const std::string& word) { return word.starts_with('-'); };
  std::vector<std::string> options;
  auto option = std::find_if(std::ranges::find(words, "server"), words.end(), is_option);
  while (option != words.end()) {
    const auto next = std::find_if(option + 1, words.end(), is_option);
    const std::string text = LowerCase(fmt::to_string(fmt::join(option, next, "=")));
    const auto is_in_text = [&](std::string_view part) { return text.contains(part); };
    if (!compat::Contains(kOmitted, text.substr(0, text.find('='))) &&
        std::ranges::none_of(kOmittedParts, is_in_text)) {
      options.insert(options.end(), option, next);
    }
    option = next;
  }
  return options;
}

std::string ProgramSettings::VariableFor(std::string_view flag) const {
  std::string name(home_.variable.substr(0, home_.variable.find('_')));
  for (const char c : flag.substr(1)) {
    name += c == '-' ? '_' : static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  }
  return name;
}

std::vector<std::string> ProgramSettings::Files() const {
  if (home_.settings.empty()) return {};
  const std::string named = Config();
  std::vector<std::string> paths = {named.empty() ? std::string(home_.settings) : named};
  const std::string more = fmt::format("{}.d", paths.front());
  for (const std::string& name : files_.Names(more)) {
    if (name.ends_with(".yaml") || name.ends_with(".yml")) paths.push_back(JoinPath(more, name));
  }
  return paths;
}

}  // namespace rescue::node
