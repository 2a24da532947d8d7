// A job: what an unattended run is to do, as a JSON document.
//
//   {"version": 1, "strategy": "restore",
//    "consent": {"luks-uuid": "..."},       the one disk that may be changed
//    "secret": {"from": "tpm"}}
//
// Fields are those of session::AllOptions() and of the table in job.cc; JobSchema() describes them all,
// for people and programs (etcd-rescue run --schema). Unknown fields are errors, so that a misspelt
// one is never silently ignored, and so are fields that are there twice. A job holds no secret:
// that comes as its own credential. Instead of a rescue, a job may seal the secret to the machine's
// TPM; then it names no disk.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "rescue/common/base/rescue_image.h"
#include "rescue/repair/session/options.h"

namespace rescue::unattended {

// In bytes. No job is near it; what is larger is something else.
inline constexpr std::uint64_t kLargestJob = kMiB;

// What is sealed, and where the blob is kept.
struct SealJob {
  enum class To { kConsole, kNv, kEsp };
  To to = To::kConsole;
  std::string disk_key;     // LUKS UUID, lower case; empty: the master secret itself
  bool any_system = false;  // also without Secure Boot and a PIN
  bool pin = false;         // ask for one
  bool replace = false;     // what is there already

  bool operator==(const SealJob&) const = default;
};
std::string_view Name(SealJob::To to);  // "console", "nv", "esp"

using host::AtEnd;

// Where the report goes, besides the volume.
struct ReportOptions {
  bool console = true;  // all of it; the stages and the result are shown in any case
  std::string disk;     // besides, on this disk: a selector as --disk takes it; empty: on none
  std::string path = "etcd-rescue-report";  // there; PATH.txt and PATH.json

  bool operator==(const ReportOptions&) const = default;
};

struct Job {
  session::Request request;      // of a state disk; its secret is what the job says, until an
                                 // interface says how to get at it
  bool undo_unfinished = false;  // take back what an interrupted rescue has written, and go on
  std::optional<SealJob> seal;   // seal the secret; nothing is rescued
  ReportOptions report;
  std::optional<AtEnd> at_end;      // nothing: what the interface does by itself
  std::optional<AtEnd> at_failure;  // the same
  std::vector<std::string> notes;   // about fields that change nothing any more
};

// JSON, or the same as YAML. Errors: kUsage "bad-job"; the message names the line, and the field with the objects that it is
// in: "line 4 of the job: report.disk.label: must be a string".
Result<Job> ParseJob(std::string_view text);
// Of a document that is no job: what it says the machine is to do then, as far as that can be read.
AtEnd AtFailureOf(std::string_view text);
// The same for a document that was parsed already. kLook: it only looks, so that it needs no
// consent.
enum class JobUse { kChange, kLook };
// `said`: what else is asked for.
Result<Job> ReadJob(const nlohmann::json& document, JobUse use, session::Request said = {});
// The same request as a document. Where its secret comes from is not in it.
nlohmann::json WriteJob(session::Request request);
nlohmann::json JobSchema();

}  // namespace rescue::unattended
