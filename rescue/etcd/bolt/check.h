// The full check of a bbolt file: every page below the high water mark is reachable exactly once or
// free, every page is what it says it is, every key is in its place, and a stored freelist agrees.
//
// The file is read once, front to back, in large pieces; each page leaves a summary of 36 bytes and
// the tree is then verified in memory. bbolt's own check walks the tree in key order, which is one
// random 4 KiB read a page: on a cloud disk with 120 reads a second that is an hour for 2 GiB
// instead of a minute and a half.
#pragma once

#include <map>

#include "rescue/common/base/base.h"
#include "rescue/common/base/file.h"
#include "rescue/etcd/bolt/database.h"

namespace rescue::bolt {

enum class ProblemKind {
  kPage,       // the page's own content: type, identity, bounds, order of its keys; or unreadable
  kReference,  // the tree: out of bounds, used twice, wrong type for its place, too deep
  kKeyOrder,   // keys of this page outside what the pages above it promise
  kBucket,     // a bucket's header or inline page inside a leaf
  kFreelist,   // the stored list of free pages only: no key is affected, it can be rebuilt
};

struct PageProblem {
  std::uint64_t page = 0;
  std::string bucket;  // printable path, levels joined by '/', "" for none (or the root)
  std::string reason;  // one line without the page number
  ProblemKind kind = ProblemKind::kPage;
  // Keys of the bucket that may be affected: from `from` on, below `until`; empty = no limit.
  Bytes from;
  Bytes until;

  bool is_damage() const { return kind != ProblemKind::kFreelist; }
};

// A record that its owner cannot read, although its page is whole.
struct UnreadableRecord {
  std::string bucket;  // printable path
  Bytes key;
  std::string reason;  // as RecordRules::problem says it
};

// What the file's owner knows of its records; here they have no meaning. Reading them all takes 3 %
// more processor time with values of 1 to 4 KiB, 16 % with 880,000 keys of 100 bytes (2 EPYC
// cores).
struct RecordRules {
  // Of the bucket that holds almost everything. Called for each record of every leaf while the file
  // is read, also for old ones, so it has to be fast; what it refuses is judged again by `problem`.
  // If the owner can read it all the same, its page has a flaw.
  std::string_view large_bucket;
  bool (*is_sound)(ByteView key, ByteView value) = nullptr;
  // Why the owner cannot read it; empty when it can.
  std::string (*problem)(std::string_view bucket, ByteView key, ByteView value) = nullptr;
};

struct BucketStatistics {
  std::string name;  // printable path, "" for the root
  bool is_inline = false;
  std::uint64_t keys = 0;  // without buckets
  std::uint64_t leaf_pages = 0;
  std::uint64_t branch_pages = 0;
  std::uint64_t overflow_pages = 0;  // continuation pages of both
  std::uint64_t depth = 0;           // levels of pages; 0 for an inline bucket
};

// The summaries of all pages. With them, the check of an edited file reads only the edited pages.
struct PageSurvey;

struct CheckReport {
  Meta meta;                           // the one that was checked
  std::optional<MetaProblem> problem;  // of the other one
  std::uint64_t pages = 0;             // the high water mark
  std::uint64_t reachable = 0;      // in the tree, with overflow, both meta pages and the freelist
  std::uint64_t free = 0;           // below the high water mark, not reachable
  std::uint64_t problem_count = 0;  // all that were found, also those beyond the limit
  std::vector<PageProblem>
      problems;  // in the order of the tree, at most CheckOptions::max_problems
  std::vector<BucketStatistics> buckets;
  // Of CheckOptions::records, at most max_problems; all are counted. No problem of a page.
  std::vector<UnreadableRecord> unreadable;
  std::uint64_t unreadable_count = 0;
  // Damage in the large bucket that neither bbolt nor the owner notices, by page: hidden elements,
  // and records that contradict themselves. At most max_problems.
  std::map<std::uint64_t, std::string> flaws;
  // Leaves in use whose overflow pages may hold old content (JudgeValue), at most CheckOptions::max_problems.
  // Only with CheckOptions::records.
  std::vector<std::uint64_t> odd_overflows;
  // The longest runs of `free` pages, at most CheckOptions::max_free_runs, in ascending order. What
  // hangs below a damaged page cannot be reached, so it counts as free.
  std::vector<PageRun> free_runs;
  // Free pages that cannot be read. etcd itself never looks at them, but a snapshot, which every
  // new member starts from, is the whole file.
  std::vector<PageRun> unreadable_free;
  std::optional<FileVersion> version;  // of the file
  std::shared_ptr<const PageSurvey> survey;

  bool clean() const { return problem_count == 0; }
};

struct CheckOptions {
  std::function<void(std::uint64_t bytes_done, std::uint64_t bytes_total)> progress;
  // The file for the first pass, when a read that fails there says nothing yet: the page may be
  // free. What is needed and could not be read is asked for again from the other one.
  const ReadableFile* first_pass = nullptr;
  // Read every record, too, in the same pass.
  const RecordRules* records = nullptr;
  // A report on another version of the same file.
  const CheckReport* earlier = nullptr;
  bool keeps_survey = false;       // in the report, at up to 64 bytes for each page
  std::optional<int> slot{};       // check what this meta page shows instead of the newest
  std::size_t max_problems = 100;  // described; all are counted
  std::size_t max_buckets = 1000;  // with statistics of their own; all are checked
  std::size_t max_free_runs = 64;  // listed
  // Pages that continue for longer are read by themselves later: a mebibyte is long enough for
  // etcd's largest usual value to lie in the stream, and for a disk to read it at full speed.
  std::uint64_t window = kMiB;
  // Refuse (kRefused, "bolt-too-large") a file whose summaries would need more than this many
  // bytes.
  std::uint64_t max_memory = std::uint64_t{2} << 30;
};

// An error when the file cannot be checked at all (see Database::Open); damage is in the report.
Result<CheckReport> Check(const ReadableFile& file, const CheckOptions& options = {});

}  // namespace rescue::bolt
