// Chooses the deleted objects to restore: by name, kind, time or incident.
#pragma once

#include "rescue/live/undelete/deleted_objects.h"

namespace rescue::undelete {

struct Selector {
  // A namespace ("shop"), a CRD ("widgets.example.com"), or an object ("vault/db", "node-1").
  std::vector<std::string> names = {};
  std::vector<std::string> kinds = {};  // as kubectl takes them
  // Without any of the following, each name selects the newest incident that matches it.
  std::optional<std::int64_t> since = {};  // seconds since 1970, inclusive
  std::optional<std::int64_t> until = {};
  std::vector<std::uint64_t> incidents = {};
  bool all = false;

  bool spans_incidents() const { return since || until || all || !incidents.empty(); }
  bool empty() const { return names.empty() && kinds.empty() && !spans_incidents(); }
};

// The sets contain indexes into DeletedObjects::objects.
struct Selection {
  std::uint64_t newest_incident = 0;  // for an empty selector
  std::set<std::size_t> chosen;       // including those that are left out
  std::set<std::size_t> named;    // chosen by their own names: restored even if usually left out
  std::set<std::size_t> earlier;  // matched by name and kind, but in an earlier incident
};

// An empty selector chooses the newest incident in the WAL.
Selection Select(const DeletedObjects& deleted, const Selector& selector);

// Returns whether an object is of one of these kinds, or `kinds` is empty.
bool MatchesKinds(const kubernetes::ObjectKey& name, std::span<const std::string> kinds);

// Parses "10m" (ago), "14:05", "2026-12-26 14:05:30" (local time) or "2026-12-26T14:05:30Z". Returns
// the first and the last second that the text stands for. Error: kUsage "bad-time".
Result<std::pair<std::int64_t, std::int64_t>> ParseTimeOption(const std::string& text,
                                                              std::int64_t now);

}  // namespace rescue::undelete
