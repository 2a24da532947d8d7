#include "rescue/programs/agent/arguments.h"

#include "rescue/common/base/text_encoding.h"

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
  if (const auto seconds = ParseInteger<unsigned>(text)) return std::chrono::seconds(*seconds);
  return BadArguments("not a number of seconds: " + Printable(text, 40));
}

std::vector<std::string> OptionsOf(Verb verb) {
  if (verb == Verb::kWizard) return {"--console", "--after"};
  if (verb == Verb::kRun) return {"--console", "--job", "--wait-for-disk"};
  if (verb == Verb::kServe) return {"--console", "--port"};
  if (verb == Verb::kFetchJob) return {"--to"};
  return {};
}

// The message omits a value after '=', which may be a secret.
std::unexpected<Error> UnknownArgument(std::string_view what, std::string_view word,
                                       const std::vector<std::string>& known) {
  const std::string_view name = word.substr(0, word.find('='));
  const std::string closest = Closest(name, known);
  return BadArguments(fmt::format("unknown {}: {}{}{}", what, Printable(name, 40),
                                  name == word ? "" : "=...",
                                  closest.empty() ? "" : "; did you mean " + closest + "?"));
}

Status TakeOption(std::string_view name, std::string_view value, Arguments& arguments) {
  if (name == "--console") {
    arguments.consoles.emplace_back(value);
  } else if (name == "--after") {
    arguments.after = value;
  } else if (name == "--job") {
    arguments.jobs.emplace_back(value);
  } else if (name == "--wait-for-disk") {
    ASSIGN_OR_RETURN(arguments.wait_for_disk, ParseSeconds(value));
  } else if (name == "--port") {
    arguments.port = value;
  } else if (name == "--to") {
    arguments.to = value;
  }
  return {};
}

}  // namespace

Result<Arguments> ParseArguments(std::span<const std::string_view> words) {
  if (words.empty()) return BadArguments("no command was given");
  const auto* const verb = std::ranges::find(kVerbs, words.front());
  if (verb == std::end(kVerbs)) {
    return UnknownArgument("command", words.front(), {std::begin(kVerbs), std::end(kVerbs)});
  }
  Arguments arguments;
  arguments.verb = static_cast<Verb>(verb - std::begin(kVerbs));
  const std::vector<std::string> options = OptionsOf(arguments.verb);
  for (std::size_t i = 1; i < words.size(); i += 2) {
    if (!compat::Contains(options, words[i])) {
      return UnknownArgument("option for this command", words[i], options);
    }
    if (i + 1 == words.size()) return BadArguments(fmt::format("{} requires a value", words[i]));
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
