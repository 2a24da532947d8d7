// The outcome of a run as JSON and as text: one function each, used by every interface, and kept beside
// the journal after an apply.
#pragma once

#include <nlohmann/json.hpp>

#include "rescue/common/base/base.h"
#include "rescue/common/base/real_file_system.h"
#include "rescue/repair/report/lines.h"
#include "rescue/repair/report/outcome.h"

namespace rescue::report {

// What every JSON answer begins with: "version", "command", "ok", "exit" and, of a failure, "error"
// with "code", "message" and "hint".
nlohmann::json FrameJson(std::string_view command, const Status& status);
nlohmann::json PlanJson(const Outcome& outcome);

// Keys are stable; identifiers are 16-digit hexadecimal strings, sizes bytes, times milliseconds.
nlohmann::json ToJson(const Command& command, const Outcome& outcome, const Status& status);
// Adds the member's keys for `compare`, if they were read. They are too large for a serial line, so
// only the command line does that. `members` is the number of documents that share the output.
void AddKeys(const Outcome& outcome, nlohmann::json& document, std::size_t members = 1);

// Returns the outcome of a failed run without "safe to boot: yes", which operators take for success.
Outcome AfterFailure(Outcome outcome);
// The full report, as values and in columns.
std::vector<AnswerLine> Details(const Outcome& outcome);
TextLines ToText(const Outcome& outcome);
// Its part about what is lost or in doubt, with every key.
std::vector<AnswerLine> LossDetails(const etcd::PlanFacts& facts);
// "error: ...", and the hint below.
TextLines ToText(const Error& error);

// "0001.journal" -> "0001.report".
std::string ReportStem(const std::string& journal_name);
// Writes NNNN.report.json and .txt (0600) beside journal NNNN, which is in this directory, for
// whoever `data` belongs to.
Status KeepReport(RealFileSystem& files, const std::string& directory, const FileView& data,
                  Command command, const Outcome& outcome);
// PATH.txt, PATH.json and, of a rescue, PATH.md (markdown.h), 0600, on this machine; older ones move to
// PATH-2, and so on. Errors: kUsage "bad-path", "not-found".
Status SaveReport(const std::string& path, const std::string& text, const std::string& json);
// The same inside an open folder; `path` is below it.
Status SaveReportIn(RealFileSystem& files, const std::string& path, const std::string& text,
                    const std::string& json);
// Takes the reports of an undone journal away, and the directory that was made for it when nothing
// is left there.
void RemoveReport(RealFileSystem& files, const std::string& directory,
                  const edit::UndoOutcome& undone);

}  // namespace rescue::report
