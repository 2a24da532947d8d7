#include "rescue/advice/node/manifest.h"

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/yaml.h>

#include <exception>
#include <sstream>

#include "rescue/advice/node/config_values.h"
#include "rescue/advice/node/node_files.h"
#include "rescue/common/base/json.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

constexpr std::size_t kMaxDepth = 32;      // a pod manifest has about 12
constexpr std::size_t kMaxNodes = 20'000;  // etcd's has about 200

struct Refused {
  const char* reason;
};

// As the parser says it.
constexpr const char* kNoField = "illegal map value";

// Also for what the parser takes and no other one does, etcd's and kubelet's among them.
class Guard final : public YAML::EventHandler {
 public:
  explicit Guard(std::string_view text) : text_(text) {}

  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark&, YAML::anchor_t anchor) override {
    const bool is_value = !open_.empty() && open_.back().has_name;
    if (is_value && !(LineFrom(name_) + " ").contains(": ")) {
      throw YAML::ParserException(name_, kNoField);
    }
    Node(anchor);
  }
  // It counts as often as it is used: a few lines can ask for more than there is memory.
  void OnAlias(const YAML::Mark&, YAML::anchor_t anchor) override {
    if (compat::Contains(open_, anchor, &Opened::anchor))
      throw Refused{"a YAML alias refers to itself"};
    Count(sizes_[anchor]);
    Turn();
  }
  void OnScalar(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                const std::string&) override {
    const std::string_view rest = RestFrom(mark);
    if ((rest.starts_with('"') || rest.starts_with('\'')) && !rest.substr(1).contains(rest[0])) {
      throw YAML::ParserException(mark, "a closing quote is missing");
    }
    Node(anchor);
    name_ = mark;
  }
  void OnSequenceStart(const YAML::Mark&, const std::string&, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    Open(anchor);
  }
  void OnSequenceEnd() override { Close(); }
  void OnMapStart(const YAML::Mark&, const std::string&, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value style) override {
    Open(anchor);
    open_.back().has_lines = style == YAML::EmitterStyle::Block;
  }
  void OnMapEnd() override { Close(); }

 private:
  struct Opened {
    YAML::anchor_t anchor = 0;
    std::size_t before = 0;  // nodes
    bool has_lines = false;  // of NAME: VALUE
    bool has_name = false;   // and its value comes next
  };

  std::string_view RestFrom(const YAML::Mark& mark) const {
    return text_.substr(std::min(static_cast<std::size_t>(std::max(mark.pos, 0)), text_.size()));
  }
  std::string LineFrom(const YAML::Mark& mark) const {
    const std::string_view rest = RestFrom(mark);
    return std::string(Trimmed(rest.substr(0, rest.find('\n'))));
  }
  // In a list of fields, names and values come in turn.
  void Turn() {
    if (!open_.empty() && open_.back().has_lines) open_.back().has_name = !open_.back().has_name;
  }

  void Count(std::size_t nodes) {
    nodes_ += nodes;
    if (nodes_ > kMaxNodes) throw Refused{"it has too many values"};
  }
  void Node(YAML::anchor_t anchor) {
    Count(1);
    sizes_[anchor] = 1;
    Turn();
  }
  void Open(YAML::anchor_t anchor) {
    Turn();
    open_.push_back({anchor, nodes_});
    Count(1);
    if (open_.size() > kMaxDepth) throw Refused{"it is nested too deeply"};
  }
  void Close() {
    sizes_[open_.back().anchor] = nodes_ - open_.back().before;
    open_.pop_back();
  }

  std::string_view text_;
  YAML::Mark name_;
  std::size_t nodes_ = 0;
  std::vector<Opened> open_;
  std::map<YAML::anchor_t, std::size_t> sizes_;  // in nodes, of what an alias stands for
};

using ParsedManifest = std::expected<Manifest, LineFault>;

// `line` counts from 0, as the parser's marks do; -1: it is about the whole file.
std::unexpected<LineFault> Damaged(std::string_view reason, int line = -1) {
  return std::unexpected(LineFault{line + 1, std::string(reason)});
}

std::unexpected<Error> ManifestError(std::string_view path, const LineFault& fault) {
  return Fail(ErrorKind::kDataDamaged, "manifest-damaged", fault.Text(path),
              "the data can be repaired without the manifest, but restore a valid manifest before "
              "the node starts");
}

// Text of a scalar; empty for anything else.
std::string Text(const YAML::Node& node) {
  return node.IsDefined() && node.IsScalar() ? node.Scalar() : std::string();
}

YAML::Node Field(const YAML::Node& node, const char* key) {
  const YAML::Node none(YAML::NodeType::Undefined);
  if (!node.IsDefined() || !node.IsMap()) return none;
  const YAML::Node own = node[key];
  const YAML::Node shared = node["<<"];  // "<<: *defaults"
  return own.IsDefined() || !shared.IsDefined() ? own : Field(shared, key);
}

std::vector<YAML::Node> Items(const YAML::Node& node) {
  if (!node.IsDefined() || !node.IsSequence()) return {};
  return {node.begin(), node.end()};
}

std::vector<std::string> Texts(const YAML::Node& node) {
  std::vector<std::string> texts;
  for (const YAML::Node& item : Items(node)) texts.push_back(Text(item));
  return texts;
}

// The container that runs etcd, beside others that talk to it: by its name, by what it starts, or
// because it is alone in a pod that is called so.
YAML::Node EtcdContainer(const YAML::Node& pod) {
  const auto containers = Items(Field(Field(pod, "spec"), "containers"));
  for (const YAML::Node& container : containers) {
    if (Text(Field(container, "name")) == "etcd") return container;
  }
  for (const YAML::Node& container : containers) {
    auto command = Texts(Field(container, "command"));
    std::ranges::copy(Texts(Field(container, "args")), std::back_inserter(command));
    if (ArgumentsOfEtcd(WithoutShell(command, {}).command)) return container;
  }
  const bool is_etcd = Text(Field(Field(pod, "metadata"), "name")).starts_with("etcd");
  return is_etcd && containers.size() == 1 && containers.front().IsMap()
             ? containers.front()
             : YAML::Node(YAML::NodeType::Undefined);
}

YAML::Node OnlyContainer(const YAML::Node& pod) {
  const auto containers = Items(Field(Field(pod, "spec"), "containers"));
  return containers.empty() ? YAML::Node(YAML::NodeType::Undefined) : containers.front();
}

Variables ReadVariables(const YAML::Node& container) {
  Variables variables;
  for (const YAML::Node& entry : Items(Field(container, "env"))) {
    const std::string name = Text(Field(entry, "name"));
    if (name.empty()) continue;
    // A value from elsewhere is known to the cluster only.
    variables[name] = Field(entry, "valueFrom").IsDefined()
                          ? fmt::format("$({})", name)
                          : ExpandVariables(Text(Field(entry, "value")), variables);
  }
  return variables;
}

std::vector<Mount> ReadMounts(const YAML::Node& pod, const YAML::Node& container) {
  std::map<std::string, std::string> host_paths;
  for (const YAML::Node& volume : Items(Field(Field(pod, "spec"), "volumes"))) {
    const std::string path = Text(Field(Field(volume, "hostPath"), "path"));
    if (!path.empty()) host_paths[Text(Field(volume, "name"))] = path;
  }
  std::vector<Mount> mounts;
  for (const YAML::Node& mount : Items(Field(container, "volumeMounts"))) {
    const auto host = host_paths.find(Text(Field(mount, "name")));
    const std::string at = Text(Field(mount, "mountPath"));
    if (host == host_paths.end() || at.empty()) continue;
    std::string below = Text(Field(mount, "subPath"));
    mounts.push_back({at, below.empty() ? host->second : host->second + "/" + below});
  }
  return mounts;
}

// "registry.k8s.io/etcd:3.5.16-0@sha256:..." -> "3.5.16"
std::string VersionOf(std::string_view image) {
  image = image.substr(0, image.find('@'));
  const std::size_t colon = image.rfind(':');
  if (colon == std::string_view::npos || image.find('/', colon) != std::string_view::npos)
    return {};
  std::string_view tag = image.substr(colon + 1);
  if (tag.starts_with('v')) tag.remove_prefix(1);
  tag = tag.substr(0, tag.find_first_not_of("0123456789."));
  const bool usable = std::ranges::count(tag, '.') == 2 && !tag.contains("..") &&
                      !tag.starts_with('.') && !tag.ends_with('.');
  return usable ? std::string(tag) : std::string();
}

struct Setting {
  std::string value;
  Origin where;
};
using Settings = std::map<std::string, Setting>;  // by flag

// ETCD_INITIAL_CLUSTER_STATE -> initial-cluster-state
void TakeVariables(const Variables& variables, std::string_view place, Settings& settings) {
  constexpr std::string_view kPrefix = "ETCD_";
  for (const auto& [name, value] : variables) {
    if (!name.starts_with(kPrefix) || value.empty()) continue;
    std::string flag = LowerCase(name.substr(kPrefix.size()));
    std::ranges::replace(flag, '_', '-');
    settings[flag] = {value, {name, std::string(place)}};
  }
}

void TakeFlags(const Variables& flags, std::string_view place, Settings& settings) {
  for (const auto& [flag, value] : flags) {
    settings[flag] = {value, {"--" + flag, std::string(place)}};
  }
}

void TakeValues(Manifest& manifest, const Settings& settings) {
  for (const auto& [flag, setting] : settings) manifest.where[flag] = setting.where;
  const auto value = [&](const std::string& flag) {
    const auto it = settings.find(flag);
    if (it == settings.end()) return std::string();
    const std::string& text = it->second.value;
    if (text.find("$(") != std::string::npos || text.find("${") != std::string::npos) {
      manifest.notes.push_back(fmt::format(
          "--{} is {}, which can be resolved only in the running cluster", flag, Printable(text)));
      return std::string();
    }
    return text;
  };
  manifest.name = value("name");
  manifest.data_dir = value("data-dir");
  manifest.wal_dir = value("wal-dir");
  manifest.initial_advertise_peer_urls = SplitList(value("initial-advertise-peer-urls"));
  if (const auto cluster = settings.find("initial-cluster"); cluster != settings.end()) {
    std::vector<std::string> entries = SplitList(cluster->second.value);
    std::erase_if(entries, [](const auto& entry) { return entry.contains('$'); });
    manifest.initial_cluster = ParseInitialCluster(entries);
    std::erase_if(manifest.initial_cluster, [](const auto& member) { return member.name.empty(); });
  }
  manifest.listen_peer_urls = SplitList(value("listen-peer-urls"));
  manifest.listen_client_urls = SplitList(value("listen-client-urls"));
  manifest.advertise_client_urls = SplitList(value("advertise-client-urls"));
  manifest.quota_backend_bytes = value("quota-backend-bytes");
  manifest.max_learners = value("max-learners");
  if (manifest.max_learners.empty()) manifest.max_learners = value("experimental-max-learners");
  manifest.force_new_cluster = IsTrue(value("force-new-cluster"));
  manifest.config_file = value("config-file");
  for (const char* flag : {"cert-file", "key-file", "trusted-ca-file", "peer-cert-file",
                           "peer-key-file", "peer-trusted-ca-file", "client-cert-file",
                           "client-key-file", "peer-client-cert-file", "peer-client-key-file"}) {
    const auto file = settings.find(flag);
    if (file != settings.end() && !file->second.value.contains("$")) {
      manifest.tls[flag] = file->second.value;
    }
  }
}

ParsedManifest FromPod(const YAML::Node& pod, std::string_view path, ManifestForm form) {
  const YAML::Node kind = Field(pod, "kind");
  if (!kind.IsDefined()) return Damaged("the manifest has no \"kind: Pod\" line");
  if (Text(kind) != "Pod") {
    return Damaged(fmt::format("the kind is {}, not Pod", Printable(Text(kind), 40)),
                   kind.Mark().line);
  }
  const YAML::Node container =
      form == ManifestForm::kApiServer ? OnlyContainer(pod) : EtcdContainer(pod);
  if (!container.IsDefined()) return Damaged("the manifest has no container that runs etcd");

  const Variables variables = ReadVariables(container);
  std::vector<LineFault> faults;
  std::vector<std::string> words = ReadArguments(Field(container, "command"), faults);
  const auto arguments = ReadArguments(Field(container, "args"), faults);
  // Without a command, the image's own entry point is etcd and args are its arguments.
  if (words.empty() && !ArgumentsOfEtcd(WithoutShell(arguments, variables).command)) {
    words.emplace_back("etcd");
  }
  words.insert(words.end(), arguments.begin(), arguments.end());
  for (std::string& word : words) word = ExpandVariables(word, variables);
  Manifest manifest = ManifestOf(words, variables, path);
  manifest.faults = std::move(faults);
  manifest.container = Text(Field(container, "name"));
  manifest.image = Text(Field(container, "image"));
  manifest.version = VersionOf(manifest.image);
  manifest.program.clear();
  manifest.mounts = ReadMounts(pod, container);
  manifest.directory = Text(Field(container, "workingDir"));
  return manifest;
}

// etcd's own configuration. A list is as good as its texts with commas between them.
Settings ReadConfigFile(const YAML::Node& config, std::string_view path) {
  Settings settings;
  for (const auto& [section, prefix] : {std::pair{"client-transport-security", ""},
                                        std::pair{"peer-transport-security", "peer-"}}) {
    const YAML::Node files = Field(config, section);
    for (const char* flag :
         {"cert-file", "key-file", "trusted-ca-file", "client-cert-file", "client-key-file"}) {
      const std::string value = Text(Field(files, flag));
      if (!value.empty())
        settings[fmt::format("{}{}", prefix, flag)] = {value, {"", std::string(path)}};
    }
  }
  for (const auto& entry : config) {
    const std::string flag = Text(entry.first);
    const std::string value = entry.second.IsSequence()
                                  ? fmt::format("{}", fmt::join(Texts(entry.second), ","))
                                  : Text(entry.second);
    settings[flag] = {value, {flag, std::string(path)}};
  }
  return settings;
}

// k0s starts etcd with what its configuration has of it.
Settings ReadK0s(const YAML::Node& config, std::string_view path) {
  const YAML::Node etcd = Field(Field(Field(config, "spec"), "storage"), "etcd");
  Settings settings;
  const std::string address = Text(Field(etcd, "peerAddress"));
  if (!address.empty()) {
    settings["initial-advertise-peer-urls"] = {UsualPeerUrl(address),
                                               {"peerAddress", std::string(path)}};
    settings["listen-peer-urls"] = settings["initial-advertise-peer-urls"];
  }
  const YAML::Node extra = Field(etcd, "extraArgs");
  if (extra.IsDefined() && extra.IsMap()) settings.merge(ReadConfigFile(extra, path));
  TakeFlags(ParseFlags(Texts(Field(etcd, "rawArgs"))), path, settings);
  return settings;
}

void TakeK0sCluster(const YAML::Node& config, Manifest& manifest) {
  const YAML::Node storage = Field(Field(config, "spec"), "storage");
  if (Text(Field(storage, "type")) == "kine") manifest.other_datastore = "storage type kine";
  if (!Texts(Field(Field(Field(storage, "etcd"), "externalCluster"), "endpoints")).empty()) {
    manifest.other_datastore = "externalCluster";
  }
  const std::string address = Text(Field(Field(Field(config, "spec"), "api"), "externalAddress"));
  if (!address.empty()) manifest.addresses["externalAddress"] = address;
}

// Of several documents the one that starts etcd; the others' faults do not count.
ParsedManifest FromYaml(const std::string& text, std::string_view path, ManifestForm form) {
  std::optional<ParsedManifest> first_fault;
  for (const YAML::Node& document : YAML::LoadAll(text)) {
    if (!document.IsDefined() || document.IsNull()) continue;
    if (form == ManifestForm::kPod || form == ManifestForm::kApiServer) {
      auto manifest = FromPod(document, path, form);
      if (manifest) return manifest;
      if (!first_fault) first_fault = std::move(manifest);
      continue;
    }
    if (!document.IsMap()) return Damaged(YamlFault(kNoField), document.Mark().line);
    Manifest manifest;
    const Settings settings =
        form == ManifestForm::kK0s ? ReadK0s(document, path) : ReadConfigFile(document, path);
    for (const auto& [name, setting] : settings) {
      manifest.flags.push_back(fmt::format("--{}={}", name, setting.value));
    }
    TakeValues(manifest, settings);
    if (form == ManifestForm::kK0s) TakeK0sCluster(document, manifest);
    if (form == ManifestForm::kYaml) manifest.faults = FindRejectedValues(document);
    return manifest;
  }
  return first_fault ? *std::move(first_fault) : Damaged(kFileIsEmpty);
}

ParsedManifest FromText(const std::string& text, std::string_view path, ManifestForm form) {
  try {
    // Before the parser builds a tree from it.
    std::istringstream stream(text);
    YAML::Parser parser(stream);
    Guard guard(text);
    while (parser.HandleNextDocument(guard)) {
    }
    return FromYaml(text, path, form);
  } catch (const Refused& refused) {
    return Damaged(refused.reason);
  } catch (const YAML::Exception& exception) {
    return Damaged(Printable(YamlFault(exception.msg)),
                   FindLineWithoutColon(text, exception.mark.line));
  } catch (const std::exception& exception) {
    return Damaged(Printable(std::string_view(exception.what())));
  }
}

// YAML takes neither tabs before a line's text nor blanks of word processors. Who typed one tab
// meant the depth of the line above; an editor that writes tabs means two blanks each. Gives the
// first such line's number, 0 without any.
std::size_t MendBlanks(std::string& text, bool as_above) {
  constexpr std::string_view kWideBlank = "\xC2\xA0";
  std::size_t first = 0;
  std::string above;
  std::string plain;
  std::istringstream lines(text);
  std::size_t number = 1;
  for (std::string line; std::getline(lines, line); ++number) {
    const std::string before = line;
    for (std::size_t at = line.find(kWideBlank); at != std::string::npos;
         at = line.find(kWideBlank)) {
      line.replace(at, kWideBlank.size(), " ");
    }
    const std::size_t start = std::min(line.find_first_not_of(" \t"), line.size());
    std::string depth = line.substr(0, start);
    if (depth.find('\t') != std::string::npos) {
      const auto tabs = static_cast<std::size_t>(std::ranges::count(depth, '\t'));
      depth = as_above ? above : std::string(start + tabs, ' ');
      line.replace(0, start, depth);
    }
    if (start < before.size()) above = depth;
    if (first == 0 && line != before) first = number;
    plain += line + "\n";
  }
  text = std::move(plain);
  return first;
}

// Text without what a shell takes away around a value.
std::string_view Unquoted(std::string_view text) {
  text = Trimmed(text);
  const bool quoted = text.size() > 1 && (text.front() == '"' || text.front() == '\'') &&
                      text.back() == text.front();
  return quoted ? text.substr(1, text.size() - 2) : text;
}

// "-v /srv/etcd:/var/lib/etcd:rw,Z", "--mount type=bind,src=/srv/etcd,dst=/var/lib/etcd". A volume
// by its name is where Podman or Docker keep them.
std::vector<Mount> MountsOf(const std::vector<std::string>& command) {
  const bool is_podman = std::ranges::any_of(
      command, [](const std::string& word) { return LastName(word) == "podman"; });
  const auto place_of = [&](const std::string& source) {
    if (source.empty() || source.contains('/')) return source;
    return fmt::format("/var/lib/{}/volumes/{}/_data", is_podman ? "containers/storage" : "docker",
                       source);
  };
  std::vector<Mount> mounts;
  for (const std::string& volume : ContainerOptions(command, "-v", "--volume")) {
    const std::size_t colon = volume.find(':');
    if (colon == std::string::npos) continue;
    const std::string at = volume.substr(colon + 1);
    mounts.push_back({at.substr(0, at.find(':')), place_of(volume.substr(0, colon))});
  }
  for (const std::string& mount : ContainerOptions(command, "", "--mount")) {
    Mount& found = mounts.emplace_back();
    std::string subpath;
    for (const std::string& field : SplitList(mount)) {
      const std::string name = field.substr(0, field.find('='));
      const std::string value = field.substr(std::min(name.size() + 1, field.size()));
      if (name == "src" || name == "source") found.host_path = place_of(value);
      if (name == "dst" || name == "destination" || name == "target") found.container_path = value;
      if (name == "volume-subpath" || name == "subpath") subpath = "/" + value;
    }
    found.host_path += subpath;
  }
  return mounts;
}

ParsedManifest ParseText(const std::string& text, std::string_view path, ManifestForm form,
                         const Variables& variables) {
  if (form == ManifestForm::kVariables) return ManifestOf({}, ReadVariableLines(text), path);
  if (form == ManifestForm::kArguments) {
    std::vector<std::string> command = {"etcd"};
    for (const auto& line : SplitCommands(text, variables)) {
      std::ranges::copy(line, std::back_inserter(command));
    }
    return ManifestOf(command, {}, path);
  }
  auto read = FromText(text, path, form);
  if (read) return read;
  for (const bool as_above : {true, false}) {
    std::string mended = text;
    const std::size_t line = MendBlanks(mended, as_above);
    auto again = line == 0 ? read : FromText(mended, path, form);
    if (!again) continue;
    again->notes.push_back(
        fmt::format("line {} has a tab or a non-breaking space where YAML requires plain spaces, "
                    "so etcd cannot be started from this file",
                    line));
    again->faults.insert(again->faults.begin(),
                         {static_cast<int>(line),
                          "it has a tab or a non-breaking space where YAML requires plain spaces"});
    return again;
  }
  return read;
}

}  // namespace

std::string UsualDirectory(const Manifest& etcd) {
  return fmt::format("{}.etcd", etcd.name.empty() ? "default" : etcd.name);
}

std::vector<raftlog::Member> ParseInitialCluster(const std::vector<std::string>& entries) {
  std::vector<raftlog::Member> members;
  std::map<std::string, std::size_t> positions;
  for (const std::string& entry : entries) {
    const std::size_t equals = entry.find('=');
    const std::string name = equals == std::string::npos ? "" : entry.substr(0, equals);
    const auto [position, is_new] = positions.try_emplace(name, members.size());
    if (is_new) members.emplace_back().name = name;
    members[position->second].peer_urls.push_back(entry.substr(equals + 1));
  }
  return members;
}

std::string UsualPeerUrl(const std::string& address) {
  return Url{"https", address, "2380"}.Text();
}

std::vector<std::string> ContainerOptions(const std::vector<std::string>& command,
                                          std::string_view letter, std::string_view name) {
  std::vector<std::string> values;
  for (std::size_t i = FindRunner(command); i < command.size(); ++i) {
    const std::string& word = command[i];
    const std::string start = fmt::format("{}=", name);
    if (word.starts_with(start)) values.push_back(word.substr(start.size()));
    const bool is_it = word == name || (word == letter && !word.empty());
    if (is_it && i + 1 < command.size()) values.push_back(command[++i]);
  }
  return values;
}

Manifest ManifestOf(const std::vector<std::string>& command, const Variables& environment,
                    std::string_view place) {
  const auto [inner, variables, is_in_script] = WithoutShell(command, environment);
  Manifest manifest;
  manifest.mounts = MountsOf(inner);
  for (const auto& [name, value] : variables) {
    if (name.ends_with("_ENDPOINTS")) manifest.addresses[name] = value;
  }
  Settings settings;
  TakeVariables(variables, place, settings);
  TakeVariables(
      ReadVariableLines(fmt::format("{}", fmt::join(ContainerOptions(inner, "-e", "--env"), "\n"))),
      place, settings);
  if (const auto arguments = ArgumentsOfEtcd(inner)) {
    manifest.flags = *arguments;
    if (FindRunner(inner) == inner.size())
      manifest.program = inner[inner.size() - arguments->size() - 1];
  } else if (command.size() > 1 && command[1].starts_with("--")) {
    manifest.flags.assign(command.begin() + 1, command.end());  // etcd by another name
  } else {
    manifest.shell_command = !command.empty();
  }
  manifest.is_behind_script = is_in_script || manifest.shell_command;
  TakeFlags(ParseFlags(manifest.flags), place, settings);
  TakeValues(manifest, settings);
  return manifest;
}

std::string LineFault::Text(std::string_view file) const {
  return line == 0 ? fmt::format("read {}: {}", Printable(file), reason)
                   : fmt::format("line {} of {}: {}", line, Printable(file), reason);
}

Result<Manifest> ParseManifest(std::string_view text, std::string_view path, ManifestForm form,
                               const Variables& variables) {
  auto manifest = ParseSettings(text, path, form, variables);
  if (!manifest) return ManifestError(path, manifest.error());
  return *std::move(manifest);
}

ParsedManifest ParseSettings(std::string_view bytes, std::string_view path, ManifestForm form,
                             const Variables& variables) {
  if (bytes.size() > kMaxManifestBytes) return Damaged("it is larger than 1 MiB");
  std::string text = PlainText(bytes);
  if (Trimmed(text).empty()) return Damaged(kFileIsEmpty);
  // JSON is YAML, except for what it does with letters beyond the first 65536.
  if (const auto document =
          Trimmed(text).starts_with('{') ? ParseJson(text) : Result<nlohmann::json>();
      document && document->is_object()) {
    text = document->dump(2, ' ', false, nlohmann::json::error_handler_t::replace);
  }
  auto manifest = ParseText(text, path, form, variables);
  if (const std::size_t line = manifest ? LineNotInUtf8(text) : 0; line != 0) {
    manifest->notes.push_back(
        fmt::format("line {} is not valid UTF-8: save the file as UTF-8", line));
    if (form != ManifestForm::kVariables && form != ManifestForm::kArguments) {
      manifest->faults.push_back({static_cast<int>(line), "it is not valid UTF-8"});
    }
  }
  return manifest;
}

Variables ReadVariableLines(std::string_view text) {
  Variables variables;
  std::istringstream lines{std::string(text)};
  for (std::string line; std::getline(lines, line);) {
    for (std::string more; line.ends_with('\\') && std::getline(lines, more);) {
      line.replace(line.size() - 1, 1, more);
    }
    const std::size_t equals = std::min(line.find('='), line.size());
    std::string_view name = Unquoted(std::string_view(line).substr(0, equals));
    if (name.starts_with('#') || name.starts_with(';') || equals == line.size()) continue;
    name.remove_prefix(name.rfind(' ') + 1);  // "export "
    variables[std::string(name)] = Unquoted(std::string_view(line).substr(equals + 1));
  }
  return variables;
}

Result<Manifest> ReadManifest(const FileView& volume, std::string_view path, ManifestForm form,
                              std::string_view shown, const Variables& variables) {
  const auto bytes = ReadWhole(volume, path, kMaxManifestBytes);
  if (!bytes && bytes.error().code == "too-large")
    return ManifestError(shown, {0, "it is larger than 1 MiB"});
  if (!bytes) return Fail(bytes.error());
  return ParseManifest(AsText(*bytes), shown, form, variables);
}

const Mount* FindMount(const Manifest& manifest, std::string_view container_path) {
  const std::string path = NormalPath(container_path);
  std::size_t longest = 0;
  const Mount* found = nullptr;
  for (const Mount& mount : manifest.mounts) {
    const std::string at = NormalPath(mount.container_path);
    if (!After(path, at) || at.size() <= longest) continue;
    longest = at.size();
    found = &mount;
  }
  return found;
}

std::optional<std::string> HostPath(const Manifest& manifest, std::string_view container_path) {
  const Mount* const mount = FindMount(manifest, container_path);
  if (mount == nullptr) return std::nullopt;
  const std::string path = NormalPath(container_path);
  return NormalPath(
      fmt::format("{}/{}", mount->host_path, *After(path, NormalPath(mount->container_path))));
}

}  // namespace rescue::node
