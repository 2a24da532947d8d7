// The fast way to decode a record, for loops over millions of them. It is inline so that the fields
// which a caller does not use cost nothing.
#pragma once

#include "rescue/etcd/mvcc/key_record.h"

namespace rescue::etcd {

// Reads a KeyValue whose fields are in the order in which etcd writes them.
class UsualKeyValue {
 public:
  explicit UsualKeyValue(ByteView message) : at_(message.data()), end_(at_ + message.size()) {}

  // Returns false for anything else, which may still be valid.
  [[gnu::always_inline]] bool Read(KeyRecord& record) {
    return TakeBytes(1, record.key) && TakeNumber(2, record.create_revision) &&
           TakeNumber(3, record.mod_revision) && TakeNumber(4, record.version) &&
           TakeBytes(5, record.value) && TakeNumber(6, record.lease) && at_ == end_;
  }

 private:
  bool TakeTag(unsigned field, unsigned wire_type) {
    if (at_ == end_ || std::to_integer<unsigned>(*at_) != (field << 3 | wire_type)) return false;
    ++at_;
    return true;
  }
  [[gnu::always_inline]] bool TakeVarint(std::uint64_t& number) {
    std::uint64_t sum = 0;
    for (unsigned shift = 0; shift < 64 && at_ != end_; shift += 7) {
      const auto byte = std::to_integer<std::uint64_t>(*at_++);
      sum |= (byte & 0x7f) << shift;
      if (byte >= 0x80) continue;
      number = sum;
      return true;
    }
    return false;
  }
  // These two also accept a field that is absent.
  [[gnu::always_inline]] bool TakeNumber(unsigned field, std::uint64_t& number) {
    return !TakeTag(field, 0) || TakeVarint(number);
  }
  [[gnu::always_inline]] bool TakeBytes(unsigned field, ByteView& bytes) {
    if (!TakeTag(field, 2)) return true;
    std::uint64_t size = 0;
    if (!TakeVarint(size) || std::cmp_greater(size, end_ - at_)) return false;
    bytes = ByteView(std::exchange(at_, at_ + size), size);
    return true;
  }

  const std::byte* at_;
  const std::byte* end_;
};

// `record` must be new. If this returns false, DecodeKeyRecord decides.
[[gnu::always_inline]] inline bool DecodeUsualRecord(ByteView key, ByteView value,
                                                     KeyRecord& record) {
  const auto revision = DecodeRevision(key);
  if (!revision) return false;
  record.revision = *revision;
  record.tombstone = key.size() == kTombstoneSize;
  record.raw_key = key;
  record.raw_value = value;
  return UsualKeyValue(value).Read(record);
}

}  // namespace rescue::etcd
