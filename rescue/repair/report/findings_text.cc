#include "rescue/repair/report/findings_text.h"

#include "rescue/common/base/text_encoding.h"
#include "rescue/repair/report/lines.h"

namespace rescue::report {
namespace {

// Cut to `width` characters; a name from a disk may hold anything.
std::string Cell(std::string_view text, std::size_t width) {
  const std::string cell = Printable(text, 200);
  std::string_view rest = cell;
  for (std::size_t i = 1; i < width && !rest.empty(); ++i) (void)TakeCharacter(rest);
  const std::size_t kept = cell.size() - rest.size();
  if (!rest.empty()) (void)TakeCharacter(rest);
  return rest.empty() ? cell : cell.substr(0, kept) + '~';
}

constexpr std::size_t kNameWidth = 10;
constexpr std::size_t kPlaceWidth = 10;

std::string MemberLine(std::string_view id, std::string_view name,
                       const std::vector<std::string>& cells) {
  std::string line = fmt::format("{:<18} {:<{}}", id, Cell(name, kNameWidth), kNameWidth);
  for (const auto& cell : cells) line += fmt::format(" {:<{}}", cell, kPlaceWidth - 1);
  line.erase(line.find_last_not_of(' ') + 1);
  return line;
}

auto RowsByName(const etcd::MembershipAudit& audit) {
  return raftlog::SortedByName(audit.rows, [](const auto& row) { return row.name; });
}

// ---- compare ----

constexpr std::size_t kSurvivorsAcross = 4;  // columns of 16 digits beside the labels

std::string Letter(std::size_t position) {
  return position < 26 ? std::string(1, static_cast<char>('A' + position))
                       : fmt::format("#{}", position + 1);
}

std::string SurvivorState(const etcd::Copy& survivor) {
  if (!survivor.usable()) return "unusable";
  if (survivor.removed) return "removed";
  if (!survivor.damage.empty()) return "CORRUPT";
  if (survivor.learner) return "learner";
  return survivor.alone ? "single member" : "healthy";
}

using CellOf = std::function<std::string(const etcd::Copy&)>;

std::string Number(bool known, std::uint64_t value) {
  return known ? fmt::format("{}", value) : "-";
}

const std::vector<std::pair<const char*, CellOf>>& ComparisonRows() {
  using S = etcd::Copy;
  static const std::vector<std::pair<const char*, CellOf>> rows = {
      {"cluster", [](const S& s) { return s.has_log ? Hex16(s.cluster_id) : "-"; }},
      {"member", [](const S& s) { return s.has_log ? Hex16(s.member_id) : "-"; }},
      {"name", [](const S& s) { return s.member_name.empty() ? "-" : s.member_name; }},
      {"etcd",
       [](const S& s) {
         return s.server_version.empty() ? s.cluster_version.substr(0, s.cluster_version.rfind('.'))
                                         : s.server_version;
       }},
      {"term", [](const S& s) { return Number(s.has_log, s.term); }},
      {"last term", [](const S& s) { return Number(s.usable(), s.last_term); }},
      {"last index", [](const S& s) { return Number(s.usable(), s.last_index); }},
      {"committed", [](const S& s) { return Number(s.has_log, s.commit); }},
      {"applied", [](const S& s) { return Number(s.has_backend, s.consistent_index); }},
      {"revision", [](const S& s) { return Number(s.has_backend, s.revision); }},
      {"compacted", [](const S& s) { return Number(s.has_backend, s.compact_revision); }},
      {"hash", [](const S& s) { return s.hash ? fmt::format("{}", s.hash->hash) : "-"; }},
      {"state", SurvivorState},
  };
  return rows;
}

void SurvivorTable(const etcd::Comparison& comparison, TextLines& lines) {
  const auto& survivors = comparison.survivors;
  for (std::size_t i = 0; i < survivors.size(); ++i) {
    Row(lines, Letter(i), "{}", survivors[i].label);
  }
  for (std::size_t from = 0; from < survivors.size(); from += kSurvivorsAcross) {
    const std::size_t to = std::min(from + kSurvivorsAcross, survivors.size());
    lines.emplace_back();
    const auto add = [&](std::string_view label, const auto& cell) {
      std::string line = fmt::format("{:<12}", label);
      for (std::size_t i = from; i < to; ++i) line += fmt::format(" {:>16}", Cell(cell(i), 16));
      lines.push_back(std::move(line));
    };
    add("", Letter);
    for (const auto& [label, cell_of] : ComparisonRows()) {
      add(label, [&, &of = cell_of](std::size_t i) { return of(survivors[i]); });
    }
  }
}

// Its name first: who brings files from other machines thinks of nodes.
std::string SurvivorName(const etcd::Copy& survivor) {
  return survivor.member_name.empty() || survivor.label.starts_with(survivor.member_name)
             ? survivor.label
             : fmt::format("{} ({})", Cell(survivor.member_name, 40), survivor.label);
}

}  // namespace

TextLines ToText(const etcd::LogTail& tail) {
  if (tail.may_write == 0) return {};
  TextLines lines;
  Row(lines, "not counted", "up to {} only in the WAL",
      Plural(tail.may_write, "# write that is", "# writes that are"));
  return lines;
}

TextLines ToText(const etcd::KeySpaceHash& hash) {
  TextLines lines;
  Row(lines, "hash", "{} (0x{:08x})", hash.hash, hash.hash);
  Row(lines, "revision", "{}{}", hash.revision,
      hash.revision == hash.latest_revision ? ", the latest"
                                            : fmt::format(" of {}", hash.latest_revision));
  Row(lines, "compacted", "{}{}", hash.compact_revision,
      hash.compaction_pending ? " (the compaction is unfinished; etcd resumes it at startup)" : "");
  Row(lines, "records", "{}", hash.records);
  return lines;
}

TextLines ToText(const etcd::SnapshotStatus& status) {
  TextLines lines;
  Row(lines, "hash", "{} ({:x})", status.hash, status.hash);
  Row(lines, "revision", "{}", status.revision);
  Row(lines, "keys", "{}, as etcdutl 3.6 and later count them",
      Plural(status.live_keys, "# live key", "# live keys"));
  Row(lines, "", "{} in all buckets, as etcdutl 3.5 counts them",
      Plural(status.total_keys, "# record", "# records"));
  Row(lines, "size", "{} bytes in use ({}), file size {} bytes", status.total_size,
      FormatSize(status.total_size), status.file_size);
  Row(lines, "storage", "{}",
      status.storage_version.empty() ? "no version (before 3.6)" : status.storage_version);
  Row(lines, "SHA-256", "{}",
      WordFor(status.trailer, {"none, which is normal for a member's database; a snapshot has one",
                               "matches: the file is unchanged since it was saved",
                               "MISMATCH: the file or the SHA-256 at its end was changed"}));
  if (!status.check) {
    Row(lines, "pages", "not checked");
  } else if (status.check->clean()) {
    Row(lines, "pages", "{}, {}", status.check->pages,
        status.check->flaws.empty() ? "all intact" : "all readable");
    for (const auto& [page, reason] : status.check->flaws)
      Row(lines, "", "page {} is corrupt: {}", page, reason);
    Row(lines, "checked", "the structure, but no values");
  } else {
    Row(lines, "pages", "{}, {}", status.check->pages,
        Plural(status.check->problem_count, "# problem", "# problems"));
    for (const auto& problem : status.check->problems) {
      Row(lines, "", "page {} (bucket {}): {}", problem.page, problem.bucket, problem.reason);
    }
  }
  return lines;
}

void ForEachLine(const etcd::KeyListing& range, const std::function<void(std::string_view)>& line) {
  if (!range.keys.empty()) {
    line(fmt::format("{:>9} {:>9} {:>7} {:>8} {:<5} {}", "mod", "create", "version", "bytes",
                     "lease", "key"));
  }
  for (std::size_t i = 0; i < range.keys.size(); ++i) {
    const etcd::ListedKey& key = range.keys[i];
    line(fmt::format("{:>9} {:>9} {:>7} {:>8} {:<5} {}", key.mod_revision, key.create_revision,
                     key.version, key.value_size, key.lease == 0 ? "-" : "yes",
                     Escaped(AsText(key.key))));
    if (!range.values.empty()) line(fmt::format("{:>9} {}", "=", Escaped(AsText(range.values[i]))));
  }
  const std::string count = range.keys.size() == range.matching
                                ? Plural(range.matching, "# key", "# keys")
                                : fmt::format("the first {} of {}", range.keys.size(),
                                              Plural(range.matching, "# key", "# keys"));
  const std::string summary =
      fmt::format("{} at revision {}; the history covers revisions {} to {}", count, range.revision,
                  std::max<std::uint64_t>(range.compact_revision, 1), range.latest_revision);
  std::ranges::for_each(Wrapped(summary, kTextColumns), line);
}

TextLines ToText(const etcd::Usage& usage) {
  constexpr std::string_view kColumns = "{:>9} {:>10} {:>10} {:>10}  {}";
  TextLines lines = {fmt::format(kColumns, "keys", "bytes", "live", "history", "prefix")};
  for (const etcd::PrefixUsage& row : usage.prefixes) {
    std::string name = row.prefix.empty() ? row.Label() : Escaped(row.prefix);
    if (!row.resource.empty() && !row.prefix.ends_with("/" + row.resource + "/")) {
      name += fmt::format(" ({})", row.Label());
    }
    lines.push_back(fmt::format(kColumns, row.keys, FormatSize(row.bytes()),
                                FormatSize(row.live_bytes), FormatSize(row.history_bytes), name));
  }
  Gap(lines);
  Row(lines, "database", "{}", etcd::DescribeSplit(usage));
  Row(lines, "compacted", "{} (estimated size after compaction)", FormatSize(usage.compacted_size));
  return lines;
}

TextLines ToText(const etcd::MembershipAudit& audit) {
  TextLines lines;
  Row(lines, "cluster", "{}", audit.cluster_id == 0 ? "unknown" : Hex16(audit.cluster_id));
  lines.emplace_back();
  std::vector<std::string> cells;
  cells.reserve(audit.places.size());
  for (const auto& place : audit.places) cells.emplace_back(etcd::Name(place.place));
  lines.push_back(MemberLine("member", "name", cells));
  for (const auto& row : RowsByName(audit)) {
    cells.clear();
    for (std::size_t i = 0; i < audit.places.size(); ++i) {
      cells.emplace_back(audit.places[i].present ? etcd::Name(row.roles[i]) : "");
    }
    const std::string id = Hex16(row.id) + (row.survivor ? "*" : " ") + (row.differs ? "!" : "");
    lines.push_back(MemberLine(id, row.name.empty() ? "-" : row.name, cells));
  }
  cells.clear();
  for (const auto& place : audit.places) {
    cells.push_back(place.present ? fmt::format("{}", place.index) : "-");
  }
  lines.push_back(MemberLine("as of Raft index", "", cells));
  lines.emplace_back();
  lines.emplace_back("* marks the survivor; ! marks a member whose records differ");
  for (const auto& row : RowsByName(audit)) {
    if (row.peer_urls.empty()) continue;
    lines.push_back(fmt::format("{} {}", Hex16(row.id), fmt::join(row.peer_urls, ", ")));
  }
  for (const auto& place : audit.places) {
    if (!place.present) Row(lines, etcd::Name(place.place), "{}", place.note);
  }
  List(lines, "differences", audit.differences);
  if (audit.differences.empty()) Row(lines, "differences", "none");
  return lines;
}

TextLines Brief(const etcd::MembershipAudit& audit) {
  // What speaks up to the latest entry knows best.
  std::size_t latest = 0;
  for (std::size_t i = 0; i < audit.places.size(); ++i) {
    if (audit.places[i].present && audit.places[i].index >= audit.places[latest].index) latest = i;
  }
  TextLines lines;
  for (const auto& row : RowsByName(audit)) {
    lines.push_back(
        fmt::format("{:<20} {:<9} {}{}", row.name.empty() ? "(no name)" : Cell(row.name, 20),
                    latest < row.roles.size() ? etcd::Name(row.roles[latest]) : "",
                    fmt::join(row.peer_urls, ", "), row.survivor ? ", this survivor" : ""));
  }
  if (!audit.differences.empty()) {
    lines.emplace_back(
        "The membership records in the .snap file, WAL and database differ. Use -v to list them.");
  }
  return lines;
}

void OfferListsOfKeys(const etcd::Comparison& comparison, std::vector<etcd::Choice>& choices) {
  for (etcd::Choice& choice : choices) {
    if (!etcd::ListLostKeys(comparison, choice.kept).empty()) choice.text += " (-v lists them)";
  }
}

TextLines Brief(const etcd::Comparison& comparison, bool lists_keys) {
  TextLines lines;
  Row(lines, "recommended", "{}",
      comparison.recommended ? SurvivorName(comparison.survivors[*comparison.recommended])
                             : "none");
  List(lines, "because", comparison.reasons);
  List(lines, "DIVERGENCE", comparison.divergence);
  List(lines, "warning", comparison.warnings);
  const etcd::Cost cost = comparison.recommended
                              ? etcd::CostOfKeeping(comparison, *comparison.recommended)
                              : etcd::Cost();
  std::vector<etcd::Choice> choices = etcd::ListChoices(comparison);
  if (choices.empty()) List(lines, "lost", cost.lost);
  List(lines, "note", cost.notes);
  if (!lists_keys) OfferListsOfKeys(comparison, choices);
  std::vector<std::string> texts;
  for (const etcd::Choice& choice : choices) texts.push_back(choice.text);
  List(lines, "choice", texts);
  for (const std::size_t kept : lists_keys ? comparison.ranking : std::vector<std::size_t>()) {
    const bool is_choice = choices.empty() || compat::Contains(choices, kept, &etcd::Choice::kept);
    const auto keys = is_choice ? etcd::ListLostKeys(comparison, kept) : std::vector<std::string>();
    if (keys.empty()) continue;
    Row(lines, "keeping", "{}", comparison.survivors[kept].label);
    for (const std::string& key : keys) lines.emplace_back("  ", key);
  }
  return lines;
}

TextLines ToText(const etcd::Comparison& comparison) {
  TextLines lines;
  SurvivorTable(comparison, lines);
  lines.emplace_back();
  if (comparison.common) {
    Row(lines, "", "hash: computed at revision {}, as if compacted at {}",
        comparison.common->revision, comparison.common->compact_revision);
  }
  for (std::size_t i = 0; i < comparison.survivors.size(); ++i) {
    for (const auto& damage : comparison.survivors[i].damage) {
      Row(lines, "corrupt", "{}: {}", Letter(i), etcd::WithoutCode(damage));
    }
  }
  std::ranges::move(Brief(comparison, /*lists_keys=*/true), std::back_inserter(lines));
  return lines;
}

}  // namespace rescue::report
