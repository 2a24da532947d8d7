#include "rescue/repair/pipeline/change.h"

#include "rescue/advice/node/quota.h"
#include "rescue/common/base/whole_file.h"

namespace rescue::session {
namespace {

Status RemoveTombstone(const datadir::Target& target, etcd::Plan& plan) {
  const std::string name(target.places.host.kind->tombstone);
  if (name.empty()) return {};
  ASSIGN_OR_RETURN(const bool there, Exists(*target.data, name));
  if (!there) return {};
  plan.edits.emplace_back(edit::Remove{name});
  plan.warnings.push_back(
      fmt::format("the file {} will be removed, because it makes {} discard this data directory at "
                  "startup; the file was created when the member left its cluster",
                  name, target.places.host.kind->name));
  return {};
}

Status WriteName(const datadir::Target& target, etcd::Plan& plan) {
  constexpr std::size_t kLongest = 4 * kKiB;
  const std::string path(target.places.host.kind->name_file);
  const std::string& name = plan.cluster.survivor.name;
  if (path.empty() || name.empty() || plan.edits.empty()) return {};
  const auto former = ReadWhole(*target.data, path, kLongest);
  if (!former && !IsNotFound(former.error())) return Fail(former.error());
  if (former && AsText(*former) == name) return {};
  if (former) plan.edits.emplace_back(edit::Remove{path});
  plan.edits.emplace_back(
      edit::CreateFile{path, ToBytes(AsBytes(name)), KeptBeside(*target.data, 0600)});
  return {};
}

}  // namespace

std::string ApplyText(const edit::ApplyOutcome& applied, const datadir::Target& target) {
  return fmt::format("{} written, undo journal {} ({}) in {}", FormatSize(applied.data_bytes),
                     applied.journal_name, FormatSize(applied.journal_bytes),
                     target.journal.display_path);
}

void TakeFromNode(const datadir::Target& target, etcd::PlanOptions& options) {
  const node::Manifest* const etcd = target.manifest();
  if (etcd == nullptr) return;
  if (options.name.empty()) options.name = etcd->name;
  if (options.peer_urls.empty()) options.peer_urls = etcd->initial_advertise_peer_urls;
}

void NoteQuota(const datadir::Target& target, etcd::Plan& plan) {
  if (!plan.database.compaction) return;
  const auto quota = node::QuotaOf(target.node ? &target.node->layout : nullptr);
  plan.database.compaction->quota = quota.value_or(node::kDefaultQuota);
  plan.database.compaction->is_quota_known = quota.has_value();
}

Status PrepareForNode(const datadir::Target& target, etcd::Plan& plan) {
  NoteQuota(target, plan);
  const std::size_t edits = plan.edits.size();
  RETURN_IF_ERROR(RemoveTombstone(target, plan));
  RETURN_IF_ERROR(WriteName(target, plan));
  if (plan.edits.size() != edits) plan.fingerprint = edit::Fingerprint(plan.edits);
  return {};
}

Status CheckConfirmed(const ChangeRequest& change, const etcd::Plan& plan,
                      std::string_view meaning) {
  constexpr std::size_t kShown = 12;  // digits, on screens and in reports
  // What was done already is not done again.
  if (change.confirmed_plan.empty() || plan.nothing_to_do()) return {};
  for (const auto part : std::views::split(change.confirmed_plan, kBetweenPlans)) {
    const std::string_view confirmed(part);
    if (confirmed.size() < kShown) continue;
    if (plan.fingerprint.starts_with(confirmed) || meaning.starts_with(confirmed)) return {};
  }
  if (plan.cluster.token.empty() || !change.options.token_is_random) return IsStale("confirmed");
  return Fail(ErrorKind::kRefused, "plan-stale",
              "the approved plan used a random cluster token, but you did not pass that token",
              Offer("[pass the plan's `token` field with <--initial-cluster-token>]"));
}

std::unexpected<Error> IsStale(std::string_view than) {
  return Fail(ErrorKind::kRefused, "plan-stale",
              fmt::format("the plan is out of date: the current data gives a different plan from "
                          "the one that was {}",
                          than),
              "run plan again and review the new plan; the data may have changed in the meantime");
}

}  // namespace rescue::session
