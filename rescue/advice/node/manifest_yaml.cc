// Parses the YAML of a manifest within bounds, and finds the line of a mistake in it.
#include <yaml-cpp/eventhandler.h>

#include <cctype>
#include <exception>
#include <ranges>
#include <sstream>

#include "rescue/advice/node/manifest_forms.h"
#include "rescue/common/base/text_encoding.h"

namespace rescue::node {
namespace {

constexpr std::size_t kMaxDepth = 32;      // a pod manifest has about 12
constexpr std::size_t kMaxNodes = 20'000;  // etcd's has about 200

struct Refused {
  const char* reason;
};

// As the parser says it.
constexpr const char* kNoField = "illegal map value";

// Also for what the parser takes and no other one does, etcd's and kubelet's among them.
class Guard final : public YAML::EventHandler {
 public:
  explicit Guard(std::string_view text) : text_(text) {}

  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}
  void OnNull(const YAML::Mark&, YAML::anchor_t anchor) override {
    const bool is_value = !open_.empty() && open_.back().has_name;
    if (is_value && !(LineFrom(name_) + " ").contains(": ")) {
      throw YAML::ParserException(name_, kNoField);
    }
    Node(anchor);
  }
  // It counts as often as it is used: a few lines can ask for more than there is memory.
  void OnAlias(const YAML::Mark&, YAML::anchor_t anchor) override {
    if (compat::Contains(open_, anchor, &Opened::anchor))
      throw Refused{"a YAML alias refers to itself"};
    Count(sizes_[anchor]);
    Turn();
  }
  void OnScalar(const YAML::Mark& mark, const std::string&, YAML::anchor_t anchor,
                const std::string&) override {
    const std::string_view rest = RestFrom(mark);
    if ((rest.starts_with('"') || rest.starts_with('\'')) && !rest.substr(1).contains(rest[0])) {
      throw YAML::ParserException(mark, "a closing quote is missing");
    }
    Node(anchor);
    name_ = mark;
  }
  void OnSequenceStart(const YAML::Mark&, const std::string&, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    Open(anchor);
  }
  void OnSequenceEnd() override { Close(); }
  void OnMapStart(const YAML::Mark&, const std::string&, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value style) override {
    Open(anchor);
    open_.back().has_lines = style == YAML::EmitterStyle::Block;
  }
  void OnMapEnd() override { Close(); }

 private:
  struct Opened {
    YAML::anchor_t anchor = 0;
    std::size_t before = 0;  // nodes
    bool has_lines = false;  // of NAME: VALUE
    bool has_name = false;   // and its value comes next
  };

  std::string_view RestFrom(const YAML::Mark& mark) const {
    return text_.substr(std::min(static_cast<std::size_t>(std::max(mark.pos, 0)), text_.size()));
  }
  std::string LineFrom(const YAML::Mark& mark) const {
    const std::string_view rest = RestFrom(mark);
    return std::string(Trimmed(rest.substr(0, rest.find('\n'))));
  }
  // In a list of fields, names and values come in turn.
  void Turn() {
    if (!open_.empty() && open_.back().has_lines) open_.back().has_name = !open_.back().has_name;
  }

  void Count(std::size_t nodes) {
    nodes_ += nodes;
    if (nodes_ > kMaxNodes) throw Refused{"it has too many values"};
  }
  void Node(YAML::anchor_t anchor) {
    Count(1);
    sizes_[anchor] = 1;
    Turn();
  }
  void Open(YAML::anchor_t anchor) {
    Turn();
    open_.push_back({anchor, nodes_});
    Count(1);
    if (open_.size() > kMaxDepth) throw Refused{"it is nested too deeply"};
  }
  void Close() {
    sizes_[open_.back().anchor] = nodes_ - open_.back().before;
    open_.pop_back();
  }

  std::string_view text_;
  YAML::Mark name_;
  std::size_t nodes_ = 0;
  std::vector<Opened> open_;
  std::map<YAML::anchor_t, std::size_t> sizes_;  // in nodes, of what an alias stands for
};

// The parser notices a setting without its colon only at the next one. Returns the line of such a
// setting right before `line`, or else `line`. Both count from 0.
int FindLineWithoutColon(std::string_view text, int line) {
  int found = line;
  int number = 0;
  for (const auto part : std::views::split(text, '\n') | std::views::take(std::max(line, 0))) {
    const std::string content = std::string(std::string_view(part)) + " ";
    const bool is_setting = std::isalpha(static_cast<unsigned char>(content.front())) != 0;
    if (!Trimmed(content).empty() && !content.starts_with('#')) {
      found = is_setting && !content.contains(": ") ? number : line;
    }
    ++number;
  }
  return found;
}

// Of several documents the one that starts etcd; the others' faults do not count.
ParsedManifest FromYaml(const std::string& text, std::string_view path, ManifestForm form) {
  std::optional<ParsedManifest> first_fault;
  for (const YAML::Node& document : YAML::LoadAll(text)) {
    if (!document.IsDefined() || document.IsNull()) continue;
    if (form == ManifestForm::kPod || form == ManifestForm::kApiServer) {
      auto manifest = FromPod(document, path, form);
      if (manifest) return manifest;
      if (!first_fault) first_fault = std::move(manifest);
      continue;
    }
    if (!document.IsMap()) return Damaged(YamlFault(kNoField), document.Mark().line);
    return FromConfig(document, path, form);
  }
  return first_fault ? *std::move(first_fault) : Damaged(kFileIsEmpty);
}

ParsedManifest FromText(const std::string& text, std::string_view path, ManifestForm form) {
  try {
    // Before the parser builds a tree from it.
    std::istringstream stream(text);
    YAML::Parser parser(stream);
    Guard guard(text);
    while (parser.HandleNextDocument(guard)) {
    }
    return FromYaml(text, path, form);
  } catch (const Refused& refused) {
    return Damaged(refused.reason);
  } catch (const YAML::Exception& exception) {
    return Damaged(Printable(YamlFault(exception.msg)),
                   FindLineWithoutColon(text, exception.mark.line));
  } catch (const std::exception& exception) {
    return Damaged(Printable(std::string_view(exception.what())));
  }
}

// YAML accepts neither tabs nor a word processor's spaces as indentation. With `as_above`, a tab
// stands for the depth of the previous line, and otherwise for two spaces. Returns the first line
// that was changed, or 0.
std::size_t RepairIndentation(std::string& text, bool as_above) {
  constexpr std::string_view kWideBlank = "\xC2\xA0";
  std::size_t first = 0;
  std::string above;
  std::string plain;
  std::istringstream lines(text);
  std::size_t number = 1;
  for (std::string line; std::getline(lines, line); ++number) {
    const std::string before = line;
    for (std::size_t at = line.find(kWideBlank); at != std::string::npos;
         at = line.find(kWideBlank)) {
      line.replace(at, kWideBlank.size(), " ");
    }
    const std::size_t start = std::min(line.find_first_not_of(" \t"), line.size());
    std::string depth = line.substr(0, start);
    if (depth.find('\t') != std::string::npos) {
      const auto tabs = static_cast<std::size_t>(std::ranges::count(depth, '\t'));
      depth = as_above ? above : std::string(start + tabs, ' ');
      line.replace(0, start, depth);
    }
    if (start < before.size()) above = depth;
    if (first == 0 && line != before) first = number;
    plain += line + "\n";
  }
  text = std::move(plain);
  return first;
}

}  // namespace

ParsedManifest ParseYamlForm(const std::string& text, std::string_view path, ManifestForm form) {
  auto read = FromText(text, path, form);
  if (read) return read;
  for (const bool as_above : {true, false}) {
    std::string repaired = text;
    const std::size_t line = RepairIndentation(repaired, as_above);
    auto again = line == 0 ? read : FromText(repaired, path, form);
    if (!again) continue;
    again->notes.push_back(
        fmt::format("line {} has a tab or a non-breaking space where YAML requires plain spaces, "
                    "so etcd cannot be started from this file",
                    line));
    again->faults.insert(again->faults.begin(),
                         {static_cast<int>(line),
                          "it has a tab or a non-breaking space where YAML requires plain spaces"});
    return again;
  }
  return read;
}

std::string Text(const YAML::Node& node) {
  return node.IsDefined() && node.IsScalar() ? node.Scalar() : std::string();
}

YAML::Node Field(const YAML::Node& node, const char* key) {
  const YAML::Node none(YAML::NodeType::Undefined);
  if (!node.IsDefined() || !node.IsMap()) return none;
  const YAML::Node own = node[key];
  const YAML::Node shared = node["<<"];  // "<<: *defaults"
  return own.IsDefined() || !shared.IsDefined() ? own : Field(shared, key);
}

std::vector<YAML::Node> Items(const YAML::Node& node) {
  if (!node.IsDefined() || !node.IsSequence()) return {};
  return {node.begin(), node.end()};
}

std::vector<std::string> Texts(const YAML::Node& node) {
  std::vector<std::string> texts;
  for (const YAML::Node& item : Items(node)) texts.push_back(Text(item));
  return texts;
}

}  // namespace rescue::node
