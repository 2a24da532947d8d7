// The answer to a command, for somebody who is tired: can this survivor lead, what is lost, what to
// type next. A few lines without IDs, offsets and names of log files, the same ones on the command
// line, in the wizard, in reports and on a job's console; report.h has all of it.
#pragma once

#include "rescue/repair/report/lines.h"
#include "rescue/repair/report/outcome.h"

namespace rescue::report {

// What to type to go on with the same data; what is empty is not shown.
struct NextCommands {
  std::string plan;  // "etcd-rescue plan --data-dir /var/lib/etcd"
  std::string apply;
  std::string undo;
  std::string report;
  std::string way;          // "etcd-rescue next /var/lib/etcd"
  std::string repair = {};  // `plan` for the member's own data, without the options of a backup
};

// Of a run that succeeded, or came as far as a plan.
std::vector<AnswerLine> Answer(Command command, const Outcome& outcome,
                               const NextCommands& next = {});

// What has to be typed before a plan is written: the survivor's name, which cannot be right by
// accident. The plan's first 4 characters, or the 12 that are shown, are right as well: scripts type
// them, and a name may have what no keyboard has.
std::vector<std::string> ConfirmingWords(const etcd::Plan& plan);

// Then an etcd may run until it is written, and whoever starts next can go on from each step of it.
bool CanTakeOver(const etcd::Plan& plan);

// What an undo would take back; null when there is nothing.
const edit::JournalInfo* NewestToUndo(const std::vector<edit::JournalInfo>& journals);

// After an inspection: whether undo would find something to take back.
Status CheckUndo(const Outcome& outcome);

// The disk is full, and only the consent to delete files is missing.
bool OffersDeletion(const Outcome& outcome);

// Returns "next", or "override" for a command with these options if one of them accepts a loss or a
// risk. Scripts run the command behind `next`.
const char* NextLabel(const etcd::PlanOptions& options);

// What the plan has beside the options that were given, to be added to the command for it: "
// --flags".
std::string AddedFlags(const Outcome& outcome);

}  // namespace rescue::report
