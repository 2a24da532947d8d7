#include "rescue/etcd/writes.h"

#include "rescue/base/checksum.h"
#include "rescue/raftlog/proto.h"

namespace rescue::etcd {
namespace {

using raftlog::Field;
using raftlog::ProtoReader;
using raftlog::ReadFields;
using raftlog::ReadMessage;

constexpr std::string_view kWriteRequest = "log entry's request";
constexpr int kDeepestNesting = 16;
// An empty one takes two bytes there, and 150 here.
constexpr std::size_t kMostOperations = 500'000;

bool Spend(std::size_t& left) {
  if (left == 0) return false;
  --left;
  return true;
}

// Of a message that cannot be read, those before the damage.
std::size_t CountFields(ByteView message, std::uint32_t number) {
  std::size_t count = 0;
  (void)ReadFields(message, kWriteRequest, [&](ProtoReader& field) {
    if (field.tag() == number) ++count;
    field.skip();
    return true;
  });
  return count;
}

bool TakePut(ByteView message, Operation& put) {
  put.kind = Operation::Kind::kPut;
  return ReadMessage(message, kWriteRequest, Field{1, put.key}, Field{2, put.value},
                     Field{3, put.lease}, Field{5, put.keeps_value}, Field{6, put.keeps_lease})
      .has_value();
}

bool TakeRange(ByteView message, Operation& range) {
  range.kind = Operation::Kind::kRange;
  return ReadMessage(message, kWriteRequest, Field{4, range.revision}).has_value();
}

bool TakeDeletion(ByteView message, Operation& deletion) {
  deletion.kind = Operation::Kind::kDeletion;
  return ReadMessage(message, kWriteRequest, Field{1, deletion.key}, Field{2, deletion.range_end})
      .has_value();
}

// Compare{result = 1, target = 2, key = 3, range_end = 64}, and one of version = 4,
// create_revision = 5, mod_revision = 6, value = 7, lease = 8.
bool TakeComparison(ByteView message, Condition& comparison) {
  std::array<std::uint64_t, 4> numbers{};
  const auto read = ReadMessage(
      message, kWriteRequest, Field{1, comparison.relation}, Field{2, comparison.target},
      Field{3, comparison.key}, Field{4, numbers[0]}, Field{5, numbers[1]}, Field{6, numbers[2]},
      Field{7, comparison.value}, Field{8, numbers[3]}, Field{64, comparison.range_end});
  // Another one than the target's counts as none.
  using Target = Condition::Target;
  const auto target = static_cast<std::size_t>(comparison.target);
  if (comparison.target == Target::kLease) {
    comparison.number = numbers[3];
  } else if (comparison.target != Target::kValue) {
    comparison.number = numbers.at(target);
  }
  return read.has_value();
}

bool TakeTransaction(ByteView message, int depth, std::size_t& left, Operation& transaction);

// RequestOp{request_range = 1, request_put = 2, request_delete_range = 3, request_txn = 4}.
bool TakeOperation(ByteView message, int depth, std::size_t& left, Operation& operation) {
  bool taken = Spend(left);
  if (!taken) return false;
  const auto read = ReadFields(message, kWriteRequest, [&](ProtoReader& field) {
    const std::uint32_t tag = field.tag();
    ByteView inner;
    if (!raftlog::TakeValue(field, inner)) return false;
    if (tag == 1) taken = TakeRange(inner, operation);
    if (tag == 2) taken = TakePut(inner, operation);
    if (tag == 3) taken = TakeDeletion(inner, operation);
    if (tag == 4) taken = TakeTransaction(inner, depth + 1, left, operation);
    return taken;
  });
  return read && taken;
}

// TxnRequest{compare = 1, success = 2, failure = 3}.
bool TakeTransaction(ByteView message, int depth, std::size_t& left, Operation& transaction) {
  if (depth > kDeepestNesting) return false;
  transaction.kind = Operation::Kind::kTransaction;
  // Counting thousands of them is quicker than moving them as they become more.
  if (depth == 0) transaction.success.reserve(std::min(left, CountFields(message, 2)));
  const auto read = ReadFields(message, kWriteRequest, [&](ProtoReader& field) {
    const std::uint32_t tag = field.tag();
    ByteView inner;
    if (!raftlog::TakeValue(field, inner)) return false;
    if (tag == 1) {
      return Spend(left) && TakeComparison(inner, transaction.comparisons.emplace_back());
    }
    if (tag != 2 && tag != 3) return true;
    auto& branch = tag == 2 ? transaction.success : transaction.failure;
    return TakeOperation(inner, depth, left, branch.emplace_back());
  });
  return read.has_value();
}

void Visit(const Operation& operation, const std::function<void(const Operation&)>& visit) {
  if (operation.kind == Operation::Kind::kPut || operation.kind == Operation::Kind::kDeletion) {
    visit(operation);
  }
  for (const Operation& inner : operation.success) Visit(inner, visit);
  for (const Operation& inner : operation.failure) Visit(inner, visit);
}

}  // namespace

Result<KeyRequest> DecodeKeyRequest(ByteView request) {
  KeyRequest wanted;
  const Status read = ReadFields(request, kWriteRequest, [&](ProtoReader& field) {
    const std::uint32_t tag = field.tag();
    if (tag == kIdField || tag == kNoField) {
      field.skip();
      return true;
    }
    ByteView message;
    if (!raftlog::TakeValue(field, message)) return false;
    if (tag == kHeaderField) {
      return ReadMessage(message, kWriteRequest, Field{2, wanted.user},
                         Field{3, wanted.users_revision})
          .has_value();
    }
    wanted.kind = KindOf(tag);
    wanted.enables_users = tag == kAuthEnableField;
    std::size_t left = kMostOperations;
    switch (tag) {
      case kPutField:
        return TakePut(message, wanted.operation);
      case kDeleteRangeField:
        return TakeDeletion(message, wanted.operation);
      case kTransactionField:
        return TakeTransaction(message, 0, left, wanted.operation);
      case kLeaseGrantField:
        return ReadMessage(message, kWriteRequest, Field{2, wanted.lease}).has_value();
      case kLeaseRevokeField:
        return ReadMessage(message, kWriteRequest, Field{1, wanted.lease}).has_value();
      case kAlarmField: {
        auto alarm = DecodeAlarm(message);
        if (alarm) wanted.alarm = *alarm;
        return alarm.has_value();
      }
      default:
        return true;
    }
  });
  // In damaged bytes with several requests the last one counts.
  if (wanted.kind != RequestKind::kAlarm) wanted.alarm.reset();
  if (read) return wanted;
  // What is no request of this kind may be one of an older etcd's.
  ASSIGN_OR_RETURN(const auto other, DecodeRequest(request));
  if (other.MayWrite()) return Fail(read.error());
  wanted = {};
  wanted.kind = other.kind;
  return wanted;
}

bool IsInRange(std::string_view from, std::string_view range_end, std::string_view key) {
  if (range_end.empty()) return key == from;
  return key >= from && (range_end == std::string_view("\0", 1) || key < range_end);
}

void ForEachWrite(const KeyRequest& request, const std::function<void(const Operation&)>& visit) {
  Visit(request.operation, visit);
}

std::uint64_t DigestOf(ByteView value) {
  return std::uint64_t{value.size()} << 32 | Crc32c(0, value);
}

}  // namespace rescue::etcd
