// The etcd process of one data directory. LocalEtcd finds it, and is the only code that sends it a
// signal. README.md has the rules.
#pragma once

#include "rescue/common/base/fact.h"
#include "rescue/live/local/peer_sockets.h"
#include "rescue/live/local/process.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::live {

class LocalEtcd {
 public:
  enum class State {
    kAbsent,
    kStarting,       // it was started on this directory, and does not have the lock yet
    kRunning,        // it has the lock on the database
    kCrashLoop,      // an etcd exited while this object waited, and no successor has the lock
    kHidden,         // the database is locked, or may be, by a process that cannot be seen
    kForeignHolder,  // another program has the lock, possibly etcd-rescue itself
  };
  enum class Scope {
    kWaiting,   // every etcd that does not have the lock
    kIsolated,  // the etcd that has the lock, unless it is connected to another member
    kAll,       // both, whatever their connections
  };

  // Does not look yet. `target` must be open and outlive this object. `database` is a path in the
  // data directory. The object remembers that file, and so recognizes an etcd that still has it
  // open after it was replaced. With Scope::kAll, the member's `peer_urls` identify an etcd whose
  // program has another name, even if the data cannot be read.
  explicit LocalEtcd(const datadir::Target& target, std::string_view database = etcd::kBackendPath,
                     std::vector<std::string> peer_urls = {});

  // Finds the state and the process again.
  State Look();
  // Its ID is 0 if no process was found.
  const host::Process& process() const { return process_; }
  // Whether etcd has the lock and may be writing, as far as Look can tell.
  Fact IsRunning() const;
  // Whether the database is locked, although Look has seen no holder.
  bool IsHolderHidden() const;

  // Waits for the process to exit, as an etcd in a crash loop does soon after each start. Returns
  // false once it has been running for ten seconds, and at once for any other program.
  bool WaitForCrash();
  // Waits until the process has opened its data and has had time to reach the other members.
  // Returns false if it has exited. Errors: kRefused "in-use" if it does not open the data or is
  // not this member's etcd; "etcd-writes"; those of reading.
  Result<bool> WaitUntilSettled();
  // Whether it is the only member. Known after WaitUntilSettled.
  bool is_alone() const { return ports_ && ports_->others.empty(); }

  // Whether the running etcd has a connection to another member, in which case the cluster may have
  // a quorum. No if no etcd runs. Unknown if the process cannot be seen, its members cannot be
  // read, or it has only just started. `findings` saves a second inspection. Does not wait.
  Fact IsConnectedToMember(const etcd::Findings* findings = nullptr) const;

  // Kills with SIGKILL, and waits for the exit. Only a process that is proven to use this directory
  // gets a signal. Errors: those of a failed signal; kRefused "in-use" if the process does not
  // exit, and with kIsolated if it is connected or is not this member's etcd.
  Status Stop(Scope scope);
  // Error kRefused "in-use" if a visible process keeps the lock, and Scope::kAll would not kill it.
  Status RefuseForeignHolder() const;

  // Error kRefused "in-use" if an etcd was started on the directory, unless it is the next one of a
  // crash loop. For a caller that has the lock.
  Status RefuseStarting() const;

  bool has_crashed() const { return has_crashed_; }

 private:
  enum class Use { kNone, kPossible, kProven };

  pid_t FindHolder() const;
  Use UseBy(const host::Process& process) const;
  std::vector<host::Process> FindStarted(Use at_least) const;
  bool IsEtcdProgram(const host::Process& process) const;
  bool ListensForPeers(const host::Process& process) const;
  bool WaitForExit(std::chrono::milliseconds time);
  Status ReadPorts();
  Status CheckIsolated();
  Status Kill(const host::Process& process) const;

  const datadir::Target& target_;
  std::string database_;
  std::vector<std::string> peer_urls_;
  Result<RealFileSystem::Identity> first_database_;
  State state_ = State::kAbsent;
  host::Process process_;
  std::optional<PeerPorts> ports_;  // of process_
  bool is_settled_ = false;
  bool has_crashed_ = false;
};

// Returns datadir::CheckOldDatabaseUnused. With `may_kill`, the check first kills a waiting etcd.
std::function<Status()> CheckNoEtcdWaits(const datadir::Target& target, bool may_kill);

}  // namespace rescue::live
