// Chooses the cure of a cause. `apply` and `rejoin` are named here and nowhere else, and only if
// their preconditions allow them. Private to this library.
#pragma once

#include "rescue/advice/causes/situation.h"

namespace rescue::causes {

// For data that etcd cannot use as it is: WithRejoin if a cluster works, and otherwise WithRecovery.
Cause WithRepair(const Situation& s, Cause cause);
// For a member that has to join the cluster Situation::home.
Cause WithRejoin(const Situation& s, Cause cause);
// For a cluster without a leader: apply, unless another member may be running or have better data.
Cause WithRecovery(const Situation& s, Cause cause);
// Sends the operator to every machine that is up, so that `compare` can choose the best copy.
Cause WithComparison(const Situation& s, Cause cause);

// Adds a line with the loss of keeping this member and of keeping `other`, if that is known.
void AddBalance(const Situation& s, const MemberState& other, Cause& cause);

// Adds `condition` and the steps of WithRejoin to the note, if a rejoin is allowed, or if the others
// could not be asked. rejoin checks its preconditions itself.
void OfferReplacement(const Situation& s, std::string condition, Cause& cause);

// Building blocks of the other cures.

inline Steps Say(Prose sentence, Action action = Action::kOther) {
  return {{.sentence = std::move(sentence), .action = action}};
}
// Commands::target with its options, as it is typed.
std::string TargetArguments(const Commands& commands);

// "etcd-rescue plan /var/lib/etcd". The action must be a command of this program.
Step OwnCommand(const Situation& s, Action action, std::span<const CommandOption> options = {});
// What etcd's own client can do.
enum class Admin { kRemoveMember, kCheckMember, kCheckCluster, kShowHash, kDisarm };
// Returns the verb for etcdctl, or for the client that the node has in its place.
std::string_view VerbOf(Admin task, bool has_etcdctl);
// Returns the command for this member, up to the verb's arguments.
std::string AdminCommand(const Situation& s, Admin task);
// Returns a step that runs etcdctl, after the way to get it on a node that comes without.
Steps WithEtcdctl(const Situation& s, Step step);

// Returns the steps that promote a learner. `etcdctl` must ask a voter.
Steps Promotion(const Situation& s, const raftlog::Member& learner, const std::string& etcdctl);

// Returns the name under which a member's report is saved, and adds it to `taken`.
std::string ReportFileOf(std::string name, std::vector<std::string>& taken);
// The same for a copy of its database.
std::string SnapshotFileOf(std::string name);
// Names the objects of LossVerdict::maybe_deleted for a member that is about to be started,
// which may replace its data. `target` names that data for this program.
Steps NoteBeforeStart(const etcd::OwnPart& part, const std::string& name, const std::string& target,
                      const StepPlace& place = {});
// "in /etc/default/etcd": where those of Configuration::places are changed that end with `suffix`.
std::string InConfiguration(const Situation& s, std::string_view suffix);
// For a problem that is best seen from another member's node.
Steps DiagnoseOn(const raftlog::Member& member);
Steps DiagnoseAt(const StepPlace& place);
// For an etcd that is stopped from outside.
Step ReadSupervisorLog(const Situation& s);
Step ReadKernelLogStep();
// Returns the running members that this one would join if it were started, unless they are known
// to have its history.
Members FindUnprovenPartners(const Situation& s);
// The note for a cause that only etcd's log shows, and which may therefore be over.
Steps IfAlreadyCorrected(const Situation& s);
// Returns the step that saves a member's report for `compare`, and adds the file's name to `files`.
Step SaveReportOn(const raftlog::Member& member, std::vector<std::string>& files);
// "are cp-1 and cp-2 switched off, or lost for good?"; empty if none of them can have data.
std::string AskWhetherOff(const Members& members);
// The members whose machines are known to be up, apart from stopped learners.
Members OnRunningMachines(const Situation& s);
// Returns the steps that stop etcd, and confirm that it has stopped.
Steps ConfirmedStop(const Situation& s);
// Returns the steps that recover this member or, if its data is unusable, restore a backup.
Steps ApplySteps(const Situation& s);
Steps RenewCertificates(const Situation& s);
// Returns the steps that replace this member, with the address of `cluster` if it is not null.
Steps RejoinSteps(Steps rejoin, const raftlog::Member* cluster);

}  // namespace rescue::causes
