// Observes a member and its node, and returns the diagnosis that every command shows.
#pragma once

#include "rescue/advice/causes/diagnosis.h"
#include "rescue/repair/datadir/data_dir.h"
#include "rescue/repair/observe/live_source.h"

namespace rescue::observe {

struct Options {
  bool probe = true;           // connect to the members, including the local one
  bool check_database = true;  // read every page, and compare the members' hashes
  // Observe only what causes::MayApply needs, and make no diagnosis.
  bool is_for_apply = false;
  bool is_for_restore = false;         // with `is_for_apply`: from a backup
  bool is_for_rejoin = false;          // likewise, for causes::CheckNewMemberCanStart
  bool reads_keys = false;             // also where the diagnosis does not need them
  std::string name = {};               // of this member, for data without a WAL
  datadir::ClusterAccess access = {};  // for live::ObserveDirectory
  // If it is set, the data is read on a thread of its own, which calls this first.
  std::function<void()> before_reading = {};

  // What the caller already knows, and what is therefore not read again.
  const etcd::Findings* findings = nullptr;
  const etcd::Advice* advice = nullptr;
};

struct Observed {
  causes::Observations observations;
  causes::Diagnosis diagnosis;
  // Absent if there is no member/ or it cannot be read, and if Options::findings was given.
  std::optional<etcd::Findings> findings;
  std::optional<Error> error;  // why it could not be read
};

// This cannot fail: what cannot be read is part of the diagnosis.
Observed Observe(const datadir::Target& target, const Options& options, LiveSource& live);

// For a target without `data`, because opening its directory has failed with `error`.
Observed ObserveUnreadable(const datadir::Target& target, const Error& error,
                           const Options& options, LiveSource& live);

// For recording test cases (tests/checks/decisions): `listener` receives the observations from which each
// later diagnosis is made. Call it before any thread starts.
using Listener = void (*)(const causes::Observations&);
void SetListener(Listener listener);

}  // namespace rescue::observe
