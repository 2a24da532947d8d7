#include "rescue/repair/session/survivors.h"

#include "rescue/common/base/side_by_side.h"
#include "rescue/common/base/watched_view.h"
#include "rescue/etcd/compare/read_keys.h"
#include "rescue/repair/datadir/node_etcd.h"
#include "rescue/repair/pipeline/inspect_member.h"

namespace rescue::session {
namespace {

struct OpenSurvivor {
  const datadir::Target* target = nullptr;
  const etcd::Findings* findings = nullptr;
  etcd::Copy summary;
};

Status AddHashToCopy(const OpenSurvivor& open, const etcd::CommonRevision& common,
                     etcd::Copy& copy) {
  if (!copy.has_backend) return {};
  const auto hash =
      HashAt(*open.target, open.findings->backend_path, open.findings->amends, common);
  if (!hash && IsReadError(hash.error())) return Fail(hash.error());
  if (hash) {
    copy.hash = *hash;
  } else {
    copy.damage.push_back(hash.error().message);
  }
  return {};
}

Status AddKeysToCopy(const OpenSurvivor& open, const std::optional<etcd::CommonRevision>& hash_at,
                     etcd::Copy& copy) {
  std::optional<etcd::HashOptions> options;
  if (hash_at && copy.has_backend) options = {hash_at->revision, hash_at->compact_revision};
  const auto read = [&](const FileView& data) -> Result<etcd::KeysAndHash> {
    return etcd::ReadKeysAndHash(data, *open.findings, {.hash = options});
  };
  ASSIGN_OR_RETURN(etcd::KeysAndHash both, ReadAll(*open.target->data, read));
  copy.keys = std::move(both.keys);
  if (!both.hash) return hash_at ? AddHashToCopy(open, *hash_at, copy) : Status();
  copy.hash = both.hash;
  return {};
}

bool MayHaveManyKeys(const OpenSurvivor& open) {
  constexpr std::uint64_t kManyRecords = 1'000'000;
  const auto& check = open.findings->check;
  return !check || std::ranges::any_of(check->buckets, [](const bolt::BucketStatistics& bucket) {
    return bucket.keys > kManyRecords;
  });
}

// All are open at this moment.
Result<etcd::Comparison> CompareOpen(std::vector<OpenSurvivor>& open) {
  std::vector<etcd::Copy> summaries;
  summaries.reserve(open.size());
  for (auto& survivor : open) summaries.push_back(std::move(survivor.summary));
  const auto common = etcd::FindCommonRevision(summaries);
  // The hash of a compacted database needs a table of its keys, and large tables are made one at
  // a time. That takes a pass of its own.
  const bool hashes_first =
      common && common->compact_revision != 0 && std::ranges::any_of(open, MayHaveManyKeys);
  for (std::size_t i = 0; hashes_first && i < open.size(); ++i) {
    RETURN_IF_ERROR(AddHashToCopy(open[i], *common, summaries[i]));
  }
  std::vector<Status> read(open.size());
  SideBySide(open.size(), [&](std::size_t i) {
    read[i] = AddKeysToCopy(open[i], hashes_first ? std::nullopt : common, summaries[i]);
  });
  for (Status& status : read) RETURN_IF_ERROR(std::move(status));
  return etcd::Compare(std::move(summaries));
}

class Opener {
 public:
  Opener(const std::vector<Request>& requests, Observer& observer, std::vector<Outcome>& outcomes)
      : requests_(requests), observer_(observer), outcomes_(outcomes) {}

  // Opens survivor number `next` and, while it is open, the ones after it.
  Status Open(std::size_t next);

  std::optional<etcd::Comparison> comparison;

 private:
  Result<std::string> Look(std::size_t number, const datadir::Target& target);

  const std::vector<Request>& requests_;
  Observer& observer_;
  std::vector<Outcome>& outcomes_;
  std::vector<OpenSurvivor> open_;
};

Status Opener::Open(std::size_t next) {
  if (next == requests_.size()) {
    ASSIGN_OR_RETURN(comparison, CompareOpen(open_));
    return {};
  }
  Request request = requests_[next];
  request.command = Command::kReadOnlyTask;
  if (request.disk) request.disk->reads_corrupt_sectors = true;
  request.look = [this, next](const datadir::Target& target) { return Look(next, target); };
  return Run(request, observer_, outcomes_[next]);
}

Result<std::string> Opener::Look(std::size_t number, const datadir::Target& target) {
  OpenSurvivor survivor;
  survivor.target = &target;
  etcd::InspectOptions options;
  options.check_backend = !requests_[number].quick;
  options.node = datadir::EtcdOfNode(target);
  options.earlier = FindEarlierFindings(requests_[number], target);
  options.progress = [&](std::uint64_t done, std::uint64_t total) {
    observer_.Progress(Stage::kLook, done, total);
  };
  ASSIGN_OR_RETURN(const auto findings, etcd::Inspect(*target.data, options));
  survivor.findings = &findings;
  survivor.summary = SummaryOf(target, findings);
  // A read error must not pass for a lack of evidence.
  const auto sample = [&](const FileView& data) -> Status {
    etcd::Copy again = etcd::DescribeCopy(data, findings, "", {survivor.summary.bumps});
    survivor.summary.samples = std::move(again.samples);
    survivor.summary.entry_samples = std::move(again.entry_samples);
    return {};
  };
  RETURN_IF_ERROR(ReadAll(*target.data, sample));
  std::string text =
      fmt::format("the WAL ends at term {}, index {}; revision {}", survivor.summary.last_term,
                  survivor.summary.last_index, survivor.summary.revision);
  open_.push_back(std::move(survivor));
  RETURN_IF_ERROR(Open(number + 1));
  return text;
}

}  // namespace

Result<etcd::Comparison> CompareSurvivors(const std::vector<Request>& requests, Observer& observer,
                                          std::vector<Outcome>& outcomes) {
  outcomes.clear();
  outcomes.resize(requests.size());
  Opener opener(requests, observer, outcomes);
  RETURN_IF_ERROR(opener.Open(0));
  return *std::move(opener.comparison);
}

}  // namespace rescue::session
