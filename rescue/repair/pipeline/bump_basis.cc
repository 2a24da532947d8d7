#include "rescue/repair/pipeline/bump_basis.h"

#include <ctime>

#include "rescue/common/base/json.h"
#include "rescue/repair/report/markdown.h"

namespace rescue::session {
namespace {

constexpr std::int64_t kSecondsPerDay = std::int64_t{24} * 3600;
// The day on which this release was made. Builds are reproducible, so it is not the compiler's.
constexpr std::int64_t kReleaseDate = 1'798'329'600;  // 2026-12-27

struct LaterDate {
  std::int64_t time = 0;
  std::string_view owner;
};

// Returns the newest date that shows the clock to be behind. Machines differ by their time zones.
std::optional<LaterDate> FindLaterDate(const datadir::Target& target, std::int64_t backup_time,
                                       std::int64_t now) {
  const auto database = target.data->Stat(etcd::kBackendPath);
  const auto written = static_cast<std::int64_t>(database ? database->modified / kNsPerSecond : 0);
  const LaterDate dates[] = {
      {kReleaseDate, "this program"}, {written, "the database"}, {backup_time, "the backup"}};
  const LaterDate newest = std::ranges::max(dates, {}, &LaterDate::time);
  return newest.time > now + kSecondsPerDay ? std::optional(newest) : std::nullopt;
}

}  // namespace

void WarnAboutClock(const datadir::Target& target, std::int64_t backup_time, etcd::Plan& plan) {
  const std::int64_t now = std::time(nullptr);
  const auto later = FindLaterDate(target, backup_time, now);
  if (!later || !plan.database.lists_again) return;
  plan.database.misleads_clients = true;
  plan.AddLastingWarning(fmt::format(
      "the clock says {}, but {} is from {}, so it is unknown whether the new revision is above "
      "those that clients have seen: set the clock before the rescue, or restart all clients after "
      "it",
      FormatTime(now, "%F"), later->owner, FormatTime(later->time, "%F")));
}

etcd::BumpBasis FindBumpBasis(const datadir::Target& target, std::int64_t backup_time) {
  // A date that is itself far off would use up the revisions of all later rescues.
  constexpr std::int64_t kFarthestAhead = 366 * kSecondsPerDay;
  const std::int64_t now = std::time(nullptr);
  const auto later = FindLaterDate(target, backup_time, now);
  etcd::BumpBasis basis;
  basis.clock_unit = etcd::ClockUnitAt(
      later ? std::min(later->time, std::max(now, kReleaseDate) + kFarthestAhead) : now);
  // The report of the last rescue survives the loss of the data directory.
  const auto kept = report::ReadKeptReport(*target.journal.files, target.journal.directory);
  if (!kept || !*kept) return basis;
  const std::uint64_t revision = NumberAt((*kept)->document, "/plan/revision_after");
  if (revision < etcd::kRevisionLimit) basis.highest_revision = revision;
  return basis;
}

Status RewindToApproval(etcd::BumpBasis& basis, const std::function<Result<bool>()>& is_approved) {
  constexpr std::uint64_t kHoursPerWeek = 168;
  const std::uint64_t now = basis.clock_unit;
  for (std::uint64_t back = 0; back <= std::min(now, kHoursPerWeek); ++back) {
    basis.clock_unit = now - back;
    ASSIGN_OR_RETURN(const bool found, is_approved());
    if (found) return {};
  }
  basis.clock_unit = now;
  return {};
}

}  // namespace rescue::session
