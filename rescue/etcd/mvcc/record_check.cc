#include "rescue/etcd/mvcc/record_check.h"

#include <nlohmann/json.hpp>

#include "rescue/common/base/proto.h"
#include "rescue/etcd/mvcc/key_record.h"
#include "rescue/etcd/raftlog/member.h"

namespace rescue::etcd {
namespace {

using protozero::pbf_wire_type;

// Fields that have to be numbers, and fields that have to be texts or messages; any may be repeated
// and others are skipped.
bool HasFields(ByteView message, std::initializer_list<std::uint32_t> numbers,
               std::initializer_list<std::uint32_t> texts,
               const std::function<bool(std::uint32_t, ByteView)>& take = {}) {
  return ReadFields(
             message, "record",
             [&](ProtoReader& field) {
               const std::uint32_t tag = field.tag();
               if (compat::Contains(numbers, tag) && !field.has_wire_type(pbf_wire_type::varint)) {
                 return false;
               }
               if (!compat::Contains(texts, tag)) {
                 field.skip();
                 return true;
               }
               ByteView text;
               return TakeValue(field, text) && (!take || take(tag, text));
             })
      .has_value();
}

// "3.5.0": etcd panics at anything else.
bool IsVersion(std::string_view text) {
  unsigned parts = 0;
  while (!text.empty()) {
    const std::size_t digits = text.find_first_not_of("0123456789");
    if (digits == 0) return false;
    ++parts;
    if (digits == std::string_view::npos || (parts == 3 && text[digits] != '.')) break;
    if (text[digits] != '.') return false;
    text.remove_prefix(digits + 1);
    if (text.empty()) return false;
  }
  return parts == 3;
}

bool IsJson(ByteView value) { return nlohmann::json::accept(AsText(value)); }

bool ReadsLease(ByteView /*key*/, ByteView value) { return HasFields(value, {1, 2, 3}, {}); }

// authpb.User{name = 1, password = 2, roles = 3, options = 4}.
bool ReadsUser(ByteView /*key*/, ByteView value) {
  return HasFields(value, {}, {1, 2, 3, 4}, [](std::uint32_t tag, ByteView text) {
    return tag != 4 || HasFields(text, {1}, {});
  });
}

// authpb.Role{name = 1, keyPermission = 2: Permission{permType = 1, key = 2, range_end = 3}}.
bool ReadsRole(ByteView /*key*/, ByteView value) {
  return HasFields(value, {}, {1, 2}, [](std::uint32_t tag, ByteView text) {
    return tag != 2 || HasFields(text, {1}, {2, 3});
  });
}

bool ReadsAuth(ByteView key, ByteView value) {
  return AsText(key) != "authRevision" || value.size() >= 8;
}

bool ReadsAlarm(ByteView key, ByteView /*value*/) { return HasFields(key, {1, 2}, {}); }

bool ReadsMember(ByteView key, ByteView value) {
  return raftlog::ParseMemberId(AsText(key)) && raftlog::ParseMemberJson(AsText(value));
}

bool ReadsRemoved(ByteView key, ByteView /*value*/) {
  return raftlog::ParseMemberId(AsText(key)).has_value();
}

bool ReadsCluster(ByteView key, ByteView value) {
  if (AsText(key) == "clusterVersion") return IsVersion(AsText(value));
  return AsText(key) != "downgrade" || IsJson(value);
}

bool ReadsMeta(ByteView key, ByteView value) {
  const std::string_view name = AsText(key);
  if (name == "consistent_index" || name == "term") return value.size() >= 8;
  if (name == "confState") return IsJson(value);
  if (name == "scheduledCompactRev" || name == "finishedCompactRev") {
    return value.size() >= etcd::kRevisionSize;
  }
  return true;
}

struct ReadBucket {
  std::string_view name;
  bool (*reads)(ByteView key, ByteView value);
  std::string_view what;  // one of its records
};

constexpr ReadBucket kBuckets[] = {{etcd::kKeyBucket, etcd::IsReadable, "key record"},
                                   {"lease", ReadsLease, "lease"},
                                   {"authUsers", ReadsUser, "user"},
                                   {"authRoles", ReadsRole, "role"},
                                   {"auth", ReadsAuth, "authentication setting"},
                                   {"alarm", ReadsAlarm, "alarm"},
                                   {"members", ReadsMember, "member"},
                                   {"members_removed", ReadsRemoved, "removed member"},
                                   {"cluster", ReadsCluster, "cluster setting"},
                                   {"meta", ReadsMeta, "setting"}};

// The name of the key is the first that a record holds, and often still there.
std::string DescribeKeyRecord(ByteView key, ByteView value) {
  const auto revision = etcd::DecodeRevision(key);
  if (!revision) return fmt::format("key record {}", ToHex(key.first(std::min(key.size(), 18UL))));
  std::string name;
  if (value.size() > 2 && value[0] == std::byte{0x0a}) {
    const auto size = std::to_integer<std::size_t>(value[1]);
    if (size < 0x80 && size <= value.size() - 2) {
      name = " of key " + Printable(value.subspan(2, size), 100);
    }
  }
  return fmt::format("revision {}{}", revision->main, name);
}

// Half a sentence about the record ("revision 57 of key /a"), as far as it says what it is; empty
// when etcd can read it. Buckets that etcd does not read hold nothing unreadable.
std::string WhyUnreadable(std::string_view bucket, ByteView key, ByteView value) {
  const auto* it = std::ranges::find(kBuckets, bucket, &ReadBucket::name);
  if (it == std::end(kBuckets) || it->reads(key, value)) return {};
  if (it->name == etcd::kKeyBucket) return DescribeKeyRecord(key, value);
  return fmt::format("{} {}", it->what, Printable(key, 60));
}

}  // namespace

const bolt::RecordRules kRecordRules = {etcd::kKeyBucket, etcd::IsSoundRecord, WhyUnreadable};

std::string FindForeignBucket(const bolt::CheckReport& check) {
  for (const bolt::BucketStatistics& bucket : check.buckets) {
    if (bucket.name.contains('/')) return "a bucket holds an outdated root page";
    if (bucket.name.empty() && bucket.keys > 0) return "its root page holds records of a bucket";
  }
  return {};
}

}  // namespace rescue::etcd
