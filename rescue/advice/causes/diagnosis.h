// The answer to "why is etcd down?": a pure function from observations to an ordered list of
// causes. Every command that says how etcd is doing shows this one result.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "rescue/advice/causes/member_report.h"
#include "rescue/advice/causes/observations.h"

namespace rescue::causes {

enum class Severity {
  kOutage,    // this member does not serve, or not for long
  kDegraded,  // it serves, but the cluster has lost redundancy or some clients fail
  kWarning,   // everything works today
  kNone,
  kUpgradeRisk,  // etcd is healthy, but a future upgrade would fail
};
std::string_view Name(Severity severity);

enum class Cure { kNone, kApply, kRejoin, kManual };
std::string_view Name(Cure cure);

struct Cause {
  std::string_view code = {};  // of its row in table.h
  Severity severity = Severity::kOutage;
  std::string summary = {};  // a sentence
  std::string evidence = {};
  std::vector<std::string> details = {};  // further lines of evidence
  Cure cure = Cure::kManual;
  Steps note = {};  // what to consider before the steps
  // What only a person can know. If the steps depend on it, their command asks it at its prompt.
  // Otherwise they find the answer, and `if_yes` is the cure in case it is yes.
  std::string question = {};
  Steps if_yes = {};
  Steps steps = {};  // the `next` line
  // It may be over, because nothing that was observed now confirms it.
  bool is_only_logged = false;

  bool is_upgrade_risk() const { return severity == Severity::kUpgradeRisk; }
  bool Does(Action action) const { return compat::Contains(steps, action, &Step::action); }
};

struct Diagnosis {
  // Never empty. The first one is the answer; for a healthy member, only upgrade risks follow it.
  std::vector<Cause> causes;
  std::string member;   // its name
  std::string cluster;  // the state of the other members, in one line
  std::string data;     // this member's position, and what a repair would lose; may be empty
  std::string launch;   // how this program is run for the first cause's steps, without a shell
  std::string warning;  // about the data or --endpoints, whatever the cause is; may be empty
  // Quotes the line with which etcd or its start script has failed, unless the first cause is known
  // by that line. That cause's evidence has it too.
  std::string last_error;
  std::optional<MemberReport> report;  // for `compare`; absent for a copy or a disk
  bool serves = false;                 // it is proven that this member has a leader
  std::vector<std::string> checked;
  std::vector<std::string> unchecked;
  std::string compared;  // with which voters this member's hash was compared; empty without any
  std::string confirmed_values;  // empty unless the database was checked

  const Cause& first() const { return causes.front(); }
  bool has_better_copy() const { return compat::Contains(causes, "better-copy", &Cause::code); }
  bool is_healthy() const { return first().cure == Cure::kNone; }
};

inline constexpr std::string_view kDataInLayer =
    "the data is in the container's own layer, not on a volume: creating the container again "
    "deletes it";

Diagnosis Diagnose(const Observations& observations);

// Returns the first cause of the diagnosis that a new member would have too.
std::optional<Cause> FindObstacleToNewMember(const Observations& observations);

// Quotes the line with which etcd or its start script has failed. Empty if there is none.
std::string DescribeExit(const Log& log);

// For a pod whose etcd was not seen running, and whose data was not found. `candidates` are the
// places on its volumes.
Diagnosis DiagnoseLostPod(const std::string& name_space, const std::string& pod,
                          const std::vector<std::string>& candidates);

nlohmann::json ToJson(const Diagnosis& diagnosis);

// Returns the steps that lead to `compare`. They need no login, because each node reads its own
// files. `name` and `diagnose` are those of this machine's member.
Steps ComparisonSteps(const std::vector<raftlog::Member>& others, const std::string& name,
                      StepCommand diagnose);

}  // namespace rescue::causes
