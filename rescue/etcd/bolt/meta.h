// The two meta pages: finding the page size, judging each page, choosing one.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/common/edit/edit.h"
#include "rescue/etcd/bolt/database.h"
#include "rescue/etcd/bolt/format.h"

namespace rescue::bolt {

// The checksum that bbolt would store: Meta.Sum64 in internal/common/meta.go.
std::uint64_t MetaChecksum(const MetaBody& body);

// The start of a meta page that says this; the rest of the page means nothing.
Bytes EncodeMeta(const Meta& meta);

// Either what a meta page says or why it cannot be used.
using MetaSlot = std::expected<Meta, MetaProblem>;

// Both slots as they are; fails only when the file cannot be read.
Result<std::array<MetaSlot, 2>> ReadMetas(const ReadableFile& file);
// The one that bbolt would use; null when neither is valid.
const Meta* NewestOf(const std::array<MetaSlot, 2>& metas);

// After this, the state before the newest one counts; nothing when there is none.
Result<std::optional<edit::WriteRange>> PlanOlderState(const ReadableFile& file,
                                                       const std::string& path);

struct ChosenMeta {
  Meta meta;
  std::optional<MetaProblem> problem;  // of the other slot
};

// The meta page that bbolt would use, or the forced one, with its page numbers checked against the
// file. Errors: see Database::Open and OpenAt.
Result<ChosenMeta> ChooseMeta(const ReadableFile& file, std::optional<int> forced_slot);

}  // namespace rescue::bolt
