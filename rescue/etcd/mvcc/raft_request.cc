#include "rescue/etcd/mvcc/raft_request.h"

#include "rescue/common/base/proto.h"
#include "rescue/etcd/mvcc/users.h"
#include "rescue/etcd/raftlog/member.h"

namespace rescue::etcd {
namespace {

constexpr std::string_view kMessage = "request in a WAL entry";

Result<PublishedAttributes> DecodeMemberAttributes(ByteView message) {
  PublishedAttributes published;
  ByteView attributes;
  RETURN_IF_ERROR(
      ReadMessage(message, kMessage, Field{1, published.member_id}, Field{2, attributes}));
  RETURN_IF_ERROR(
      ReadMessage(attributes, kMessage, Field{1, published.name}, Field{2, published.client_urls}));
  return published;
}

// A v2 store request: 3.4 and 3.5 publish a member's attributes and the cluster version this way.
Status DecodeV2(ByteView message, Request& request) {
  std::string method;
  std::string path;
  std::string value;
  RETURN_IF_ERROR(
      ReadMessage(message, kMessage, Field{2, method}, Field{3, path}, Field{4, value}));
  request.kind = RequestKind::kOther;
  request.is_v2 = !method.empty();
  request.v2_request = true;
  request.v2_key = !path.starts_with("/0") && (method == "PUT" || method == "POST");
  if (method != "PUT") return {};
  if (path == "/0/version") {
    request.kind = RequestKind::kMembership;
    request.v2_request = false;
    request.cluster_version = value;
    return {};
  }
  constexpr std::string_view kMembers = "/0/members/";
  constexpr std::string_view kAttributes = "/attributes";
  if (path.size() < kMembers.size() + kAttributes.size() || !path.starts_with(kMembers) ||
      !path.ends_with(kAttributes)) {
    return {};
  }
  const auto id = raftlog::ParseMemberId(std::string_view(path).substr(
      kMembers.size(), path.size() - kMembers.size() - kAttributes.size()));
  const auto attributes = raftlog::ParseMemberJson(value);
  if (!id || !attributes) return {};
  request.kind = RequestKind::kMembership;
  request.v2_request = false;
  request.published = PublishedAttributes{*id, attributes->name, attributes->client_urls};
  return {};
}

// {enabled = 1, ver = 2}.
Status DecodeDowngrade(ByteView message, Request& request) {
  std::uint64_t enabled = 0;
  std::string target;
  RETURN_IF_ERROR(ReadMessage(message, kMessage, Field{1, enabled}, Field{2, target}));
  request.downgrade = enabled != 0 ? target : "";
  return {};
}

Result<Request> DecodeInternal(ByteView data) {
  Request request;
  Status inner;
  RETURN_IF_ERROR(ReadFields(data, kMessage, [&](ProtoReader& field) {
    const std::uint32_t tag = field.tag();
    if (tag == kIdField || tag == kNoField || tag == kHeaderField) {
      field.skip();
      return true;
    }
    ByteView message;
    if (!TakeValue(field, message)) return false;
    request.kind = KindOf(tag);
    if (tag == kV2Field) {
      inner = DecodeV2(message, request);
    } else if (tag == kAlarmField) {
      auto alarm = DecodeAlarm(message);
      if (!alarm) return false;
      request.alarm = *alarm;
    } else if (tag == kMemberAttributesField) {
      auto published = DecodeMemberAttributes(message);
      if (!published) return false;
      request.published = *std::move(published);
      request.oldest_writer = 3006;
    } else if (tag == kClusterVersionField) {
      inner = ReadMessage(message, kMessage, Field{1, request.cluster_version});
    } else if (tag == kDowngradeField) {
      inner = DecodeDowngrade(message, request);
    } else if (tag == kCompactionField) {
      inner = ReadMessage(message, kMessage, Field{1, request.compaction});
    }
    request.changes_users = ChangesUsers(tag);
    return inner.has_value();
  }));
  // A request asks for one thing. In damaged bytes with several fields the last one counts, and
  // what the others said must not be taken for what this one does.
  if (request.kind != RequestKind::kAlarm) request.alarm.reset();
  if (request.kind != RequestKind::kMembership) {
    request.published.reset();
    request.cluster_version.clear();
    request.downgrade.reset();
  }
  return request;
}

// ShiftRevisions: a request rewritten field by field; what holds no revision is copied as it is.
//
// Source: raft_internal.proto and rpc.proto (TxnRequest, Compare, RequestOp, RangeRequest,
// CompactionRequest), the same in etcd 3.4 to 3.7.

// More than fit into the largest request that etcd accepts by default.
constexpr std::size_t kMostOpenMessages = 1'000'000;

enum class Message { kInternal, kTransaction, kCompare, kOperation, kRange, kCompaction, kOther };

// What a field of this message is: another message to look into, or kOther.
Message Inside(Message message, std::uint32_t tag) {
  switch (message) {
    case Message::kInternal:
      if (tag == kTransactionField) return Message::kTransaction;
      return tag == kCompactionField ? Message::kCompaction : Message::kOther;
    case Message::kTransaction:
      if (tag == 1) return Message::kCompare;
      return tag == 2 || tag == 3 ? Message::kOperation : Message::kOther;
    case Message::kOperation:
      if (tag == 1) return Message::kRange;
      return tag == 4 ? Message::kTransaction : Message::kOther;
    default:
      return Message::kOther;
  }
}

constexpr std::uint32_t kReadAt = 4;  // RangeRequest.revision

// Compare.create_revision and mod_revision; RangeRequest.revision and its four limits;
// CompactionRequest.revision.
bool IsRevision(Message message, std::uint32_t tag) {
  switch (message) {
    case Message::kCompare:
      return tag == 5 || tag == 6;
    case Message::kRange:
      return tag == kReadAt || (tag >= 10 && tag <= 13);
    case Message::kCompaction:
      return tag == 1;
    default:
      return false;
  }
}

class Shifter {
 public:
  explicit Shifter(const Renumbering& to) : to_(to) {}
  bool changed() const { return changed_; }
  const std::vector<std::uint64_t>& named() const { return named_; }

  // Transactions can be nested to any depth, so this does not recurse.
  Result<std::string> Rewrite(ByteView request) {
    try {
      Enter(Message::kInternal, 0, ProtoView(request));
      while (!open_.empty()) {
        if (!open_.back().fields.next()) {
          Leave();
        } else if (open_.size() > kMostOpenMessages || !CopyField()) {
          return Fail(MalformedMessage(kMessage));
        }
      }
    } catch (const protozero::exception&) {
      return Fail(MalformedMessage(kMessage));
    }
    std::string rewritten;
    for (const std::string& piece : pieces_) rewritten += piece;
    return rewritten;
  }

 private:
  struct OpenMessage {
    Message type = Message::kOther;
    std::uint32_t tag = 0;  // in the message around it; 0 for the request itself
    ProtoReader fields;
    std::size_t head = 0;   // the piece for its tag and length
    std::size_t start = 0;  // `size_` before its first field
  };

  void Enter(Message type, std::uint32_t tag, protozero::data_view message) {
    open_.push_back({type, tag, ProtoReader(message), pieces_.size(), size_});
    pieces_.resize(pieces_.size() + 2);
  }

  // Only now is the length of the message known.
  void Leave() {
    const OpenMessage& message = open_.back();
    if (message.tag != 0) {
      std::string& head = pieces_[message.head];
      protozero::add_varint_to_buffer(&head, message.tag << 3 | 2);
      protozero::add_varint_to_buffer(&head, size_ - message.start);
      size_ += head.size();
    }
    open_.pop_back();
  }

  // A negative one is never reached and stays.
  std::uint64_t Shift(std::uint64_t revision) {
    if (to_.earlier_bump_unit != 0 && revision > to_.above && revision <= kLargestRevision) {
      const std::uint64_t shifted =
          to_.above + to_.by + (revision - to_.above) % to_.earlier_bump_unit;
      changed_ = changed_ || shifted != revision;
      return shifted;
    }
    if (revision <= to_.above || revision > std::min(to_.through, kLargestRevision - to_.by)) {
      return revision;
    }
    changed_ = true;
    return revision + to_.by;
  }
  // etcd refuses a whole transaction that reads at a compacted revision. Nobody waits for what is
  // read: the oldest revision that is left does as well.
  std::uint64_t ReadAt(std::uint64_t revision) {
    if (revision < to_.readable_from || revision > to_.above) return Shift(revision);
    changed_ = true;
    return to_.above + to_.by;
  }
  std::uint64_t Renumbered(Message message, std::uint32_t tag, std::uint64_t value) {
    if (!IsRevision(message, tag)) return value;
    if (value <= kLargestRevision) named_.push_back(value);
    return message == Message::kRange && tag == kReadAt ? ReadAt(value) : Shift(value);
  }

  bool CopyField() {
    const Message message = open_.back().type;
    ProtoReader& field = open_.back().fields;
    const std::uint32_t tag = field.tag();
    std::string& piece = pieces_.back();
    const std::size_t before = piece.size();
    switch (field.wire_type()) {
      case protozero::pbf_wire_type::varint:
        ProtoWriter(piece).add_uint64(tag, Renumbered(message, tag, field.get_uint64()));
        break;
      case protozero::pbf_wire_type::length_delimited:
        if (const Message child = Inside(message, tag); child != Message::kOther) {
          Enter(child, tag, field.get_view());
          return true;
        }
        ProtoWriter(piece).add_bytes(tag, field.get_view());
        break;
      case protozero::pbf_wire_type::fixed64:
        ProtoWriter(piece).add_fixed64(tag, field.get_fixed64());
        break;
      case protozero::pbf_wire_type::fixed32:
        ProtoWriter(piece).add_fixed32(tag, field.get_fixed32());
        break;
      default:
        return false;
    }
    size_ += piece.size() - before;
    return true;
  }

  std::vector<OpenMessage> open_;    // the innermost last
  std::vector<std::string> pieces_;  // of the result
  std::size_t size_ = 0;             // of all pieces
  const Renumbering& to_;
  bool changed_ = false;
  std::vector<std::uint64_t> named_;
};

}  // namespace

RequestKind KindOf(std::uint32_t field) {
  using enum RequestKind;
  constexpr RequestKind kFirstFields[] = {
      kOther,       kOther,      kOther,      kOther,       kPut,   kDeleteRange,
      kTransaction, kCompaction, kLeaseGrant, kLeaseRevoke, kAlarm, kLeaseCheckpoint};
  if (field < std::size(kFirstFields)) return kFirstFields[field];
  if (field >= kAuthEnableField && field <= kLastAuthField) return kAuth;
  return field >= kClusterVersionField && field <= kDowngradeField ? kMembership : kOther;
}

Result<AlarmRequest> DecodeAlarm(ByteView message) {
  AlarmRequest request;
  std::uint64_t action = 0;
  RETURN_IF_ERROR(ReadMessage(message, kMessage, Field{1, action},
                              Field{2, request.alarm.member_id}, Field{3, request.alarm.type}));
  request.activate = action == 1;
  request.deactivate = action == 2;
  return request;
}

Result<Request> DecodeRequest(ByteView data) {
  Request request;
  request.kind = RequestKind::kEmpty;
  if (data.empty()) return request;
  if (auto internal = DecodeInternal(data)) return internal;
  // Before InternalRaftRequest, entries held a bare v2 Request (server.go, applyEntryNormal).
  if (DecodeV2(data, request)) return request;
  return Fail(ErrorKind::kDataDamaged, "bad-request",
              "cannot decode a WAL entry: it is not a valid etcd request");
}

bool IsRoutineRequest(ByteView data) {
  bool is_routine = true;
  const Status read = ReadFields(data, kMessage, [&](ProtoReader& field) {
    const std::uint32_t tag = field.tag();
    is_routine =
        is_routine && (tag == kIdField || tag == kHeaderField || tag == kLeaseCheckpointField ||
                       (tag >= kRangeField && tag <= kLeaseRevokeField));
    field.skip();
    return true;
  });
  return read && is_routine;
}

Bytes EncodeClusterVersion(const std::string& version, std::size_t spare) {
  std::string set;
  ProtoWriter(set).add_bytes(1, version);
  std::string encoded;
  ProtoWriter writer(encoded);
  writer.add_uint64(1, 1);  // an ID, as below
  writer.add_message(kClusterVersionField, set);
  writer.add_bytes(kNoField, std::string(spare, '\0'));
  return EncodedBytes(encoded);
}

std::optional<Bytes> EncodeNoOperation(std::size_t size) {
  constexpr std::size_t kLengthBytes = 5;
  constexpr std::size_t kLeastPadding = 4;
  std::string encoded;
  ProtoWriter(encoded).add_uint64(kIdField, 1);
  // etcd panics on a request that asks for nothing. This one lists the alarms.
  ProtoWriter(encoded).add_message(kAlarmField, std::string());
  encoded += static_cast<char>(kNoField << 3 | 2);
  if (size < encoded.size() + kLengthBytes + kLeastPadding) return std::nullopt;
  // With a length of fixed width, every size can be reached.
  std::size_t padding = size - encoded.size() - kLengthBytes;
  for (std::size_t left = kLengthBytes; left-- > 0; padding >>= 7) {
    encoded += static_cast<char>((padding & 0x7f) | (left > 0 ? 0x80 : 0));
  }
  encoded.resize(size);
  return EncodedBytes(encoded);
}

Bytes EndOfDowngrade() {
  std::string encoded;
  ProtoWriter writer(encoded);
  writer.add_uint64(1, 1);  // an ID: without any, etcd looks for the header
  writer.add_message(kDowngradeField, std::string());  // not enabled, as nothing says otherwise
  return EncodedBytes(encoded);
}

Result<std::optional<Bytes>> ShiftRevisions(ByteView data, const Renumbering& renumbering) {
  Shifter shifter(renumbering);
  ASSIGN_OR_RETURN(const std::string rewritten, shifter.Rewrite(data));
  if (!shifter.changed()) return std::optional<Bytes>();
  return std::optional<Bytes>(EncodedBytes(rewritten));
}

Result<std::vector<std::uint64_t>> NamedRevisions(ByteView data) {
  const Renumbering unchanged{.above = kLargestRevision};
  Shifter shifter(unchanged);
  RETURN_IF_ERROR(shifter.Rewrite(data));
  return shifter.named();
}

std::string_view Name(AlarmType type) {
  constexpr std::string_view kNames[] = {"none", "nospace", "corrupt"};
  const auto index = static_cast<std::size_t>(type);  // as the data has it
  return index < std::size(kNames) ? kNames[index] : "unknown";
}

}  // namespace rescue::etcd
