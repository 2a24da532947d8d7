#include "rescue/advice/node/node_commands.h"

#include "rescue/common/base/step_list.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

// The commands that show a word's value, unless the kind has its own (KindProcedures::lookups).
constexpr Lookup kCommonLookups[] = {
    {"unit", "systemctl list-unit-files '*{usual_unit}*'"},
    {"container", "docker ps -a"},
    {"runtime", "command -v docker podman nerdctl"},
    {"manifest", "grep -l -e --data-dir {usual_manifest_directory}/*"},
    {"home", "etcd-rescue diagnose"},
    {"data_directory", "etcd-rescue diagnose"},
    {"namespace", "kubectl get statefulsets -A"},
    {"statefulset", "kubectl get statefulsets -A"},
    {"template",
     "kubectl -n {namespace} get statefulset {statefulset} -o "
     "jsonpath='{.spec.volumeClaimTemplates[*].metadata.name}'"},
    {"pod", "kubectl -n {namespace} get pvc"},
    {"lost_pods", "kubectl -n {namespace} get pvc"},
    {"n", "kubectl -n {namespace} get pvc"},
    {"replicas", "kubectl -n {namespace} get pvc"},
    {"name", "kubectl get nodes -o wide"},
    {"node", "kubectl get nodes -o wide"}};

Word ValueWord(std::string_view value) { return {std::string(value)}; }

Word KnownWord(const NodeField& field) {
  return field.is_known() ? ValueWord(field.value) : Word();
}

// The client of a rootless Docker has an option that names its socket.
Word RuntimeWord(const NodeField& runtime) {
  std::vector<std::string> words = WordsOf(KnownWord(runtime).text);
  std::ranges::transform(words, words.begin(), ShellWord);
  return {fmt::to_string(fmt::join(words, " ")), /*is_shell=*/!words.empty()};
}

// OpenRC's services are named by the paths of their scripts.
NodeField ServiceOf(const NodeField& unit) { return {LastName(unit.value), unit.source}; }

void AddManifestWords(const Node& node, Words& words) {
  words["manifest"] = KnownWord(node.manifest);
  words["usual_container"] = ValueWord(node.pod_container.value);
  words["usual_manifest_directory"] = ValueWord(node.manifest_directory.value);
  if (!node.manifest.is_known()) return;
  const std::string name = LastName(node.manifest.value);
  const std::string moved = node.moved_manifest.is_known()
                                ? node.moved_manifest.value
                                : JoinPath(node.kind->procedures.stopped_manifests, name);
  words["moved_manifest"] = ValueWord(moved);
  // A manifest that was renamed gets its name back.
  words["manifest_target"] = ValueWord(
      LastName(moved) == name ? ParentPath(node.manifest.value) + "/" : node.manifest.value);
}

// Some programs of a distribution do not read its settings, and have to be told a home that was moved.
void AddHomeWords(const Node& node, Words& words) {
  const NodeKind& kind = *node.kind;
  const bool is_moved = node.home.value != kind.home.usual;
  const std::string home = ShellWord(node.home.value);
  const bool has_script = node.installed && !node.installed->stop_script.empty();
  words["home"] = KnownWord(node.home);
  words["home_option"] = {is_moved ? fmt::format(" {}={}", kind.home.flag, home) : "", true};
  Word& options = words["unit_options"] = {"", true};
  for (const std::string& option : node.unit_options) options.text += " " + ShellWord(option);
  words["stop_script"] = {
      fmt::format("{}{}", is_moved ? fmt::format("{}={} ", kind.home.variable, home) : "",
                  has_script ? node.installed->stop_script : kind.procedures.stop_script),
      true};
}

// The words whose names begin with "usual" are only for commands that cannot do harm.
Words WordsOfNode(const Node& node, Words words) {
  words.insert({{"unit", KnownWord(ServiceOf(node.unit))},
                {"usual_unit", ValueWord(ServiceOf(node.unit).value)},
                {"usual_home", ValueWord(node.home.value)},
                {"usual_settings", ValueWord(node.settings.value)},
                {"runtime", RuntimeWord(node.runtime)},
                {"container", KnownWord(node.container)},
                {"data_directory", KnownWord(node.data_directory)},
                {"namespace", KnownWord(node.name_space)},
                {"statefulset", KnownWord(node.stateful_set)},
                {"template", KnownWord(node.claim_template)},
                {"replicas", KnownWord(node.replicas)},
                {"cluster", KnownWord(node.cluster)},
                {"stopped_manifests", ValueWord(node.kind->procedures.stopped_manifests)}});
  AddManifestWords(node, words);
  AddHomeWords(node, words);
  return words;
}

// Renders templates for one node, and collects the lookups of their placeholders.
class NodeRenderer {
 public:
  NodeRenderer(const Node& node, const Words& member)
      : node_(node), words_(WordsOfNode(node, member)) {}

  std::string Command(Template command) { return Note(RenderCommand(command, words_)); }
  std::string Sentence(Template sentence) { return Note(RenderSentence(sentence, words_)); }

  // Returns the lookups in the order in which they were needed.
  Steps Lookups() const {
    Steps steps;
    for (const auto& [command, placeholders] : lookups_) {
      steps.push_back({.sentence = fmt::format("find {}", fmt::join(placeholders, " and ")),
                       .command = command,
                       .action = Action::kLook,
                       .is_one_line = true});
    }
    return steps;
  }
  std::size_t lookup_count() const { return lookups_.size(); }

 private:
  struct NeededLookup {
    std::string command;
    std::vector<std::string> placeholders;
  };

  Template LookupOf(std::string_view word) const {
    for (const std::span<const Lookup> lookups :
         {std::span<const Lookup>(node_.kind->procedures.lookups),
          std::span<const Lookup>(kCommonLookups)}) {
      const auto found = std::ranges::find(lookups, word, &Lookup::word);
      if (found != lookups.end()) return found->command;
    }
    return {};
  }

  // A lookup may have placeholders too, whose lookups then come first.
  // NOLINTNEXTLINE(misc-no-recursion): each word is looked up once
  std::string Note(RenderedText rendered) {
    for (const std::string& word : rendered.unknown) {
      const Template lookup = LookupOf(word);
      if (lookup.empty() || !noted_.insert(word).second) continue;
      const std::string command = Note(RenderCommand(lookup, words_));
      auto same = std::ranges::find(lookups_, command, &NeededLookup::command);
      if (same == lookups_.end()) same = lookups_.insert(same, {command, {}});
      same->placeholders.push_back(PlaceholderOf(word));
    }
    return std::move(rendered.text);
  }

  const Node& node_;
  Words words_;
  std::set<std::string> noted_;
  std::vector<NeededLookup> lookups_;
};

// Returns an empty string if no service was found.
std::string ControlKubelet(const Kubelet& kubelet, std::string_view verb) {
  if (!kubelet.service.is_known()) return {};
  const std::string name = ShellWord(kubelet.service.value);
  return kubelet.has_systemd ? fmt::format("systemctl {} {}", verb, name)
                             : fmt::format("rc-service {} {}", name, verb);
}

NodeCommand StopOnWorker(const Node& node, const Kubelet& kubelet) {
  const std::string stop = ControlKubelet(kubelet, "stop");
  if (stop.empty()) return {};
  if (HasCrictl(node) && !kubelet.runs_runtime) {
    return {fmt::format("{}; {} stop $({})", stop, kubelet.crictl, ListPodContainers(node))};
  }
  // A cgroup's name has the UID, with underscores for dashes if systemd manages it.
  std::string group = "pod" + node.pod_uid.value;
  std::ranges::replace(group, '-', '.');
  return {fmt::format("{}; grep -ls {} /proc/[0-9]*/cgroup | cut -d/ -f3 | xargs -r kill", stop,
                      ShellWord(group))};
}

NodeCommand StopWithoutSaving(const Node& node) {
  if (node.kubelet) return StopOnWorker(node, *node.kubelet);
  if (node.unused_volume.is_known()) return {};
  // After a reboot during the outage, kubelet does not stop a pod whose manifest is gone.
  if (node.lacks_manifest()) return {node.process == 0 ? "" : fmt::format("kill {}", node.process)};
  return CommandFor(node, node.kind->procedures.stop);
}

// Returns the ordinal of the pod that has this member's volume, or an empty string.
std::string OrdinalOf(const Node& node, std::string_view member_name) {
  const std::string set = node.stateful_set.is_known() ? node.stateful_set.value : "";
  for (const std::string_view name : {std::string_view(node.pod.value), member_name}) {
    const std::size_t dash = name.rfind('-');
    if (dash == std::string_view::npos || (!set.empty() && name.substr(0, dash) != set)) continue;
    const std::string_view number = name.substr(dash + 1);
    if (number.find_first_not_of("0123456789") == std::string_view::npos)
      return std::string(number);
  }
  return {};
}

}  // namespace

Prose NodeCommand::InProse() const {
  return lookups.empty() ? AsCommand(shell)
                         : Offer("{} ({})", AsCommand(shell), InOneLine(lookups));
}

NodeCommand CommandFor(const Node& node, Template command, const Words& member) {
  NodeRenderer renderer(node, member);
  return {renderer.Command(command), renderer.Lookups()};
}

std::string SentenceFor(const Node& node, Template sentence, const Words& member) {
  return NodeRenderer(node, member).Sentence(sentence);
}

Steps StepsFor(const Node& node, const Steps& templates, const Words& member) {
  NodeRenderer renderer(node, member);
  Steps rendered = templates;
  std::vector<std::size_t> lookups_needed;  // by each step and those before it
  for (Step& step : rendered) {
    step.place.name = renderer.Sentence(Template(step.place.name));
    step.sentence = renderer.Sentence(Template(step.sentence.text()));
    step.command.shell = renderer.Command(Template(step.command.shell));
    lookups_needed.push_back(renderer.lookup_count());
  }
  const Steps lookups = renderer.Lookups();
  Steps steps;
  for (std::size_t i = 0, shown = 0; i < rendered.size(); ++i) {
    while (shown < lookups_needed[i]) {
      steps.push_back(lookups[shown++]);
      steps.back().place = rendered[i].place;
    }
    steps.push_back(std::move(rendered[i]));
  }
  return steps;
}

NodeCommand StopCommand(const Node& node) {
  NodeCommand stop = StopWithoutSaving(node);
  if (!stop.empty() && !node.save_first.empty()) {
    stop.shell = fmt::format("{} && ({})", node.save_first, stop.shell);
  }
  return stop;
}

std::string HowToSeeStop(const Node& node) {
  return node.kubelet ? "etcd has exited" : SentenceFor(node, node.kind->procedures.is_stopped);
}

StartAdvice HowToStart(const Node& node, std::string_view member_name) {
  if (node.kubelet) {
    const std::string restart = ControlKubelet(*node.kubelet, "restart");
    return {restart.empty() ? "restart the service that runs kubelet" : "", {restart}};
  }
  if (node.unused_volume.is_known()) {
    return {
        fmt::format("no container has the volume {}, so create one as before; for a Compose "
                    "file, run `docker compose up -d SERVICE` in its directory",
                    Printable(node.unused_volume.value, 100))};
  }
  if (!node.manifest_doubt.empty()) {
    return {fmt::format("check which manifest is etcd's, and move it to {}; {}",
                        ShellWord(node.manifest.value), node.manifest_doubt)};
  }
  if (IsStaticPod(*node.kind) && !node.manifest.is_known()) {
    if (!node.lacks_manifest()) return {"if its manifest was moved away, move it back"};
    return {fmt::format("its manifest was not found, so put it back into {}",
                        ShellWord(node.manifest_directory.value + "/"))};
  }
  NodeRenderer renderer(node, {{"n", {OrdinalOf(node, member_name)}}});
  const KindProcedures& procedures = node.kind->procedures;
  return {renderer.Sentence(procedures.start_note),
          {renderer.Command(procedures.start), renderer.Lookups()}};
}

NodeCommand RestartCommand(const Node& node) {
  const bool is_pod = IsStaticPod(*node.kind);
  if (is_pod && node.pod_container.is_known() && !node.has_other_etcds &&
      (HasCrictl(node) || !node.kind->procedures.etcdctl.needs_crictl)) {
    return CommandFor(node, "crictl stop $(crictl ps -q --name '^{usual_container}$')");
  }
  // Other ways to stop and start etcd are advice, or affect all members at once.
  NodeCommand stop = is_pod || !node.unit.value.empty() ? StopCommand(node) : NodeCommand();
  const NodeCommand start = HowToStart(node).command;
  if (stop.empty() || start.empty()) return {};
  // Otherwise kubelet has to be shown that the pod is gone.
  return {fmt::format("{}; {}{}", stop.shell, is_pod ? "sleep 30; " : "", start.shell),
          std::move(stop.lookups)};
}

std::string KubeletLogCommand(const Node& node) {
  if (!node.kubelet) return "journalctl -n 50 -u kubelet";
  const Kubelet& kubelet = *node.kubelet;
  const bool has_journal = kubelet.service.is_known() && kubelet.has_systemd;
  return has_journal ? "journalctl -n 50 -u " + ShellWord(kubelet.service.value) : "";
}

std::string ListPodContainers(const Node& node) {
  return fmt::format("{} ps -q --label {}", node.kubelet.value_or(Kubelet()).crictl,
                     ShellWord("io.kubernetes.pod.uid=" + node.pod_uid.value));
}

bool HasCrictl(const Node& node) {
  const bool has_own = node.kubelet && !node.kubelet->crictl.starts_with("crictl");
  return has_own || !node.installed || node.installed->has_crictl;
}

}  // namespace rescue::node
