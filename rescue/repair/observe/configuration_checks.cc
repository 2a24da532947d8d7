#include "rescue/repair/observe/configuration_checks.h"

#include "rescue/repair/observe/node_state.h"

namespace rescue::observe {
namespace {

// An etcd that has started from the file as it is now, and has found its data, refutes the fault.
bool IsRefutedByProcess(const Observation& observation, std::string_view file) {
  const causes::Observations& seen = observation.seen;
  const bool responds = seen.self.reach >= causes::Reach::kAlive || seen.process.commits;
  if (!responds || !seen.process.age || seen.data.summary.revision <= 1) return false;
  const auto status = observation.node.view().Stat(file.substr(file.starts_with('/') ? 1 : 0));
  const auto started = std::chrono::system_clock::now().time_since_epoch() - *seen.process.age;
  return status && std::chrono::nanoseconds(status->modified) < started;
}

// An ignored line matters if etcd may miss its data without it, and start as an empty member.
bool IsHarmless(const Observation& observation, const node::ConfigurationFault& fault) {
  if (!fault.is_ignored || !fault.may_name_data) return fault.is_ignored;
  if (!observation.has_data() || observation.seen.is_empty()) return false;
  const auto file =
      observation.node.view().Stat(fault.file.substr(fault.file.starts_with('/') ? 1 : 0));
  // An etcd that is restarted after an edit still writes while it shuts down.
  constexpr std::int64_t kSecondsToRestart = 3600;
  return file && SecondsOf(file->modified) + kSecondsToRestart < observation.findings->last_written;
}

void FindPlacesOfSettings(const node::Layout& layout, const NodeView& node,
                          causes::Configuration& configuration) {
  if (layout.manifest.empty()) return;
  for (const auto& [flag, origin] : layout.etcd->where)
    configuration.places["--" + flag] = node::PlaceOfFlags(layout, origin);
  if (!node.unit()) return;
  for (const auto& [name, file] : node.unit()->places) {
    if (name.starts_with("ETCD_")) configuration.places[name] = PlaceOfFlags(layout, {name, file});
    if (name == "ExecStart") configuration.places[name] = PlaceOfFlags(layout, {"--", file});
  }
}

}  // namespace

void CheckConfiguration(Observation& observation, const node::Resolver& resolve) {
  if (!observation.target.node) return;
  const node::Layout& layout = observation.target.node->layout;
  causes::Configuration& configuration = observation.seen.configuration;
  for (const node::ConfigurationFault& fault : layout.faults) {
    if (IsRefutedByProcess(observation, fault.file)) continue;
    auto& list =
        IsHarmless(observation, fault) ? configuration.ignored_lines : configuration.faults;
    list.push_back({fault.file, static_cast<std::uint64_t>(fault.line), fault.reason});
  }
  configuration.has_default_directory =
      !layout.etcd || layout.etcd->data_dir.empty() ||
      LastName(layout.etcd->data_dir) == node::UsualDirectory(*layout.etcd);
  configuration.is_directory_guessed = layout.is_guessed;
  if (!layout.etcd) return;
  const node::Manifest& etcd = *layout.etcd;
  configuration.settings_file = etcd.settings_file;
  const node::Mount* const mount = node::FindMount(etcd, etcd.data_dir);
  configuration.is_on_docker_volume = mount != nullptr && !mount->unmounted.empty();
  if (!configuration.is_generated) FindPlacesOfSettings(layout, observation.node, configuration);
  const raftlog::Member& self = observation.seen.self.member;
  if (node::CompareAddress(etcd, self.name, self.peer_urls, resolve) == node::Address::kMoved) {
    configuration.new_peer_urls = etcd.initial_advertise_peer_urls;
    configuration.new_client_urls = etcd.advertise_client_urls;
  }
}

}  // namespace rescue::observe
