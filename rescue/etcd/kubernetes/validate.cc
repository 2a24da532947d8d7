// Checks a stored object by the rules of Go's decoders, which skip unknown fields and reject a
// known one with the wrong wire type.
#include <unordered_map>

#include "rescue/common/base/proto.h"
#include "rescue/etcd/kubernetes/json_syntax.h"
#include "rescue/etcd/kubernetes/object.h"
#include "rescue/etcd/kubernetes/types.h"

namespace rescue::kubernetes {
namespace {

// A line of the table, prepared for a lookup by the number of a field.
struct Shape {
  struct Part {
    char kind = 0;  // as in FieldType; 0 for an unknown field
    char letter = 0;
    const Shape* message = nullptr;  // instead of a letter
  };
  std::vector<Part> parts;
};

const Shape& ShapeOf(std::string_view message) {
  static const Shape kUnknown;
  thread_local std::unordered_map<const char*, Shape> shapes;
  const auto fields = FieldsOf(message);
  if (!fields) return kUnknown;
  const auto [found, is_new] = shapes.try_emplace(fields->data());
  Shape& shape = found->second;
  if (!is_new) return shape;
  for (const std::string& word : rescue::WordsOf(*fields)) {
    const auto number = static_cast<std::uint32_t>(std::stoul(word));
    const FieldType field = *FindFieldType(*fields, number);
    Shape::Part part{field.kind, field.name == "fieldsV1" ? 'R' : field.type.front()};
    if (field.type.size() > 1) part = {field.kind, 0, &ShapeOf(field.type)};
    if (part.letter == '-')
      part = {field.kind, 0, &ShapeOf(fmt::format("{}{}", kStatusPrefix, message))};
    shape.parts.resize(std::max<std::size_t>(shape.parts.size(), number + 1));
    shape.parts[number] = part;
  }
  return shape;
}

bool HasShape(const Shape& shape, ByteView message, int depth);

bool HasValue(const Shape::Part& part, ProtoReader& field, int depth) {
  std::uint64_t number = 0;
  ByteView bytes;
  if (part.letter == 'i' || part.letter == 'o')
    return TakeValue(field, number) || (part.kind == '[' && TakeValue(field, bytes));
  if (!TakeValue(field, bytes)) return false;
  if (part.message != nullptr) return HasShape(*part.message, bytes, depth + 1);
  std::string_view text;
  switch (part.letter) {
    case 'T':
    case 'M':
    case 'N':
      return TakeFields(bytes, Field{1, number}, Field{2, number});
    case 'Q':
      return TakeFields(bytes, Field{1, text}) &&
             text.find_first_not_of("0123456789+-.eEinumkKMGTP") == std::string_view::npos;
    case 'R':
      return TakeFields(bytes, Field{1, text}) && (!text.starts_with('{') || HasJsonSyntax(text));
    default:
      return true;
  }
}

bool HasMapEntry(const Shape::Part& part, ProtoReader& field, int depth) {
  ByteView bytes;
  if (!TakeValue(field, bytes)) return false;
  for (ProtoReader entry(ProtoView(bytes)); entry.next(2);) {
    if (!HasValue(part, entry, depth)) return false;
  }
  return true;
}

bool HasShape(const Shape& shape, ByteView message, int depth) {
  for (ProtoReader field(ProtoView(message)); depth < kDeepestMessage && field.next();) {
    const Shape::Part part =
        field.tag() < shape.parts.size() ? shape.parts[field.tag()] : Shape::Part();
    if (part.kind == 0) {
      field.skip();
    } else if (!(part.kind == '{' ? HasMapEntry : HasValue)(part, field, depth)) {
      return false;
    }
  }
  return true;
}

// `type` is a runtime.TypeMeta. Consecutive records often have the same one.
const Shape* FindShapeOfKind(std::string_view type) {
  thread_local std::string last_type;
  thread_local const Shape* last_shape = nullptr;
  if (type == last_type) return last_shape;
  std::string_view version;
  std::string_view kind;
  if (!TakeFields(AsBytes(type), Field{1, version}, Field{2, kind})) return nullptr;
  last_type = type;
  return last_shape = type.empty() ? nullptr : &ShapeOf(fmt::format("{}.{}", version, kind));
}

bool IsValidProtobuf(ByteView envelope) {
  std::string_view type;
  ByteView raw;
  try {
    if (!TakeFields(envelope, Field{1, type}, Field{2, raw})) return false;
    const Shape* const shape = FindShapeOfKind(type);
    return shape != nullptr && HasShape(*shape, raw, 0);
  } catch (const protozero::exception&) {
    return false;
  }
}

}  // namespace

Validity Validate(ByteView stored) {
  const std::string_view text = AsText(stored);
  if (text.starts_with(kMagic) && text.substr(kMagic.size()).starts_with('\x0a')) {
    return IsValidProtobuf(stored.subspan(kMagic.size())) ? Validity::kValid : Validity::kCorrupt;
  }
  if (text.starts_with(kCborMagic) || text.starts_with(kCompressedMagic)) return Validity::kOpaque;
  if (text.starts_with('{') && HasJsonSyntax(text)) return Validity::kValid;
  return text.starts_with(R"({"apiVersion":)") || text.starts_with(R"({"kind":)")
             ? Validity::kCorrupt
             : Validity::kUnknown;
}

}  // namespace rescue::kubernetes
