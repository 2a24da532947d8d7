// Which log entries after the backend's consistent index a new log can carry, and what they become
// there: normal entries stay as they are. Configuration changes, and what former members published
// about themselves, become entries without content: in a cluster that does not know these members,
// etcd panics on the latter (membership/cluster.go, UpdateAttributes).
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/inspect/tail_revisions.h"
#include "rescue/etcd/plan/plan.h"

namespace rescue::etcd {

struct CarryOptions {
  CommitLimit commit = CommitLimit::kLogEnd;
  std::uint64_t shift = 0;  // added to every index
  // Of the entry that the new log begins after: carried ones have at least this. They can have less
  // where a restore by etcd 3.4 left a former cluster's term in the backend.
  std::uint64_t first_term = 0;
  bool without_alarms = false;              // requests that set an alarm lose their content
  bool without_v2 = false;                  // and so do requests of the v2 API
  std::map<std::uint64_t, Bytes> replaced;  // WalChange::replaced_entries
  Renumbering renumbering;                  // of revisions that the requests name
  // The member ID that stays, when it stays: what it published about itself is kept.
  std::optional<std::uint64_t> self;
};

// Empty when the log can be carried from the backend on.
std::string WhyNotCarried(const Findings& findings);

struct CarriedTail {
  std::uint64_t through =
      0;  // last index of the old log that is carried, or that the backend holds
  std::uint64_t entries = 0;
  std::uint64_t bytes = 0;
  std::uint64_t emptied = 0;  // of the entries, those whose content is taken out
  Loss loss;
  std::vector<LossCause> causes = {};
};
// Without a usable log nothing is carried, and the loss says so.
CarriedTail FindTail(const Findings& findings, const CarryOptions& options);

// Gives these entries one after the other, as they stand in the new log. Holds on to all that it is
// given.
class TailReader {
 public:
  TailReader(const FileView& data, const Findings& findings, CarryOptions options,
             std::uint64_t through);
  // Nothing after the last one.
  Result<std::optional<raftlog::Entry>> Next();

 private:
  const Findings& findings_;
  CarryOptions options_;
  std::uint64_t through_;
  raftlog::EntryReader reader_;
  std::size_t next_ = 0;  // in the log's entries
};

}  // namespace rescue::etcd
