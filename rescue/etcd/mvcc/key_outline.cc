#include "rescue/etcd/mvcc/key_outline.h"

#include <protozero/buffer_string.hpp>
#include <protozero/varint.hpp>

namespace rescue::etcd {
namespace {

void PackNumber(std::uint64_t number, std::string& packed) {
  protozero::add_varint_to_buffer(&packed, number);
}

void PackBytes(ByteView bytes, std::string& packed) {
  PackNumber(bytes.size(), packed);
  packed += AsText(bytes);
}

std::uint64_t TakePackedNumber(std::string_view& packed) {
  const char* at = packed.data();
  const std::uint64_t number = protozero::decode_varint(&at, at + packed.size());
  packed.remove_prefix(static_cast<std::size_t>(at - packed.data()));
  return number;
}

ByteView TakePackedBytes(std::string_view& packed) {
  const std::size_t size = TakePackedNumber(packed);
  return AsBytes(std::exchange(packed, packed.substr(size)).substr(0, size));
}

}  // namespace

// The revisions are stored as their distance from the main one, which is usually small.
void PackOutline(const KeyOutline& it, std::string& packed) {
  const std::uint64_t base = it.tombstone ? 0 : it.revision.main;
  std::array<char, std::size_t{11} * protozero::max_varint_length> numbers{};
  char* end = numbers.data();
  for (const std::uint64_t number :
       {it.revision.main, it.revision.sub, std::uint64_t{it.tombstone ? 1U : 0U},
        base - it.create_revision, base - it.mod_revision, it.version, it.lease, it.value_size,
        it.raw_value_size - it.value_size, std::uint64_t{it.value_crc},
        std::uint64_t{it.raw_crc}}) {
    end += protozero::add_varint_to_buffer(end, number);
  }
  packed.append(numbers.data(), static_cast<std::size_t>(end - numbers.data()));
  PackBytes(it.key, packed);
}

KeyOutline TakeOutline(std::string_view& packed) {
  KeyOutline it;
  it.revision.main = TakePackedNumber(packed);
  it.revision.sub = TakePackedNumber(packed);
  it.tombstone = TakePackedNumber(packed) != 0;
  const std::uint64_t base = it.tombstone ? 0 : it.revision.main;
  it.create_revision = base - TakePackedNumber(packed);
  it.mod_revision = base - TakePackedNumber(packed);
  it.version = TakePackedNumber(packed);
  it.lease = TakePackedNumber(packed);
  it.value_size = TakePackedNumber(packed);
  it.raw_value_size = it.value_size + TakePackedNumber(packed);
  it.value_crc = static_cast<std::uint32_t>(TakePackedNumber(packed));
  it.raw_crc = static_cast<std::uint32_t>(TakePackedNumber(packed));
  it.key = TakePackedBytes(packed);
  return it;
}

Bytes StartOfRevision(std::uint64_t main) {
  const auto encoded = EncodeRevision({main, 0});
  return ToBytes(ByteView(encoded).first(main == 0 ? 0 : kRevisionSize));
}

bolt::Swept SweepRevisions(const bolt::Bucket& keys, const OutlineRequest& revisions,
                           bolt::SweepRequest request) {
  const Bytes from = StartOfRevision(revisions.first);
  const Bytes until =
      revisions.last == OutlineRequest::kNewest ? Bytes() : StartOfRevision(revisions.last + 1);
  request.from = from;
  request.until = until;
  return bolt::Sweep(keys, request);
}

bolt::SweepRequest ForOutlines(const OutlineRequest& request,
                               const std::function<bool(const KeyOutline&)>& visit) {
  const auto extract = [=](ByteView key, ByteView value, std::string& packed) {
    const auto record = DecodeKeyRecord(key, value);
    if (record) PackOutline(OutlineOf(*record, request), packed);
    return record.has_value();
  };
  const auto deliver = [=](std::string_view packed) {
    while (!packed.empty()) {
      if (!visit(TakeOutline(packed))) return false;
    }
    return true;
  };
  return {.extract = extract, .deliver = deliver};
}

bolt::SweepRequest ForRecords(const std::function<bool(ByteView key, ByteView value)>& wants,
                              const std::function<bool(const KeyRecord&)>& visit) {
  const auto extract = [=](ByteView key, ByteView value, std::string& packed) {
    if (!wants(key, value)) return true;
    PackBytes(key, packed);
    PackBytes(value, packed);
    return IsReadable(key, value);
  };
  const auto deliver = [=](std::string_view packed) {
    while (!packed.empty()) {
      const ByteView key = TakePackedBytes(packed);
      if (!visit(*DecodeKeyRecord(key, TakePackedBytes(packed)))) return false;
    }
    return true;
  };
  return {.extract = extract, .deliver = deliver};
}

Status ForEachWantedRecord(const bolt::Database& database, const OutlineRequest& request,
                           const std::function<bool(const KeyRecord&)>& wants,
                           const std::function<bool(const KeyRecord&)>& visit) {
  ASSIGN_OR_RETURN(const auto keys, database.FindBucket(AsBytes(kKeyBucket)));
  if (!keys) return {};
  const auto may_be_wanted = [&](ByteView key, ByteView value) {
    const auto record = DecodeKeyRecord(key, value);
    return !record || wants(*record);
  };
  return FinishSweep(*keys, request,
                     SweepRevisions(*keys, request, ForRecords(may_be_wanted, visit)),
                     [&](const KeyRecord& record) { return !wants(record) || visit(record); });
}

}  // namespace rescue::etcd
