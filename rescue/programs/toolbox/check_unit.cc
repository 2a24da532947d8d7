#include "rescue/programs/toolbox/check_unit.h"

#include <filesystem>

#include "rescue/common/base/text_encoding.h"
#include "rescue/repair/backups/open_backups.h"

namespace rescue::cli {
namespace {

// Returns the option's value with an absolute path, if it is a path on this machine.
std::string WithAbsolutePath(const CLI::Option& option, const std::string& value) {
  namespace fs = std::filesystem;
  const std::string type = option.get_type_name();
  const std::string prefix = type.starts_with("FILE") && value.starts_with("tpm:") ? "tpm:" : "";
  const std::string path = value.substr(prefix.size());
  std::error_code error;
  bool is_path = type.starts_with("DIR") || option.get_positional() || !prefix.empty() ||
                 option.get_name() == "--textfile";
  if (type.starts_with("BACKUP")) {
    is_path = std::holds_alternative<session::PathHere>(session::ParseBackupPlace(path));
  }
  // Other values may be keywords instead: "prompt", "auto", "LABEL=etcd".
  const auto is_type = [&](std::string_view name) { return type.starts_with(name); };
  if (std::ranges::any_of(std::array{"FILE", "PATH", "DISK", "DEVICE"}, is_type)) {
    is_path = is_path || fs::exists(path, error);
  }
  if (!is_path || path.empty() || path.starts_with('/')) return value;
  return prefix + fs::absolute(path, error).lexically_normal().string();
}

std::vector<std::string> UnitArguments(const Typed& typed) {
  const CLI::App& check = *typed.program.get_subcommand("check");
  const CLI::Option& positional = *check.get_options(&CLI::Option::get_positional).front();
  std::vector<std::string> arguments;
  const CLI::Option* awaits_value = nullptr;
  bool has_command = false;
  for (const std::string& word : typed.words) {
    if (awaits_value != nullptr) {
      arguments.push_back(WithAbsolutePath(*std::exchange(awaits_value, nullptr), word));
    } else if (!word.starts_with('-')) {
      const bool is_command = !std::exchange(has_command, true);
      arguments.push_back(is_command ? word : WithAbsolutePath(positional, word));
    } else if (word != "--print-unit") {
      const std::size_t equals = word.find('=');
      const CLI::Option* const option = check.get_option_no_throw(word.substr(0, equals));
      const bool has_value = option != nullptr && equals != std::string::npos;
      arguments.push_back(has_value ? word.substr(0, equals + 1) +
                                          WithAbsolutePath(*option, word.substr(equals + 1))
                                    : word);
      if (option != nullptr && !has_value && option->get_items_expected_max() > 0) {
        awaits_value = option;
      }
    }
  }
  return arguments;
}

// Within plain quotes, systemd reads escapes as a shell does within $'...'. It also expands % and $.
std::string UnitWord(std::string_view word) {
  const bool needs_escapes =
      Escaped(word) != word || word.find_first_of("'\\") != std::string_view::npos;
  std::string quoted;
  for (const char c : needs_escapes ? EscapedShellWord(word).substr(1) : ShellWord(word)) {
    quoted.append(c == '%' || c == '$' ? 2 : 1, c);
  }
  return quoted;
}

}  // namespace

std::string CheckUnits(const Typed& typed) {
  std::error_code error;
  std::string command = UnitWord(std::filesystem::read_symlink("/proc/self/exe", error).string());
  for (const std::string& word : UnitArguments(typed)) command += ' ' + UnitWord(word);
  return fmt::format(R"(# /etc/systemd/system/etcd-rescue-check.service
[Unit]
Description=Check whether this node's etcd could be recovered

[Service]
Type=oneshot
EnvironmentFile=-/etc/default/etcd-rescue-check
ExecStart={} $OPTIONS

# /etc/systemd/system/etcd-rescue-check.timer
[Unit]
Description=Nightly check whether this node's etcd could be recovered

[Timer]
OnCalendar=daily
RandomizedDelaySec=1h
Persistent=true

[Install]
WantedBy=timers.target)",
                     command);
}

}  // namespace rescue::cli
