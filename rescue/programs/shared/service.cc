#include "rescue/programs/shared/service.h"

#include "rescue/programs/shared/seal.h"
#include "rescue/repair/report/report.h"

namespace rescue::cli {

unattended::JobHooks MakeJobHooks(const ServiceOptions& options, secret::SecretSources sources) {
  unattended::JobHooks hooks;
  hooks.seal = [sources = std::move(sources)](const unattended::SealJob& job, const auto& read) {
    return Seal(job, "", read, sources);
  };
  hooks.run = [live = options.live](session::Request request, session::Observer& observer,
                                    session::Outcome& outcome) {
    request.live = live;
    return session::Run(request, observer, outcome);
  };
  return hooks;
}

void ShowEnd(Console& console, const unattended::JobEnd& end, bool report) {
  console.Lines(end.blob_lines);
  console.Line("");
  if (report) console.Lines(unattended::ReportLines(end), "  ");
  for (const auto& warning : end.warnings) console.Line("  warning: " + warning);
  console.Lines(SwapWarnings(), "  ");
  if (!end.status) console.Lines(report::ToText(end.status.error()), "  ");
  console.Line("");
  // The last line, always: automation waits for it.
  console.Line(fmt::format("RESULT exit={} {}", end.exit_code(), end.text));
}

}  // namespace rescue::cli
