#include "rescue/etcd/raftlog/raft.h"

#include "rescue/common/base/proto.h"

namespace rescue::raftlog {

auto FieldsOf(MaybeConst<HardState> auto& state) {
  return std::tuple{Field{1, state.term}, Field{2, state.vote}, Field{3, state.commit}};
}

auto FieldsOf(MaybeConst<ConfState> auto& state) {
  return std::tuple{Field{1, state.voters}, Field{2, state.learners},
                    Field{3, state.voters_outgoing}, Field{4, state.learners_next},
                    Field{5, state.auto_leave}};
}

auto FieldsOf(MaybeConst<ConfChange> auto& change) {
  return std::tuple{Field{1, change.id}, Field{2, change.type}, Field{3, change.node_id},
                    Field{4, change.context}};
}

auto FieldsOf(MaybeConst<SnapshotMetadata> auto& metadata) {
  return std::tuple{Field{1, metadata.conf_state}, Field{2, metadata.index},
                    Field{3, metadata.term}};
}

auto FieldsOf(MaybeConst<Snapshot> auto& snapshot) {
  return std::tuple{Field{1, snapshot.data}, Field{2, snapshot.metadata}};
}

Bytes EncodeHardState(const HardState& state) { return Encode(state); }
Bytes EncodeConfState(const ConfState& state) { return Encode(state); }
Bytes EncodeSnapshot(const Snapshot& snapshot) { return Encode(snapshot); }

Bytes EncodeConfChange(const ConfChange& change, WireForm form) {
  Bytes encoded = Encode(change);
  // The first field: its tag, and a single 0.
  if (form == WireForm::kEtcd37 && change.id == 0)
    encoded.erase(encoded.begin(), encoded.begin() + 2);
  return encoded;
}

Bytes EncodeEntry(const Entry& entry, WireForm form) {
  std::string encoded;
  ProtoWriter writer(encoded);
  if (form == WireForm::kEtcd34 || entry.type != EntryType::kNormal) {
    AddValue(writer, 1, entry.type);
  }
  AddValue(writer, 2, entry.term);
  AddValue(writer, 3, entry.index);
  AddValue(writer, 4, entry.data);
  return EncodedBytes(encoded);
}

Result<HardState> DecodeHardState(ByteView bytes) { return Decode<HardState>(bytes, "hard state"); }
Result<ConfState> DecodeConfState(ByteView bytes) {
  return Decode<ConfState>(bytes, "membership (ConfState)");
}
Result<ConfChange> DecodeConfChange(ByteView bytes) {
  return Decode<ConfChange>(bytes, "configuration change");
}
Result<Snapshot> DecodeSnapshot(ByteView bytes) { return Decode<Snapshot>(bytes, "raft snapshot"); }

Result<EntryOutline> DecodeEntryOutline(ByteView bytes) {
  EntryOutline outline;
  std::optional<EntryType> type;
  ByteView data;
  RETURN_IF_ERROR(ReadMessage(bytes, "entry", Field{1, type}, Field{2, outline.term},
                              Field{3, outline.index}, Field{4, data}));
  if (type) outline.form = WireForm::kEtcd34;
  outline.type = type.value_or(EntryType::kNormal);
  outline.data_offset = OffsetIn(bytes, data);
  outline.data_size = data.size();
  return outline;
}

Result<Entry> DecodeEntry(ByteView bytes) {
  ASSIGN_OR_RETURN(const EntryOutline outline, DecodeEntryOutline(bytes));
  const ByteView data = bytes.subspan(outline.data_offset, outline.data_size);
  return Entry{outline.term, outline.index, outline.type, ToBytes(data)};
}

}  // namespace rescue::raftlog
