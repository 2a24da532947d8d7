#include "rescue/advice/node/data_search.h"

#include "rescue/advice/node/unconfigured.h"

namespace rescue::node {
namespace {

void AddOnce(std::vector<std::string>& paths, const std::string& path) {
  if (!compat::Contains(paths, path)) paths.push_back(path);
}

void TakeScan(const FileView& root, DiskScan scan, DataSearch& search) {
  for (const std::string& path : scan.found) {
    if (search.awaited || !search.emptied.empty() || IsNamedLikeCopy(path)) {
      search.copies.push_back(path);
    } else {
      (FindOwningUnit(root, path.substr(1)).empty() ? search.unclaimed : search.in_use)
          .push_back(path);
    }
  }
  search.scan = std::move(scan);
}

}  // namespace

std::string DataSearch::MissingDirectory() const {
  if (!with_data().empty()) return {};
  if (!emptied.empty()) return emptied.front();
  return awaited ? "/" + awaited->data_directory : "";
}

std::vector<std::string> DataSearch::All() const {
  std::vector<std::string> all = with_data();
  for (const std::string& path : emptied) AddOnce(all, path);
  if (all.empty() && awaited) all.push_back(MissingDirectory());
  return all;
}

DataSearch SearchForData(const FileView& root, const LiveClues& clues) {
  DataSearch search;
  for (const Running& etcd : clues.running) AddOnce(search.in_use, "/" + etcd.data_directory);
  ConfiguredPlaces configured = FindConfiguredPlaces(root);
  for (const std::string& path : configured.named) AddOnce(search.in_use, "/" + path);
  // A running etcd says which one is in use.
  for (const std::string& path :
       clues.running.empty() ? configured.usual : std::vector<std::string>()) {
    AddOnce(search.in_use, "/" + path);
  }
  for (const std::string& path : configured.emptied) AddOnce(search.emptied, "/" + path);
  for (const PodData& pod : FindPodData(root)) {
    AddOnce(pod.has_data ? search.in_use : search.emptied, "/" + pod.directory);
  }
  for (const std::string& path : clues.locked) AddOnce(search.in_use, path);
  if (!search.in_use.empty()) return search;

  search.awaited = std::move(configured.awaited);
  search.elsewhere = std::move(configured.elsewhere);
  if (!configured.usual_place.empty()) search.usual_place = "/" + configured.usual_place;
  if (clues.scan) TakeScan(root, clues.scan(), search);
  return search;
}

// A restore beside data that is in use is a common way to try a backup, so only a directory inside or
// around that data counts as a mistake.
std::string FindMeantDirectory(const DataSearch& search, const Layout& named) {
  const std::string path = "/" + named.data_directory;
  std::vector<std::string> empty = search.emptied;
  if (search.awaited && search.awaited->etcd) AddOnce(empty, "/" + search.awaited->data_directory);
  if (compat::Contains(empty, path) || compat::Contains(search.in_use, path)) return {};
  const auto is_nested = [&](const std::string& other) {
    return After(other, path) || After(path, other);
  };
  const auto used = std::ranges::find_if(search.in_use, is_nested);
  if (used != search.in_use.end()) return *used;
  const bool is_usual_place = !named.kind->data_directory.empty() && !named.pod;
  const auto meant = std::ranges::find_if(empty, [&](const std::string& other) {
    return is_nested(other) || ParentPath(other) == ParentPath(path) || is_usual_place;
  });
  return meant == empty.end() ? "" : *meant;
}

}  // namespace rescue::node
