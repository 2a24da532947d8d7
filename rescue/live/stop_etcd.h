// Rescuing under an etcd that still runs. A survivor without its majority usually does, waits for
// members that are gone, and is started again by kubelet, systemd or Talos whenever it ends. What
// is started then waits for the lock on the backend before it opens its log (etcd 3.4 to 3.7):
// whoever has that lock in between can write to both.
#pragma once

#include "rescue/datadir/data_dir.h"

namespace rescue::live {

// The ports at which members talk to each other.
struct PeerPorts {
  std::set<unsigned> own;
  std::set<unsigned> others;
  std::set<std::string> own_paths;  // of unix:// peer URLs
};

// An etcd that runs, and waits for members that are gone.
struct StuckEtcd {
  pid_t number = 0;
  UniqueFd process;  // pidfd_open(2)
  std::string name;  // "process 812 (etcd)"
  PeerPorts ports;
  // The only member leads, and must not be ended.
  bool alone() const { return ports.others.empty(); }
};

// The one that has the data open; without one a number of 0.
StuckEtcd HolderOf(const datadir::Target& target);

// An etcd that was started on the data directory, and has no lock yet, counts as running: error
// kRefused "in-use". For those who have the lock.
Status RefuseStarted(const datadir::Target& target);

// Returns how long the process has been running, or nullopt if it is gone.
std::optional<std::chrono::milliseconds> AgeOf(pid_t process);

// Returns the quota of the node's etcd in bytes, also if etcd runs inside K3s.
std::uint64_t QuotaOf(const datadir::Target& target);

// Returns whether the process is this node's etcd program, and not another holder of the lock.
bool IsEtcd(const datadir::Target& target, const StuckEtcd& process);

// Waits for the etcd to exit, as one in a crash loop does soon after each start. Returns false once
// it has been running for ten seconds, and at once for any other program.
bool WaitForCrash(const datadir::Target& target, const StuckEtcd& etcd);

// Returns the etcd that has the lock, or else one that was started on the data directory. Its
// number is 0 if there is none.
StuckEtcd FindEtcd(const datadir::Target& target);

// Kills every etcd that was started on the data directory and has not locked the database yet. It
// has written nothing, but may have opened files that were replaced since.
void KillWaitingEtcd(const datadir::DataPlaces& places);

// Who keeps the data directory busy; nothing when it has ended meanwhile. After two seconds, in
// which it would have found the others, it must not be connected to any: with one of them it may
// have a leader. Whoever only looks need not know that. Errors: kRefused "in-use"; those of reading.
Result<std::optional<StuckEtcd>> FindStuckEtcd(const datadir::Target& target,
                                               bool only_looks = false);

// What an etcd writes while it is read resembles damage. Calls `look` until it finds nothing of
// that kind (and gives true), or nothing was written meanwhile. False: the etcd writes too much for
// that.
bool LookBeside(const datadir::Target& target, const StuckEtcd& etcd,
                const std::function<bool()>& look);
// The error for that.
std::unexpected<Error> WritesTooMuch(const datadir::Target& target, const StuckEtcd& etcd);

// Ends it, as a power cut would, and takes all locks before its successor does. Errors: kRefused
// "in-use", also when it has found another member meanwhile.
Result<datadir::DataLock> TakeOver(const datadir::Target& target, const StuckEtcd& etcd);

// The newest term in the log; the largest number when it cannot be read.
std::uint64_t NewestTerm(const datadir::Target& target);
// Waits until an etcd has been started on this data and leads: its log has an entry of a later term
// than `term`, which only a leader writes. (That the entry is committed may stay in etcd's memory
// until somebody writes again.) False when that takes longer than a minute, or a signal came.
bool WaitUntilItLeads(const datadir::Target& target, std::uint64_t term);

}  // namespace rescue::live
