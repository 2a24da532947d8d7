// The syntax of systemd's unit files and environment files, and the mistakes in them that keep etcd
// from starting or from getting its settings. Private to this library.
#pragma once

#include "rescue/advice/node/layout.h"
#include "rescue/advice/node/manifest.h"

namespace rescue::node {

// A line together with those that continue it.
struct UnitLine {
  int number = 0;  // of its first part
  std::string section;
  std::string text;
};
// Leaves out comments, empty lines and section headers.
std::vector<UnitLine> SplitUnit(std::string_view text);

// The reason never quotes a value, which may be a secret. `file` is for the operator.
std::optional<ConfigurationFault> FindFaultInUnit(const std::string& file, const UnitLine& line,
                                                  bool is_drop_in);

// The same for an environment file.
std::optional<ConfigurationFault> FindFaultInVariables(const std::string& file,
                                                       std::string_view text);

}  // namespace rescue::node
