// What a log entry asks to write into the key space, and under which conditions. Whether it did is
// decided in replay.h.
//
// Source: raft_internal.proto and rpc.proto (PutRequest, DeleteRangeRequest, TxnRequest), the same
// in etcd 3.4 to 3.7.
#pragma once

#include "rescue/etcd/mvcc/key_record.h"
#include "rescue/etcd/mvcc/raft_request.h"
#include "rescue/etcd/raftlog/log.h"

namespace rescue::etcd {

// What a transaction compares: the property `target` of a key, or of all keys of a range.
struct Condition {
  // etcd validates neither. An unknown relation is true, and an unknown target compares as equal.
  enum class Relation { kEqual, kGreater, kLess, kNotEqual, kUnknown };
  enum class Target { kVersion, kCreation, kModification, kValue, kLease, kUnknown };
  Relation relation = Relation::kEqual;
  Target target = Target::kVersion;
  std::string_view key;
  std::string_view range_end;
  std::uint64_t number = 0;  // of all targets but the value
  ByteView value;
};

struct Operation {
  enum class Kind { kRange, kPut, kDeletion, kTransaction };
  Kind kind = Kind::kRange;
  std::string_view key;
  // As etcd writes it: empty: the key alone; one zero byte: all keys from it on.
  std::string_view range_end;
  std::uint64_t revision = 0;  // of a range: that it reads at; 0: the newest
  ByteView value;              // of a put, like what follows
  std::uint64_t lease = 0;
  bool keeps_value = false;
  bool keeps_lease = false;
  bool returns_previous = false;       // of a put or a deletion: prev_kv
  std::vector<Condition> comparisons;  // of a transaction, like what follows
  std::vector<Operation> success;
  std::vector<Operation> failure;
  // The transaction is nested so deeply that these lists also hold everything inside it, and which
  // of the operations run depends on comparisons. So its effect cannot be worked out.
  bool is_opaque = false;
};

// The views end with the request.
struct KeyRequest : AnyRequest {
  ByteView encoded;
  Operation operation;               // of a put, a deletion and a transaction
  std::uint64_t lease = 0;           // that is granted or revoked
  std::uint64_t lease_ttl = 0;       // of a grant, in seconds; etcd reads it as signed
  std::string_view user;             // who sent it; empty: nobody had to say
  std::uint64_t users_revision = 0;  // the users and roles that the sender was checked against
  bool enables_users = false;        // from there on they are in force
  std::uint32_t auth_field = 0;  // of a request about authentication (users.h), with its message
  ByteView auth_message;
};

// Returns true for a grant whose TTL etcd accepts. It logs a longer one and then rejects it, and
// raises a short or negative one to its minimum (lease/lessor.go, Grant).
inline bool GrantsLease(const KeyRequest& request) {
  constexpr std::int64_t kMaxTtl = 9'000'000'000;
  return request.kind == RequestKind::kLeaseGrant &&
         static_cast<std::int64_t>(request.lease_ttl) <= kMaxTtl;
}

// Is asked for a transaction's puts of a plain value, but for the first of each branch: that one
// decides as much about the request as 10,000 do. What does not matter is left out.
using PutMatters = std::function<bool(std::string_view key)>;

// Of a normal entry's data. Fails ("bad-request", kDataDamaged) for what etcd cannot decode.
Result<KeyRequest> DecodeKeyRequest(ByteView request, const PutMatters& matters = {});

// The same of an entry in a log; the views end when the reader reads on. Nothing where it holds no
// request that etcd can decode.
Result<std::optional<KeyRequest>> ReadKeyRequest(raftlog::EntryReader& reader,
                                                 const raftlog::EntryRef& entry,
                                                 const PutMatters& matters = {});

// True when a key is in the range that starts at `from`.
bool IsInRange(std::string_view from, std::string_view range_end, std::string_view key);

// Every put and deletion that the request names, of all branches.
void ForEachWrite(const KeyRequest& request, const std::function<void(const Operation&)>& visit);
bool AnyWrite(const KeyRequest& request, const std::function<bool(const Operation&)>& matches);

// Length and checksum: enough to tell values apart without keeping them.
std::uint64_t DigestOf(ByteView value);
inline std::uint64_t LengthIn(std::uint64_t digest) { return digest >> 32; }

}  // namespace rescue::etcd
