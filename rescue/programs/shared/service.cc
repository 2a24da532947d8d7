#include "rescue/programs/shared/service.h"

#include "rescue/programs/shared/seal.h"

namespace rescue::cli {
namespace {

report::TextLines Indented(report::TextLines lines) {
  for (report::TextLine& line : lines) {
    if (!line.text.empty()) line.label.insert(0, "  ");
  }
  return lines;
}

}  // namespace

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

std::vector<std::string> ResultLines(const Console& console, const unattended::JobEnd& end) {
  report::TextLines summary = unattended::SummaryLines(end);
  std::ranges::copy(SwapWarnings(), std::back_inserter(summary));
  std::vector<std::string> lines = end.blob_lines;
  std::ranges::move(report::Format(Indented(summary), console.medium()), std::back_inserter(lines));
  lines.emplace_back();
  // The last line, always: automation waits for it.
  lines.push_back(fmt::format("RESULT exit={} {}", end.exit_code(), Escaped(end.text)));
  return lines;
}

void ShowEnd(Console& console, const unattended::JobEnd& end, bool report) {
  console.Line("");
  if (const auto details = unattended::DetailLines(end); report && !details.empty()) {
    console.Lines(Indented(details));
    console.Line("");
  }
  for (const std::string& line : ResultLines(console, end)) console.Document(line);
}

}  // namespace rescue::cli
