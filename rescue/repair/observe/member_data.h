// Reads a member's database and WAL. What a running etcd writes meanwhile resembles corruption, so
// only corruption that is proven is reported. Private to this library.
#pragma once

#include "rescue/advice/causes/observations.h"
#include "rescue/etcd/inspect/online_inspection.h"
#include "rescue/repair/datadir/data_dir.h"

namespace rescue::observe {

struct MemberData {
  Result<etcd::Findings> findings;
  // The files did not change while they were read, or the findings show no damage.
  bool is_settled = false;
  std::optional<etcd::OnlineVerdict> online;  // of the check that works beside a running etcd
  bool is_database_checked = false;
};

// Inspects the directory up to a few times, until it has not changed meanwhile or shows no damage.
MemberData InspectUntilSettled(const datadir::Target& target, bool check_database,
                               const etcd::Findings* earlier = nullptr);
MemberData ReadMemberData(const datadir::Target& target, bool is_running, bool check_database);

// Translates findings. Unless `is_settled`, only a corrupt WAL record is taken from them.
causes::Data DescribeData(const etcd::Findings& findings, bool is_settled);

// Adds what fills the database. This reads every record.
void AddUsage(const datadir::Target& target, const etcd::Findings& findings,
              std::optional<std::uint64_t> quota, causes::Data& data);

// Returns whether an entry has been committed that was not yet in the WAL of `earlier`.
bool HasCommittedSince(const datadir::Target& target, const etcd::Findings& earlier);

}  // namespace rescue::observe
