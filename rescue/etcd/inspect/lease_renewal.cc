#include "rescue/etcd/inspect/lease_renewal.h"

#include <ranges>

#include "rescue/common/base/proto.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/mvcc/key_request.h"

namespace rescue::etcd {
namespace {

// Of a cluster that lives, the newest ones are among them.
constexpr std::uint64_t kMostRenewal = kMiB;

}  // namespace

// k8s.io/api/coordination/v1: "k8s\0", then runtime.Unknown{raw = 2}, Lease{spec = 2},
// LeaseSpec{renewTime = 4}, MicroTime{seconds = 1}. What is encrypted tells nothing.
std::int64_t RenewedAt(std::string_view key, ByteView value) {
  constexpr std::string_view kStored("k8s\0", 4);
  if (!AsText(value).starts_with(kStored) || !key.contains("/leases/")) return 0;
  constexpr std::string_view kName = "Kubernetes lease";
  ByteView part = value.subspan(kStored.size());
  for (const std::uint32_t field : {2U, 2U, 4U}) {
    ByteView inner;
    if (!ReadMessage(part, kName, Field{field, inner})) return 0;
    part = inner;
  }
  std::int64_t seconds = 0;
  return ReadMessage(part, kName, Field{1, seconds}) ? seconds : 0;
}

Result<std::int64_t> LastRenewal(const FileView& data, const Findings& findings) {
  std::int64_t renewed = 0;
  std::uint64_t bytes = 0;
  if (findings.log) {
    raftlog::EntryReader reader(data, *findings.log);
    for (const raftlog::EntryRef& ref : findings.log->entries | std::views::reverse) {
      bytes += ref.data_size;
      if (bytes > kMostRenewal) return 0;
      ASSIGN_OR_RETURN(const auto request, ReadKeyRequest(reader, ref));
      if (!request) continue;
      ForEachWrite(*request, [&](const Operation& it) {
        renewed = std::max(renewed, RenewedAt(it.key, it.value));
      });
      if (renewed > 0) return renewed;
    }
  }
  if (!findings.backend) return 0;
  ASSIGN_OR_RETURN(const auto file, data.Open(findings.backend_path));
  ASSIGN_OR_RETURN(const auto backend, bolt::Database::Open(*file));
  return LastRenewal(backend);
}

Result<std::int64_t> LastRenewal(const bolt::Database& database) {
  ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes(kKeyBucket)));
  if (!bucket) return 0;
  std::int64_t renewed = 0;
  std::uint64_t bytes = 0;
  const auto walked = bucket->ForEachBack([&](ByteView key, ByteView value, bool) {
    bytes += value.size();
    const auto record = DecodeKeyRecord(key, value);
    if (record) renewed = RenewedAt(AsText(record->key), record->value);
    return renewed == 0 && bytes <= kMostRenewal;
  });
  if (!walked && walked.error().kind != ErrorKind::kDataDamaged) return Fail(walked.error());
  return renewed;
}

}  // namespace rescue::etcd
