#include "rescue/etcd/plan/compaction_tail.h"

#include "rescue/common/base/proto.h"
#include "rescue/etcd/mvcc/admission.h"

namespace rescue::etcd {
namespace {

Bytes EncodeInternalRequest(RequestField field, const std::string& message) {
  std::string encoded;
  ProtoWriter writer(encoded);
  writer.add_uint64(kIdField, 1);  // Without an ID, etcd looks for one in the request's header.
  writer.add_message(field, message);
  return EncodedBytes(encoded);
}

class TailExaminer {
 public:
  TailExaminer(const Findings& findings, const TailChange& change)
      : change_(change),
        revision_(std::max(findings.backend->latest.main, findings.backend->compacted)),
        readable_from_(std::max<std::uint64_t>(findings.backend->compacted, 1)),
        users_(findings.backend->users) {
    for (const Alarm& alarm : findings.backend->alarms) SetAlarm({true, false, alarm});
    for (const Alarm& alarm : AlarmsClearedAhead(findings)) SetAlarm({true, false, alarm});
  }

  // `lease_exists`: the database holds the lease that the request names.
  void Add(std::uint64_t index, const KeyRequest& request, bool lease_exists) {
    if (request.alarm) return AddAlarm(index, *request.alarm);
    tail_.needs_alarm = tail_.needs_alarm || (Has(AlarmType::kCorrupt) && MayChangeState(request));
    const Fact has_space = rules_.HasSpaceFor(request);
    // etcd 3.4 stores a lease, and a later alarm, without advancing the consistent index. Granting
    // the lease again changes nothing.
    if (request.kind == RequestKind::kLeaseGrant && lease_exists) return;
    if (has_space.is_no()) {
      tail_.replaced[index] = {};
      ++tail_.rejected;
      return;
    }
    tail_.needs_alarm = tail_.needs_alarm || has_space.is_unknown() || MaySkipPermissions(request);
    has_users_ = has_users_ || request.enables_users;
    if (!change_.compacts) return;
    if (request.kind == RequestKind::kCompaction) AddCompaction(request.compaction);
    if (request.kind == RequestKind::kTransaction) MoveReads(index, request.encoded);
    if (!request.MayWrite()) return;
    ++tail_.writes;
    tail_.compacts_to = 0;
    ForEachWrite(request, [&](const Operation& write) {
      tail_.write_bytes += write.key.size() + write.value.size();
    });
  }

  // etcd may understand a request that is beyond the limits of our decoder.
  void AddUnknown() { tail_.needs_alarm = tail_.needs_alarm || !tail_.alarms.empty(); }

  CompactionTail Finish() {
    if (tail_.needs_alarm) return std::move(tail_);
    for (const std::uint64_t index : activations_) tail_.replaced[index] = {};
    return std::move(tail_);
  }

 private:
  bool Clears(const Alarm& alarm) const {
    return alarm.type == AlarmType::kNoSpace ||
           (alarm.type == AlarmType::kCorrupt && change_.clears_corrupt);
  }
  bool Has(AlarmType type) const { return compat::Contains(tail_.alarms, type, &Alarm::type); }

  // Under CORRUPT, etcd rejects these, and etcd 3.4 and 3.5 check no permissions for the others.
  static bool MayChangeState(const KeyRequest& request) {
    return request.MayWrite() || request.kind == RequestKind::kLeaseGrant ||
           request.kind == RequestKind::kCompaction ||
           DecodeRequest(request.encoded).value_or(Request()).changes_users;
  }

  void SetAlarm(const AlarmRequest& alarm) {
    KeyRequest request;
    request.kind = RequestKind::kAlarm;
    request.alarm = alarm;
    rules_.Follow(request);
    if (!Clears(alarm.alarm)) return;
    if (alarm.activate || alarm.deactivate) std::erase(tail_.alarms, alarm.alarm);
    if (alarm.activate) tail_.alarms.push_back(alarm.alarm);
  }

  void AddAlarm(std::uint64_t index, const AlarmRequest& alarm) {
    SetAlarm(alarm);
    if (alarm.activate && Clears(alarm.alarm)) activations_.push_back(index);
  }

  // From the moment that NOSPACE is set, etcd 3.4 and 3.5 apply requests without checking permissions.
  bool MaySkipPermissions(const KeyRequest& request) const {
    if (!Has(AlarmType::kNoSpace) || !has_users_ || users_.SurelyAllow(request)) return false;
    return request.MayWrite() || DecodeRequest(request.encoded).value_or(Request()).changes_users;
  }

  void AddCompaction(std::uint64_t revision) {
    if (revision <= revision_) readable_from_ = std::max(readable_from_, revision);
    tail_.compacts_to = std::max(tail_.compacts_to, revision);
  }

  void MoveReads(std::uint64_t index, ByteView data) {
    const Renumbering to_newest{
        .above = revision_, .through = revision_, .readable_from = readable_from_};
    auto moved = ShiftRevisions(data, to_newest).value_or(std::nullopt);
    if (moved && !Equal(*moved, data)) tail_.replaced[index] = *std::move(moved);
  }

  const TailChange change_;
  const std::uint64_t revision_;
  std::uint64_t readable_from_;
  const Users& users_;
  bool has_users_ = users_.are_in_force;
  Admission rules_;  // sees only the alarms
  std::vector<std::uint64_t> activations_;
  CompactionTail tail_;
};

}  // namespace

std::vector<Alarm> AlarmsClearedAhead(const Findings& findings) {
  if (findings.MinorVersion() != 3004) return {};
  std::vector<Alarm> cleared = findings.applied_alarms;
  std::erase_if(cleared, [&](const Alarm& alarm) {
    return compat::Contains(findings.backend->alarms, alarm) ||
           std::ranges::none_of(findings.alarm_requests, [&](const AlarmAt& at) {
             return at.request.deactivate && at.request.alarm == alarm;
           });
  });
  return cleared;
}

Result<CompactionTail> ExamineTail(const FileView& data, const Findings& findings,
                                   std::uint64_t through, const TailChange& change) {
  TailExaminer examiner(findings, change);
  if (!findings.log) return examiner.Finish();
  ASSIGN_OR_RETURN(const auto file, data.Open(findings.backend_path));
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(*file));
  const auto leases = database.FindBucket(AsBytes("lease")).value_or(std::nullopt);
  const auto has_lease = [&](std::uint64_t id) {
    return leases && id != 0 && leases->Get(BytesOf(ub64(id))).value_or(std::nullopt);
  };
  raftlog::EntryReader reader(data, *findings.log);
  for (std::uint64_t index = findings.ConsistentIndex() + 1; index <= through; ++index) {
    const raftlog::EntryRef* const entry = findings.log->Find(index);
    if (entry == nullptr || !entry->has_request()) continue;
    ASSIGN_OR_RETURN(const auto request, ReadKeyRequest(reader, *entry));
    if (request) {
      examiner.Add(index, *request, has_lease(request->lease));
    } else {
      examiner.AddUnknown();
    }
  }
  return examiner.Finish();
}

std::vector<Bytes> DisarmRequests(const CompactionTail& tail) {
  constexpr std::int32_t kDeactivate = 2;
  std::vector<Bytes> requests;
  for (const Alarm& set : tail.alarms) {
    std::string alarm;
    ProtoWriter writer(alarm);
    writer.add_enum(1, kDeactivate);
    writer.add_uint64(2, set.member_id);
    writer.add_enum(3, static_cast<std::int32_t>(set.type));
    requests.push_back(EncodeInternalRequest(kAlarmField, alarm));
  }
  return requests;
}

std::vector<Bytes> CompactionRequests(const CompactionTail& tail, std::uint64_t revision) {
  std::vector<Bytes> requests;
  // The WAL of an earlier compaction ends with these requests already.
  if (tail.compacts_to == revision + tail.writes) return requests;
  for (std::uint64_t writes = tail.writes; writes > 0; --writes) {
    std::string compaction;
    ProtoWriter(compaction).add_uint64(1, revision + writes);
    requests.push_back(EncodeInternalRequest(kCompactionField, compaction));
  }
  return requests;
}

}  // namespace rescue::etcd
