// The options of `etcd-rescue rejoin`.
#pragma once

#include "rescue/repair/datadir/data_dir.h"

namespace rescue::rejoin {

struct Request {
  std::string data_directory;  // empty: the one that the node's configuration names
  std::string wal_directory;
  std::string name;
  std::vector<std::string> peer_urls;
  datadir::ClusterAccess access;
  std::string user;
  bool has_consent = false;  // the plan is carried out without a prompt
  std::string command;       // as it is typed to run this request again
  // How long a step may go without progress.
  std::chrono::seconds timeout = std::chrono::minutes(10);
};

// Receives a line for the operator when a step begins, and while it waits.
using Progress = std::function<void(const std::string&)>;

}  // namespace rescue::rejoin
