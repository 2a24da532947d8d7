// The audit of a recovered state against the evidence in the member's files.
//
// It compares the state with the newest tree, with the previous tree as far as that is readable,
// and with the WAL. Each key that these show, and that the state lacks or has older, must be
// explained: by a later write, by etcd's replay of the WAL, or by a compaction. The audit does not
// know how the state was made, and has no thresholds.
#pragma once

#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

struct AuditEvidence {
  const FileView& data;       // as it was found
  const FileView& unwatched;  // the same, for free pages, whose read errors have no consequence
  // If so, its compaction explains the old records that only the previous tree has.
  bool has_newest_tree_passed = false;
};

struct AuditResult {
  AffectedKeys unexplained;
  bool has_consecutive_versions = false;  // All records were read, and no key's history has a gap.
};

// `state` describes `evidence.data` after its amends.
Result<AuditResult> Audit(const AuditEvidence& evidence, const Findings& state);

}  // namespace rescue::etcd
