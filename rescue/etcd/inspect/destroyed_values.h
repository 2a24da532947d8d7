// Finds the values that a destroyed sector has corrupted.
//
// A large value continues in pages without a header or a checksum, so zeros there may leave the
// database well-formed. Only the position of the sector shows that the value is wrong.
#pragma once

#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

struct DestroyedRecord {
  Revision revision;
  std::uint32_t crc = 0;  // of KeyRecord::raw_value, with the zeros
};

// Returns the records in the file's destroyed sectors, including old copies in free pages.
std::vector<DestroyedRecord> FindDestroyedRecords(const ReadableFile& file);

// Adds the keys of those values that no recovery has replaced to Findings::recovery. `data` is the
// directory without Findings::amends, and must remember read errors (WatchedView). `zeroed` are the
// records that earlier rescues have overwritten.
void NoteDestroyedValues(const FileView& data, std::span<const DestroyedRecord> zeroed,
                         Findings& findings);

}  // namespace rescue::etcd
