#include "rescue/etcd/mvcc/key_request.h"

#include "rescue/common/base/checksum.h"
#include "rescue/common/base/proto.h"

namespace rescue::etcd {
namespace {

constexpr std::string_view kWriteRequest = "request in a WAL entry";
// etcd accepts as many levels as --max-txn-ops, which is 128 by default. Code that walks a transaction
// recurses, so deeper levels are flattened.
constexpr int kDeepestNesting = 160;
// An empty one takes two bytes there, and 150 here.
constexpr std::size_t kMostOperations = 500'000;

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

// These run inside ReadFields, which catches the exceptions of TakeFields.
bool TakePut(ByteView message, Operation& put) {
  put.kind = Operation::Kind::kPut;
  return TakeFields(message, Field{1, put.key}, Field{2, put.value}, Field{3, put.lease},
                    Field{4, put.returns_previous}, Field{5, put.keeps_value},
                    Field{6, put.keeps_lease});
}

bool TakeRange(ByteView message, Operation& range) {
  range.kind = Operation::Kind::kRange;
  return TakeFields(message, Field{1, range.key}, Field{2, range.range_end},
                    Field{4, range.revision});
}

bool TakeDeletion(ByteView message, Operation& deletion) {
  deletion.kind = Operation::Kind::kDeletion;
  return TakeFields(message, Field{1, deletion.key}, Field{2, deletion.range_end},
                    Field{3, deletion.returns_previous});
}

// Compare{result = 1, target = 2, key = 3, range_end = 64}, and one of version = 4,
// create_revision = 5, mod_revision = 6, value = 7, lease = 8.
bool TakeComparison(ByteView message, Condition& comparison) {
  using Relation = Condition::Relation;
  using Target = Condition::Target;
  std::uint32_t relation = 0;
  std::uint32_t target = 0;
  std::array<std::uint64_t, CountOf<Target>()> numbers{};  // by target
  const bool is_valid =
      TakeFields(message, Field{1, relation}, Field{2, target}, Field{3, comparison.key},
                 Field{4, numbers[0]}, Field{5, numbers[1]}, Field{6, numbers[2]},
                 Field{7, comparison.value}, Field{8, numbers[4]}, Field{64, comparison.range_end});
  comparison.relation =
      static_cast<Relation>(std::min(relation, static_cast<std::uint32_t>(Relation::kUnknown)));
  comparison.target =
      static_cast<Target>(std::min(target, static_cast<std::uint32_t>(Target::kUnknown)));
  // A number for another target counts as none.
  comparison.number = numbers.at(static_cast<std::size_t>(comparison.target));
  return is_valid;
}

// The key of a RequestOp that puts a value and asks for nothing else, as clients write it. There may
// be millions, and this takes a fifth of the time of reading one field by field.
std::optional<std::string_view> KeyOfPlainPut(ByteView operation) {
  const char* at = AsText(operation).data();
  const char* const end = at + operation.size();
  // Goes to the start of that field's bytes; gives their end.
  const auto enter = [&](int number) -> const char* {
    if (at == end || *at != (number << 3 | 2)) return nullptr;
    ++at;
    const std::uint64_t size = protozero::decode_varint(&at, end);
    return std::cmp_less_equal(size, end - at) ? at + size : nullptr;
  };
  const char* const key_end = enter(2) == end ? enter(1) : nullptr;
  if (key_end == nullptr) return std::nullopt;
  const std::string_view key(std::exchange(at, key_end), key_end);
  return enter(2) == end ? std::optional(key) : std::nullopt;
}

class TransactionReader {
 public:
  explicit TransactionReader(const PutMatters& matters) : matters_(matters) {}

  // TxnRequest{compare = 1, success = 2, failure = 3}.
  bool Take(ByteView message, int depth, Operation& transaction) {
    transaction.kind = Operation::Kind::kTransaction;
    if (depth >= kDeepestNesting) return TakeFlattened(message, transaction);
    // Counting thousands of them is quicker than moving them as they become more.
    if (depth == 0 && !matters_) {
      transaction.success.reserve(std::min(kMostOperations, CountFields(message, 2)));
    }
    std::array<bool, 2> has_put{};  // in each branch
    const auto read = ReadFields(message, kWriteRequest, [&](ProtoReader& field) {
      const std::uint32_t tag = field.tag();
      ByteView inner;
      if (!TakeValue(field, inner)) return false;
      if (tag > 3) return true;
      if (++taken_ > kMostOperations) return false;
      if (tag == 1) return TakeComparison(inner, transaction.comparisons.emplace_back());
      const auto key = matters_ ? KeyOfPlainPut(inner) : std::nullopt;
      if (key && std::exchange(has_put[tag - 2], true) && !matters_(*key)) return true;
      auto& branch = tag == 2 ? transaction.success : transaction.failure;
      std::optional<ByteView> nested;
      if (!TakeOperation(inner, branch.emplace_back(), nested)) return false;
      return !nested || Take(*nested, depth + 1, branch.back());
    });
    return read.has_value();
  }

 private:
  // RequestOp{request_range = 1, request_put = 2, request_delete_range = 3, request_txn = 4}. A
  // transaction is left to the caller, in `nested`.
  static bool TakeOperation(ByteView message, Operation& operation,
                            std::optional<ByteView>& nested) {
    const auto read = ReadFields(message, kWriteRequest, [&](ProtoReader& field) {
      const std::uint32_t tag = field.tag();
      ByteView inner;
      if (!TakeValue(field, inner)) return false;
      if (tag == 1) return TakeRange(inner, operation);
      if (tag == 2) return TakePut(inner, operation);
      if (tag == 3) return TakeDeletion(inner, operation);
      if (tag == 4) nested = inner;
      return true;
    });
    return read.has_value();
  }

  // Lists the comparisons and operations of all levels in their order, without recursion. An
  // operation counts as one of `failure` if it is in a failure branch at any level.
  bool TakeFlattened(ByteView message, Operation& transaction) {
    struct Level {
      ProtoReader fields;
      bool is_in_failure = false;
    };
    std::vector<Level> levels = {{ProtoReader(ProtoView(message))}};
    while (!levels.empty()) {
      ProtoReader& field = levels.back().fields;
      if (!field.next()) {
        levels.pop_back();
        continue;
      }
      const std::uint32_t tag = field.tag();
      ByteView inner;
      if (!TakeValue(field, inner) || ++taken_ > kMostOperations) return false;
      if (tag == 1 && !TakeComparison(inner, transaction.comparisons.emplace_back())) return false;
      if (tag != 2 && tag != 3) continue;
      const bool is_in_failure = levels.back().is_in_failure || tag == 3;
      Operation operation;
      std::optional<ByteView> nested;
      if (!TakeOperation(inner, operation, nested)) return false;
      if (nested) {
        levels.push_back({ProtoReader(ProtoView(*nested)), is_in_failure});
      } else {
        (is_in_failure ? transaction.failure : transaction.success).push_back(std::move(operation));
      }
    }
    transaction.is_opaque = !transaction.comparisons.empty();
    return true;
  }

  const PutMatters& matters_;
  std::size_t taken_ = 0;  // comparisons and operations
};

void Visit(const Operation& operation, const std::function<void(const Operation&)>& visit) {
  if (operation.kind == Operation::Kind::kPut || operation.kind == Operation::Kind::kDeletion) {
    visit(operation);
  }
  for (const Operation& inner : operation.success) Visit(inner, visit);
  for (const Operation& inner : operation.failure) Visit(inner, visit);
}

}  // namespace

Result<KeyRequest> DecodeKeyRequest(ByteView request, const PutMatters& matters) {
  KeyRequest wanted;
  wanted.encoded = request;
  const Status read = ReadFields(request, kWriteRequest, [&](ProtoReader& field) {
    const std::uint32_t tag = field.tag();
    if (tag == kIdField || tag == kNoField) {
      field.skip();
      return true;
    }
    ByteView message;
    if (!TakeValue(field, message)) return false;
    if (tag == kHeaderField) {
      return TakeFields(message, Field{2, wanted.user}, Field{3, wanted.users_revision});
    }
    wanted.kind = KindOf(tag);
    wanted.enables_users = tag == kAuthEnableField;
    wanted.auth_field = wanted.kind == RequestKind::kAuth ? tag : 0;
    wanted.auth_message = message;
    switch (tag) {
      case kPutField:
        return TakePut(message, wanted.operation);
      case kDeleteRangeField:
        return TakeDeletion(message, wanted.operation);
      case kTransactionField:
        return TransactionReader(matters).Take(message, 0, wanted.operation);
      case kCompactionField:
        return TakeFields(message, Field{1, wanted.compaction});
      case kLeaseGrantField:
        return TakeFields(message, Field{1, wanted.lease_ttl}, Field{2, wanted.lease});
      case kLeaseRevokeField:
        return TakeFields(message, Field{1, wanted.lease});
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

Result<std::optional<KeyRequest>> ReadKeyRequest(raftlog::EntryReader& reader,
                                                 const raftlog::EntryRef& entry,
                                                 const PutMatters& matters) {
  if (!entry.has_request()) return std::optional<KeyRequest>();
  ASSIGN_OR_RETURN(const ByteView data, reader.ReadData(entry));
  auto request = DecodeKeyRequest(data, matters);
  return request ? std::optional(*std::move(request)) : std::nullopt;
}

bool IsInRange(std::string_view from, std::string_view range_end, std::string_view key) {
  if (range_end.empty()) return key == from;
  return key >= from && (range_end == std::string_view("\0", 1) || key < range_end);
}

void ForEachWrite(const KeyRequest& request, const std::function<void(const Operation&)>& visit) {
  Visit(request.operation, visit);
}

bool AnyWrite(const KeyRequest& request, const std::function<bool(const Operation&)>& matches) {
  bool found = false;
  ForEachWrite(request, [&](const Operation& write) { found = found || matches(write); });
  return found;
}

std::uint64_t DigestOf(ByteView value) {
  return std::uint64_t{value.size()} << 32 | Crc32c(0, value);
}

}  // namespace rescue::etcd
