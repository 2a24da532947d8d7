// Works out, without writing, all that a journal must know before the first edit: what the edits
// overwrite and what they will leave. Used by the executor only.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/common/edit/executor.h"
#include "rescue/common/edit/journal.h"

namespace rescue::edit {

inline constexpr std::uint64_t kBlock = 4096;  // ext4's block; what one more byte can cost
inline std::uint64_t WholeBlocks(std::uint64_t bytes) {
  return (bytes + kBlock - 1) / kBlock * kBlock;
}

// Both meta pages of a backend, also where pages are large.
inline constexpr std::uint64_t kWitnessBytes = std::uint64_t{128} << 10;

struct Draft {
  JournalPlan plan;
  std::vector<After> after;  // modification times are not known yet (0)
  std::vector<Growth> growth;
};

// Errors: "plan-stale" (kRefused) when an edit does not fit; "plan-too-large" (kRefused).
Result<Draft> MakeDraft(const FileView& data, const EditList& edits, std::string_view note);

// Calls `take` with the content that the plan saves, piece by piece, in the journal's order. Pieces
// of zeros (a preallocated log segment is mostly that) come as one, without bytes.
using TakePiece = std::function<Status(const SavedPiece& piece, ByteView bytes)>;
Status ForEachPiece(const FileView& data, const JournalPlan& plan, const TakePiece& take);

// Bytes that the journal of this draft takes, its last record included.
Result<std::uint64_t> JournalBytes(const FileView& data, const Draft& draft);
// Room for the records that are written while the edits are under way.
std::uint64_t TailBytes(const Draft& draft);

// The digest of the ranges of a file, as After has it.
Result<Sha256Digest> DigestOf(const FileView& view, std::string_view path,
                              const std::vector<ByteRange>& ranges);
Result<Sha256Digest> DigestOf(const ReadableFile& file, const std::vector<ByteRange>& ranges);

// Returns the files of the members that the plan touches, at most 1,000 from each directory.
Result<std::vector<std::string>> FilesOfMembers(const FileView& data, const JournalPlan& plan);

// What is at each of the paths, as JournalPlan::steps has it.
Result<std::string> NamesNow(const FileView& view, const std::vector<std::string>& paths);

}  // namespace rescue::edit
