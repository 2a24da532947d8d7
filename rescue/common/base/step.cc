#include "rescue/common/base/step.h"

#include "rescue/common/base/json.h"
#include "rescue/common/base/step_list.h"

namespace rescue {
namespace {

std::string PrefixOf(const StepPlace& place) {
  switch (place.kind) {
    case StepPlace::Kind::kHere:
      return "here:  ";
    case StepPlace::Kind::kThere:
      return "there: ";
    case StepPlace::Kind::kMember:
      return fmt::format("on {}: ", ShellWord(place.name));
    case StepPlace::Kind::kOther:
      return place.name + ": ";
    case StepPlace::Kind::kLocal:
      break;
  }
  return {};
}

std::string PlaceInJson(const StepPlace& place) {
  if (place.kind == StepPlace::Kind::kThere) return "there";
  return place.name.empty() ? "here" : place.name;
}

}  // namespace

std::string_view Name(Action action) {
  return WordFor(action, {"other", "nothing", "look", "wait", "start", "stop", "restart",
                          "remove-member", "replace-member", "confirm", "diagnose", "compare",
                          "plan", "apply", "restore", "rejoin", "undo", "next"});
}

std::string_view Name(Destroys destroys) {
  return WordFor(destroys, {"nothing", "data-directory", "volume", "machine", "container-layer",
                            "lost-machine", "new-directory"});
}

void Append(Steps& steps, Steps more) { std::ranges::move(more, std::back_inserter(steps)); }

std::vector<StepLine> Render(const Steps& steps) {
  std::vector<StepLine> lines;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const Step& step = steps[i];
    const std::string prefix = PrefixOf(step.place);
    if (step.command.empty()) {
      lines.push_back({prefix + step.sentence.text() + (IsHeading(steps, i) ? ":" : "")});
    } else if (step.is_one_line && !step.sentence.empty()) {
      lines.push_back(
          {fmt::format("{}{}: ", prefix, step.sentence) + AsCommand(step.command.text()), true});
    } else {
      if (!step.sentence.empty()) lines.push_back({step.sentence.text() + ":"});
      lines.push_back({AsCommand(prefix + step.command.text()), true});
    }
  }
  return lines;
}

Prose JoinLines(const std::vector<StepLine>& lines) {
  Prose text;
  for (const StepLine& line : lines) text += (text.empty() ? "" : "\n") + line.text;
  return text;
}

nlohmann::json ToJson(const Steps& steps) {
  nlohmann::json array = nlohmann::json::array();
  for (const Step& step : steps) {
    array.push_back({{"place", PlaceInJson(step.place)},
                     {"command", step.command.text()},
                     {"sentence", step.sentence.text()},
                     {"action", Name(step.action)}});
    if (step.destroys != Destroys::kNothing) array.back()["destroys"] = Name(step.destroys);
  }
  return array;
}

std::optional<Step> ReadStep(const nlohmann::json& stored) {
  for (const char* const field : {"/place", "/command", "/sentence", "/action"}) {
    if (!ValueAt(stored, field).is_string()) return std::nullopt;
  }
  const std::string place = TextAt(stored, "/place");
  // A command that we printed has no control characters, so escaping changes only a forged one.
  return Step{
      .sentence = TextAt(stored, "/sentence"),
      .command = Escaped(TextAt(stored, "/command")),
      .place = place == "here" ? StepPlace() : StepPlace::Other(place),
      .action = ParseName<Action>(TextAt(stored, "/action")).value_or(Action::kOther),
      .destroys = ParseName<Destroys>(TextAt(stored, "/destroys")).value_or(Destroys::kNothing)};
}

}  // namespace rescue
