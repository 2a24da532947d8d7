#include "rescue/advice/procedures/container_layer.h"

#include "rescue/advice/node/node_commands.h"
#include "rescue/common/base/step_guard.h"
#include "rescue/common/base/step_list.h"

namespace rescue::procedures {
namespace {

// mkdir fails if the volume exists, so a repeated command overwrites nothing.
std::string CopyToVolume(const node::Node& host, const node::LayerDirectory& directory) {
  // The runtime's own `cp` keeps the owners only in an archive.
  const node::Template copy =
      directory.source.empty()
          ? "{runtime} cp {container}:{inside}/. - | tar -xp --numeric-owner -C {volume}"
          : "cp -aT {source} {volume}";
  const node::Words words = {{"inside", {directory.container_path}},
                             {"source", {directory.source}},
                             {"volume", {directory.volume}}};
  return fmt::format("mkdir -p {} && mkdir -m 700 {} && {}", ParentPath(directory.volume),
                     ShellWord(directory.volume), node::CommandFor(host, copy, words).shell);
}

}  // namespace

Steps LeaveLayerSteps(const node::Node& host) {
  if (host.in_layer.empty()) return {};
  // With --rm, or with a unit that removes it, the container does not outlast a stop. Pausing it
  // fails if it does not run.
  const bool may_be_removed = !host.ephemeral_storage.empty() || !host.unit.value.empty();
  const node::Template halt =
      may_be_removed ? "{runtime} pause {container};" : "{runtime} stop {container} &&";
  std::vector<std::string> copies;
  std::vector<std::string> volumes;
  for (const node::LayerDirectory& directory : host.in_layer) {
    copies.push_back(CopyToVolume(host, directory));
    volumes.push_back(ShellWord(fmt::format("{}:{}{}", directory.volume, directory.container_path,
                                            host.runtime.value == "podman" ? ":Z" : "")));
  }
  return {{.sentence = "first copy the data out of the container's own layer, which is deleted "
                       "with the container",
           .command = fmt::format("{} {} && sync", node::CommandFor(host, halt).shell,
                                  fmt::join(copies, " && "))},
          Heading(fmt::format("give the new container the {} {} in the next step",
                              Plural(volumes.size(), "volume", "volumes"),
                              fmt::join(volumes, " and ")))};
}

Steps ReconfigureStep(const node::Node& host, std::string sentence) {
  return GuardNewContainer({.sentence = std::move(sentence)}, LeaveLayerSteps(host));
}

}  // namespace rescue::procedures
