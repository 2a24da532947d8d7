// Puts a plan's facts into words, for the command line, the wizard, jobs and reports. No other file
// says what a plan keeps or loses, so one line cannot contradict another.
#pragma once

#include "rescue/etcd/plan/plan.h"
#include "rescue/etcd/plan/ways_out.h"

namespace rescue::etcd {

// The lines of the main screen, in this order. Each list may be empty.
struct PlanText {
  std::vector<Prose> kept;
  std::vector<Prose> lost;
  std::vector<Prose> left_behind;
  std::vector<Prose> may_return;
  std::vector<Prose> at_risk;
  bool has_no_risk = false;  // and `at_risk` says so

  std::vector<Prose> lost_details;  // for -v, if `lost` is a summary
};
PlanText DescribeFacts(const PlanFacts& facts, std::string_view place = "on this disk");

// The lists `kept` and `lost` of the full report and of JSON. The latter includes what may return
// and what is at risk.
std::vector<Prose> ListKept(const Plan& plan);
std::vector<Prose> ListLost(const PlanFacts& facts);

// Adds the warnings about corrupt and unverified values, and about the source of a merge.
void WarnOfDoubts(Plan& plan);
// The warning of a lossy repair that has used no other source.
Prose BackupMayHelp();

// "nothing that reached this disk", "up to 12 writes to 7 keys", "at least 3 writes to 2 or more
// keys".
std::string Describe(const Loss& loss);
// The same, but it tells keys that may return from a loss.
std::string SummarizeLoss(const PlanFacts& facts);
// What follows "loses" for one of several ways.
std::string SummarizeLoss(const WayOut& way);

}  // namespace rescue::etcd
