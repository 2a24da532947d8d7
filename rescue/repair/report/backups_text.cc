#include "rescue/repair/report/backups_text.h"

#include <ctime>

#include "rescue/etcd/backup/backup_files.h"
#include "rescue/etcd/backup/backups_json.h"
#include "rescue/repair/report/lines.h"

namespace rescue::report {
namespace {

using nlohmann::json;

std::string Facts(const backup::SurveyedObject& found) {
  if (found.problem && backup::IsUnread(*found.problem)) return "not read";
  if (found.problem) return IsReadError(*found.problem) ? "UNREADABLE" : "CORRUPT";
  if (!found.read) return "not read";
  if (found.snapshot) {
    return found.snapshot->revision > found.object.name.last
               ? fmt::format("intact, revision {}", found.snapshot->revision)
               : "intact";
  }
  return fmt::format("intact, {}", Plural(found.events, "# event", "# events"));
}

// The names in a store of etcd-backup-restore only repeat the columns. Other files are known by name.
void ObjectLines(const backup::StoreSurvey& survey, TextLines& lines) {
  constexpr std::string_view kColumns = "{:<5} {:>15} {:<20} {:<4} {:>9}  ";
  bool has_heading = false;
  for (const auto& found : survey.objects) {
    const auto& name = found.object.name;
    const std::string size = FormatSize(found.object.size);
    if (name.last == 0) {
      Row(lines, found.object.is_copy ? "directory" : "file", "{}: {}, {}, {}",
          found.object.path.empty() ? "." : Printable(found.object.path, 200), Facts(found), size,
          backup::DescribeTime(name.created, found.object.by_file));
    } else {
      if (!std::exchange(has_heading, true))
        lines.emplace_back(fmt::format(kColumns, "KIND", "REVISIONS", "CREATED", "COMP", "SIZE"),
                           "CONTENT");
      lines.emplace_back(
          fmt::format(kColumns, Name(name.kind), fmt::format("{}-{}", name.start, name.last),
                      backup::TimeText(name.created), Name(name.compression), size),
          Facts(found) + (name.final ? ", final" : ""));
    }
    if (found.problem) Row(lines, "", "{}", found.problem->message);
  }
}

void ChainLines(const backup::StoreSurvey& survey, TextLines& lines) {
  if (!survey.chain) return;
  const auto& chain = *survey.chain;
  if (chain.deltas.empty()) {
    Row(lines, "latest", "{}",
        chain.full.is_copy ? JoinPath(".", chain.full.path) : LastName(chain.full.path));
  } else {
    Row(lines, "latest chain", "{} and {}", LastName(chain.full.path),
        Plural(chain.deltas.size(), "# delta snapshot", "# delta snapshots"));
  }
  for (const auto& delta : chain.contained) {
    Row(lines, "not needed", "{}: other snapshots in the chain cover its revisions",
        LastName(delta.path));
  }
  if (chain.gap) {
    Row(lines, "gap", "revisions {} to {} are missing before {}", chain.gap->first, chain.gap->last,
        LastName(chain.gap->before));
  }
  for (const auto& warning : chain.warnings) Row(lines, "warning", "{}", warning);
}

void SnapshotLines(const BackupListing& listing, TextLines& lines) {
  Row(lines, "file", "{}{}", FormatSize(listing.stored_size),
      listing.compression == backup::Compression::kNone
          ? ""
          : fmt::format(", compressed with {}", Name(listing.compression)));
  if (!listing.snapshot) return;
  const auto& snapshot = *listing.snapshot;
  const bool is_unchecked = snapshot.verdict == backup::Verdict::kNoTrailer && !snapshot.check;
  Row(lines, "verdict", "{}{}{}", is_unchecked ? "not checked" : backup::Describe(snapshot.verdict),
      snapshot.reason.empty() ? "" : "; ", snapshot.reason);
  if (snapshot.revision > 0) {
    Row(lines, "contains", "revision {}{}; database size {}", snapshot.revision,
        snapshot.compacted == 0 ? "" : fmt::format(", compacted up to {}", snapshot.compacted),
        FormatSize(snapshot.backend_size));
  }
}

void SurvivorLines(const BackupListing& listing, TextLines& lines) {
  const auto& survivor = *listing.survivor;
  if (!survivor.has_backend) {
    Row(lines, "survivor", "it has no readable database");
  } else {
    Row(lines, "survivor", "revision {}{}", Describe(survivor),
        survivor.log_known ? "" : "; the WAL cannot be read");
  }
  for (const etcd::WayOut& way : listing.ways_out) {
    const char* const restore = way.is_member_ahead().is_yes() && !way.loses_own_writes()
                                    ? "the backup together with this member's WAL"
                                    : "restoring the backup";
    const char* const first = way.is_best ? "best way" : "either";
    const char* const later = listing.ways_out.front().is_best ? "otherwise" : "or";
    Row(lines, &way == listing.ways_out.data() ? first : later, "{} loses {}",
        WordFor(way.kind, {"repairing this member with the backup's records (--merge)",
                           "recovering this member", restore}),
        etcd::SummarizeLoss(way));
  }
}

// The value of `more_has`.
std::string_view NameNewerSide(const BackupListing& listing) {
  Fact is_survivor_ahead = Fact::Yes();
  bool is_backup_ahead = listing.newest.revision > 0;
  bool has_repair = false;
  for (const etcd::WayOut& way : listing.ways_out) {
    if (way.kind == etcd::WayOut::Kind::kRepair) {
      has_repair = true;
      is_backup_ahead = way.lacks_saved_writes();
    } else if (way.kind != etcd::WayOut::Kind::kMerge) {
      is_survivor_ahead = way.is_member_ahead();
    }
  }
  if (!listing.survivor->has_backend && !listing.survivor->log_known)
    return is_backup_ahead ? "backup" : "unclear";
  if (is_survivor_ahead.is_no()) return is_backup_ahead ? "backup" : "same";
  return is_survivor_ahead.is_yes() && !(has_repair && is_backup_ahead) ? "survivor" : "unclear";
}

}  // namespace

SurvivorRevisions RevisionsOf(const etcd::Findings& findings) {
  SurvivorRevisions revisions;
  revisions.has_backend = findings.backend.has_value();
  if (findings.backend) revisions.backend = findings.backend->revision();
  revisions.log_known = findings.log.has_value();
  if (revisions.log_known) revisions.log_only = findings.tail.may_write;
  return revisions;
}

std::string Describe(const SurvivorRevisions& revisions) {
  std::string text = fmt::format("{} in the database", revisions.backend);
  if (revisions.log_only > 0)
    text += fmt::format(", and up to {} more in the WAL", revisions.log_only);
  return text;
}

json ToJson(const std::vector<etcd::WayOut>& ways) {
  json list = json::array();
  for (const etcd::WayOut& way : ways) {
    list.push_back({{"kind", etcd::Name(way.kind)},
                    {"from", way.source},
                    {"loses", etcd::SummarizeLoss(way)},
                    {"best", way.is_best},
                    {"wrong_objects", way.wrong ? json(way.wrong->count) : json()},
                    {"lossless", !way.loses_own_writes() && !way.lacks_saved_writes()}});
  }
  return list;
}

json ToJson(const BackupListing& listing) {
  json document = {{"from", listing.from},
                   {"kind", listing.survey ? "store" : "file"},
                   {"reachable_revision", listing.newest.revision},
                   {"notes", listing.notes}};
  if (listing.survey) {
    document["store"] = backup::ToJson(*listing.survey);
    document["foreign"] = json::array();
    for (const auto& foreign : listing.foreign) {
      document["foreign"].push_back({{"path", foreign.path}, {"reason", foreign.reason}});
    }
    document["foreign_count"] = listing.foreign_count;
  } else {
    document["size"] = listing.stored_size;
    document["compression"] = Name(listing.compression);
    if (listing.snapshot) document["snapshot"] = backup::ToJson(*listing.snapshot);
  }
  if (listing.survivor) {
    const auto& survivor = *listing.survivor;
    document["survivor"] = {{"has_backend", survivor.has_backend},
                            {"backend_revision", survivor.backend},
                            {"log_known", survivor.log_known},
                            {"log_only_writes", survivor.log_only}};
    document["more_has"] = NameNewerSide(listing);
    document["ways_out"] = ToJson(listing.ways_out);
  }
  return document;
}

TextLines ToText(const BackupListing& listing) {
  TextLines lines;
  Row(lines, "backups", "{}", Printable(listing.from, 200));
  for (const auto& note : listing.notes) Row(lines, "note", "{}", note);
  if (listing.survey) {
    if (!listing.survey->store.prefix.empty()) {
      Row(lines, "store", "{}", Printable(listing.survey->store.prefix, 200));
    }
    ObjectLines(*listing.survey, lines);
    for (const auto& foreign : listing.foreign) {
      Row(lines, "ignored", "{}: {}", Printable(foreign.path, 200), foreign.reason);
    }
    if (listing.foreign_count > listing.foreign.size()) {
      Row(lines, "", "and {} more", listing.foreign_count - listing.foreign.size());
    }
    ChainLines(*listing.survey, lines);
  } else {
    SnapshotLines(listing, lines);
  }
  Row(lines, "restorable", "{}",
      listing.newest.revision == 0 ? "nothing" : Describe(listing.newest, std::time(nullptr)));
  if (listing.survivor) SurvivorLines(listing, lines);
  return lines;
}

nlohmann::json ToJson(const backup::SavedSnapshot& saved) {
  return {{"out", saved.out},
          {"size", saved.size},
          {"sha256", ToHex(saved.digest)},
          {"revision", saved.revision},
          {"doubt", saved.doubt},
          {"log_only",
           {{"known", saved.log_known},
            {"entries", saved.entries},
            {"first_index", saved.first_index},
            {"last_index", saved.last_index},
            {"committed", saved.committed},
            {"may_write", saved.may_write}}}};
}

TextLines ToText(const backup::SavedSnapshot& saved) {
  TextLines lines;
  Row(lines, "saved", "{}: {}, revision {}", saved.out, FormatSize(saved.size), saved.revision);
  if (!saved.doubt.empty()) Row(lines, "warning", "{}", saved.doubt);
  if (!saved.log_known) {
    Row(lines, "not included", "unknown: the WAL cannot be read, so writes may be missing");
  } else if (saved.may_write > 0) {
    Row(lines, "not included", "up to {} only in the WAL",
        Plural(saved.may_write, "# write that is", "# writes that are"));
  }
  return lines;
}

}  // namespace rescue::report
