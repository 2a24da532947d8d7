#include "rescue/live/local/observe_directory.h"

#include <filesystem>

#include "rescue/common/base/linked_files.h"
#include "rescue/live/local/directories.h"
#include "rescue/live/local/node_source.h"

namespace rescue::live {
namespace {

Result<observe::Observed> ObserveWithoutData(const std::string& directory, const Error& error,
                                             const observe::Options& options,
                                             observe::LiveSource& source) {
  std::error_code ignored;
  const bool is_missing = IsNotFound(error) && !std::filesystem::exists(directory, ignored);
  if (!is_missing && !IsReadError(error) && error.code != "deleted-files") return Fail(error);
  node::Layout layout = node::LayoutOnMachine(
      *MachineFiles(), std::filesystem::absolute(directory, ignored).string());
  const bool is_of_node = layout.etcd || !layout.sqlite.empty() || !layout.covered_by.empty() ||
                          !layout.without_etcd.empty() || directory == FindMissingDirectory() ||
                          !options.access.endpoints.empty();
  if (is_missing && !is_of_node) return Fail(error);
  datadir::Target target;
  target.name = directory;
  target.argument = ShellWord(directory);
  target.places.kind = layout.kind;
  target.access = options.access;
  if (is_of_node) target.node.emplace().layout = std::move(layout);
  return observe::ObserveUnreadable(target, error, options, source);
}

}  // namespace

observe::Observed Observe(const datadir::Target& target, const observe::Options& options) {
  NodeSource source;
  return observe::Observe(target, options, source);
}

Result<observe::Observed> ObserveUnopened(const std::string& directory, const Error& error,
                                          const observe::Options& options) {
  NodeSource source;
  return ObserveWithoutData(directory, error, options, source);
}

Result<observe::Observed> ObserveDirectory(const std::string& directory, const std::string& journal,
                                           const std::string& wal_directory,
                                           const observe::Options& options,
                                           observe::LiveSource& source) {
  auto target = OpenDirectory(directory, journal, wal_directory);
  if (!target) return ObserveWithoutData(directory, target.error(), options, source);
  target->access = options.access;
  return observe::Observe(*target, options, source);
}

std::optional<observe::Observed> ObserveMissingDirectory() {
  const std::string directory = FindMissingDirectory();
  if (directory.empty()) return std::nullopt;
  NodeSource source;
  auto observed = ObserveDirectory(directory, {}, {}, {}, source);
  return observed ? std::optional(*std::move(observed)) : std::nullopt;
}

}  // namespace rescue::live
