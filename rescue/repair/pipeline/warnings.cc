#include "rescue/repair/pipeline/warnings.h"

#include "rescue/advice/node/node_commands.h"
#include "rescue/repair/observe/certificate_checks.h"

namespace rescue::session {
namespace {

// Returns a warning if K3s has not finished its migration from SQLite to this etcd, or "".
std::string UnfinishedMigration(const datadir::Target& target, const etcd::Findings* findings) {
  if (!target.node || target.node->layout.sqlite.empty() || findings == nullptr) return {};
  // A server that has joined others may still have the SQLite file of its earlier life.
  const auto& backend = findings->backend;
  if (backend && (backend->members.size() > 1 || !backend->removed.empty())) return {};
  const node::Node& host = target.places.host;
  return fmt::format(
      "{} still exists and has all the data: the migration from SQLite to etcd did not finish ({} "
      "renames that file after a complete migration). To try again: `{}`; move {} away; then run: "
      "{}",
      target.node->layout.sqlite, host.kind->name, node::StopCommand(host).InProse(), target.name,
      node::HowToStart(host).command.shell);
}

// A snapshotter resumes its watch at the last revision that it has saved. Only a compaction makes it
// start over with a full snapshot. Returns "" if the options leave no such risk.
Prose WarnAboutSnapshotter(const Planned& planned) {
  const etcd::Plan& plan = *planned.plan;
  if (plan.nothing_to_do() || plan.database.lists_again) return {};
  if (planned.options.bump() > 0) {
    return Offer(
        "the revision is bumped without a compaction, so watchers do not resync, and later delta "
        "snapshots cannot be restored: take a full snapshot once etcd runs[, or use "
        "<--mark-compacted>]");
  }
  if (planned.backup || planned.options.bump_revision != 0U || !plan.database.misleads_clients)
    return {};
  return "without a revision bump, this member may reuse revisions that are already backed up, and "
         "later delta snapshots would mix two histories: take a full snapshot once etcd runs";
}

// Gardener's sidecar saves the leader's writes, which a member that lags may lack.
Prose SuggestComparingWithStore(const datadir::Target& target, const Planned& planned) {
  const etcd::Plan& plan = *planned.plan;
  const bool may_lag = !plan.cluster.removed.empty() || !plan.facts.loss.none();
  if (target.places.host.kind->name != "gardener" || planned.backup || !may_lag) return {};
  return Offer("Gardener's backups may be newer than this member, so compare them first[: {}]",
               AsCommand(RescueCommand("backups", target.argument, {{"--from", "STORE"}}).text()));
}

}  // namespace

void AddNodeWarnings(const datadir::Target& target, Planned& planned) {
  etcd::Plan& plan = *planned.plan;
  if (const Prose warning = WarnAboutSnapshotter(planned); !warning.empty()) {
    plan.AddLastingWarning(warning);
  }
  if (const Prose suggestion = SuggestComparingWithStore(target, planned); !suggestion.empty()) {
    plan.warnings.push_back(suggestion);
  }
  if (auto migration = UnfinishedMigration(target, planned.findings.get()); !migration.empty()) {
    plan.warnings.insert(plan.warnings.begin(), std::move(migration));
  }
  planned.lasting_warnings.clear();
  for (const std::string& warning :
       observe::CertificateAddressWarnings(target, plan.cluster.survivor.peer_urls)) {
    plan.warnings.push_back(warning);
    planned.lasting_warnings.push_back(warning);
  }
  std::ranges::copy(plan.lasting_warnings, std::back_inserter(planned.lasting_warnings));
  if (!target.node) return;
  // A file that could not be read might have configured something else.
  std::ranges::copy(target.node->layout.unread, std::back_inserter(plan.warnings));
  std::ranges::copy(observe::CertificateWarnings(target), std::back_inserter(plan.warnings));
}

void AddMemberWarnings(const Request& request, causes::ApplyPermit permit, Rehearsed& rehearsed) {
  etcd::Plan& plan = *rehearsed.plan;
  const bool matters = !plan.nothing_to_do() || permit.is_member_running;
  const causes::ApplyPermit& members = rehearsed.members =
      matters ? std::move(permit) : causes::ApplyPermit();
  for (const std::string& line : members.left_behind) {
    plan.warnings.emplace_back(line, etcd::Warning::Subject::kLeftBehind);
    plan.facts.left_behind.push_back(line);
  }
  if (members.warning.empty()) return;
  const etcd::Warning warning(members.warning, etcd::Warning::Subject::kOtherMembers);
  plan.warnings.insert(plan.warnings.begin(), warning);
  const bool is_asked = request.confirm || !request.change.confirmed_plan.empty();
  if (members.is_member_running || !is_asked) rehearsed.lasting_warnings.push_back(warning);
}

}  // namespace rescue::session
