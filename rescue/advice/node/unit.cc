#include "rescue/advice/node/unit.h"

#include <fnmatch.h>

#include "rescue/advice/node/settings_files.h"
#include "rescue/advice/node/unit_syntax.h"
#include "rescue/common/base/fields.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

// The first one that has a file wins (systemd.unit(5)).
constexpr std::string_view kFolders[] = {
    "/etc/systemd/system",           "/run/systemd/system",
    "/run/systemd/generator",  // of podman's Quadlet
    "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"};

constexpr std::pair<char, std::string_view> kSystemFolders[] = {
    {'S', "/var/lib"}, {'C', "/var/cache"}, {'E', "/etc"}, {'t', "/run"}, {'h', "/root"}};

// The values of Restart= that cover an unclean signal (systemd.service(5)). The default is "no".
constexpr std::string_view kRestartsAfterKill[] = {"always", "on-failure", "on-abnormal",
                                                   "on-abort"};

// systemd.unit(5), as far as a service of etcd needs them.
std::string WithSpecifiers(std::string_view text, std::string_view service,
                           const NodeFiles& files) {
  std::string full;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char letter = text[i] == '%' && i + 1 < text.size() ? text[i + 1] : '\0';
    const auto* const folder =
        std::ranges::find(kSystemFolders, letter, &std::pair<char, std::string_view>::first);
    if (folder != std::end(kSystemFolders)) {
      full += folder->second;
    } else if (letter == '%') {
      full += '%';
    } else if (letter == 'i' || letter == 'I') {
      full += service.substr(std::min(service.find('@') + 1, service.size()));
    } else if (letter == 'p' || letter == 'N') {
      full += letter == 'p' ? service.substr(0, service.find('@')) : service;
    } else if (letter == 'n') {
      full += fmt::format("{}.service", service);
    } else if (letter == 'H' || letter == 'l') {
      std::string name(Trimmed(files.Text("/etc/hostname").value_or("")));
      full += letter == 'l' ? name.substr(0, name.find('.')) : name;
    } else {
      full += text[i];
      continue;
    }
    ++i;
  }
  return full;
}

// A unit as it is put together, file by file.
class Reader {
 public:
  Reader(const NodeFiles& files, std::string_view service) : files_(files), service_(service) {}

  void Take(std::string_view text) {
    for (const UnitLine& line : SplitUnit(text)) TakeLine(line.text);
  }

  // Also looks for faults. `path` is on the node.
  void TakeFile(const std::string& path, bool is_drop_in) {
    const auto text = ReadSettingsText(files_, path, unit_.faults);
    file_ = path;
    for (const UnitLine& line : SplitUnit(text.value_or(""))) {
      const auto fault = FindFaultInUnit(ShownPath(files_, path), line, is_drop_in);
      if (TakeLine(line.text) == "ExecStart" && !(fault && fault->is_ignored)) {
        const bool had_command = std::exchange(has_command_, !start_.empty());
        if (!had_command || !has_command_) {
          second_command_.reset();
        } else if (!second_command_) {
          second_command_ = {ShownPath(files_, path), line.number,
                             "a second ExecStart= needs an empty ExecStart= line before it"};
        }
      }
      if (fault) unit_.faults.push_back(*fault);
    }
  }

  Unit Finish(std::string path) {
    unit_.path = std::move(path);
    if (second_command_ && !is_oneshot_) unit_.faults.push_back(*second_command_);
    if (unit_.log_file.empty()) unit_.log_file = output_file_;
    // Files of variables win over Environment=, wherever they stand.
    for (const std::string& file : variable_files_) TakeFiles(file);
    if (!image_.empty()) {
      if (container_.empty()) container_ = fmt::format("systemd-{}", service_);
      start_ = fmt::format("podman run --name {}{} {} {}", container_, volumes_, image_, start_);
    }
    const std::string_view start =
        std::string_view(start_).substr(std::min(start_.find_first_not_of("@-:+!"), start_.size()));
    if (auto commands = SplitCommands(start, unit_.environment); !commands.empty()) {
      unit_.command = std::move(commands.front());
      // A variable that nothing sets is no word.
      std::erase_if(unit_.command, [](const std::string& word) {
        return word.size() > 1 && word[0] == '$' && std::isalpha(word[1]) != 0;
      });
    }
    for (const std::string& file : ContainerOptions(unit_.command, "", "--env-file")) {
      TakeFiles(file);
    }
    const auto names = ContainerOptions(unit_.command, "", "--name");
    // etcd has an option of the same name, which comes after the runtime's.
    const auto flags = ArgumentsOfEtcd(unit_.command).value_or(std::vector<std::string>());
    if (names.size() > (ParseFlags(flags).contains("name") ? 1U : 0U)) {
      unit_.container = names.front();
    }
    return std::move(unit_);
  }

 private:
  // "-/etc/default/etcd", "/etc/etcd/*.env"
  void TakeFiles(std::string_view pattern) {
    const bool is_optional = pattern.starts_with('-');
    if (is_optional) pattern.remove_prefix(1);
    if (!is_optional && IsKnownToBeMissing(files_, pattern)) {
      unit_.faults.push_back(
          {ShownPath(files_, pattern), 0,
           fmt::format("it does not exist, but {} requires it", Printable(LastName(unit_.path)))});
    }
    const std::string folder = ParentPath(pattern);
    for (const std::string& name : files_.Names(folder)) {
      const std::string file = fmt::format("{}/{}", folder, name);
      if (::fnmatch(std::string(pattern).c_str(), file.c_str(), FNM_PATHNAME) != 0) continue;
      // systemd skips an optional file that it cannot read, but it does read a large one.
      const bool is_skipped = is_optional && !files_.IsTooLarge(file);
      std::vector<ConfigurationFault> ignored;
      const std::string text =
          ReadSettingsText(files_, file, is_skipped ? ignored : unit_.faults).value_or("");
      if (const auto fault = FindFaultInVariables(ShownPath(files_, file), text)) {
        unit_.faults.push_back(*fault);
      }
      unit_.variables_file = file;
      for (auto& [variable, value] : ReadVariableLines(text)) {
        unit_.environment[variable] = value;
        unit_.places[variable] = file;
      }
    }
  }

  // "etcd.volume:/data" names another of Quadlet's files, and podman's volume has a name of its own.
  std::string VolumeOf(const std::string& volume) const {
    const std::size_t end = volume.find(".volume:");
    if (end == std::string::npos) return volume;
    Variables unit = ReadVariableLines(
        files_.Text(fmt::format("/etc/containers/systemd/{}.volume", volume.substr(0, end)))
            .value_or(""));
    const std::string& name = unit["VolumeName"];
    return (name.empty() ? "systemd-" + volume.substr(0, end) : name) +
           volume.substr(volume.find(':'));
  }

  // Returns the line's key.
  std::string_view TakeLine(std::string_view line) {
    const std::size_t equals = line.find('=');
    if (equals == std::string_view::npos) return {};
    const std::string_view key = Trimmed(line.substr(0, equals));
    const std::string value = WithSpecifiers(Trimmed(line.substr(equals + 1)), service_, files_);
    if (key == "ExecStart" || key == "Exec") {
      start_ = unit_.start = value;
      if (!file_.empty()) unit_.places["ExecStart"] = file_;
    } else if (key == "Type") {
      is_oneshot_ = value == "oneshot";
    } else if (key == "Image") {
      image_ = value;
    } else if (key == "Volume") {
      volumes_ += " -v " + VolumeOf(value);
    } else if (key == "WorkingDirectory") {
      unit_.directory = value.substr(value.starts_with('-') ? 1 : 0);
    } else if (key == "User") {
      unit_.user = value;
    } else if (key == "StandardOutput" || key == "StandardError") {
      const std::size_t path = value.find(":/");  // after "append", "file" or "truncate"
      (key == "StandardError" ? unit_.log_file : output_file_) =
          path == std::string::npos ? "" : value.substr(path + 1);
    } else if (key == "Restart") {
      unit_.supervision.restarts = Fact::Observed(compat::Contains(kRestartsAfterKill, value));
    } else if (key == "ContainerName") {
      container_ = value;
    } else if (key == "StateDirectory") {
      unit_.environment["STATE_DIRECTORY"] =
          "/var/lib/" + value.substr(0, value.find_first_of(" :"));
    } else if (key == "EnvironmentFile") {
      value.empty() ? variable_files_.clear() : variable_files_.push_back(value);
    } else if (key == "Environment") {
      if (value.empty()) unit_.environment.clear();
      for (const auto& command : SplitCommands(value, {})) {
        for (const std::string& word : command) {
          const std::size_t at = std::min(word.find('='), word.size());
          unit_.environment[word.substr(0, at)] = word.substr(std::min(at + 1, word.size()));
          unit_.places[word.substr(0, at)] = file_;
        }
      }
    }
    return key;
  }

  const NodeFiles& files_;
  std::string_view service_;
  Unit unit_;
  std::string file_;  // that is being read
  std::string start_;
  std::string image_;
  std::string container_;
  std::string volumes_;
  std::string output_file_;
  std::vector<std::string> variable_files_;
  // Whether an ExecStart= is in effect. A unit that Quadlet has generated also has an Exec=.
  bool has_command_ = false;
  std::optional<ConfigurationFault> second_command_;  // which only Type=oneshot may have
  bool is_oneshot_ = false;
};

// OpenRC reads a file of variables, then the script, and starts what these have set.
std::optional<Unit> ReadScript(const NodeFiles& files, std::string_view path) {
  const auto script = files.Text(path);
  if (!script) return std::nullopt;
  const std::string name = LastName(path);
  const std::string variables = fmt::format("/etc/conf.d/{}", name);
  const auto commands =
      SplitCommands(fmt::format("RC_SVCNAME={}\n{}\n{}\n$command $command_args", name,
                                files.Text(variables).value_or(""), *script),
                    {});
  Reader reader(files, name);
  reader.Take(
      fmt::format("EnvironmentFile=-{}\nExecStart={}", variables, fmt::join(commands.back(), " ")));
  Unit unit = reader.Finish(std::string(path));
  // Without this supervisor, OpenRC starts a service only once.
  unit.supervision.restarts = Fact::Observed(script->contains("supervise-daemon"));
  if (compat::Contains(files.Names("/etc/runlevels/default"), name)) {
    unit.supervision.starts_at_boot = Fact::Yes();
  }
  return unit;
}

// Go accepts a flag with one dash too.
bool HasFlag(std::string_view word, std::string_view flag) {
  return word.substr(0, word.find('=')).ends_with(flag.substr(1)) &&
         word.substr(0, word.find(flag.substr(1))).find_first_not_of("\"'-") == std::string::npos;
}

}  // namespace

std::optional<Unit> ReadUnit(const NodeFiles& files, std::string_view service) {
  if (service.empty()) return std::nullopt;
  if (service.starts_with('/')) return ReadScript(files, service);
  std::string path;
  std::map<std::string, std::string> drop_ins;  // by name: the order in which they count
  // "etcd@main" has a file of its own, or that of "etcd@".
  for (const std::string_view file : {service, service.substr(0, service.find('@') + 1)}) {
    const std::string unit_name = fmt::format("{}.service", file);
    for (const std::string_view folder : kFolders) {
      const auto directory = files.PathOf(folder);
      if (!directory) continue;
      const std::string unit = JoinPath(folder, unit_name);
      // One that was switched off is a link to /dev/null, which a volume does not have.
      if (path.empty() && files.view().HasEntry(*directory, unit_name)) path = unit;
      if (!files.view().HasEntry(*directory, unit_name + ".d")) continue;
      for (const std::string& name : files.Names(unit + ".d")) {
        if (name.ends_with(".conf")) drop_ins.emplace(name, fmt::format("{}.d/{}", unit, name));
      }
    }
    if (!service.contains('@')) break;
  }
  // What podman's Quadlet makes the unit from, which a volume does not have.
  const bool is_there = !path.empty();
  if (!is_there) path = fmt::format("/etc/containers/systemd/{}.container", service);
  auto text = files.Text(path);
  // The unit itself may be on another volume, that of /usr.
  const bool has_only_drop_ins = !is_there && !text && !drop_ins.empty();
  if (has_only_drop_ins) path = drop_ins.begin()->second;
  if (!has_only_drop_ins && (!text || text->empty())) return std::nullopt;
  Reader reader(files, service);
  if (text) {
    reader.Take("Restart=no");
    reader.TakeFile(path, /*is_drop_in=*/false);
  }
  for (const auto& [name, drop_in] : drop_ins) reader.TakeFile(drop_in, /*is_drop_in=*/true);
  Unit unit = reader.Finish(std::move(path));
  // Another unit may pull in one that is not enabled.
  if (IsEnabled(files, service)) unit.supervision.starts_at_boot = Fact::Yes();
  return unit;
}

std::string FileOfSetting(const Unit& unit, const std::string& name) {
  if (!name.starts_with("--")) return ValueIn(unit.places, name);
  const auto words = WordsOf(unit.start);
  for (auto word = words.begin(); word != words.end(); ++word) {
    if (!HasFlag(*word, name)) continue;
    const std::string& value = word->contains('=') || word + 1 == words.end() ? *word : word[1];
    for (const auto& [variable, file] : unit.places) {
      if (value.contains("${" + variable + "}") || value.contains("$" + variable)) return file;
    }
    // OpenRC's command has been put together from variables.
    if (unit.places.contains("ExecStart")) return ValueIn(unit.places, "ExecStart");
  }
  for (const auto& [variable, value] : unit.environment) {
    const auto is_flag = [&](const std::string& word) { return HasFlag(word, name); };
    if (std::ranges::any_of(WordsOf(value), is_flag)) return ValueIn(unit.places, variable);
  }
  return {};
}

bool IsEnabled(const NodeFiles& files, std::string_view service) {
  const std::string name = fmt::format("{}.service", service);
  return std::ranges::any_of(
      std::array{"/etc/systemd/system/multi-user.target.wants",
                 "/run/systemd/generator/multi-user.target.wants"},
      [&](const char* folder) { return compat::Contains(files.Names(folder), name); });
}

}  // namespace rescue::node
