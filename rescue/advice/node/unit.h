// What systemd starts a service with: its unit file, the drop-ins beside it, and the files of
// variables that they name.
#pragma once

#include "rescue/advice/node/flags.h"
#include "rescue/advice/node/layout.h"
#include "rescue/advice/node/node_files.h"

namespace rescue::node {

struct Unit {
  std::string path;                  // of the unit file, or podman's .container, on the node
  std::vector<std::string> command;  // the last ExecStart=, the program first
  Variables environment;
  Variables places;            // by variable, and for "ExecStart": the file that sets it
  std::string start;           // the text of ExecStart=, with its variables
  std::string variables_file;  // the last EnvironmentFile= that exists
  std::string directory;       // WorkingDirectory=
  std::string user;            // User=
  std::string log_file;        // where StandardError=, or else StandardOutput=, writes to
  Supervision supervision;
  std::string container;  // the name of the container that its command runs, if it has one
  // What makes systemd refuse the unit, or drop settings of etcd.
  std::vector<ConfigurationFault> faults;
};

// Nothing when there is no such unit, or one that was switched off for good (masked). A path is that
// of a script of OpenRC's.
std::optional<Unit> ReadUnit(const NodeFiles& files, std::string_view service);

// Returns the file that has the value of a variable or of a flag ("--name"). A flag may be in a
// variable, or take its value from one. Empty if it is unknown.
std::string FileOfSetting(const Unit& unit, const std::string& name);

// Returns whether systemd starts the service at boot.
bool IsEnabled(const NodeFiles& files, std::string_view service);

}  // namespace rescue::node
