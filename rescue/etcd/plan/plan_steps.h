// What the strategies share.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/bolt/transaction.h"
#include "rescue/etcd/plan/plan.h"

namespace rescue::etcd {

// kDataDamaged: this strategy cannot work here.
std::unexpected<Error> Unsuitable(Strategy strategy, std::string_view code,
                                  std::string_view message, const Prose& hint);

// Fails with the code unless it was accepted by name (kAcceptable).
Status NeedAccepted(const PlanOptions& options, std::string_view code, std::string_view message);
// Data of a version that is not known here is not edited by the rules of another one.
Status NeedKnownVersion(const Findings& findings, const PlanOptions& options);

// A usable backend, or why it is none.
Status NeedBackend(const Findings& findings, Strategy strategy);
// A last record that etcd itself would refuse needs the operator's word.
Status NeedUsableTail(const Findings& findings, const PlanOptions& options);

// Sets a key of a bucket; without a value it goes.
void SetKey(bolt::TransactionRequest& request, std::string_view bucket, ByteView key,
            std::optional<ByteView> value);

// Adds what the database lacks to the plan's loss, and drops an invalid freelist.
void AddDatabaseState(const Findings& findings, Plan& plan, bolt::TransactionRequest& request);
// Raises the backend's newest revision: by what was asked for, or where it is needed
// (PlanOptions::bump_revision). Also decides whether the term is bumped. The plan's losses and
// removed members are known by now. Error: kUsage "bad-bump".
Status AddRaise(const FileView& data, const Findings& findings, const PlanOptions& options,
                Plan& plan, bolt::TransactionRequest& request);
// Clears alarms where that was asked for, and sets those again that etcd 3.4 needs for its next start.
// With `replay_needs_alarms`, they stay in the database, and WAL entries clear them.
void AddAlarmChanges(const Findings& findings, const PlanOptions& options, bool replay_needs_alarms,
                     Plan& plan, bolt::TransactionRequest& request);
// Buckets members and members_removed hold exactly these.
void AddMembership(const std::vector<raftlog::Member>& members,
                   const std::vector<std::uint64_t>& removed, bolt::TransactionRequest& request);

// The edits of the request, empty when it asks for nothing; notes pages and revision in the plan.
Result<bolt::CommitPlan> PlanBackend(const FileView& data, const Findings& findings,
                                     const bolt::TransactionRequest& request, Plan& plan);

// A .snap whose membership is `store`, at entry `index`.
struct NewSnapshot {
  raftlog::SnapshotMetadata metadata;
  raftlog::StoreMembership store;

  std::string path() const {
    return JoinPath(kSnapDirectory, raftlog::FormatSnapName({metadata.term, metadata.index}));
  }
  Bytes Encode() const { return raftlog::EncodeSnapFile(metadata, store); }
};
// The log record that vouches for it; with the configuration since 3.5.
raftlog::SnapshotMark MarkFor(const NewSnapshot& snapshot, const Findings& findings);

// Owner, mode and labels for a new file: those of the first one of its kind in the directory that
// exists; without any, the owner and labels of `neighbour` and the mode that etcd gives such files.
Result<Attributes> AttributesLike(const FileView& data, std::string_view directory,
                                  const std::vector<std::string>& same_kind,
                                  std::string_view neighbour, std::uint32_t etcd_mode);
// `wanted`, or with a number behind it: free in all of the directories. Error: "too-many-restores".
Result<std::string> FreeName(const FileView& data,
                             std::initializer_list<std::string_view> directories,
                             std::string_view wanted);
// Error: kRefused "name-taken".
Status NeedFree(const FileView& data, std::string_view path);

// Up to which entry the log counts; notes what is dropped.
std::uint64_t ChooseEnd(const Findings& findings, CommitLimit limit, Loss& loss,
                        std::vector<LossCause>& causes);

// The risk does not depend on the strategy, or on what it loses.
Risk AssessRisk(const Findings& findings);
// For a member that already is what the plan would make of it.
void MarkUnchanged(Plan& plan);
// The cluster and this node have the target version of a downgrade, and only the leader has not ended
// it yet. A newer etcd would upgrade the cluster again if the downgrade were ended.
// The leader checks the members' versions every 5 s, and permanently refuses a member that was added
// before that ("incompatible with current running cluster"; tried with 3.5.30).
bool DowngradeIsOver(const Findings& findings);
// Alarms, a downgrade, an older state of the backend: what stays true whatever the strategy.
void ExplainState(const Findings& findings, const PlanOptions& options, Plan& plan);

}  // namespace rescue::etcd
