// The agent's command line. Only the image's units use it (initramfs/units).
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::agent {

inline constexpr std::string_view kUsage =
    R"(etcd-rescue-agent is the program of the rescue image. On a node, use etcd-rescue.

Usage:
  etcd-rescue-agent wizard [--after FILE] [--console DEVICE]...
  etcd-rescue-agent run --job FILE... [--wait-for-disk SECONDS] [--console DEVICE]...
  etcd-rescue-agent serve [--port DEVICE] [--console DEVICE]...
  etcd-rescue-agent fetch-job --to FILE
  etcd-rescue-agent watch-buttons | power-off | --help | --version

The options mean what they mean for etcd-rescue.)";

enum class Verb { kWizard, kRun, kServe, kFetchJob, kWatchButtons, kPowerOff, kHelp, kVersion };

struct Arguments {
  Verb verb = Verb::kHelp;
  std::vector<std::string> consoles;
  std::vector<std::string> jobs;
  std::chrono::seconds wait_for_disk{0};
  std::string after;
  std::string port;
  std::string to;
};

// `words` does not include the program's name. Error: kUsage "usage".
Result<Arguments> ParseArguments(std::span<const std::string_view> words);

}  // namespace rescue::agent
