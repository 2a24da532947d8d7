#include "rescue/common/base/json.h"

#include <spanstream>
#include <sstream>

#include "rescue/common/base/text_encoding.h"

namespace rescue {
namespace {

using nlohmann::json;

// Thrown out of the parser.
struct Refusal {
  std::string reason;        // "": it is no JSON from there on
  std::size_t position = 0;  // 1 is the first byte; 0: not known
};

// The parser keeps its own stack, so that depth costs nothing before it is refused here. The field
// `wanted` is refused, too.
json Read(std::string_view text, std::size_t max_depth, std::string_view wanted = {}) {
  struct Object {  // or a list, without fields
    std::set<std::string> fields;
    std::string last;
  };
  std::ispanstream stream(text);
  std::vector<Object> objects;
  // The parser reads no further than what it tells of.
  const auto refuse = [&](std::string reason) {
    throw Refusal{std::move(reason), static_cast<std::size_t>(stream.tellg())};
  };
  const auto listen = [&](int, json::parse_event_t event, json& value) {
    using Event = json::parse_event_t;
    if (event == Event::object_start || event == Event::array_start) {
      objects.emplace_back();
      if (objects.size() > max_depth) {
        refuse(fmt::format("the JSON is nested more than {} levels deep", max_depth));
      }
    } else if (event == Event::object_end || event == Event::array_end) {
      objects.pop_back();
    } else if (event == Event::key) {
      objects.back().last = value.get<std::string>();
      if (!objects.back().fields.insert(objects.back().last).second) {
        refuse(fmt::format("duplicate field {}", Printable(objects.back().last, 60)));
      }
      const auto names = std::views::transform(objects, &Object::last);
      if (!wanted.empty() && fmt::format("{}", fmt::join(names, ".")) == wanted) refuse("found");
    }
    return true;
  };
  try {
    return json::parse(stream, listen);
  } catch (const json::parse_error& error) {  // its text would quote the input
    throw Refusal{"", error.byte};
  } catch (const json::exception&) {
    throw Refusal{"", static_cast<std::size_t>(stream.tellg())};
  }
}

std::string Place(std::string_view text, std::size_t position) {
  if (position == 0) return {};
  const std::string_view before = text.substr(0, std::min(position - 1, text.size()));
  const std::size_t line_start = before.rfind('\n') + 1;  // npos + 1 is 0
  return fmt::format("line {}, column {}: ", LineAt(text, before.size()),
                     before.size() - line_start + 1);
}

// What people, editors and other programs make of JSON, by the place where it ends to be that.
std::string WhyNot(std::string_view text, std::size_t position) {
  if (Trimmed(text).empty()) return "the input is empty";
  if (const std::size_t line = LineNotInUtf8(text); line != 0) {
    return fmt::format("line {} is not valid UTF-8; save the file with UTF-8 encoding", line);
  }
  const std::size_t at = std::min(std::max(position, std::size_t{1}) - 1, text.size());
  const std::string_view before = Trimmed(text.substr(0, at));
  const std::string_view rest = text.substr(at);
  const auto begins = [&](std::string_view letters) {
    return !rest.empty() && letters.find(rest[0]) != std::string_view::npos;
  };
  std::string_view reason = "invalid JSON";
  if (before.ends_with(',') && begins("}]")) {
    reason = "invalid JSON: trailing comma";
  } else if (begins("/#")) {
    reason = "invalid JSON: comments are not allowed";
  } else if (Trimmed(rest).empty()) {
    reason = "invalid JSON: unexpected end of input";
  } else if (begins("`")) {
    reason = "invalid JSON: remove the Markdown backticks around it";
  }
  return Place(text, position) + std::string(reason);
}

}  // namespace

Result<json> ParseJson(std::string_view text, std::size_t max_depth) {
  // The parser takes a byte-order mark of UTF-8 by itself.
  if (IsUtf16(AsBytes(text))) return ParseJson(PlainText(text), max_depth);
  try {
    return Read(text, max_depth);
  } catch (const Refusal& refusal) {
    return Fail(ErrorKind::kUsage, "bad-json",
                refusal.reason.empty() ? WhyNot(text, refusal.position)
                                       : Place(text, refusal.position) + refusal.reason);
  }
}

std::size_t LineOfField(std::string_view text, std::string_view field) {
  if (IsUtf16(AsBytes(text))) return LineOfField(PlainText(text), field);
  try {
    (void)Read(text, kDeepestJson, field);
    return 0;
  } catch (const Refusal& refusal) {
    return LineAt(text, refusal.position - 1);
  }
}

std::size_t LineNotInUtf8(std::string_view text) {
  std::istringstream lines{std::string(text)};
  std::size_t number = 1;
  for (std::string line; std::getline(lines, line); ++number) {
    try {
      (void)json(line).dump();
    } catch (const json::exception&) {
      return number;
    }
  }
  return 0;
}

std::string TextAt(const json& document, const std::string& place) {
  const json::json_pointer at(place);
  return document.contains(at) && document[at].is_string() ? document[at].get<std::string>() : "";
}

json ToJson(const Error& error) {
  json document = {{"code", error.code}, {"message", error.message}, {"hint", error.hint}};
  if (!error.steps.empty()) document["steps"] = ToJson(error.steps);
  return document;
}

std::string JsonText(const json& document) {
  return document.dump(2, ' ', false, json::error_handler_t::replace);
}

}  // namespace rescue
