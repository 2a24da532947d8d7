// The JSON inside a journal. Decoding functions throw Malformed or what the JSON library throws;
// nothing leaves DecodePlan and DecodeAfter.

#include "rescue/common/base/json.h"
#include "rescue/common/edit/journal.h"
#include "rescue/common/edit/names.h"

namespace rescue::edit {
namespace {

using nlohmann::json;

constexpr std::size_t kMaxPath = 4096;  // PATH_MAX
constexpr std::uint64_t kMaxJournalledSize = std::uint64_t{1} << 62;
constexpr std::string_view kEncoded = "base64:";

struct Malformed {
  std::string reason;
};

void Require(bool condition, std::string_view reason) {
  if (!condition) throw Malformed{std::string(reason)};
}

// Names on a disk are any bytes, JSON is UTF-8: what is not printable ASCII goes as base64.
std::string EncodeText(std::string_view text) {
  const bool plain =
      !text.starts_with(kEncoded) &&
      std::all_of(text.begin(), text.end(), [](char c) { return c >= 0x20 && c < 0x7f; });
  return plain ? std::string(text) : std::string(kEncoded) + ToBase64(AsBytes(text));
}

std::string DecodeText(const json& value) {
  std::string text = value.get<std::string>();
  if (!text.starts_with(kEncoded)) return text;
  const auto bytes = ParseBase64(std::string_view(text).substr(kEncoded.size()));
  Require(bytes.has_value(), "invalid base64");
  return std::string(AsText(*bytes));
}

std::string DecodePath(const json& value) {
  std::string path = DecodeText(value);
  Require(path.size() <= kMaxPath && IsCleanPath(path), "invalid path");
  return path;
}

std::string DecodeEntryPath(const json& value) {
  std::string path = DecodePath(value);
  Require(!path.empty(), "the top-level directory cannot be modified");
  return path;
}

Bytes DecodeBytes(const json& value) {
  auto bytes = ParseBase64(value.get_ref<const std::string&>());
  Require(bytes.has_value(), "invalid base64");
  return *std::move(bytes);
}

std::uint64_t Unsigned(const json& object, const char* key, std::uint64_t limit) {
  const json& value = object.at(key);
  Require(value.is_number_unsigned() && value.get<std::uint64_t>() <= limit, "invalid number");
  return value.get<std::uint64_t>();
}

std::int64_t Signed(const json& object, const char* key) {
  const json& value = object.at(key);
  Require(value.is_number_integer() && (!value.is_number_unsigned() ||
                                        std::in_range<std::int64_t>(value.get<std::uint64_t>())),
          "invalid timestamp");
  return value.get<std::int64_t>();
}

// A time that 64 bits do not hold is followed by its whole seconds: former releases take the
// nearest one that they can have.
json WithTime(json object, TimeNs time) {
  constexpr TimeNs kMost = std::numeric_limits<std::int64_t>::max() / kNsPerSecond - 1;
  const std::int64_t seconds = SecondsOf(time);
  const TimeNs near = std::clamp<TimeNs>(seconds, -kMost, kMost);
  object["modified"] =
      static_cast<std::int64_t>(near * kNsPerSecond + (time - seconds * kNsPerSecond));
  if (near != seconds) object["seconds"] = seconds;
  return object;
}

TimeNs TimeFrom(const json& object) {
  const TimeNs time = Signed(object, "modified");
  if (!object.contains("seconds")) return time;
  return (Signed(object, "seconds") - TimeNs{SecondsOf(time)}) * kNsPerSecond + time;
}

json ToJson(const Attributes& attributes) {
  json xattrs = json::array();
  for (const auto& [name, value] : attributes.xattrs) {
    xattrs.push_back({EncodeText(name), ToBase64(value)});
  }
  return {{"mode", attributes.mode},
          {"uid", attributes.uid},
          {"gid", attributes.gid},
          {"xattrs", std::move(xattrs)}};
}

Attributes AttributesFrom(const json& value) {
  constexpr std::uint64_t kMaxId = 0xffffffff;
  Attributes attributes;
  attributes.mode = static_cast<std::uint32_t>(Unsigned(value, "mode", 07777));
  attributes.uid = static_cast<std::uint32_t>(Unsigned(value, "uid", kMaxId));
  attributes.gid = static_cast<std::uint32_t>(Unsigned(value, "gid", kMaxId));
  for (const json& pair : value.at("xattrs")) {
    attributes.xattrs[DecodeText(pair.at(0))] = DecodeBytes(pair.at(1));
  }
  // Whoever may write the journal must not get a program that runs as root from an undo.
  Require((attributes.mode & 04000) == 0 && !attributes.xattrs.contains("security.capability"),
          "setuid bits and file capabilities are not allowed");
  return attributes;
}

json ToJson(std::uint64_t number) { return number; }
json ToJson(const Bytes& bytes) { return ToBase64(bytes); }
json ToJson(const std::string& text) { return EncodeText(text); }

// In the order of the alternatives of Edit.
constexpr std::string_view kOperations[] = {"write",  "truncate", "create", "make-directory",
                                            "rename", "remove",   "build",  "exchange"};
static_assert(std::size(kOperations) == std::variant_size_v<Edit>);
constexpr std::string_view kOverwriteUnreadable = "overwrite-unreadable";

json EncodeEdit(const Edit& edit) {
  const auto* write = std::get_if<WriteRange>(&edit);
  const bool over_unreadable = write != nullptr && write->over_unreadable;
  json value = {{"op", over_unreadable ? kOverwriteUnreadable : kOperations[edit.index()]}};
  ForEachField(edit, [&](const char* name, const auto& field) { value[name] = ToJson(field); });
  return value;
}

template <std::size_t... kIndex>
Edit EmptyEdit(std::size_t index, std::index_sequence<kIndex...>) {
  Edit edit;
  (void)((index == kIndex && (edit.emplace<kIndex>(), true)) || ...);
  return edit;
}

Edit EditFrom(const json& value) {
  const auto op = value.at("op").get<std::string>();
  const bool over_unreadable = op == kOverwriteUnreadable;
  const auto* known = std::ranges::find(kOperations, over_unreadable ? kOperations[0] : op);
  Require(known != std::end(kOperations), "unknown operation");
  Edit edit = EmptyEdit(static_cast<std::size_t>(known - kOperations),
                        std::make_index_sequence<std::size(kOperations)>());
  ForEachField(edit, [&]<typename T>(const char* name, T& field) {
    if constexpr (std::same_as<T, std::string>) {
      const bool is_path = std::string_view(name) != "recipe";
      field = is_path ? DecodeEntryPath(value.at(name)) : DecodeText(value.at(name));
    } else if constexpr (std::same_as<T, Bytes>) {
      field = DecodeBytes(value.at(name));
    } else if constexpr (std::same_as<T, Attributes>) {
      field = AttributesFrom(value.at(name));
    } else {
      field = Unsigned(value, name, kMaxJournalledSize);
    }
  });
  if (over_unreadable) std::get<WriteRange>(edit).over_unreadable = true;
  return edit;
}

json ToJson(const std::vector<ByteRange>& ranges) {
  json list = json::array();
  for (const ByteRange& range : ranges) list.push_back({range.offset, range.length});
  return list;
}

std::vector<ByteRange> RangesFrom(const json& value, std::uint64_t size) {
  std::vector<ByteRange> ranges;
  std::uint64_t free_from = 0;
  for (const json& pair : value) {
    Require(pair.at(0).is_number_unsigned() && pair.at(1).is_number_unsigned(), "invalid range");
    const ByteRange range{pair.at(0).get<std::uint64_t>(), pair.at(1).get<std::uint64_t>()};
    Require(range.length > 0 && range.offset >= free_from && range.offset < size &&
                range.length <= size - range.offset,
            "a recorded byte range is empty, out of order or outside its file");
    free_from = range.end();
    ranges.push_back(range);
  }
  return ranges;
}

json ToJson(const std::vector<After>& list) {
  json files = json::array();
  for (const After& file : list) {
    files.push_back(WithTime({{"path", EncodeText(file.path)},
                              {"size", file.size},
                              {"written", ToJson(file.written)},
                              {"sha256", ToHex(file.digest)}},
                             file.modified));
  }
  return files;
}

std::vector<After> FilesFrom(const json& value) {
  std::vector<After> list;
  for (const json& entry : value) {
    After file;
    file.path = DecodeEntryPath(entry.at("path"));
    file.size = Unsigned(entry, "size", kMaxJournalledSize);
    file.modified = TimeFrom(entry);
    file.written = RangesFrom(entry.at("written"), file.size);
    const auto digest = ParseHex(entry.at("sha256").get<std::string>());
    Require(digest && digest->size() == file.digest.size(), "invalid checksum");
    std::copy(digest->begin(), digest->end(), file.digest.begin());
    list.push_back(std::move(file));
  }
  return list;
}

json ToJson(const Former& former) {
  const FileStatus& status = former.status;
  return WithTime({{"path", EncodeText(former.path)},
                   {"directory", status.type == FileType::kDirectory},
                   {"size", status.size},
                   {"attributes", ToJson(status.attributes)},
                   {"min-size", former.min_size},
                   {"max-size", former.max_size},
                   {"saved", ToJson(former.saved)}},
                  status.modified);
}

Former FormerFrom(const json& value) {
  Former former;
  former.path = DecodePath(value.at("path"));
  const bool directory = value.at("directory").get<bool>();
  former.status.type = directory ? FileType::kDirectory : FileType::kRegular;
  former.status.size = Unsigned(value, "size", directory ? 0 : kMaxJournalledSize);
  former.status.attributes = AttributesFrom(value.at("attributes"));
  former.status.modified = TimeFrom(value);
  former.min_size = Unsigned(value, "min-size", former.status.size);
  former.max_size = Unsigned(value, "max-size", directory ? 0 : kMaxJournalledSize);
  Require(former.max_size >= former.status.size,
          "the recorded maximum size of a file is below its original size");
  former.saved = RangesFrom(value.at("saved"), former.status.size);
  return former;
}

void CheckTables(const JournalPlan& plan) {
  Require(plan.paths == NamedPaths(plan.edits),
          "its list of files does not match its recorded changes");
  Require(plan.steps.size() == NameEdits(plan.edits).size() + 1,
          "its list of steps does not match its recorded changes");
  for (std::size_t i = 0; i < plan.steps.size(); ++i) {
    Require(plan.steps[i].size() == plan.paths.size() &&
                plan.steps[i].find_first_not_of("-fd") == std::string::npos,
            "invalid step");
    Require(i == 0 || plan.steps[i] != plan.steps[i - 1], "a step changes nothing");
  }
  for (std::size_t i = 1; i < plan.former.size(); ++i) {
    Require(plan.former[i - 1].path < plan.former[i].path,
            "the journal's list of original files is not sorted by path");
  }
}

json Parse(std::string_view text) {
  auto value = ParseJson(text, /*max_depth=*/8);  // its deepest part has 6
  if (!value) throw Malformed{value.error().message};
  return *std::move(value);
}

// Runs a decoder and turns whatever it throws into an error value.
template <typename Decoder>
auto Guarded(std::string_view what, Decoder decode) -> Result<decltype(decode())> {
  std::string reason;
  try {
    return decode();
  } catch (const Malformed& malformed) {
    reason = malformed.reason;
  } catch (const json::exception& exception) {
    reason = Printable(std::string_view(exception.what()));
  }
  return Fail(ErrorKind::kUnfinishedJournal, "journal-damaged",
              fmt::format("read the undo journal's {}: {}", what, reason));
}

}  // namespace

std::string EncodePlan(const JournalPlan& plan) {
  json value;
  value["fingerprint"] = plan.fingerprint;
  value["note"] = EncodeText(plan.note);
  value["edits"] = json::array();
  for (const Edit& edit : plan.edits) value["edits"].push_back(EncodeEdit(edit));
  value["paths"] = json::array();
  for (const std::string& path : plan.paths) value["paths"].push_back(EncodeText(path));
  value["steps"] = plan.steps;
  value["former"] = json::array();
  for (const Former& former : plan.former) value["former"].push_back(ToJson(former));
  value["witnesses"] = ToJson(plan.witnesses);
  return value.dump();
}

Result<JournalPlan> DecodePlan(std::string_view text) {
  return Guarded("plan", [&] {
    const json value = Parse(text);
    JournalPlan plan;
    plan.fingerprint = value.at("fingerprint").get<std::string>();
    plan.note = DecodeText(value.at("note"));
    for (const json& edit : value.at("edits")) plan.edits.push_back(EditFrom(edit));
    for (const json& path : value.at("paths")) plan.paths.push_back(DecodeEntryPath(path));
    for (const json& step : value.at("steps")) plan.steps.push_back(step.get<std::string>());
    for (const json& former : value.at("former")) plan.former.push_back(FormerFrom(former));
    // The first release's journals have none.
    if (value.contains("witnesses")) plan.witnesses = FilesFrom(value["witnesses"]);
    Require(plan.fingerprint == Fingerprint(plan.edits),
            "the journal's edits do not match their fingerprint");
    CheckTables(plan);
    return plan;
  });
}

std::string EncodeAfter(const std::vector<After>& after) {
  return json{{"after", ToJson(after)}}.dump();
}

Result<std::vector<After>> DecodeAfter(std::string_view text) {
  return Guarded("last record", [&] { return FilesFrom(Parse(text).at("after")); });
}

}  // namespace rescue::edit
