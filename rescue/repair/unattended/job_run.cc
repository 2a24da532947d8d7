#include "rescue/repair/unattended/job_run.h"

#include "rescue/common/base/json.h"
#include "rescue/repair/backups/known_members.h"
#include "rescue/repair/disks/auxiliary_disk.h"
#include "rescue/repair/report/answer.h"
#include "rescue/repair/report/image_hints.h"
#include "rescue/repair/report/lines.h"
#include "rescue/repair/report/next_steps.h"
#include "rescue/repair/report/report.h"

namespace rescue::unattended {
namespace {

using nlohmann::json;

Result<disk::FoundDisk> FindReportDisk(const ReportOptions& wanted) {
  const auto wrong = [&](const std::string& reason) {
    return Fail(
        ErrorKind::kUsage, "bad-report-disk",
        fmt::format("cannot save the report on {}: {}", Printable(wanted.disk, 80), reason),
        "attach a vfat or ext4 disk for the report, or remove report.disk from the job file");
  };
  auto found = disk::ExamineDisk(wanted.disk);
  if (!found) return wrong(found.error().message);
  if (!session::CanHoldFiles(*found))
    return wrong("the disk has no vfat or ext4 file system, or it is etcd's disk");
  if (session::IsBootDisk(*found)) return wrong("this system was booted from that disk");
  if (found->read_only) return wrong("the disk is read-only");
  return found;
}

void KeepReport(const disk::FoundDisk& disk, const std::string& path, JobEnd& end) {
  std::string text = report::Joined(ReportLines(end));
  if (!end.status) text += report::Joined(report::ToText(end.status.error()));
  text += fmt::format("RESULT exit={} {}\n", end.exit_code(), end.text);
  const Status saved = session::SaveReportOn(
      disk, path, text, JsonText(ToJson(Command::kApply, end.outcome, end.status)) + "\n");
  if (!saved) end.warnings.push_back("the report could not be saved: " + saved.error().message);
}

// Returns why etcd will refuse writes after this rescue, and what to do; "" if it will accept them.
std::string WhyWritesAreRefused(const Outcome& outcome) {
  const etcd::Findings* const result = outcome.result();
  const etcd::Backend* const backend =
      result != nullptr && result->backend ? &*result->backend : nullptr;
  const auto& compaction = outcome.plan->database.compaction;
  if (backend != nullptr && !outcome.options.clear_alarms &&
      std::ranges::any_of(backend->alarms, [](const etcd::Alarm& alarm) {
        return alarm.type != etcd::AlarmType::kNoSpace;
      })) {
    return R"(the CORRUPT alarm is set; run the job again with "clear-alarms": true)";
  }
  if (compaction) {
    if (!compaction->exceeds_quota()) return {};
    return fmt::format("the compacted database exceeds {} of {}; raise --quota-backend-bytes",
                       compaction->is_quota_known ? "the quota" : "etcd's default quota",
                       FormatSize(compaction->quota));
  }
  if (!report::IsFull(outcome)) return {};
  return R"(the database has reached its quota (NOSPACE); run the job again with "compact": true)";
}

// Adds to the result of a successful job that an etcd will refuse writes.
void NoteRefusedWrites(const Outcome& outcome, bool is_one_of_several, JobEnd& end) {
  const std::string why = WhyWritesAreRefused(outcome);
  if (why.empty()) return;
  const std::string where = is_one_of_several && outcome.node
                                ? " in " + Printable(outcome.node->layout.data_directory)
                                : "";
  end.refuses_writes = true;
  end.warnings.push_back(fmt::format("etcd{} will start but refuse writes: {}", where, why));
  end.text += "; WARNING: " + end.warnings.back();
}

// Adds to the result of a successful job that the node would not get as far as serving.
void NoteUnsafeBoot(JobEnd& end) {
  const Outcome& outcome = end.outcome;
  if (!outcome.disk) return;
  if (outcome.disk->boot.answer == report::BootSafety::Answer::kNo) {
    end.text +=
        fmt::format("; WARNING: NOT SAFE TO BOOT: {}", fmt::join(outcome.disk->boot.because, "; "));
  }
  for (const Step& step : outcome.full_disk) end.text += "; WARNING: " + step.sentence.text();
}

// One line: what a good run did.
std::string ResultText(const Outcome& outcome) {
  std::string text = fmt::format("{}: the survivor is already the only member",
                                 outcome.prepares_disk() ? "prepared the disk" : "nothing to do");
  if (!outcome.plan->nothing_to_do()) {
    const std::string& name = outcome.plan->cluster.survivor.name;
    text = fmt::format("rescued: {} is now a single-member cluster; undo journal {} in {}",
                       name.empty() ? "the survivor" : Printable(name, 40),
                       outcome.applied->journal_name, outcome.journal_path);
  }
  for (const Outcome& other : outcome.others) text += "; " + ResultText(other);
  return text;
}

Status Rescue(const Job& job, const JobHooks& hooks, Observer& observer, JobEnd& end,
              std::optional<disk::FoundDisk>& report_disk) {
  if (!job.report.disk.empty()) {
    ASSIGN_OR_RETURN(report_disk, FindReportDisk(job.report));
  }
  // An undo comes between two applies, and neither a TPM nor an operator gives the secret thrice.
  disk::UnlockCache keys;
  const auto run = [&](Command command) {
    end.outcome = {};
    Request request = job.request;
    request.command = command;
    request.disk->compares_attached = true;
    if (job.undo_unfinished && request.disk->unlocked == nullptr) request.disk->unlocked = &keys;
    request.begin_writing = [&] {
      const bool may_write = !job.request.begin_writing || job.request.begin_writing();
      end.began_writing = end.began_writing || may_write;
      return may_write;
    };
    return hooks.run(request, observer, end.outcome);
  };
  Status status = run(Command::kApply);
  if (!status && status.error().code == "unfinished-journal") {
    if (!job.undo_unfinished) return status;
    RETURN_IF_ERROR(run(Command::kUndo));
    end.warnings.emplace_back("an interrupted rescue was rolled back first");
    status = run(Command::kApply);
  }
  RETURN_IF_ERROR(std::move(status));
  const bool is_again = !job.request.change.confirmed_plan.empty() && end.outcome.nothing_to_do();
  end.text = is_again ? "already done: nothing was written" : ResultText(end.outcome);
  if (std::string strangers = session::StrangersWarning(end.outcome); !strangers.empty()) {
    end.text += "; WARNING: " + strangers;
    end.warnings.push_back(std::move(strangers));
  }
  NoteUnsafeBoot(end);
  const std::vector<Outcome>& others = end.outcome.others;
  NoteRefusedWrites(end.outcome, !others.empty(), end);
  for (const Outcome& other : others) NoteRefusedWrites(other, /*is_one_of_several=*/true, end);
  return {};
}

std::string HintForJob(const Error& error, const Job& job, const JobHooks& hooks) {
  if (error.code == "no-secret" && !hooks.no_secret_hint.empty()) return hooks.no_secret_hint;
  if (error.code == "unfinished-journal" && !job.undo_unfinished) {
    return R"(set "undo-unfinished": true in the job to roll it back and continue)";
  }
  return ForJob(error.hint);
}

Status SealOnly(const Job& job, const JobHooks& hooks, JobEnd& end) {
  ASSIGN_OR_RETURN(auto sealed, hooks.seal(*job.seal, job.request.disk->secret));
  end.text = std::move(sealed.text);
  end.blob_lines = std::move(sealed.blob_lines);
  return {};
}

void AddReportPart(report::TextLines& lines, const report::TextLines& part) {
  if (!lines.empty() && !part.empty()) lines.emplace_back();
  lines.insert(lines.end(), part.begin(), part.end());
}

Outcome OutcomeToReport(const JobEnd& end) {
  return end.status ? end.outcome : report::AfterFailure(end.outcome);
}

report::TextLines JobAnswerLines(const JobEnd& end) {
  const Outcome outcome = OutcomeToReport(end);
  if (!end.status && !outcome.plan) return {};
  return report::LayOut(report::Answer(Command::kApply, outcome));
}

report::TextLines JobFailureLines(const JobEnd& end) {
  if (end.status || !end.outcome.disk) return {};
  return {end.began_writing ? "The job failed after it had begun to write; see the error below."
                            : "Not rescued; the disk is unchanged."};
}

}  // namespace

report::TextLines DetailLines(const JobEnd& end) { return ToText(OutcomeToReport(end)); }

report::TextLines SummaryLines(const JobEnd& end) {
  report::TextLines lines = JobAnswerLines(end);
  AddReportPart(lines, JobFailureLines(end));
  for (const std::string& warning : end.warnings) lines.emplace_back("warning: ", warning);
  if (!end.status) std::ranges::move(report::ToText(end.status.error()), std::back_inserter(lines));
  return lines;
}

report::TextLines ReportLines(const JobEnd& end) {
  report::TextLines lines = JobAnswerLines(end);
  AddReportPart(lines, DetailLines(end));
  AddReportPart(lines, JobFailureLines(end));
  return lines;
}

std::string ForJob(const Prose& hint) {
  return hint.WithOptionsAs([](std::string_view name) {
    const auto options = session::AllOptions();
    const auto option = std::ranges::find(options, name.substr(2), &session::Option::name);
    const bool has_field = option != options.end() && !option->field.empty();
    return has_field ? fmt::format("the job's {}", option->field) : std::string(name);
  });
}

JobEnd RunJob(const Job& job, const JobHooks& hooks, Observer& observer) {
  JobEnd end;
  end.warnings = job.notes;
  std::optional<disk::FoundDisk> report_disk;
  end.status =
      job.seal ? SealOnly(job, hooks, end) : Rescue(job, hooks, observer, end, report_disk);
  if (!end.status) {
    Error& error = end.status.error();
    end.text = error.message;
    if (hooks.is_in_image) error = report::ForRescueImage(std::move(error));
    error.hint = HintForJob(error, job, hooks);
  }
  if (report_disk) KeepReport(*report_disk, job.report.path, end);
  return end;
}

AtEnd ActionAfter(const Job& job, bool ok, AtEnd standard) {
  return ok ? job.at_end.value_or(standard) : job.at_failure.value_or(AtEnd::kWait);
}

}  // namespace rescue::unattended
