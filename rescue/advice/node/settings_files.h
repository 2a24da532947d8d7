// Reads the files from which etcd takes its settings, and records why one cannot be used. Private to
// this library.
#pragma once

#include "rescue/advice/node/etcd_start.h"

namespace rescue::node {

// Returns a path of the node as the operator sees it.
std::string ShownPath(const NodeFiles& files, std::string_view node_path);

// Whether the file is proven not to exist. That is unknown for another volume, for a name with a
// variable or a wildcard, and for the directories that are filled again after each boot.
bool IsKnownToBeMissing(const NodeFiles& files, std::string_view node_path);

// Adds the faults, and a warning for each.
void AddFaults(std::span<const ConfigurationFault> faults, Said& said);

// Returns nullopt if the file is missing or cannot be read. The latter is a fault, unless this
// program merely lacks the permission.
std::optional<std::string> ReadSettingsText(const NodeFiles& files, std::string_view node_path,
                                            std::vector<ConfigurationFault>& faults);

struct SettingsOptions {
  Variables variables = {};  // as for ParseSettings
  bool may_be_empty = false;
};
// Returns nullopt if the file is missing or cannot be parsed. Adds its faults to `said`.
std::optional<Manifest> ReadSettingsFile(const NodeFiles& files, std::string_view node_path,
                                         ManifestForm form, Said& said,
                                         const SettingsOptions& options = {});

// Sets Said::path and Said::manifest from the kind's own file of settings, if that exists.
void TakeFile(const NodeFiles& files, std::string_view node_path, const NodeKind& kind, Said& said);

// Replaces the settings by those of --config-file, with which etcd ignores its flags.
void FollowConfigFile(const NodeFiles& files, Said& said);

// Sets Said::data_directory and Said::covered_by from the path that etcd sees.
void FollowMounts(Said& said);

}  // namespace rescue::node
