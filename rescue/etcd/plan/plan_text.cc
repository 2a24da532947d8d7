#include "rescue/etcd/plan/plan_text.h"

#include "rescue/etcd/compare/loss_text.h"
#include "rescue/etcd/kubernetes/key.h"

namespace rescue::etcd {
namespace {

// "cp-0 and cp-2"; of many, or of one without a name, how many.
std::string NamesOf(const std::vector<raftlog::Member>& members) {
  constexpr std::size_t kMostNamed = 3;
  std::vector<std::string> names;
  for (const raftlog::Member& member : raftlog::SortedByName(members)) {
    if (member.name.empty() || members.size() > kMostNamed) {
      return Plural(members.size(), "another member", "the other # members");
    }
    names.push_back(Printable(member.name, 40));
  }
  return JoinWithAnd(names);
}

std::string DescribeGaps(std::span<const std::pair<std::uint64_t, std::uint64_t>> gaps) {
  constexpr std::size_t kMaxNamed = 20;
  std::vector<std::string> ranges;
  for (const auto& [first, last] : gaps | std::views::take(kMaxNamed)) {
    ranges.push_back(first == last ? std::to_string(first) : fmt::format("{} to {}", first, last));
  }
  if (gaps.size() > kMaxNamed) ranges.emplace_back("and others");
  return fmt::format("neither the pages nor the WAL account for revisions {}",
                     fmt::join(ranges, ", "));
}

Prose DescribeCause(const LossCause& cause) {
  using enum LossCause::Kind;
  const auto& [kind, count, entry, evidence, is_wal_corrupt] = cause;
  const std::string entries = Plural(count, "# entry", "# entries");
  switch (kind) {
    case kAboveCommit:
      return Offer(
          "{} above the last known commit index {} {} dropped, as requested[ with <--commit> "
          "known]",
          entries, entry, Plural(count, "is", "are"));
    case kUnusableEntries:
      return fmt::format("{} after entry {}: {}", entries, entry, evidence);
    case kUncountedEntries:
      return fmt::format("an unknown number of writes after entry {}: {}", entry, evidence);
    case kOlderWal:
      return fmt::format(
          "an unknown number of writes after entry {} are lost, because the WAL is older than the "
          "database: the files were copied while etcd was running, the disk lost synced data, or "
          "etcd keeps its WAL elsewhere (--wal-dir)",
          entry);
    case kMissingWal:
      return "writes that etcd had not yet committed to the database (up to 100 ms or 10,000 "
             "writes) are lost, because the WAL is missing or unreadable";
    case kForeignWal:
      return fmt::format("up to {} in the WAL, because the WAL and the database have diverged",
                         entries);
    case kConflictingWal:
      return "the writes in the WAL that conflict with the database; the WAL and the database have "
             "diverged: " +
             evidence;
    case kCorruptWal:
    case kCorruptDatabase:
      return evidence.empty() ? "some keys are in doubt" : evidence;
    case kChangedRecords:
      return Plural(count, "# database record differs", "# database records differ") +
             " from the writes in the WAL";
    case kUnloggedRevisions:
      return fmt::format("{} of the database's newest revisions are not in the WAL", count);
    case kV2Data:
      return "keys and users of the v2 API, which are not copied to the new .snap file";
    case kUnknownBump:
      return fmt::format("WAL entry {} names a revision that its replay cannot reach", entry);
    case kCorruptBackup:
      return "what was already corrupt when the backup was made: " + evidence;
    case kDamagedCopy:
      return "of the copy itself, " + evidence;
    case kBeyondWal:
      return fmt::format(
          "the writes of {} or more entries: this member's WAL ends at entry {}, but its corrupt "
          "database has applied entry {}",
          count, entry, entry + count);
    case kLaterWrites:
      return fmt::format("up to {} after the backup{}", Plural(count, "# write", "# writes"),
                         is_wal_corrupt ? ", plus any in the corrupt part of the WAL" : "");
    case kNoLaterWrites:
      return is_wal_corrupt ? "all writes after the backup; this member has none, unless they are "
                              "in the corrupt part of its WAL"
                            : "any writes after the backup; this disk has none";
    case kNoLaterKeys:
      return "all writes after the backup; this member has no key that the backup lacks";
    case kUncompared:
      return "all writes after the backup";
    case kNoReadableDatabase:
      return "all writes after the backup; their number is unknown without a readable database";
    case kUnmatchedWal:
      return "all writes that the backup lacks; their number is unknown, because this member's WAL "
             "begins with a restore and cannot be matched with the backup";
    case kMemberIsNewer:
      return "this member is newer than the backup";
    case kUnknownHistory:
      return "it is unknown whether the backup is from this member's history";
    case kDivergedHistory:
      return "the backup is from a diverged history";
    case kOtherCluster:
      return "the backup is from another cluster or a diverged history";
    case kForeignBackup:
    case kUnlistedMember:
      return fmt::format(
          "all data of this member, up to WAL entry {}: the backup {} from another cluster or a "
          "diverged history",
          entry, kind == kForeignBackup ? "is" : "does not list this member, so it may be");
  }
  return {};
}

Prose DescribeMainCause(const PlanFacts& facts) {
  using enum LossCause::Kind;
  constexpr const char* kWalIsCorrupt = "the WAL is corrupt or incomplete";
  const Loss& loss = *facts.counted;
  if (facts.HasCause(kUnknownBump))
    return "the WAL spans a revision bump of unknown size, so its conditional writes may fail";
  if (loss.diverged) return "the WAL and the database have diverged";
  if (facts.HasCause(kCorruptWal)) return kWalIsCorrupt;
  if (loss.pages > 0 || loss.unproven) {
    return fmt::format(
        "the database is corrupt{}, so keys may be missing or outdated, corrupt, or back after "
        "their deletion",
        facts.HasCause(kOlderWal) ? " and the WAL is older than the database" : "");
  }
  if (loss.newer_data) return "the data directory has files that are newer than the member's data";
  if (loss.skipped || loss.records > 0) return "the database is missing some writes";
  if (loss.entries > loss.chosen) {
    if (facts.affected_keys.Count(Harm::kUnverified) == 0) return kWalIsCorrupt;
    return "the WAL is corrupt, so keys may be missing or outdated, and large values may be "
           "corrupt";
  }
  if (loss.chosen > 0) return Offer("<--commit> known drops them");
  const auto v2 = std::ranges::find(facts.causes, kV2Data, &LossCause::kind);
  if (v2 == facts.causes.end()) return kWalIsCorrupt;
  if (v2->evidence.empty()) return "this strategy keeps v3 data only";
  return fmt::format("this node is configured to run {}, which exits if it finds v2 data",
                     v2->evidence);
}

void AddLostLines(const PlanFacts& facts, PlanText& text) {
  const bool has_names = !facts.affected_keys.names.empty();
  text.lost.assign(facts.on_other_disks.begin(), facts.on_other_disks.end());
  if (facts.counted && !facts.only_returns_keys()) {
    text.lost.push_back(Offer("{}: {}[{}]", Describe(*facts.counted), DescribeMainCause(facts),
                              has_names || !facts.causes.empty() ? " (details: -v)" : ""));
  }
  if (facts.replaced) {
    text.lost.push_back(Offer("{}[{}]", DescribeLoss(*facts.replaced, "the backup"),
                              has_names ? " (-v lists them)" : ""));
    if (facts.loss.keys == 0)
      std::ranges::move(ListLostKeys(*facts.replaced), std::back_inserter(text.lost_details));
  }
  for (const LossCause& cause : facts.causes) {
    const bool is_detail = facts.counted && !cause.is_about_backup();
    (is_detail ? text.lost_details : text.lost).push_back(DescribeCause(cause));
  }
  if (!facts.gaps.empty()) text.lost_details.emplace_back(DescribeGaps(facts.gaps));
  if (text.lost.empty() && !facts.loss.none() && !facts.only_returns_keys())
    text.lost.emplace_back(Describe(facts.loss));

  text.left_behind.assign(facts.left_behind.begin(), facts.left_behind.end());
  if (facts.store_end == 0) return;
  text.left_behind.emplace_back(
      fmt::format("the later writes in the store, up to revision {}", facts.store_end));
}

std::string DescribeSupplied(const PlanFacts& facts, std::string_view place) {
  const SupplementUse& use = *facts.supplied;
  KeySet keys{.count = use.taken.size()};
  for (const std::string& key : use.taken) {
    const auto object = kubernetes::ParseKey(key);
    ++keys.groups[object ? KeyGroup{Printable(object->resource), Printable(object->space)}
                         : KeyGroup()];
  }
  const bool are_objects = !keys.groups.contains({});
  std::string taken =
      fmt::format("{} from corrupt pages {} taken from {}",
                  are_objects ? DescribeKinds(keys) : Plural(keys.count, "# key", "# keys"),
                  Plural(keys.count, "is", "are"), use.name);
  if (facts.loses_data()) return taken;
  return fmt::format("every {} {}: {}", are_objects ? "object" : "key", place, taken);
}

// Names as many keys as fit into about `width` characters.
std::string NameKeys(const std::set<std::string>& keys, std::size_t width) {
  std::vector<std::string> names;
  std::size_t used = 0;
  for (auto key = keys.begin(); key != keys.end() && used < width; ++key) {
    const auto object = kubernetes::ParseKey(*key);
    names.push_back(Printable(object ? object->kind + " " + object->Place() : *key, 200));
    used += names.back().size() + 2;
  }
  if (names.size() < keys.size())
    names.push_back(fmt::format("{} more", keys.size() - names.size()));
  return JoinWithAnd(names);
}

// The plan changes something, and its result has every write that the member's files show.
bool KeepsOwnWrites(const PlanFacts& facts) {
  return facts.kept.source >= Kept::Source::kDatabase && facts.loss.none() && facts.causes.empty();
}

// A loss without an upper bound includes these doubts already.
std::string DescribeRiskInWal(const PlanFacts& facts) {
  if (!facts.loss.has_upper_bound() || facts.kept.source == Kept::Source::kBackup) return {};
  if (facts.risk.has_failed_guards) return std::string(kFailedGuards);
  if (facts.risk.has_torn_end) {
    return "the WAL ends with an incomplete record; if this disk lost synced data in a power cut, "
           "an unknown number of acknowledged writes are missing";
  }
  if (facts.risk.unverified_writes == 0) return {};
  return fmt::format(
      "it could not be verified that this WAL belongs to this database; if it does not, up to {} "
      "may be lost",
      Plural(facts.risk.unverified_writes, "# write", "# writes"));
}

// Members that nothing names are mentioned only where the text would otherwise rule out a risk.
std::string DescribeRiskOnOthers(const PlanFacts& facts) {
  using enum Risk::Others;
  if (facts.risk.others == kMayHaveMore)
    return "writes that reached only " + NamesOf(facts.risk.voters);
  const bool is_open =
      facts.risk.others == kNoneKnown && KeepsOwnWrites(facts) && DescribeRiskInWal(facts).empty();
  return is_open ? "writes that reached only other members" : "";
}

std::string DescribeNoRisk(const Risk& risk) {
  if (risk.others == Risk::Others::kWereCompared)
    return "no acknowledged write, if these disks are not old copies";
  if (risk.alone_since == 0)
    return "nothing: as far back as the WAL goes, no write was acknowledged without this member";
  return fmt::format(
      "nothing since WAL entry {}, at which this member was forced to become a single-member "
      "cluster. Earlier writes that reached only other members are lost",
      risk.alone_since);
}

std::string DescribeKeptSource(const Plan& plan) {
  using enum Kept::Source;
  const Kept& kept = plan.facts.kept;
  switch (kept.source) {
    case kUnchanged:
      return "the data as it is: the survivor is already the only member";
    case kInterruptedRestore:
      return "the data that the interrupted restore wrote; only some file renames remain";
    case kDatabase:
      return fmt::format(
          "the database{}, at revision {} (WAL entries applied up to index {})",
          plan.database.backend_pages == 0 && !plan.database.compaction ? " (unchanged)" : "",
          plan.state.revision, plan.state.applied_index);
    case kWal:
      return "the WAL, from which etcd rebuilds the database at startup";
    case kBackup:
      return fmt::format(
          "the keys in {}{}{}", kept.backup,
          kept.deltas == 0 ? ""
                           : Plural(kept.deltas, " and # delta snapshot", " and # delta snapshots"),
          plan.state.revision == 0 ? "" : fmt::format(", up to revision {}", plan.state.revision));
    case kBackupAndWal:
      return fmt::format("{}, plus {}later writes from this member's WAL", kept.backup,
                         plan.facts.loses_data() ? "" : "all ");
  }
  return {};
}

}  // namespace

PlanText DescribeFacts(const PlanFacts& facts, std::string_view place) {
  constexpr std::size_t kNamesOnScreen = 200;
  PlanText text;
  const bool keeps_all = KeepsOwnWrites(facts) && !facts.loses_data();
  if (facts.has_supplied()) {
    text.kept.emplace_back(DescribeSupplied(facts, place));
  } else if (KeepsOwnWrites(facts)) {
    text.kept.emplace_back(keeps_all && !facts.risk.has_failed_guards
                               ? fmt::format("every acknowledged write {}", place)
                               : fmt::format("the data of this member {}", place));
  }
  AddLostLines(facts, text);
  if (facts.may_return_keys()) {
    const std::set<std::string>& keys = facts.affected_keys.may_be_deleted;
    text.may_return.push_back(
        Offer("{} deleted since: {}[ (details: -v)]",
              Plural(keys.size(), "# key, even if it was", "# keys, even if they were"),
              NameKeys(keys, kNamesOnScreen)));
  }
  if (const std::string others = DescribeRiskOnOthers(facts); !others.empty())
    text.at_risk.emplace_back("an unknown number of " + others);
  if (const std::string in_wal = DescribeRiskInWal(facts); !in_wal.empty())
    text.at_risk.emplace_back(in_wal);
  text.has_no_risk = text.at_risk.empty() && keeps_all;
  if (text.has_no_risk) text.at_risk.emplace_back(DescribeNoRisk(facts.risk));
  return text;
}

std::vector<Prose> ListLost(const PlanFacts& facts) {
  constexpr std::size_t kNamesInReport = 1000;
  std::vector<Prose> lines = DescribeFacts(facts).lost;
  if (facts.may_return_keys()) {
    const std::set<std::string>& keys = facts.affected_keys.may_be_deleted;
    lines.emplace_back(fmt::format("possibly the deletion of {} deleted since: {}",
                                   Plural(keys.size(), "# key, which comes back even if it was",
                                          "# keys, which come back even if they were"),
                                   NameKeys(keys, kNamesInReport)));
  }
  // Scripts recognize a plan without a loss by the first word of its only line.
  const bool keeps_all = KeepsOwnWrites(facts) && !facts.loses_data();
  std::string risk = DescribeRiskInWal(facts);
  const char* const no_loss = risk.empty()              ? "nothing on this disk is lost, but "
                              : facts.risk.has_torn_end ? "nothing readable is lost, but "
                                                        : "no loss is known, but ";
  if (const std::string others = DescribeRiskOnOthers(facts); !others.empty()) {
    risk += fmt::format("{}{} are at risk; their number cannot be known here. {}",
                        risk.empty() ? "" : ". Also, ", others, facts.risk.last_sign);
  }
  if (keeps_all) risk = risk.empty() ? DescribeNoRisk(facts.risk) : no_loss + risk;
  if (!risk.empty()) lines.emplace_back(std::move(risk));
  return lines;
}

std::vector<Prose> ListKept(const Plan& plan) {
  const Kept& kept = plan.facts.kept;
  const DatabaseChange& database = plan.database;
  std::vector<Prose> lines = {DescribeKeptSource(plan)};
  const auto add = [&](bool applies, std::string line) {
    if (applies) lines.emplace_back(std::move(line));
  };
  if (plan.facts.has_supplied()) lines.push_back(DescribeFacts(plan.facts).kept.front());
  add(plan.cluster.id == plan.cluster.former_id,
      fmt::format("cluster ID {} and member ID {}", Hex16(plan.cluster.id),
                  Hex16(plan.cluster.survivor.id)));
  add(plan.wal.tail_entries > 0,
      Plural(plan.wal.tail_entries, "# WAL entry that is", "# WAL entries that are") +
          " not yet applied to the database");
  add(kept.uncommitted_entries > 0,
      fmt::format("{} above the last known commit index {}, which may not have been acknowledged",
                  Plural(kept.uncommitted_entries, "# WAL entry", "# WAL entries"),
                  plan.wal.commit_before));
  add(plan.wal.rewritten_from > 0,
      fmt::format("the WAL entries from index {} onwards, with their revision numbers rewritten to "
                  "match the revision bump",
                  plan.wal.rewritten_from));
  add(database.lists_again || plan.state.bump.to != 0,
      fmt::format(
          "the revision numbers of existing keys; new writes start after the bump{}",
          database.lists_again ? ". Previous revisions of keys can no longer be read" : ""));
  add(plan.wal.rejected_requests > 0,
      fmt::format("the rejection of {} that the NOSPACE alarm blocked",
                  Plural(plan.wal.rejected_requests, "# request", "# requests")));
  for (const Alarm& alarm : database.cleared_alarms) {
    lines.emplace_back(fmt::format("availability: the {} alarm of member {} is cleared",
                                   alarm.type == AlarmType::kNoSpace ? "NOSPACE" : "CORRUPT",
                                   Hex16(alarm.member_id)));
  }
  add(!kept.old_files.empty(),
      fmt::format(
          "the old data, in {}; undo needs it, so delete it only when the cluster is healthy",
          kept.old_files));
  return lines;
}

Prose BackupMayHelp() {
  return Offer(
      "even an old backup may reduce this loss[: repair with <--from> BACKUP <--merge> instead, "
      "after an undo if need be]");
}

void WarnOfDoubts(Plan& plan) {
  constexpr std::size_t kMaxNamed = 3;
  const AffectedKeys& keys = plan.facts.affected_keys;
  std::vector<std::string> corrupt;
  for (const auto& [key, harm] : keys.names) {
    if (harm == Harm::kCorrupt && corrupt.size() < kMaxNamed)
      corrupt.push_back(Printable(key, 200));
  }
  if (const std::uint64_t count = keys.Count(Harm::kCorrupt); count > 0) {
    plan.AddLastingWarning(Offer(
        "restore or delete the corrupt {} of {}{}. An API server cannot list a resource that has a "
        "corrupt object",
        Plural(count, "value", "values"), fmt::format("{}", fmt::join(corrupt, ", ")),
        count > kMaxNamed ? Offer(" and {} more[ (-v lists them)]", count - kMaxNamed) : Prose()));
  }
  if (const std::uint64_t count = keys.Count(Harm::kUnverified); count > 0) {
    plan.warnings.push_back(
        Offer("{} cannot be verified and may be corrupt, because neither the WAL nor another page "
              "has a copy[ (-v lists the keys)]",
              Plural(count, "# value", "# values")));
  }
  const std::optional<SupplementUse>& use = plan.facts.supplied;
  if (use && use->search_limit > 0) {
    plan.AddLastingWarning(Offer(
        "only the {} newest snapshots were searched[; to try an older one, name it with <--from>]",
        use->search_limit));
  }
  if (use && plan.nothing_to_do()) {
    plan.warnings.emplace_back(Offer(
        "no record is visibly damaged, so the merge takes none. If an earlier repair has lost "
        "objects, undo it first[; once etcd has run, use `etcd-rescue deleted --from BACKUP`]"));
  }
  if (use && use->conflicts > 0) {
    plan.warnings.emplace_back(fmt::format(
        "{} contradicts {} of this member, first that of {}, and is used only up to revision {}",
        use->name, Plural(use->conflicts, "# record", "# records"),
        Printable(use->first_conflict, 200), use->proven_until));
  } else if (use && !plan.facts.loss.has_upper_bound()) {
    plan.warnings.push_back(
        Offer("{} is proven to have this member's history only up to revision {}[; a plan without "
              "<--merge> shows whether a restore loses less]",
              use->name, use->proven_until));
  }
}

std::string Describe(const Loss& loss) {
  std::vector<std::string> parts;
  if (!loss.has_upper_bound()) {
    const std::string keys =
        loss.keys > 0 ? fmt::format("{} or more keys", loss.keys) : "an unknown number of keys";
    parts.push_back(
        loss.writes == 0
            ? "an unknown number of writes and keys"
            : fmt::format("at least {} to {}", Plural(loss.writes, "# write", "# writes"), keys));
  } else if (loss.writes > 0) {
    parts.push_back("up to " + Plural(loss.writes, "# write", "# writes") +
                    (loss.keys > 0 ? " to " + Plural(loss.keys, "# key", "# keys") : ""));
  } else if (loss.entries > 0) {
    parts.push_back(Plural(loss.entries, "# WAL entry", "# WAL entries"));
  }
  if (loss.users) parts.emplace_back("changes to users, roles or authentication");
  if (loss.v2_keys) parts.emplace_back("all keys of the v2 API");
  return parts.empty() ? "nothing that reached this disk"
                       : fmt::format("{}", fmt::join(parts, ", and "));
}

std::string SummarizeLoss(const PlanFacts& facts) {
  if (!facts.only_returns_keys() || facts.loses_data()) return Describe(facts.loss);
  return "no key, but " + Plural(facts.affected_keys.may_be_deleted.size(),
                                 "# key returns even if it was deleted",
                                 "# keys return even if they were deleted");
}

std::string SummarizeLoss(const WayOut& way) {
  const PlanFacts& facts = way.facts;
  const bool is_restore = way.kind == WayOut::Kind::kRestore;
  const bool has_wrong = way.wrong && way.wrong->count > 0;
  std::vector<std::string> parts;
  if (has_wrong) {
    parts.push_back(DescribeKeys(*way.wrong));
    if (facts.loss.users) parts.emplace_back("changes to users, roles or authentication");
  } else if (is_restore && !facts.loss.none()) {
    parts.push_back(ListLost(facts).front().WithoutOptions());
  } else if (!facts.loss.none() && (!way.wrong || facts.loss.has_upper_bound())) {
    parts.push_back(SummarizeLoss(facts));
  } else if (!facts.loss.none() && way.only_in_backups.empty()) {
    parts.emplace_back("no object that the backup has");
  }
  if (way.wrong && way.is_unbounded) {
    parts.emplace_back("whatever neither copy has, as each way does");
  } else if (has_wrong && facts.counted && facts.affected_keys.CountCertain() > way.wrong->count) {
    parts.emplace_back("keys that are intact in neither copy");
  }
  if (facts.may_return_keys() && (has_wrong || !facts.only_returns_keys()))
    parts.emplace_back("possibly some deletions");
  for (const auto& [backup, part] : way.only_in_backups) {
    if (has_wrong) break;
    // A merge is offered below the plan of a restore, where there is little room.
    const bool is_brief = way.kind == WayOut::Kind::kMerge && part.keys && part.keys->any();
    const std::uint64_t count =
        is_brief ? part.keys->missing.count + part.keys->changed.count + part.keys->revived.count
                 : 0;
    parts.push_back(is_brief ? "the backup's own changes to " + Plural(count, "# key", "# keys")
                             : DescribeLoss(part, "this member", {backup}));
  }
  return parts.empty() ? "nothing" : fmt::format("{}", fmt::join(parts, "; and "));
}

}  // namespace rescue::etcd
