// The options of a distribution's own program, such as `k3s server`: from its unit, its files of
// settings, or a variable, in this order. Private to this library.
#pragma once

#include "rescue/advice/node/etcd_start.h"
#include "rescue/advice/node/manifest.h"
#include "rescue/advice/node/unit.h"

namespace rescue::node {

// Error "not-found" if the node has no such file.
Result<Manifest> ReadNodeFile(const NodeFiles& files, const std::string& node_path,
                              ManifestForm form);

// Returns the value of an option in a command, or an empty string.
std::string ValueOf(const std::vector<std::string>& command, std::string_view flag,
                    std::string_view letter = {});
// The same for a YAML or JSON file, in which "--NAME" is the field NAME.
std::string SettingIn(const NodeFiles& files, const std::string& node_path, std::string_view flag);

class ProgramSettings {
 public:
  ProgramSettings(const NodeFiles& files, const Node& host);

  // Returns an empty string if the option is not set. Each of its three names may be empty.
  std::string Find(std::string_view flag, std::string_view letter, std::string_view variable) const;
  // Returns the file in which a switch is on, or an empty string.
  std::string PlaceOf(std::string_view flag) const;
  // Whether a switch is on, or an option has a value.
  bool IsSet(std::string_view flag) const;
  // Adds the faults of the unit and of the files of settings, which might name another data
  // directory.
  void ReportFaults(Said& said) const;
  // Returns the main file of settings, or an empty string if it is the usual one.
  std::string Config() const;
  // Returns the unit's options for `server`, without those that join a cluster, name the home, or
  // may contain a secret.
  std::vector<std::string> OptionsForReset() const;

 private:
  // Returns the program's variable for an option: K3S_DATA_DIR for "--data-dir".
  std::string VariableFor(std::string_view flag) const;
  std::vector<std::string> Files() const;

  const NodeFiles& files_;
  const Home& home_;
  Unit unit_;  // empty if there is none
};

}  // namespace rescue::node
