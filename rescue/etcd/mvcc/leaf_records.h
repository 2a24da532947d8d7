// Decodes the key records in some pages of a database, without trusting the pages.
//
// A leaf is read through its element table. Where that table is lost, the records are found by
// their content, because each one names its revision twice: in its key and in its value.
#pragma once

#include "rescue/etcd/bolt/page.h"
#include "rescue/etcd/mvcc/key_record.h"

namespace rescue::etcd {

// How likely it is that all bytes of a record are its own. A disk writes each block separately.
enum class Trust : std::uint8_t {
  kCorrupt,  // Only the revision and the key are usable.
  kSuspect,  // It has zeros or other content that a lost write would explain.
  kLikely,   // It continues in another page, which has no header and no checksum.
  kCertain,  // It lies within one page.
};

struct LeafRecord {
  KeyRecord record;
  Trust trust = Trust::kCertain;
  bool follows_previous = false;  // The leaf had nothing between the previous record and this one.
};

struct LeafRecords {
  std::vector<LeafRecord> records;  // ascending
  bool is_whole = false;            // The pages are a valid leaf that holds exactly these records.
  // That is so after a correction of its element count, or of the numbers in one record. Such a
  // record is suspect, and its raw bytes are still wrong.
  bool is_corrected = false;
};

// Returns the header if `bytes` begin with the leaf or branch that has the number `page`.
std::optional<bolt::PageInfo> ReadNodeHeader(ByteView bytes, std::uint64_t page,
                                             std::uint64_t page_size);

// `bytes` are whole pages, starting at `page`. The views of the result point into them.
LeafRecords DecodeLeaf(ByteView bytes, std::uint64_t page, std::uint64_t page_size);

}  // namespace rescue::etcd
