#include "tests/checks/decisions/recording.h"

#include "tests/checks/decisions/decoder.h"
#include "tests/checks/decisions/encoder.h"
#include "tests/checks/decisions/yaml_text.h"

namespace rescue::decisions {

RESCUE_FIELDS(Advice, cause, keep, next, if_yes);
RESCUE_FIELDS(Command, diagnose, like, observed, compare, advice, apply, prints, depends_on_timing);
RESCUE_FIELDS(Recording, about, scene, commands);

namespace {

Status CheckReferences(const Command& command, const Recording& earlier) {
  if (command.diagnose.empty() == command.compare.empty()) {
    return Decoder::Wrong("expected either `diagnose` or `compare`");
  }
  if (earlier.Find(command.diagnose) != nullptr) {
    return Decoder::Wrong(fmt::format("an earlier diagnosis is also called {}", command.diagnose));
  }
  std::vector<std::string> named = command.compare;
  if (!command.like.empty()) named.push_back(command.like);
  for (const std::string& name : named) {
    if (earlier.Find(name) == nullptr) {
      return Decoder::Wrong(fmt::format("no earlier diagnosis is called {}", name));
    }
  }
  return {};
}

Status AddCommand(const Decoder& decoder, const nlohmann::json& tree, Recording& recording) {
  Command command;
  if (const Command* base = recording.Find(TextAt(tree, "/like")))
    command.observed = base->observed;
  RETURN_IF_ERROR(decoder.Read(tree, command));
  RETURN_IF_ERROR(CheckReferences(command, recording));
  recording.commands.push_back(std::move(command));
  return {};
}

}  // namespace

std::string Command::Title() const {
  return compare.empty() ? "diagnose on " + diagnose.substr(0, diagnose.find('/')) : "compare";
}

const Command* Recording::Find(std::string_view diagnosis) const {
  const auto found = std::ranges::find(commands, diagnosis, &Command::diagnose);
  return diagnosis.empty() || found == commands.end() ? nullptr : &*found;
}

Result<Recording> ParseRecording(std::string_view text) {
  ASSIGN_OR_RETURN(nlohmann::json document, ParseDocument(text));
  if (!document.is_object() || !document["commands"].is_array() || document["commands"].empty()) {
    return Fail(Decoder::Wrong("expected a list `commands`").error());
  }
  Decoder decoder;
  const nlohmann::json members = document.value("members", nlohmann::json::object());
  RETURN_IF_ERROR(Decoder::Within("members", decoder.ReadMemberTable(members)));
  const nlohmann::json commands = std::move(document["commands"]);
  document.erase("members");
  document.erase("commands");
  Recording recording;
  RETURN_IF_ERROR(decoder.Read(document, recording));
  for (const nlohmann::json& command : commands) {
    const std::string position = fmt::format("command {}", recording.commands.size() + 1);
    RETURN_IF_ERROR(Decoder::Within(position, AddCommand(decoder, command, recording)));
  }
  return recording;
}

std::string FormatRecording(const Recording& recording) {
  Encoder encoder(/*has_member_table=*/true);
  Encoder::Tree commands = Encoder::Tree::array();
  for (const Command& command : recording.commands) {
    Command base;
    if (const Command* like = recording.Find(command.like)) base.observed = like->observed;
    commands.push_back(encoder.Changes(command, base));
  }
  Encoder::Tree document = {{"about", recording.about}};
  if (!recording.scene.empty()) document["scene"] = recording.scene;
  if (!encoder.member_table().empty()) document["members"] = encoder.member_table();
  document["commands"] = std::move(commands);
  return YamlText(document);
}

std::string FormatObservations(const causes::Observations& observed) {
  return Encoder().Encode(observed).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
}

}  // namespace rescue::decisions
