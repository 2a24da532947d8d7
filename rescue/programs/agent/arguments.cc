#include "rescue/programs/agent/arguments.h"

#include <charconv>

namespace rescue::agent {
namespace {

// In the order of Verb.
constexpr std::string_view kVerbs[] = {"wizard",        "run",       "serve",  "fetch-job",
                                       "watch-buttons", "power-off", "--help", "--version"};

std::unexpected<Error> BadArguments(std::string message) {
  return Fail(ErrorKind::kUsage, "usage", std::move(message),
              "run `etcd-rescue-agent --help` for usage");
}

Result<std::chrono::seconds> ParseSeconds(std::string_view text) {
  unsigned seconds = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), seconds);
  if (error == std::errc() && end == text.end()) return std::chrono::seconds(seconds);
  return BadArguments("not a number of seconds: " + Printable(text, 40));
}

Status TakeOption(std::string_view name, std::string_view value, Arguments& arguments) {
  const Verb verb = arguments.verb;
  const bool has_consoles = verb == Verb::kWizard || verb == Verb::kRun || verb == Verb::kServe;
  if (name == "--console" && has_consoles) {
    arguments.consoles.emplace_back(value);
  } else if (name == "--after" && verb == Verb::kWizard) {
    arguments.after = value;
  } else if (name == "--job" && verb == Verb::kRun) {
    arguments.jobs.emplace_back(value);
  } else if (name == "--wait-for-disk" && verb == Verb::kRun) {
    ASSIGN_OR_RETURN(arguments.wait_for_disk, ParseSeconds(value));
  } else if (name == "--port" && verb == Verb::kServe) {
    arguments.port = value;
  } else if (name == "--to" && verb == Verb::kFetchJob) {
    arguments.to = value;
  } else {
    return BadArguments("unknown option for this command: " + Printable(name, 40));
  }
  return {};
}

}  // namespace

Result<Arguments> ParseArguments(std::span<const std::string_view> words) {
  if (words.empty()) return BadArguments("no command was given");
  const auto* const verb = std::ranges::find(kVerbs, words.front());
  if (verb == std::end(kVerbs)) {
    return BadArguments("unknown command: " + Printable(words.front(), 40));
  }
  Arguments arguments;
  arguments.verb = static_cast<Verb>(verb - std::begin(kVerbs));
  for (std::size_t i = 1; i < words.size(); i += 2) {
    if (i + 1 == words.size()) {
      return BadArguments("expected an option and its value, but found " + Printable(words[i], 40));
    }
    RETURN_IF_ERROR(TakeOption(words[i], words[i + 1], arguments));
  }
  if (arguments.verb == Verb::kRun && arguments.jobs.empty()) {
    return BadArguments("run requires --job");
  }
  if (arguments.verb == Verb::kFetchJob && arguments.to.empty()) {
    return BadArguments("fetch-job requires --to");
  }
  return arguments;
}

}  // namespace rescue::agent
