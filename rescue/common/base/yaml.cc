#include "rescue/common/base/yaml.h"

#include <yaml-cpp/yaml.h>

#include "rescue/common/base/json.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue {
namespace {

using nlohmann::json;

// An alias may stand for much.
constexpr int kMostNodes = 10'000;

json ScalarOf(const YAML::Node& node) {
  const std::string& text = node.Scalar();
  const bool is_quoted = node.Tag() == "!";
  if (is_quoted) return text;
  if (text == "true" || text == "false") return text == "true";
  const auto number = ParseInteger(text);
  if (number && fmt::format("{}", *number) == text) return *number;
  return text;
}

json Converted(const YAML::Node& node, int& left, std::size_t depth = 0) {
  if (--left < 0) {
    throw YAML::RepresentationException(
        node.Mark(), fmt::format("the YAML has more than {} values", kMostNodes));
  }
  if (depth > kDeepestJson)
    throw YAML::RepresentationException(node.Mark(), std::string(kYamlIsTooDeep));
  if (node.IsScalar()) return ScalarOf(node);
  if (node.IsSequence()) {
    json list = json::array();
    for (const auto& item : node) list.push_back(Converted(item, left, depth + 1));
    return list;
  }
  if (!node.IsMap()) return nullptr;
  json object = json::object();
  for (const auto& item : node) {
    if (!object.emplace(item.first.Scalar(), Converted(item.second, left, depth + 1)).second) {
      throw YAML::RepresentationException(item.first.Mark(), "duplicate field");
    }
  }
  return object;
}

std::size_t LineOfYamlField(const YAML::Node& node, std::string_view field) {
  if (!node.IsMap()) return 0;
  const std::size_t dot = field.find('.');
  for (const auto& item : node) {
    if (item.first.Scalar() == field) return static_cast<std::size_t>(item.first.Mark().line) + 1;
    if (item.first.Scalar() == field.substr(0, dot)) {
      return LineOfYamlField(item.second, field.substr(dot + 1));
    }
  }
  return 0;
}

}  // namespace

bool LooksLikeJson(std::string_view text) {
  const std::string_view start = Trimmed(text);
  return start.starts_with('{') || start.starts_with("//") || start.starts_with("/*");
}

std::size_t LineOfDocumentField(std::string_view text, std::string_view field) {
  if (LooksLikeJson(text)) return LineOfField(text, field);
  try {
    return LineOfYamlField(YAML::Load(std::string(text)), field);
  } catch (const YAML::Exception&) {
    return 0;
  }
}

Result<json> ParseDocument(std::string_view text) {
  if (LooksLikeJson(text)) return ParseJson(text);
  try {
    int left = kMostNodes;
    return Converted(YAML::Load(std::string(text)), left);
  } catch (const YAML::Exception& error) {
    return Fail(
        ErrorKind::kUsage, "bad-yaml",
        fmt::format("line {}: {}", error.mark.line + 1, Printable(YamlFault(error.msg), 200)));
  }
}

}  // namespace rescue
