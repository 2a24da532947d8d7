// What is attached, what the examination has found, and what the operator has chosen so far. The
// wizard and JSON-RPC take every decision from here. Pure.
#pragma once

#include "rescue/repair/guide/assessment.h"
#include "rescue/repair/guide/wording.h"

namespace rescue::guide {

struct Situation {
  std::vector<disk::FoundDisk> disks;  // all that the scan has found
  std::vector<FoundBackup> backups;    // on the disks without etcd data
  bool has_new_devices = false;        // since the scan
  std::vector<std::string> unmarked;   // the places that the operator has left out
  std::vector<Examined> examined;
  Preference preference;
  Assessment assessment;

  // The disk that is to be rescued, once the examined ones are assessed.
  const Examined& chosen() const { return examined[assessment.chosen]; }
};

// ---- choices ----

// An answer to the question that a verdict leaves open.
struct Alternative {
  std::string label;
  std::string note;  // may be empty
  Preference preference;
};
// Returns them best first: the clusters, the copies to keep, a rescue in place of starting a
// majority or of unlocking another disk, or the emptied disks that can take the backup.
std::vector<Alternative> ListAlternatives(const Situation& situation);

// Whether a restore is proposed although etcd could start from the disks as they are.
bool CanStartAsItIs(const Situation& situation);

// Returns the positions of the disks that could take a backup, the emptied ones first.
std::vector<std::size_t> RestoreTargets(const Situation& situation);

// Returns the refused ways of the chosen disk, and of the disks with writes that it lacks.
std::vector<RefusedWay> ListRefusedWays(const Situation& situation);
// Whether a better way is refused only because the secret was sealed without a PIN.
bool NeedsMasterSecret(const Situation& situation);

// ---- disks ----

// Returns null for a path that the scan has not found.
const disk::FoundDisk* DiskAt(const Situation& situation, const std::string& path);
// Of equal copies the first is chosen, so it should be one that can be repaired.
std::vector<Place> WritableFirst(const Situation& situation, std::vector<Place> places);
// What the operator's platform knows a disk by: its LUN and serial number, or else its UUID.
std::string IdentifyDisk(const disk::FoundDisk& disk);
// Appends the disk's LUN and serial number to `name`, or else its UUID, or else what
// distinguishes it from its copies. A directory has none of these.
std::string WithIdentity(const Situation& situation, const std::string& name, const Place& place);
// The same for its path.
std::string DescribePlace(const Situation& situation, const Place& place);
// Returns the other disks with this disk's UUID. Which of them is the original is not known.
std::vector<const disk::FoundDisk*> CopiesOf(const Situation& situation, const Place& place);
// Returns why the chosen disk cannot be written and what to do about it; empty if it can.
std::vector<Line> ReadOnlyLines(const Situation& situation);
// One line for each disk that may have etcd data and was not compared.
std::vector<std::string> LeftOut(const Situation& situation);
// The disks among those that the operator has not set aside: they are locked, unreadable or new.
std::vector<etcd::Copy> UnreadDisks(const Situation& situation);
// Returns the first of them that another secret may unlock, or null.
const Examined* FindLockedDisk(const Situation& situation);
// One line for each disk that the operator has set aside, or that belongs to another cluster.
std::vector<std::string> SetAside(const Situation& situation);
// What this repair gives up on the other disks, including the unread ones.
etcd::Cost CostBeside(const Situation& situation, const session::Outcome& outcome);

// What the attached disks and backups lose if the data is started as it is.
struct CostOfStart : etcd::Cost {
  // The operator has not agreed to it: by a choice here, by a rescue, or by a restore.
  bool needs_consent = false;
};
// For kStartMajority and kNothingToDo.
CostOfStart WeighStart(const Situation& situation);
// Says in one clause why that start needs consent.
std::string DescribeBetterCopy(const Situation& situation);

// The names that the disks, their nodes, the backups and the plan know, for ShortNames.
std::vector<std::set<std::string>> NamesByCluster(const Situation& situation,
                                                  const std::optional<Proposal>& proposal);

}  // namespace rescue::guide
