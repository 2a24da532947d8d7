// Observes a member and its node, and returns the diagnosis that every command shows.
#pragma once

#include "rescue/advice/causes/diagnosis.h"
#include "rescue/live/cluster/live_members.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::observe {

struct Options {
  bool probe = true;           // connect to the members, including the local one
  bool check_database = true;  // read every page, and compare the members' hashes
  // Observe only what causes::MayApply needs, and make no diagnosis.
  bool is_for_apply = false;
  std::string name = {};               // of this member, for data without a WAL
  datadir::ClusterAccess access = {};  // for ObserveDirectory
  // If it is set, the data is read on a thread of its own, which calls this first.
  std::function<void()> before_reading = {};

  // What the caller already knows, and what is therefore not read or probed again.
  const etcd::Findings* findings = nullptr;
  const etcd::Advice* advice = nullptr;
  const live::MemberSurvey* survey = nullptr;  // of the other members
};

struct Observed {
  causes::Observations observations;
  causes::Diagnosis diagnosis;
  live::MemberSurvey survey;
  // Absent if there is no member/ or it cannot be read, and if Options::findings was given.
  std::optional<etcd::Findings> findings;
  std::optional<Error> error;  // why it could not be read
};

// This cannot fail: what cannot be read is part of the diagnosis.
Observed Observe(const datadir::Target& target, const Options& options = {});

// For a data directory that datadir::OpenDirectory has failed to open with `error`. Returns that
// error unless the directory is unreadable, or is missing although the node's etcd needs it.
Result<Observed> ObserveUnopened(const std::string& directory, const Error& error,
                                 const Options& options = {});

// Opens the directory, and calls one of the two above.
Result<Observed> ObserveDirectory(const std::string& directory, const std::string& journal,
                                  const std::string& wal_directory, const Options& options = {});

// Returns the data directory that this node's etcd is configured to use, on a node that has no
// data. It is empty if the node has data, or no etcd.
std::string FindMissingDirectory();
// Returns the data directories of all etcds of this machine: also of crash-looping pods, and those
// that are empty although something starts an etcd on them.
std::vector<std::string> FindAllDirectories();
// Observes that directory, if there is one.
std::optional<Observed> ObserveMissingDirectory();

// For recording test cases (tests/decisions): `listener` receives the observations from which each
// later diagnosis is made. Call it before any thread starts.
using Listener = void (*)(const causes::Observations&);
void SetListener(Listener listener);

}  // namespace rescue::observe
