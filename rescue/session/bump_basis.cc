#include "rescue/session/bump_basis.h"

#include <ctime>

#include "rescue/report/markdown.h"

namespace rescue::session {

etcd::BumpBasis FindBumpBasis(const datadir::Target& target) {
  etcd::BumpBasis basis;
  basis.clock_unit = etcd::ClockUnitAt(std::time(nullptr));
  // The report of the last rescue survives the loss of the data directory.
  const auto kept = report::ReadKeptReport(*target.journal.files, target.journal.directory);
  const nlohmann::json::json_pointer field("/plan/revision_after");
  if (!kept || !*kept || !(*kept)->document.contains(field)) return basis;
  const nlohmann::json& revision = (*kept)->document.at(field);
  if (revision.is_number_unsigned() && revision.get<std::uint64_t>() < etcd::kRevisionLimit) {
    basis.highest_revision = revision.get<std::uint64_t>();
  }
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
