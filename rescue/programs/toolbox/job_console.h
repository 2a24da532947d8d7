// Private to this library: the terminals that watch `run` and `serve`.
#pragma once

#include "rescue/programs/toolbox/output.h"
#include "rescue/programs/toolbox/words.h"
#include "rescue/repair/report/report.h"
#include "rescue/repair/unattended/job_run.h"

namespace rescue::cli {

// What a person reads at the end of a job; the last line is "RESULT exit=<code> <text>".
inline void ShowEnd(Console& console, const unattended::JobEnd& end, bool report) {
  console.Lines(end.blob_lines);
  console.Line("");
  if (report) {
    if (end.status || end.outcome.plan) {
      console.Lines(report::ToText(report::Answer(session::Command::kApply, end.outcome)), "  ");
      console.Line("");
    }
    console.Lines(report::ToText(end.outcome), "  ");
  }
  for (const auto& warning : end.warnings) console.Line("  warning: " + warning);
  console.Lines(SwapWarnings(), "  ");
  if (!end.status) console.Lines(report::ToText(end.status.error()), "  ");
  console.Line("");
  // The last line, always: automation waits for it.
  console.Line(fmt::format("RESULT exit={} {}", end.exit_code(), end.text));
}

// Terminals that see the progress, too.
struct ConsoleWords {
  std::vector<std::string> consoles;
  bool appliance = false;

  void Declare(CLI::App& command) {
    command
        .add_option("--console", consoles,
                    "also write the progress to the terminal DEVICE; may be repeated")
        ->allow_extra_args(false)
        ->type_name("DEVICE");
    command.add_flag("--appliance", appliance,
                     "run in rescue image mode; allows powering off and rebooting the machine");
  }
};

}  // namespace rescue::cli
