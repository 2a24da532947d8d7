#include "rescue/common/base/json.h"

#include <utf8.h>

#include <spanstream>

#include "rescue/common/base/text_encoding.h"

namespace rescue {
namespace {

using nlohmann::json;

// Thrown out of the parser.
struct Refusal {
  std::string reason;        // "": it is no JSON from there on
  std::size_t position = 0;  // 1 is the first byte; 0: not known
};

// Builds the document, and refuses what exceeds the limits. The library's own parser with a callback
// searches a whole list after each of its objects, which takes quadratic time.
class CheckedBuilder final : public json::json_sax_t {
 public:
  // The field `wanted` is refused too, which shows where it is.
  CheckedBuilder(std::istream& stream, std::size_t max_depth, std::size_t max_values,
                 std::string_view wanted)
      : stream_(stream), max_depth_(max_depth), max_values_(max_values), wanted_(wanted) {}

  json Take() { return std::move(root_); }

  bool null() override { return Add(nullptr); }
  bool boolean(bool value) override { return Add(value); }
  bool number_integer(number_integer_t value) override { return Add(value); }
  bool number_unsigned(number_unsigned_t value) override { return Add(value); }
  bool number_float(number_float_t value, const string_t& /*text*/) override { return Add(value); }
  bool string(string_t& value) override { return Add(value); }
  bool binary(binary_t& value) override { return Add(value); }
  bool start_object(std::size_t /*size*/) override { return Open(json::object()); }
  bool start_array(std::size_t /*size*/) override { return Open(json::array()); }
  bool end_object() override { return Close(); }
  bool end_array() override { return Close(); }

  bool key(string_t& name) override {
    open_.back().field = name;
    if (open_.back().value->contains(name)) Refuse("duplicate field " + Printable(name, 60));
    if (!wanted_.empty() && IsAtWanted()) Refuse("found");
    return true;
  }

  // The library's message would quote the input.
  bool parse_error(std::size_t position, const std::string& /*token*/,
                   const json::exception& /*error*/) override {
    throw Refusal{"", position};
  }

 private:
  struct Container {
    json* value;
    std::string field;  // the last one of an object
  };

  [[noreturn]] void Refuse(std::string reason) {
    stream_.clear();
    throw Refusal{std::move(reason), static_cast<std::size_t>(stream_.tellg())};
  }

  bool IsAtWanted() const {
    std::string path;
    for (const Container& it : open_) path += "." + it.field.substr(0, wanted_.size() + 1);
    return path.substr(1) == wanted_;
  }

  json& NextSlot() {
    if (++values_ > max_values_)
      Refuse(fmt::format("the JSON has more than {} values", max_values_));
    if (open_.empty()) return root_;
    json& parent = *open_.back().value;
    return parent.is_array() ? parent.emplace_back() : parent[open_.back().field];
  }

  bool Add(json value) {
    NextSlot() = std::move(value);
    return true;
  }

  bool Open(json empty) {
    if (open_.size() == max_depth_) {
      Refuse(fmt::format("the JSON is nested more than {} levels deep", max_depth_));
    }
    json& slot = NextSlot() = std::move(empty);
    open_.push_back({&slot, {}});
    return true;
  }

  bool Close() {
    open_.pop_back();
    return true;
  }

  std::istream& stream_;
  const std::size_t max_depth_;
  const std::size_t max_values_;
  const std::string_view wanted_;
  json root_;
  std::vector<Container> open_;
  std::size_t values_ = 0;
};

json Read(std::string_view text, std::size_t max_depth, std::size_t max_values,
          std::string_view wanted = {}) {
  std::ispanstream stream(text);
  CheckedBuilder builder(stream, max_depth, max_values, wanted);
  json::sax_parse(stream, &builder);
  return builder.Take();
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

Result<json> ParseJson(std::string_view text, std::size_t max_depth, std::size_t max_values) {
  // The parser takes a byte-order mark of UTF-8 by itself.
  if (IsUtf16(AsBytes(text))) return ParseJson(PlainText(text), max_depth, max_values);
  try {
    return Read(text, max_depth, max_values);
  } catch (const Refusal& refusal) {
    return Fail(ErrorKind::kUsage, "bad-json",
                refusal.reason.empty() ? WhyNot(text, refusal.position)
                                       : Place(text, refusal.position) + refusal.reason);
  }
}

std::size_t LineOfField(std::string_view text, std::string_view field) {
  if (IsUtf16(AsBytes(text))) return LineOfField(PlainText(text), field);
  try {
    (void)Read(text, kDeepestJson, text.size(), field);
    return 0;
  } catch (const Refusal& refusal) {
    return LineAt(text, refusal.position - 1);
  }
}

std::size_t LineNotInUtf8(std::string_view text) {
  const auto* const invalid = utf8::find_invalid(text.begin(), text.end());
  return invalid == text.end() ? 0 : LineAt(text, static_cast<std::size_t>(invalid - text.begin()));
}

const json& ValueAt(const json& document, std::string_view place) {
  static const json kNothing;
  const json::json_pointer pointer{std::string(place)};
  return document.contains(pointer) ? document.at(pointer) : kNothing;
}

std::string TextAt(const json& document, const std::string& place) {
  const json& value = ValueAt(document, place);
  return value.is_string() ? value.get<std::string>() : "";
}

std::vector<std::string> TextsAt(const json& document, std::string_view place) {
  std::vector<std::string> texts;
  for (const json& value : ValueAt(document, place)) {
    if (value.is_string()) texts.push_back(value.get<std::string>());
  }
  return texts;
}

std::uint64_t NumberAt(const json& document, std::string_view place) {
  const json& value = ValueAt(document, place);
  return value.is_number_unsigned() ? value.get<std::uint64_t>() : 0;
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
