#include "rescue/live/check/backup_lineage.h"

#include <ranges>

#include "rescue/etcd/backup/backup_keys.h"
#include "rescue/etcd/backup/restore_loss.h"
#include "rescue/repair/backups/backup_witnesses.h"
#include "rescue/repair/observe/repair.h"

namespace rescue::check {
namespace {

// Returns each intact snapshot, oldest first, and then the newest one with its deltas.
std::vector<session::ListedBackup> ListIntact(const session::OpenBackups& backups,
                                              const report::BackupListing& listing) {
  std::vector<session::ListedBackup> intact;
  const auto add = [&](const std::string& path, session::ListedBackup listed) {
    listed.label = backup::NameBelow(backups.label(), backups.path(), path);
    listed.open = [&backups, path, label = listed.label, revision = listed.revision] {
      auto source = backup::OpenSource(backups.files(), path, label, {});
      if (source && source->reached() == 0) source->base_revision = revision;
      return source;
    };
    intact.push_back(std::move(listed));
  };
  if (listing.survey) {
    for (const backup::SurveyedObject& it : listing.survey->objects) {
      if (it.problem || !it.snapshot) continue;
      const bool is_packed = it.object.is_slow_to_open() && !it.object.is_copy;
      add(it.object.path, {.made = it.made,
                           .revision = it.snapshot->revision,
                           .packed_size = is_packed ? it.object.size : 0});
    }
  }
  if (listing.newest.revision != 0 && (!listing.survey || !listing.survey->chain->deltas.empty())) {
    add(backups.path(), {.made = listing.newest.at, .revision = listing.newest.revision});
  }
  return intact;
}

Prose LeadToWitness(const datadir::Target& target, const session::BackupOptions& options,
                    const std::string& witness) {
  StepCommand plan = RescueCommand("plan", target.argument, target.options);
  const CommandOption given[] = {{"--from", witness},
                                 {"--store-secret", options.store.secret},
                                 {"--store-endpoint", options.store.endpoint},
                                 {"--store-ca", options.store.ca}};
  std::ranges::copy_if(given, std::back_inserter(plan.options),
                       [](const CommandOption& option) { return !option.value.empty(); });
  return "save that backup before it is rotated away, and plan its restore:\n" +
         AsCommand(plan.text()) +
         "\nif this was meant, use a new directory for backups and for --from";
}

}  // namespace

BackupHistory CheckLineage(const datadir::Target& target, const observe::Observed& observed,
                           const session::BackupOptions& options,
                           const session::OpenBackups& backups,
                           const report::BackupListing& listing, Readiness& readiness) {
  const causes::Observations& seen = observed.observations;
  if (seen.data.corruption.any()) return {};
  const std::vector<session::ListedBackup> intact = ListIntact(backups, listing);
  // The member is read after the backups, because a backup job may have run meanwhile.
  const auto findings = etcd::Inspect(
      *target.data, {.check_backend = false, .progress = {}, .earlier = &*observed.findings});
  if (!findings) return {};
  const std::vector<std::string> doubtful =
      session::FindDoubtfulBackups(*target.data, *findings, intact);
  etcd::Copy member = observe::SummarizeData(target, *findings);
  member.damage.clear();  // What a running etcd writes while it is read resembles damage.
  member.serves = observed.diagnosis.serves;

  BackupHistory history;
  for (const std::string& label : doubtful) {
    auto source = std::ranges::find(intact, label, &session::ListedBackup::label)->open();
    if (!source) continue;
    source->moment.keys = backup::ReadKeys(*source);
    const auto parting = backup::CompareWithBackup(*target.data, *findings, *source);
    if (!parting || !*parting) continue;
    const etcd::LineageVerdict verdict =
        session::JudgeBackup(member, *findings, *source, **parting);
    const std::string text = fmt::format("{}. {}", etcd::Describe(verdict, readiness.member),
                                         etcd::DescribeWitness(**parting, Printable(label, 400)));
    if (verdict.has_lost_data() || verdict.is_in_doubt()) {
      readiness.concerns.push_back({Topic::kData, text, LeadToWitness(target, options, label)});
      readiness.has_lost_data = readiness.has_lost_data || verdict.has_lost_data();
      history.is_member_suspect = true;
    } else if (verdict.is_abandoned()) {
      readiness.notes.push_back(text);
      history.has_abandoned = true;
    }
    history.has_stranger = history.has_stranger || verdict.is_stranger;
  }
  const bool is_mixed = listing.obstacle && listing.obstacle->code == "several-clusters";
  if (!is_mixed || history.is_member_suspect || history.has_stranger) return history;
  for (const session::ListedBackup& it : intact | std::views::reverse) {
    if (it.label == backups.label() || it.revision > member.revision ||
        !session::IsContinued(*target.data, *findings, it)) {
      continue;
    }
    history.newest_own = it.label;
    break;
  }
  return history;
}

}  // namespace rescue::check
