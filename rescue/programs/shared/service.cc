#include "rescue/programs/shared/service.h"

#include "rescue/programs/shared/seal.h"

namespace rescue::cli {

unattended::JobHooks MakeJobHooks(const ServiceOptions& options, secret::SecretSources sources) {
  unattended::JobHooks hooks;
  hooks.is_in_image = options.appliance;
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

std::vector<std::string> ResultLines(const unattended::JobEnd& end) {
  std::vector<std::string> lines = end.blob_lines;
  for (const auto& part : {unattended::SummaryLines(end), SwapWarnings()}) {
    for (const std::string& line : part) lines.push_back(line.empty() ? line : "  " + line);
  }
  lines.emplace_back();
  // The last line, always: automation waits for it.
  lines.push_back(fmt::format("RESULT exit={} {}", end.exit_code(), end.text));
  return lines;
}

void ShowEnd(Console& console, const unattended::JobEnd& end, bool report) {
  console.Line("");
  if (const auto details = unattended::DetailLines(end); report && !details.empty()) {
    console.Lines(details, "  ");
    console.Line("");
  }
  console.Lines(ResultLines(end));
}

}  // namespace rescue::cli
