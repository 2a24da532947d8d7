// Examines the disks or data directories that the operator has marked. Each one is diagnosed, and
// the repair that loses least is planned and rehearsed for it. Nothing is written.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/repair/disks/attached_disks.h"
#include "rescue/repair/disks/member_copy.h"
#include "rescue/repair/guide/find_backups.h"
#include "rescue/repair/session/guided_repair.h"
#include "rescue/repair/session/run.h"

namespace rescue::guide {

// One data directory, or one disk.
struct Place {
  std::string data_directory;  // empty for a disk
  std::string disk;            // path
  std::string luks_uuid;       // empty if it is not encrypted
  std::string Name() const { return data_directory.empty() ? disk : data_directory; }
  bool is_disk() const { return data_directory.empty(); }
  // To be typed when the wizard has ended.
  std::string CommandFor(std::string_view verb) const {
    return fmt::format("etcd-rescue {} {}{}", verb, is_disk() ? "--disk " : "", ShellWord(Name()));
  }
};

// A rehearsed plan, and the request that applies exactly this plan.
struct Proposal {
  session::Outcome outcome;
  session::ChangeRequest change;
  std::optional<Place> base = {};     // the other member, if that is the source
  session::ChangeRequest asked = {};  // before the plan has filled in the defaults
};
// `outcome` must have a plan, which was made for `asked`.
Proposal MakeProposal(const session::ChangeRequest& asked, session::Outcome outcome,
                      std::optional<Place> base = {});

struct RefusedWay {
  session::Source source;
  Error reason;

  bool needs_master_secret() const { return reason.code == session::kOwnDataOnly; }
};

struct Examined : session::MemberCopy {
  Place place;
  session::Outcome look;             // with the diagnosis and the advice
  Status status;                     // an error says why its own data gives no proposal
  std::optional<Proposal> proposal;  // also for an emptied disk, if one backup is the obvious one
  std::vector<etcd::WayOut> ways;    // best first; empty without another source
  std::vector<RefusedWay> refused;
  std::string configured_name;        // of the member that an emptied disk has held, if it is known
  session::MemberList known_to_node;  // also if the disk has no data
  std::vector<FoundBackup> backups;   // on the disk itself and on the others, best first
  bool has_latest_backup = true;      // Otherwise their contents do not show which one that is.

  // The unread disks, by path, that cannot have writes which this one lacks.
  std::map<std::string, session::Ignored> ignored;

  bool has_never_joined() const {
    return is_locked() && look.disk && look.disk->found.has_never_joined;
  }
  bool is_locked() const { return !status && status.error().kind == ErrorKind::kCannotUnlock; }
  bool is_empty() const { return !status && session::MeansNoData(status.error()); }
  // Its repair is refused, because another directory on its node has better data.
  bool has_better_copy() const { return !status && status.error().code == "better-copy"; }
  // Corruption may also be in sectors that no key needs, on which etcd would still fail.
  bool is_intact() const {
    return data.damage.empty() && (!look.disk || look.disk->preparation.corrupt.empty());
  }
  // It can be repaired once the operator has said which member it is.
  bool needs_name() const;
  bool has_data() const { return data.usable(); }
  // What an undo would roll back; null if there is nothing, or etcd runs on the data.
  const edit::JournalInfo* last_rescue() const;
  // A rescue was cut short while it was writing, and has to be undone before anything else.
  bool is_interrupted() const;
  bool IsStranger(const FoundBackup& backup) const {
    return session::AreStrangers(known_to_node, backup.members);
  }
  // Its own data lacks writes of a backup, and no restore explains that.
  bool has_better_backup() const;
  bool restores_better_backup() const {
    return proposal && proposal->outcome.backup && has_better_backup();
  }
  // Returns null if that way was not ranked.
  const etcd::WayOut* FindWay(const session::Source& source) const;
};

struct BackupList {
  std::vector<FoundBackup> backups;  // best first
  std::string doubt;                 // why the first one is not the default; empty if it is
};
BackupList ListBackups(const Examined& examined, const std::vector<FoundBackup>& attached);
// Returns a line for each loss that a repair from this source causes in the backups. It leaves out
// a loss that the caller states already for one of `other_disks`.
std::vector<std::string> LossesInBackups(const Examined& examined, const session::Source& source,
                                         const std::vector<etcd::Copy>& other_disks = {});
session::ChangeRequest ChangeToRestore(const Examined& examined, session::Source source);

// Returns a request that names the place and can unlock it.
using RequestFor = std::function<session::Request(const Place&)>;

// Runs the request while `base` is open, which is its source.
Status RunOnBase(session::Request request, session::Request base, session::Observer& observer,
                 session::Outcome& outcome);

// A place that cannot be opened has the reason in its status. Disks that lead to the same volume
// are returned once.
std::vector<Examined> Examine(const std::vector<Place>& places, const RequestFor& request_for,
                              session::Observer& observer,
                              const std::vector<FoundBackup>& backups = {});

// Returns null if a disk was unlocked.
const Error* WhyAllAreLocked(const std::vector<Examined>& all);

// The rescue image has no shell in which an error's own hint could be followed.
void UseImageHints(Status& status, session::Outcome* outcome);
void UseImageHints(std::vector<Examined>& all);

}  // namespace rescue::guide
