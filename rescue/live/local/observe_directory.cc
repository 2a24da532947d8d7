#include "rescue/live/local/observe_directory.h"

#include <filesystem>

#include "rescue/live/local/directories.h"
#include "rescue/live/local/node_source.h"

namespace rescue::live {
namespace {

std::string FindMissingDirectory() {
  const auto search = SearchMachine();
  return search ? search->MissingDirectory() : "";
}

Result<observe::Observed> ObserveWithoutData(const std::string& directory, const Error& error,
                                             const observe::Options& options,
                                             observe::LiveSource& source) {
  std::error_code ignored;
  const bool is_missing = IsNotFound(error) && !std::filesystem::exists(directory, ignored);
  const bool is_a_cause =
      IsReadError(error) || error.code == "deleted-files" || error.code == "log-not-on-volume";
  if (!is_missing && !is_a_cause) return Fail(error);
  datadir::Target target = DescribeMissingDirectory(directory);
  const node::Layout& layout = target.node->layout;
  const bool is_of_node = layout.etcd || layout.pod || !layout.sqlite.empty() ||
                          !layout.covered_by.empty() || !layout.without_etcd.empty() ||
                          !layout.faults.empty() || directory == FindMissingDirectory() ||
                          !options.access.endpoints.empty();
  if (is_missing && !is_of_node) return Fail(error);
  target.access = options.access;
  if (!is_of_node) target.node.reset();
  return observe::ObserveUnreadable(target, error, options, source);
}

// A target without a name stands for the whole machine.
Result<observe::Observed> ObserveWithoutDirectory(const observe::Options& options,
                                                  observe::LiveSource& source) {
  ASSIGN_OR_RETURN(const node::Inventory search, SearchMachine());
  datadir::Target target;
  target.argument = search.usual_place.empty() ? "DIR" : ShellWord(search.usual_place);
  if (!search.faults.empty()) target.node.emplace().layout.faults = search.faults;
  target.access = options.access;
  return observe::ObserveUnreadable(
      target, {ErrorKind::kDataDamaged, "no-data-directory", "no data directory was found", {}},
      options, source);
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
  if (directory.empty()) return ObserveWithoutDirectory(options, source);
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
