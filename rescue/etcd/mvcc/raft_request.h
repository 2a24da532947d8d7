// What a normal log entry asks etcd to do. We never apply requests; we read them to say what lives
// only in the log, which alarms it would raise, and what members published about themselves.
//
// Source: InternalRaftRequest, raft_internal.proto, and Request, etcdserver.proto (etcd 3.4
// to 3.7).
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::etcd {

// Revisions are signed 64-bit numbers in etcd.
inline constexpr std::uint64_t kLargestRevision = ~std::uint64_t{0} >> 1;

enum class RequestKind {
  kEmpty,  // a new leader's no-op
  kPut,
  kDeleteRange,
  kTransaction,
  kCompaction,
  kLeaseGrant,
  kLeaseRevoke,
  kLeaseCheckpoint,
  kAlarm,
  kAuth,
  kMembership,  // a member's attributes, the cluster version or a downgrade
  kOther,
};

// Field numbers of InternalRaftRequest (raft_internal.proto).
enum RequestField : std::uint32_t {
  kIdField = 1,
  kV2Field = 2,
  kRangeField = 3,
  kPutField = 4,
  kDeleteRangeField = 5,
  kTransactionField = 6,
  kCompactionField = 7,
  kLeaseGrantField = 8,
  kLeaseRevokeField = 9,
  kAlarmField = 10,
  kLeaseCheckpointField = 11,
  kNoField = 15,  // no etcd knows it: EncodeClusterVersion
  kHeaderField = 100,
  kAuthEnableField = 1000,  // the first of those for users and roles
  kLastAuthField = 1299,
  kClusterVersionField = 1300,
  kMemberAttributesField = 1301,
  kDowngradeField = 1302,
};
RequestKind KindOf(std::uint32_t field);

enum class AlarmType { kNone = 0, kNoSpace = 1, kCorrupt = 2 };
std::string_view Name(AlarmType type);

struct Alarm {
  std::uint64_t member_id = 0;
  AlarmType type = AlarmType::kNone;
  bool operator==(const Alarm&) const = default;
};

struct AlarmRequest {
  bool activate = false;  // otherwise it asks or deactivates
  bool deactivate = false;
  Alarm alarm;
  bool operator==(const AlarmRequest&) const = default;
};

Result<AlarmRequest> DecodeAlarm(ByteView message);

struct PublishedAttributes {
  std::uint64_t member_id = 0;
  std::string name;
  std::vector<std::string> client_urls;
  bool operator==(const PublishedAttributes&) const = default;
};

// What both ways to read a request tell; the other one is KeyRequest (key_request.h).
struct AnyRequest {
  RequestKind kind = RequestKind::kOther;
  std::optional<AlarmRequest> alarm;  // kAlarm only
  std::uint64_t compaction = 0;       // kCompaction only: the revision to compact

  // True when applying it may take a new revision.
  bool MayWrite() const {
    return kind == RequestKind::kPut || kind == RequestKind::kDeleteRange ||
           kind == RequestKind::kTransaction || kind == RequestKind::kLeaseRevoke;
  }
};

struct Request : AnyRequest {
  std::optional<PublishedAttributes> published;  // kMembership only
  std::string cluster_version;           // kMembership only: set by this request; empty otherwise
  std::optional<std::string> downgrade;  // kMembership only: begins one to this version, or ends it
  bool v2_key = false;                   // a key of the v2 API, which is kept in .snap files only
  bool v2_request = false;               // any v2 request but a member's attributes or the version
  bool is_v2 = false;                    // any request in the v2 format, also those two
  bool changes_users = false;            // kAuth only: it is no login and no query
  unsigned oldest_writer = 0;            // 3006: only etcd 3.6 and later write this
};

// Fails ("bad-request", kDataDamaged) for bytes that are neither form; the caller goes on.
Result<Request> DecodeRequest(ByteView data);

// Returns true for a request that concerns only keys and leases, as almost all do.
bool IsRoutineRequest(ByteView data);

// The request that sets this version; it ends with so many zeros that etcd reads nothing in, whatever
// they become.
Bytes EncodeClusterVersion(const std::string& version, std::size_t spare);

// Returns a request of exactly `size` bytes that has no effect in any version of etcd, whatever its
// last four bytes become. Returns nothing if `size` is too small for that.
std::optional<Bytes> EncodeNoOperation(std::size_t size);

// The request by which a leader ends a downgrade. Etcd 3.5 and later know it.
Bytes EndOfDowngrade();

// What becomes of revisions where a key space was raised: the newest one was `above`, and what was
// written after it is `by` higher.
struct Renumbering {
  std::uint64_t above = 0;
  std::uint64_t by = 0;
  std::uint64_t through = kLargestRevision;  // what is higher has its new number already
  // From here up to `above` the past could be read, and is compacted now.
  std::uint64_t readable_from = kLargestRevision;
  // The requests were written across earlier bumps that this key space lacks. Multiples of this are
  // taken out of a revision first. 0: there were none.
  std::uint64_t earlier_bump_unit = 0;
  bool operator==(const Renumbering&) const = default;
};

// The same request for a key space that was raised: every revision that it compares, reads at or
// compacts gets its new number. Nothing when there is none such, so that the request can stay as it
// is. What this is for: a client compares the revision that its own last write was given
// (TxnRequest.compare), and when both writes live only in the log, a raise between backend and log
// would let the second one fail, although it was acknowledged. Seen on 1 of 9 killed survivors.
Result<std::optional<Bytes>> ShiftRevisions(ByteView data, const Renumbering& renumbering);

// Returns every revision that the request compares, reads at or compacts.
Result<std::vector<std::uint64_t>> NamedRevisions(ByteView data);

}  // namespace rescue::etcd
