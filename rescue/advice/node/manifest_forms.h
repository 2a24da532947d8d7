// What the readers of the forms of a manifest (ManifestForm) share. Private to this library.
#pragma once

#include <yaml-cpp/yaml.h>

#include "rescue/advice/node/manifest.h"

namespace rescue::node {

using ParsedManifest = std::expected<Manifest, LineFault>;

// `line` counts from 0, as the parser's marks do; -1: it is about the whole file.
std::unexpected<LineFault> Damaged(std::string_view reason, int line = -1);

// manifest.cc: every form is reduced to etcd's settings, and those to a Manifest.
struct Setting {
  std::string value;
  Origin where;
};
using Settings = std::map<std::string, Setting>;  // by flag
void TakeFlags(const Variables& flags, std::string_view place, Settings& settings);
void TakeValues(Manifest& manifest, const Settings& settings);

// manifest_yaml.cc: the text of a form that is YAML.
ParsedManifest ParseYamlForm(const std::string& text, std::string_view path, ManifestForm form);
// These return an empty or undefined value for a node of another type.
std::string Text(const YAML::Node& node);
YAML::Node Field(const YAML::Node& node, const char* key);
std::vector<YAML::Node> Items(const YAML::Node& node);
std::vector<std::string> Texts(const YAML::Node& node);

// manifest_pod.cc: a document of the forms kPod and kApiServer.
ParsedManifest FromPod(const YAML::Node& pod, std::string_view path, ManifestForm form);

// manifest_config.cc: a map of the forms kYaml and kK0s.
Manifest FromConfig(const YAML::Node& config, std::string_view path, ManifestForm form);

}  // namespace rescue::node
