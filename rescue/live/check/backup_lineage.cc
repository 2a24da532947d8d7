#include "rescue/live/check/backup_lineage.h"

#include <ranges>

#include "rescue/etcd/backup/backup_keys.h"
#include "rescue/etcd/backup/restore_loss.h"
#include "rescue/repair/observe/repair.h"
#include "rescue/repair/session/backup_witnesses.h"

namespace rescue::check {
namespace {

// Returns each intact snapshot, oldest first, and then the newest one with its deltas.
std::vector<backup::Source> OpenSources(const session::OpenBackups& backups,
                                        const report::BackupListing& listing) {
  std::vector<backup::Source> sources;
  const auto add = [&](const std::string& path, std::string label, std::uint64_t revision) {
    auto source = backup::OpenSource(backups.files(), path, std::move(label), {});
    if (!source) return;
    if (source->reached() == 0) source->base_revision = revision;
    sources.push_back(*std::move(source));
  };
  if (listing.survey) {
    for (const backup::SurveyedObject& it : listing.survey->objects) {
      if (it.problem || !it.snapshot) continue;
      add(it.object.path, backup::NameBelow(backups.label(), backups.path(), it.object.path),
          it.snapshot->revision);
    }
  }
  if (listing.newest.revision != 0 && (!listing.survey || !listing.survey->chain->deltas.empty())) {
    add(backups.path(), backups.label(), listing.newest.revision);
  }
  return sources;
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
  std::vector<backup::Source> sources = OpenSources(backups, listing);
  // The member is read after the backups, because a backup job may have run meanwhile.
  const auto findings = etcd::Inspect(
      *target.data, {.check_backend = false, .progress = {}, .earlier = &*observed.findings});
  if (!findings) return {};
  const std::vector<std::string> doubtful =
      session::FindDoubtfulBackups(*target.data, *findings, sources);
  etcd::Copy member = observe::SummarizeData(target, *findings);
  member.damage.clear();  // What a running etcd writes while it is read resembles damage.
  member.serves = observed.diagnosis.serves;

  BackupHistory history;
  for (const std::string& label : doubtful) {
    backup::Source& source = *std::ranges::find(sources, label, &backup::Source::label);
    source.moment.keys = backup::ReadKeys(source);
    const auto parting = backup::CompareWithBackup(*target.data, *findings, source);
    if (!parting || !*parting) continue;
    const etcd::LineageVerdict verdict = session::JudgeBackup(member, *findings, source, **parting);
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
  for (const backup::Source& source : sources | std::views::reverse) {
    if (source.label == backups.label() || source.reached() > member.revision ||
        !session::IsContinued(*target.data, *findings, source)) {
      continue;
    }
    history.newest_own = source.label;
    break;
  }
  return history;
}

}  // namespace rescue::check
