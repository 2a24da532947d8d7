#include "rescue/etcd/kubernetes/object.h"

#include "rescue/common/base/json.h"
#include "rescue/common/base/proto.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/etcd/kubernetes/fields.h"
#include "rescue/etcd/kubernetes/types.h"

namespace rescue::kubernetes {
namespace {

using nlohmann::json;

bool IsZero(const json& value) {
  // JSON's empty() is false for every text. NOLINTNEXTLINE(readability-container-size-empty)
  return value.is_null() || value == "" || value == 0 || value == false;
}

class Decoder {
 public:
  explicit Decoder(WithStatus with_status) : with_status_(with_status) {}

  Result<json> Decode(std::string_view type, ByteView message) {
    json object;
    if (Read(type, message, object)) return object;
    if (unknown_.empty()) return Fail(MalformedMessage(kMessage));
    return Fail(ErrorKind::kDataDamaged, "object-unknown",
                fmt::format("{}, which etcd-rescue does not support", unknown_));
  }

 private:
  bool Read(std::string_view type, ByteView message, json& into) {
    const auto fields = FieldsOf(type);
    if (!fields) unknown_ = fmt::format("it is a {}", Printable(type));
    if (!fields || depth_ == kDeepestMessage) return false;
    // A message that is only a list has one field, without a name.
    into = fields->starts_with(" 1[") ? json::array() : json::object();
    ++depth_;
    const Status read = ReadFields(message, kMessage, [&](ProtoReader& field) {
      auto found = FindFieldType(*fields, field.tag());
      if (!found && type.starts_with(kStatusPrefix)) found = FieldType{.type = "-"};
      std::string status_type;
      if (found && with_status_ == WithStatus::kYes && depth_ == 1 && found->name == "status") {
        status_type = fmt::format("{}{}", kStatusPrefix, type);
        if (FieldsOf(status_type)) found->type = status_type;
      }
      if (!found) unknown_ = fmt::format("a {} has field {}", type, field.tag());
      return found && ReadField(*found, field, into);
    });
    --depth_;
    return read.has_value();
  }

  bool ReadField(const FieldType& type, ProtoReader& field, json& object) {
    if (type.type == "-") {
      field.skip();
      return true;
    }
    if (type.kind == '{') {  // {key = 1, value = 2}
      ByteView entry;
      std::string name;
      json value = type.type.size() > 1 ? json::object() : type.type == "i" ? json(0) : json("");
      if (!TakeValue(field, entry)) return false;
      const Status read = ReadFields(entry, kMessage, [&](ProtoReader& part) {
        return part.tag() == 1 ? TakeValue(part, name) : ReadValue(type.type, part, value);
      });
      object[std::string(type.name)][name] = std::move(value);
      return read.has_value();
    }
    json value;
    if (!ReadValue(type.type, field, value)) return false;
    if (type.kind == '[') {
      json& list = type.name.empty() ? object : object[std::string(type.name)];
      list.push_back(std::move(value));
    } else if (type.name.empty()) {
      object.update(value);
    } else if (!IsZero(value) || (type.keeps_zero && !value.is_null())) {
      object[std::string(type.name)] = std::move(value);
    }
    return true;
  }

  bool ReadValue(std::string_view type, ProtoReader& field, json& value) {
    if (type == "i" || type == "o") {
      std::int64_t number = 0;
      if (!TakeValue(field, number)) return false;
      value = type == "i" ? json(number) : json(number != 0);
      return true;
    }
    ByteView bytes;
    if (!TakeValue(field, bytes)) return false;
    if (type == "s") {
      value = std::string(AsText(bytes));
    } else if (type == "b") {
      value = ToBase64(bytes);
    } else if (type.size() > 1) {
      return Read(type, bytes, value);
    } else {
      return ReadSpecial(type.front(), bytes, value);
    }
    return true;
  }

  // Messages that JSON has as one value.
  bool ReadSpecial(char type, ByteView message, json& value) {
    std::array<std::int64_t, 2> numbers{};
    std::string text;
    switch (type) {
      case 'T':  // {seconds = 1, nanos = 2}
      case 'M': {
        if (!ReadMessage(message, kMessage, Field{1, numbers[0]}, Field{2, numbers[1]}))
          return false;
        if (numbers == std::array<std::int64_t, 2>{}) return true;
        value = FormatTime(numbers[0], "%FT%T");
        const std::string micro = type == 'M' ? fmt::format(".{:06}", numbers[1] / 1000) : "";
        value = value.get<std::string>() + micro + "Z";
        return true;
      }
      case 'N':  // {type = 1, intVal = 2, strVal = 3}
        if (!ReadMessage(message, kMessage, Field{1, numbers[0]}, Field{2, numbers[1]},
                         Field{3, text})) {
          return false;
        }
        value = numbers[0] == 0 ? json(numbers[1]) : json(text);
        return true;
      default:  // {string = 1} of a quantity, {raw = 1} of JSON
        if (!ReadMessage(message, kMessage, Field{1, text})) return false;
        if (text.empty()) return true;
        value = type == 'Q' ? json(text) : json::parse(text, nullptr, /*allow_exceptions=*/false);
        return !value.is_discarded();
    }
  }

  WithStatus with_status_;
  std::string unknown_;
  int depth_ = 0;
};

Result<json> DecodeStored(ByteView stored, WithStatus with_status) {
  if (AsText(stored).starts_with('{')) return ParseJson(AsText(stored), kDeepestSchema);
  if (!AsText(stored).starts_with(kMagic)) {
    return Fail(ErrorKind::kDataDamaged, "object-unknown",
                AsText(stored).starts_with(kCborMagic)
                    ? "the object is stored as CBOR, which etcd-rescue cannot decode"
                : AsText(stored).starts_with(kCompressedMagic)
                    ? "the object is compressed, which etcd-rescue cannot decode"
                    : "the value is neither protobuf nor JSON");
  }
  ByteView type;
  ByteView raw;
  std::string version;
  std::string kind;
  RETURN_IF_ERROR(
      ReadMessage(stored.subspan(kMagic.size()), kMessage, Field{1, type}, Field{2, raw}));
  RETURN_IF_ERROR(ReadMessage(type, kMessage, Field{1, version}, Field{2, kind}));
  ASSIGN_OR_RETURN(json object, Decoder(with_status).Decode(version + "." + kind, raw));
  object["apiVersion"] = version;
  object["kind"] = kind;
  return object;
}

// Returns whether the message `type` has a field for everything in `value`.
bool FitsType(const json& value, std::string_view type) {
  const auto fields = FieldsOf(type);
  if (!fields) return type.size() == 1;  // a scalar
  if (!value.is_object()) return fields->starts_with(" 1[");
  std::vector<FieldType> known;
  for (std::vector<std::string_view> lines = {*fields}; !lines.empty();) {
    const std::string_view line = lines.back();
    lines.pop_back();
    for (const std::string& word : rescue::WordsOf(line)) {
      const FieldType field = *FindFieldType(line, static_cast<std::uint32_t>(std::stoul(word)));
      known.push_back(field);
      if (field.name.empty() && FieldsOf(field.type)) lines.push_back(*FieldsOf(field.type));
    }
  }
  return std::ranges::all_of(value.get_ref<const json::object_t&>(), [&](const auto& entry) {
    const auto field = std::ranges::find(known, entry.first, &FieldType::name);
    if (field == known.end()) return false;
    const auto fits = [&](const json& item) { return FitsType(item, field->type); };
    return field->kind == ':' ? fits(entry.second) : std::ranges::all_of(entry.second, fits);
  });
}

}  // namespace

bool IsBuiltIn(const json& object) {
  const std::string group = GroupOf(object);
  return !group.contains('.') || group == "apiextensions.k8s.io" ||
         group == "apiregistration.k8s.io" ||
         FieldsOf(TextAt(object, "apiVersion") + "." + TextAt(object, "kind")).has_value();
}

bool FitsVersion(json object, std::string_view api_version) {
  const std::string type = fmt::format("{}.{}", api_version, TextAt(object, "kind"));
  DropFields(object, "", {"apiVersion", "kind"});
  return FitsType(object, type);
}

bool MayBeTerminating(ByteView stored) {
  if (!AsText(stored).starts_with(kMagic)) {
    constexpr std::string_view kField = "deletionTimestamp";
    const bool is_text = AsText(stored).starts_with('{') || AsText(stored).starts_with(kCborMagic);
    return is_text &&
           ::memmem(stored.data(), stored.size(), kField.data(), kField.size()) != nullptr;
  }
  // runtime.Unknown{raw = 2}, any kind{metadata = 1}, ObjectMeta{deletionTimestamp = 9}.
  ByteView part = stored.subspan(kMagic.size());
  for (const std::uint32_t number : {2U, 1U, 9U}) {
    ByteView inner;
    if (!ReadMessage(part, kMessage, Field{number, inner})) return false;
    part = inner;
  }
  return !part.empty();
}

Result<json> DecodeObject(ByteView stored, WithStatus with_status) {
  Result<json> decoded = DecodeStored(stored, with_status);
  if (!decoded && decoded.error().code != "object-unknown") {
    return Fail(ErrorKind::kDataDamaged, "object-damaged", decoded.error().message);
  }
  ASSIGN_OR_RETURN(json object, std::move(decoded));
  // Everybody who gets it may rely on these.
  if (TextAt(object, "apiVersion").empty() || TextAt(object, "kind").empty() ||
      TextAt(object, "metadata.name").empty()) {
    return Fail(ErrorKind::kDataDamaged, "object-damaged",
                "the value is not a valid Kubernetes object");
  }
  return object;
}

}  // namespace rescue::kubernetes
