// For this library and those above: protobuf messages without exceptions at the edge, on top of
// protozero.
//
// A message is described once, by its fields; reading and writing follow from that:
//
//   auto FieldsOf(MaybeConst<HardState> auto& state) {
//     return std::tuple{Field{1, state.term}, Field{2, state.vote}, Field{3, state.commit}};
//   }
#pragma once

#include <protozero/pbf_reader.hpp>
#include <protozero/pbf_writer.hpp>
#include <tuple>

#include "rescue/common/base/base.h"

namespace rescue {

using ProtoReader = protozero::pbf_reader;
using ProtoWriter = protozero::pbf_writer;

// A field's number, and where its value is. The type says what the field is: whole numbers, bool
// and enumerations; texts and bytes (views stay in what is read); messages; vectors of these.
// An optional is empty as long as the field was not there.
template <typename T>
struct Field {
  std::uint32_t number;
  T& value;
};

// Far beyond any cluster; keeps a hostile record from filling the memory.
inline constexpr std::size_t kMostRepeated = 1000;

inline Error MalformedMessage(std::string_view message_name) {
  return Error{ErrorKind::kDataDamaged, "raft-message-malformed",
               "decode " + std::string(message_name) + ": invalid protobuf message",
               "the record is corrupt"};
}

inline protozero::data_view ProtoView(ByteView bytes) {
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}
inline ByteView FromProtoView(protozero::data_view view) {
  return AsBytes(std::string_view(view.data(), view.size()));
}

// ---- reading: as etcd's own decoders, which skip unknown fields and refuse a wrong wire type ----

template <typename T>
bool TakeValue(ProtoReader& field, T& into);
template <typename T>
bool TakeValue(ProtoReader& field, std::optional<T>& into);
template <typename T>
  requires(!std::same_as<T, std::byte>)
bool TakeValue(ProtoReader& field, std::vector<T>& into);

template <typename... T>
bool TakeFields(ByteView message, const Field<T>&... fields) {
  ProtoReader field(ProtoView(message));
  while (field.next()) {
    bool taken = true;
    const bool known =
        ((field.tag() == fields.number && (taken = TakeValue(field, fields.value), true)) || ...);
    if (!known) field.skip();
    if (!taken) return false;
  }
  return true;
}

template <typename T>
bool TakeValue(ProtoReader& field, std::optional<T>& into) {
  return TakeValue(field, into.emplace());
}

template <typename T>
  requires(!std::same_as<T, std::byte>)
bool TakeValue(ProtoReader& field, std::vector<T>& into) {
  // Numbers may be packed: Go's decoders take both.
  if constexpr (std::is_integral_v<T>) {
    if (field.has_wire_type(protozero::pbf_wire_type::length_delimited)) {
      for (const T value : field.get_packed_uint64()) into.push_back(value);
      return into.size() <= kMostRepeated;
    }
  }
  return into.size() < kMostRepeated && TakeValue(field, into.emplace_back());
}

template <typename T>
bool TakeValue(ProtoReader& field, T& into) {
  // protozero asserts, rather than checks, that a getter fits the wire type.
  if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
    if (!field.has_wire_type(protozero::pbf_wire_type::varint)) return false;
    const std::uint64_t value = field.get_uint64();
    if constexpr (std::is_enum_v<T>) {
      if (value >= CountOf<T>()) return false;
    }
    into = static_cast<T>(value);  // Go drops the high bits, too
    return true;
  } else {
    if (!field.has_wire_type(protozero::pbf_wire_type::length_delimited)) return false;
    const ByteView bytes = FromProtoView(field.get_view());
    if constexpr (std::is_same_v<T, ByteView>) {
      into = bytes;
    } else if constexpr (std::is_same_v<T, std::string_view>) {
      into = AsText(bytes);
    } else if constexpr (std::is_same_v<T, Bytes> || std::is_same_v<T, std::string>) {
      into.assign(reinterpret_cast<const T::value_type*>(bytes.data()),
                  reinterpret_cast<const T::value_type*>(bytes.data()) + bytes.size());
    } else {
      return std::apply([&](auto... fields) { return TakeFields(bytes, fields...); },
                        FieldsOf(into));
    }
    return true;
  }
}

// Errors: kDataDamaged "raft-message-malformed".
template <typename... T>
Status ReadMessage(ByteView message, std::string_view message_name, const Field<T>&... fields) {
  try {
    if (TakeFields(message, fields...)) return {};
    // A field that does not fit. NOLINTNEXTLINE(bugprone-empty-catch)
  } catch (const protozero::exception&) {
  }
  return Fail(MalformedMessage(message_name));
}

template <typename T>
Result<T> Decode(ByteView message, std::string_view message_name) {
  T value;
  RETURN_IF_ERROR(
      std::apply([&](auto... fields) { return ReadMessage(message, message_name, fields...); },
                 FieldsOf(value)));
  return value;
}

// For messages whose fields are not values: calls `take(field)` for each; it consumes the field
// (field.skip()) and returns false to refuse it.
template <typename Take>
Status ReadFields(ByteView message, std::string_view message_name, Take take) {
  try {
    ProtoReader field(ProtoView(message));
    while (field.next()) {
      if (!take(field)) return Fail(MalformedMessage(message_name));
    }
  } catch (const protozero::exception&) {
    return Fail(MalformedMessage(message_name));
  }
  return {};
}

// ---- writing: the bytes that etcd writes (proto2): numbers always, texts when they are not empty ----

template <typename T>
std::string EncodeText(const T& message);

template <typename T>
void AddValue(ProtoWriter& writer, std::uint32_t number, const T& value) {
  if constexpr (std::is_integral_v<T> || std::is_enum_v<T>) {
    writer.add_uint64(number, static_cast<std::uint64_t>(value));
  } else if constexpr (requires { value.has_value(); }) {
    if (value) AddValue(writer, number, *value);
  } else if constexpr (std::is_convertible_v<const T&, ByteView>) {
    if (!value.empty()) writer.add_bytes(number, ProtoView(value));
  } else if constexpr (requires { value.begin(); }) {
    for (const auto& one : value) AddValue(writer, number, one);
  } else {
    writer.add_message(number, EncodeText(value));
  }
}

template <typename T>
std::string EncodeText(const T& message) {
  std::string encoded;
  ProtoWriter writer(encoded);
  std::apply([&](auto... fields) { (AddValue(writer, fields.number, fields.value), ...); },
             FieldsOf(message));
  return encoded;
}

inline Bytes EncodedBytes(const std::string& encoded) { return ToBytes(AsBytes(encoded)); }
template <typename T>
Bytes Encode(const T& message) {
  return EncodedBytes(EncodeText(message));
}

// Where `part`, a view into `whole`, starts.
inline std::size_t OffsetIn(ByteView whole, ByteView part) {
  return part.empty() ? whole.size() : static_cast<std::size_t>(part.data() - whole.data());
}

}  // namespace rescue
