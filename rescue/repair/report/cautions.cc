#include "rescue/repair/report/cautions.h"

#include "rescue/advice/node/node_commands.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/repair/report/answer.h"
#include "rescue/repair/report/compaction_text.h"
#include "rescue/repair/report/next_steps.h"
#include "rescue/repair/report/steps_text.h"

namespace rescue::report {
namespace {

using Lines = std::vector<AnswerLine>;

// On some kinds of node, a controller would undo the rescue.
void SayWhoUndoesIt(const Outcome& outcome, Lines& lines) {
  node::Node host = outcome.host;
  if (host.kind->procedures.undone_by.empty()) return;
  // An emptied volume has no member list.
  node::TakePeerUrls(host, outcome.plan->cluster.survivor.peer_urls);
  lines.push_back({"caution", std::string(host.kind->procedures.undone_by)});
  const node::NodeCommand hold_back = procedures::HoldBack(host, outcome.plan->cluster.removed);
  if (hold_back.empty()) return;
  lines.push_back({"first", hold_back.shell, true});
  for (const StepLine& line : Render(hold_back.lookups)) lines.push_back(StepAnswer("", line.text));
}

// Says what apply does with the etcd that is running.
void SayRunning(const Outcome& outcome, Lines& lines) {
  if (outcome.running.empty()) return;
  const auto say = [&](std::string_view text) {
    lines.push_back({"running", fmt::format("{}: {}", outcome.running, text)});
  };
  const node::Layout* const layout = outcome.layout();
  if (layout != nullptr && layout->host.moved_manifest.is_known()) {
    return say(
        fmt::format("etcd's manifest was moved to {}, but kubelet has not stopped etcd; apply "
                    "kills etcd with SIGKILL",
                    Printable(layout->host.moved_manifest.value, 200)));
  }
  const node::NodeCommand stop = node::StopCommand(outcome.host);
  if (!CanTakeOver(*outcome.plan)) {
    say("stop it first, because it would not notice the new WAL");
    if (!stop.empty()) lines.push_back({"", stop.shell, true});
  } else if (!outcome.host.save_first.empty()) {
    say("apply kills it, which may delete the data, so copy that first:");
    lines.push_back({"", outcome.host.save_first, true});
    return;
  } else if (outcome.supervision.restarts.is_no()) {
    return say("apply kills etcd with SIGKILL; nothing restarts etcd, so start it afterwards");
  } else {
    say(outcome.supervision.restarts.is_yes()
            ? "apply kills it with SIGKILL, and it restarts"
            : "apply kills it with SIGKILL; whether anything restarts it is unknown");
    lines.push_back(StepAnswer("", Offer("to keep undo possible, stop it first{}{}",
                                         stop.empty() ? "" : ": ", AsCommand(stop.shell))));
  }
  for (const StepLine& line : Render(stop.lookups)) lines.push_back(StepAnswer("", line.text));
}

// More than half of the former members serve without this one, as long as it does not tell them
// that they were removed.
void SayOthers(const Outcome& outcome, Lines& lines) {
  if (outcome.ended_at == 0 || outcome.plan->cluster.removed.size() < 2) return;
  const std::vector<raftlog::Member>& removed = outcome.plan->cluster.removed;
  const std::string when =
      outcome.leads == true ? fmt::format("between {} and {}", FormatTime(outcome.ended_at, "%T"),
                                          FormatTime(outcome.started_at, "%T UTC"))
                            : FormatTime(outcome.ended_at, "since %T UTC");
  const std::string consequence = Plural(
      removed.size(), "was running then, the writes that it acknowledged are only on its disk",
      "were running then, the writes that they acknowledged are only on their disks");
  Row(lines, "note", "etcd was down on this node {}: if {} {}", when, causes::NamesOf(removed),
      consequence);
}

}  // namespace

void SayQuota(const Outcome& outcome, Lines& lines) {
  if (const auto& compaction = outcome.plan->database.compaction) {
    lines.push_back({"database", DescribeCompaction(*compaction)});
    // After an apply, this is one of the numbered steps.
    if (!outcome.applied) SayNote("WARNING", QuotaStep(outcome), lines);
  }
  if (!IsFull(outcome)) return;
  lines.push_back(
      {"WARNING", outcome.plan->database.refuses_writes
                      ? "etcd will refuse every write until space is freed (alarm NOSPACE)"
                      : "the database is full: etcd will refuse writes until space is freed"});
}

Lines CautionsOfPlan(const Outcome& outcome) {
  // The question covers members that were asked and did not respond.
  const causes::ApplyPermit& members = outcome.members;
  const bool is_urgent = members.is_member_running || !members.were_all_asked;
  Lines lines;
  std::vector<Prose> warnings;
  std::vector<Prose> notes;
  for (const etcd::Warning& warning : outcome.plan->warnings) {
    using enum etcd::Warning::Subject;
    if (warning.subject == kOtherMembers) {
      if (is_urgent) lines.push_back({"warning", warning});
    } else if (warning.subject != kLeftBehind) {
      (warning.subject == kNote ? notes : warnings).push_back(warning);
    }
  }
  SayQuota(outcome, lines);
  SayNote("WARNING", outcome.full_disk, lines);
  List(lines, "warning", warnings);
  List(lines, "note", notes);
  if (!members.caution.empty()) lines.push_back({"caution", members.caution});
  SayWhoUndoesIt(outcome, lines);
  SayRunning(outcome, lines);
  return lines;
}

Lines CautionsOfResult(const Outcome& outcome) {
  Lines lines;
  // Without the old encryption keys, for example, an API server would start and read no Secret.
  if (outcome.built) List(lines, "warning", outcome.built->notes);
  List(lines, "warning", outcome.lasting_warnings);
  SayOthers(outcome, lines);
  if (outcome.closed && !outcome.closed->used_by.empty()) {
    lines.push_back(
        {"note",
         "everything is written, but do not detach the disk while another program is using it: " +
             outcome.closed->used_by});
  }
  return lines;
}

}  // namespace rescue::report
