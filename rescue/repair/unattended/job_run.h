// A job carried out from its first check to its report, the same for every interface.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/repair/report/lines.h"
#include "rescue/repair/session/run.h"
#include "rescue/repair/unattended/job.h"

namespace rescue::unattended {

using session::Command;
using session::Observer;
using session::Outcome;
using session::Request;

// What an interface lends to a job.
struct JobHooks {
  // Seals the secret that `read` gives; gives one line, and the blob as lines when it goes to the
  // console.
  struct Sealed {
    std::string text;
    std::vector<std::string> blob_lines;
  };
  std::function<Result<Sealed>(const SealJob&, const std::function<Result<secret::Secret>()>& read)>
      seal;
  // The pipeline; tests put another in its place.
  std::function<Status(const Request&, Observer&, Outcome&)> run = session::Run;
  std::string no_secret_hint = {};  // if it is set, it replaces the hint of the error "no-secret"
  bool is_in_image = false;         // where no hint may ask for a shell
};

// What a job ends with.
struct JobEnd {
  Status status;
  Outcome outcome;
  std::string text;                     // one line: what was done; the error's when it failed
  std::vector<std::string> blob_lines;  // of a job that seals to the console
  std::vector<std::string> warnings;    // what went wrong beside the job itself

  bool refuses_writes = false;  // the job succeeded and etcd will start, but will refuse writes
  bool began_writing = false;   // the disk was opened for writing

  int exit_code() const { return status ? 0 : static_cast<int>(status.error().kind); }
};

// The report for people. That of a failed job never says that the disk is safe to boot.
report::TextLines ReportLines(const JobEnd& end);
// Its two parts, for a console, where the summary (safe to boot, next steps) has to come last.
report::TextLines DetailLines(const JobEnd& end);
report::TextLines SummaryLines(const JobEnd& end);

// Renders each option as the job's field, if there is one for it.
std::string ForJob(const Prose& hint);

// The disk for the report is looked for before anything else, so that a misspelt one costs nothing.
// Errors of that: kUsage "bad-report-disk".
JobEnd RunJob(const Job& job, const JobHooks& hooks, Observer& observer);

// What an appliance does after this job, when `standard` is what it does by itself after success.
AtEnd ActionAfter(const Job& job, bool ok, AtEnd standard);

}  // namespace rescue::unattended
