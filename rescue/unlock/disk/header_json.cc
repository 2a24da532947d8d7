// The JSON half of the header: from text to values. Nothing is judged here except that the text
// means one thing only: no duplicate names (parsers differ on which one wins), no surprises in
// depth or type.

#include <strings.h>

#include "rescue/common/base/json.h"
#include "rescue/unlock/disk/luks2.h"

namespace rescue::disk {
namespace {

using Json = nlohmann::json;

constexpr int kMaxDepth = 8;             // the deepest regular value lies 4 levels down
constexpr std::size_t kMaxObjects = 32;  // lib/luks2/luks2.h, LUKS2_KEYSLOTS_MAX, LUKS2_TOKENS_MAX

std::unexpected<Error> BadJson(std::string_view what) {
  return RefuseDisk("header-json", fmt::format("invalid JSON in the LUKS2 header: {}", what));
}

Result<Json> ParseStrictly(std::string_view text) {
  for (const char c : text) {
    if ((c < ' ' && c != '\n' && c != '\r' && c != '\t') || c > '~') {
      return BadJson("the JSON contains bytes that are not ASCII text");
    }
  }
  auto json = ParseJson(text, kMaxDepth);
  if (!json) return BadJson(json.error().message);
  if (!json->is_object()) return BadJson("the top-level value is not a JSON object");
  return json;
}

// Where a member of an object goes; the type of the place says what the member has to be.
template <typename Place>
struct Member {
  const char* name;
  Place place;
  bool needed = true;
};
// LUKS2 writes 64-bit numbers as decimal text.
struct Decimal {
  std::uint64_t* number;
};

std::optional<std::uint64_t> ParseDecimal(std::string_view text) {
  const auto number = ParseInteger(text);
  // Only what this number is written as: no sign, no zeros in front.
  return number && std::to_string(*number) == text ? number : std::nullopt;
}

bool Take(const Json& value, const Json** place) {
  *place = &value;
  return true;
}
bool Take(const Json& value, std::string* place) {
  if (value.is_string()) *place = value.get<std::string>();
  return value.is_string();
}
bool Take(const Json& value, std::uint64_t* place) {
  if (value.is_number_unsigned()) *place = value.get<std::uint64_t>();
  return value.is_number_unsigned();
}
bool Take(const Json& value, Decimal place) {
  const auto number = value.is_string() ? ParseDecimal(value.get<std::string>()) : std::nullopt;
  *place.number = number.value_or(0);
  return number.has_value();
}
bool Take(const Json& value, std::vector<std::string>* place) {
  for (const Json& item : value) {
    if (!item.is_string()) return false;
    place->push_back(item.get<std::string>());
  }
  return value.is_array();
}
// Numbers of other objects.
bool Take(const Json& value, std::vector<int>* place) {
  std::vector<std::string> texts;
  if (!Take(value, &texts)) return false;
  for (const std::string& text : texts) {
    const auto number = ParseDecimal(text);
    if (!number || *number >= kMaxObjects) return false;
    place->push_back(static_cast<int>(*number));
  }
  return true;
}

// Reads one object. Members that nobody asked for are reported in `foreign`.
template <typename... Place>
Status ReadObject(const Json& object, const std::string& path, std::vector<std::string>& foreign,
                  const Member<Place>&... members) {
  if (!object.is_object()) return BadJson(Printable(path) + " is not an object");
  std::string wrong;
  const auto read = [&](const auto& member) {
    const auto found = object.find(member.name);
    if (found != object.end() ? Take(*found, member.place) : !member.needed) return true;
    wrong = member.name;
    return false;
  };
  if (!(read(members) && ...)) {
    return BadJson(fmt::format("{}: {} is missing or has the wrong type", Printable(path), wrong));
  }
  for (const auto& [name, value] : object.items()) {
    if (((name != members.name) && ...))
      foreign.push_back(Printable(fmt::format("{}.{}", path, name)));
  }
  return {};
}

// What an object says that it is. Others have other members; the allow-list refuses them by this.
std::string TypeOf(const Json& object) { return TextAt(object, "/type"); }

// Calls `decode` for every numbered object of a section, in the order of the numbers.
template <typename Decode>
Status ForEachNumbered(const Json& objects, const std::string& section, Header& header,
                       Decode decode) {
  if (!objects.is_object()) return BadJson(section + " is not an object");
  std::map<std::uint64_t, const Json*> ordered;
  for (const auto& [name, value] : objects.items()) {
    const auto number = ParseDecimal(name);
    if (!number || *number >= kMaxObjects) {
      return BadJson(
          fmt::format("{} has an entry with the invalid name {}", section, Printable(name, 40)));
    }
    ordered[*number] = &value;
  }
  for (const auto& [number, value] : ordered) {
    RETURN_IF_ERROR(
        decode(static_cast<int>(number), *value, fmt::format("{}.{}", section, number), header));
  }
  return {};
}

Status DecodeDerivation(const Json& json, const std::string& path, KeyDerivation& derivation,
                        std::vector<std::string>& foreign) {
  derivation.type = TypeOf(json);
  const Member type{"type", &derivation.type};
  const Member salt{"salt", &derivation.salt};
  if (derivation.type == "pbkdf2") {
    return ReadObject(json, path, foreign, type, salt, Member{"hash", &derivation.hash},
                      Member{"iterations", &derivation.iterations});
  }
  if (derivation.type != "argon2id" && derivation.type != "argon2i") return {};
  return ReadObject(json, path, foreign, type, salt, Member{"time", &derivation.iterations},
                    Member{"memory", &derivation.memory_kib}, Member{"cpus", &derivation.threads});
}

Status DecodeKeySlot(int number, const Json& json, const std::string& path, Header& header) {
  KeySlot& slot = header.key_slots.emplace_back();
  slot.number = number;
  slot.type = TypeOf(json);
  if (slot.type != "luks2") return {};
  std::vector<std::string>& foreign = header.foreign_fields;
  const Json* splitter = nullptr;
  const Json* area = nullptr;
  const Json* derivation = nullptr;
  RETURN_IF_ERROR(ReadObject(
      json, path, foreign, Member{"type", &slot.type}, Member{"key_size", &slot.key_size},
      Member{"priority", &slot.priority, /*needed=*/false}, Member{"af", &splitter},
      Member{"area", &area}, Member{"kdf", &derivation}));
  // Known to us, but not to the node's decoder.
  if (json.contains("priority")) foreign.push_back(path + ".priority");
  RETURN_IF_ERROR(ReadObject(*splitter, path + ".af", foreign, Member{"type", &slot.splitter},
                             Member{"stripes", &slot.stripes},
                             Member{"hash", &slot.splitter_hash}));
  RETURN_IF_ERROR(ReadObject(
      *area, path + ".area", foreign, Member{"type", &slot.area_type},
      Member{"offset", Decimal{&slot.area_offset}}, Member{"size", Decimal{&slot.area_size}},
      Member{"encryption", &slot.area_cipher}, Member{"key_size", &slot.area_key_size}));
  return DecodeDerivation(*derivation, path + ".kdf", slot.derivation, foreign);
}

Status DecodeSegment(int number, const Json& json, const std::string& path, Header& header) {
  Segment& segment = header.segments.emplace_back();
  segment.number = number;
  segment.type = TypeOf(json);
  if (segment.type != "crypt") return {};
  std::string size;
  const Json* integrity = nullptr;
  RETURN_IF_ERROR(ReadObject(json, path, header.foreign_fields, Member{"type", &segment.type},
                             Member{"offset", Decimal{&segment.offset}}, Member{"size", &size},
                             Member{"iv_tweak", &segment.iv_tweak},
                             Member{"encryption", &segment.cipher},
                             Member{"sector_size", &segment.sector_size},
                             Member{"flags", &segment.flags, /*needed=*/false},
                             Member{"integrity", &integrity, /*needed=*/false}));
  if (size != "dynamic") {
    segment.size = ParseDecimal(size);
    if (!segment.size) return BadJson(path + ".size is not a decimal number");
  }
  if (integrity == nullptr) return {};
  return ReadObject(*integrity, path + ".integrity", header.foreign_fields,
                    Member{"type", &segment.integrity},
                    Member{"journal_encryption", &segment.journal_encryption},
                    Member{"journal_integrity", &segment.journal_integrity});
}

Status DecodeDigest(int number, const Json& json, const std::string& path, Header& header) {
  Digest& digest = header.digests.emplace_back();
  digest.number = number;
  const bool known = TypeOf(json) == "pbkdf2";
  std::vector<std::string> others;
  return ReadObject(json, path, known ? header.foreign_fields : others,
                    Member{"type", &digest.type}, Member{"keyslots", &digest.key_slots},
                    Member{"segments", &digest.segments}, Member{"hash", &digest.hash, known},
                    Member{"iterations", &digest.iterations, known},
                    Member{"salt", &digest.salt, known}, Member{"digest", &digest.digest, known});
}

// Tokens are free-form; nothing here steers the kernel.
Status DecodeToken(int number, const Json& json, const std::string& path, Header& header) {
  Token& token = header.tokens.emplace_back();
  token.number = number;
  std::vector<std::string> others;
  RETURN_IF_ERROR(ReadObject(json, path, others, Member{"type", &token.type},
                             Member{"keyslots", &token.key_slots}));
  // Go's decoder takes any case, and the last of several wins: only an undisputed "true" counts.
  for (const auto& [name, value] : json.items()) {
    if (::strcasecmp(name.c_str(), "diskIsInitialized") != 0 || !value.is_boolean()) continue;
    token.initialized = token.initialized.value_or(true) && value.get<bool>();
  }
  return {};
}

Status DecodeConfig(const Json& json, Header& header) {
  std::uint64_t json_size = 0;
  const Json* requirements = nullptr;
  RETURN_IF_ERROR(ReadObject(json, "config", header.foreign_fields,
                             Member{"json_size", Decimal{&json_size}},
                             Member{"keyslots_size", Decimal{&header.key_slots_size}},
                             Member{"flags", &header.config_flags, /*needed=*/false},
                             Member{"requirements", &requirements, /*needed=*/false}));
  if (requirements != nullptr) {
    // A list in early versions, {"mandatory": [...]} since.
    const bool is_list = !requirements->is_object() || !requirements->contains("mandatory");
    if (!Take(is_list ? *requirements : requirements->at("mandatory"), &header.requirements)) {
      return BadJson("config.requirements is not a list of strings");
    }
  }
  if (json_size != header.metadata_size - kBinaryHeaderSize) {
    return BadJson(fmt::format("config.json_size is {}, but the JSON area has {} bytes", json_size,
                               header.metadata_size - kBinaryHeaderSize));
  }
  return {};
}

}  // namespace

Status DecodeMetadata(std::string_view text, Header& header) {
  ASSIGN_OR_RETURN(const Json json, ParseStrictly(text));
  const Json* slots = nullptr;
  const Json* tokens = nullptr;
  const Json* segments = nullptr;
  const Json* digests = nullptr;
  const Json* config = nullptr;
  RETURN_IF_ERROR(ReadObject(json, "header", header.foreign_fields, Member{"keyslots", &slots},
                             Member{"tokens", &tokens}, Member{"segments", &segments},
                             Member{"digests", &digests}, Member{"config", &config}));
  RETURN_IF_ERROR(ForEachNumbered(*slots, "keyslots", header, DecodeKeySlot));
  RETURN_IF_ERROR(ForEachNumbered(*tokens, "tokens", header, DecodeToken));
  RETURN_IF_ERROR(ForEachNumbered(*segments, "segments", header, DecodeSegment));
  RETURN_IF_ERROR(ForEachNumbered(*digests, "digests", header, DecodeDigest));
  return DecodeConfig(*config, header);
}

std::vector<std::string> DifferingFields(std::string_view a, std::string_view b,
                                         std::size_t limit) {
  const auto first = ParseStrictly(a);
  const auto second = ParseStrictly(b);
  if (!first || !second) return {"the JSON text (one header copy has invalid JSON)"};
  std::vector<std::string> found;
  for (const Json& step : Json::diff(*first, *second)) {
    if (found.size() == limit) break;
    std::string path = step["path"].get<std::string>();
    std::ranges::replace(path, '/', '.');
    found.push_back(path.empty() ? "everything" : path.substr(1));
  }
  return found;
}

Sha256Digest SecurityDigest(const Header& header) {
  const Json json = Json::parse(header.json, nullptr, /*allow_exceptions=*/false);
  Json chosen = {{"uuid", header.uuid}};
  for (const char* section : {"segments", "digests"}) {
    // In one digest lie salt and iterations of the volume key's proof, and the numbers of the key
    // slots, which may change.
    Json part = json.is_object() ? json.value(section, Json::object()) : Json::object();
    for (auto& [number, object] : part.items()) {
      if (object.is_object()) object.erase("keyslots");
    }
    chosen[section] = std::move(part);
  }
  // Objects are sorted by name, and the parser let only ASCII through.
  return Sha256(AsBytes(chosen.dump()));
}

}  // namespace rescue::disk
