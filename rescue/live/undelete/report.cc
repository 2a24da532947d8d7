#include "rescue/live/undelete/report.h"

#include <ctime>

namespace rescue::undelete {
namespace {

constexpr std::size_t kMaxRows = 8;
constexpr std::size_t kMaxSingles = 3;  // more objects of one namespace or kind share a row
constexpr std::size_t kMaxNames = 3;
constexpr std::size_t kMaxTitleWidth = 44;

std::string LocalTime(std::int64_t seconds, const char* format) {
  const std::time_t time = seconds;
  std::tm parts{};
  std::array<char, 48> text{};
  if (seconds == 0 || ::localtime_r(&time, &parts) == nullptr) return "-";
  return {text.data(), std::strftime(text.data(), text.size(), format, &parts)};
}

struct Row {
  const MissingObject* first = nullptr;  // for the time and the incident
  std::string title;
  std::string state;
  std::vector<const MissingObject*> members = {};  // if there are several
};

std::string Describe(const MissingObject& object) {
  const std::string_view lease = object.had_lease ? "; it had a lease" : "";
  if (object.is_from_copy && object.state == ObjectState::kLast) {
    return fmt::format("only in the copy{}", lease);
  }
  if (object.is_from_copy && object.state == ObjectState::kOlder) {
    return fmt::format("deleted in this cluster{}; --older restores the copy's version", lease);
  }
  switch (object.state) {
    case ObjectState::kLast:
      return fmt::format("latest version found{}", lease);
    case ObjectState::kOlder:
      return fmt::format(
          "only an older version of the object was found, from {}{}; --older restores that version",
          object.written_at.empty() ? "before its last change" : Printable(object.written_at),
          lease);
    case ObjectState::kClosed:
      return fmt::format("{}{}{}", object.problem, object.hint.empty() ? "" : ": ", object.hint);
    case ObjectState::kAbsent:
      break;
  }
  return fmt::format("value{} not found; add --from to search an earlier snapshot",
                     object.revision == 0 ? "" : fmt::format(" (revision {})", object.revision));
}

std::string DescribeExisting(const MissingObject& object) {
  if (object.is_from_copy) {
    return object.detail.empty() ? "the copy has another value"
                                 : "the copy differs in " + object.detail;
  }
  return object.detail.empty()
             ? "the object was deleted and recreated; its old content is not available for "
               "comparison"
             : "the object was deleted and recreated with different content: " + object.detail;
}

std::string DescribeGroup(std::span<const MissingObject* const> members) {
  const auto count = [&](ObjectState state) {
    return std::ranges::count(members, state, &MissingObject::state);
  };
  std::string text = fmt::format("{}, ", Plural(members.size(), "# object", "# objects"));
  const bool is_from_copy = members.front()->is_from_copy;
  const std::string last = is_from_copy ? "only in the copy" : "in their latest version";
  if (count(ObjectState::kLast) == std::ssize(members)) return text + "all " + last;
  std::vector<std::string> parts;
  const std::pair<ObjectState, const char*> states[] = {
      {ObjectState::kLast, last.c_str()},
      {ObjectState::kOlder, is_from_copy
                                ? "deleted in this cluster (add --older to restore them)"
                                : "found only in an older version (add --older to restore them)"},
      {ObjectState::kAbsent, "not found (add --from to search an earlier snapshot)"},
      {ObjectState::kClosed, "unreadable (-v shows why)"}};
  for (const auto& [state, words] : states) {
    if (count(state) > 0) parts.push_back(fmt::format("{} {}", count(state), words));
  }
  return fmt::format("{}{}", text, fmt::join(parts, "; "));
}

// Returns the title of the row that an object may share with others of its incident.
std::string GroupTitle(const MissingObject& object) {
  if (object.kind == "key") return object.Title();
  if (!object.with.empty()) return object.with;
  const std::size_t slash = object.place.find('/');
  return slash == std::string::npos ? "of kind " + object.kind
                                    : "in " + object.place.substr(0, slash);
}

std::vector<Row> RowsOf(const Missing& missing) {
  using GroupId = std::pair<std::uint64_t, std::string>;
  std::map<GroupId, std::vector<const MissingObject*>> groups;
  for (const MissingObject& it : missing.objects)
    groups[{it.incident, GroupTitle(it)}].push_back(&it);
  std::vector<Row> rows;
  rows.reserve(missing.terminating.size() + groups.size() + missing.recreated.size());
  for (const MissingObject& it : missing.terminating) {
    rows.push_back(
        {&it, it.Title(), "still terminating" + (it.detail.empty() ? "" : ": " + it.detail)});
  }
  for (const MissingObject& it : missing.objects) {
    const auto& members = groups[{it.incident, GroupTitle(it)}];
    if (members.size() <= (it.with.empty() ? kMaxSingles : 1)) {
      rows.push_back({&it, it.Title(), Describe(it)});
    } else if (members.front() == &it) {
      rows.push_back({&it, GroupTitle(it), DescribeGroup(members), members});
    }
  }
  for (const MissingObject& it : missing.recreated) {
    rows.push_back({&it, it.Title(), DescribeExisting(it)});
  }
  std::ranges::stable_sort(rows, std::greater(),
                           [](const Row& row) { return row.first->incident; });
  return rows;
}

void AddRows(report::TextLines& lines, const Missing& missing, bool verbose) {
  std::vector<Row> rows = RowsOf(missing);
  const std::size_t count = rows.size();
  if (!verbose) rows.resize(std::min(count, kMaxRows));
  const auto label = [](const Row& row) {
    const std::string time = ShortTime(row.first->deleted_at);
    return row.first->incident == 0 ? time
                                    : fmt::format("{}  incident {}", time, row.first->incident);
  };
  std::size_t title_width = 0;
  std::size_t label_width = 0;
  for (const Row& row : rows) {
    title_width = std::max(title_width, std::min(row.title.size(), kMaxTitleWidth));
    label_width = std::max(label_width, label(row).size());
  }
  for (const Row& row : rows) {
    lines.emplace_back(fmt::format("{:<{}}  {:<{}}  ", label(row), label_width,
                                   Printable(row.title, 400), title_width),
                       row.state);
    if (!verbose) continue;
    for (const MissingObject* const member : row.members) {
      lines.emplace_back("    ", fmt::format("{}: {}", member->Title(), Describe(*member)));
    }
  }
  if (count > rows.size())
    lines.push_back(fmt::format("and {} more: -v lists them", count - rows.size()));
}

void AddLeftOut(report::TextLines& lines, const Missing& missing, bool verbose) {
  std::map<std::string_view, std::pair<const kubernetes::Omission*, std::vector<std::string>>>
      by_code;
  for (const LeftOut& it : missing.left_out) {
    by_code[it.omission->code].first = it.omission;
    by_code[it.omission->code].second.push_back(it.title);
  }
  std::vector<std::string> items;
  for (const auto& [code, group] : by_code) {
    const auto& [omission, titles] = group;
    const bool can_be_named = omission->unless != kubernetes::Omission::Unless::kNever;
    if (verbose) {
      for (const std::string& title : titles)
        items.push_back(fmt::format("{}: {}", title, omission->reason));
    } else if (can_be_named) {
      items.push_back(fmt::format("{}: {} (restored only if selected by name)",
                                  DescribeFields(titles), omission->reason));
    } else {
      items.push_back(fmt::format("{} {} (-v lists them)", titles.size(), omission->reason));
    }
  }
  report::List(lines, "left out", items);
}

nlohmann::json RowsToJson(std::span<const MissingObject> rows) {
  nlohmann::json list = nlohmann::json::array();
  for (const MissingObject& it : rows) {
    list.push_back({{"kind", it.kind},
                    {"group", it.group},
                    {"name", it.place},
                    {"with", it.with},
                    {"key", it.key},
                    {"deleted_at", it.deleted_at},
                    {"incident", it.incident},
                    {"state", Name(it.state)},
                    {"revision", it.revision},
                    {"had_lease", it.had_lease},
                    {"written_at", it.written_at},
                    {"problem", it.problem},
                    {"detail", it.detail}});
  }
  return list;
}

bool Overlaps(const RangeDeletion& range, std::string_view prefix) {
  const bool is_open_ended = range.end == std::string_view("\0", 1);
  return range.from.starts_with(prefix) ||
         (range.from < prefix && (is_open_ended || prefix < range.end));
}

void FinishComparison(Missing& missing, const DivergedCopy& diverged) {
  Scope& scope = missing.scope;
  scope.copy = diverged.label;
  missing.gaps = diverged.gaps;
  if (scope.other_deletions > 0 && !scope.is_selection) {
    missing.notes.push_back(fmt::format(
        "the copy also differs in keys outside {}, such as {}: list them with --prefix KEY",
        Printable(scope.prefix), Printable(scope.other_example)));
  }
  if (missing.objects.empty()) return;
  if (etcd::MatchKeys(diverged.copy.keys(), diverged.cluster.keys()).identical == 0) {
    missing.notes.emplace_back(
        "no write was found in both, so check that the copy is from the right cluster");
  } else if (diverged.cluster.keys().index.compacted != 0) {
    missing.notes.emplace_back(
        "a key that is only in the copy may also have been deleted on purpose");
  }
}

}  // namespace

std::string_view Name(ObjectState state) {
  return WordFor(state, {"last", "older", "absent", "closed"});
}

std::string MissingObject::Title() const {
  return Printable(fmt::format("{}{}{} {}", kind, group.empty() ? "" : ".", group, place), 400);
}

std::string ShortTime(std::int64_t seconds) {
  const bool is_recent = seconds > std::time(nullptr) - std::int64_t{20} * 3600;
  return LocalTime(seconds, is_recent ? "%H:%M:%S" : "%Y-%m-%d %H:%M");
}

std::string DescribeFields(std::span<const std::string> fields) {
  const std::size_t shown = std::min(fields.size(), kMaxNames);
  const std::string text = Printable(fmt::format("{}", fmt::join(fields.first(shown), ", ")), 400);
  return shown == fields.size() ? text : fmt::format("{} and {} more", text, fields.size() - shown);
}

void FinishListing(Missing& missing, const LostValues& values, std::string_view key_prefix) {
  if (const DivergedCopy* const diverged = values.source().diverged) {
    return FinishComparison(missing, *diverged);
  }
  for (auto* const rows : {&missing.objects, &missing.recreated, &missing.terminating}) {
    std::ranges::stable_sort(*rows, std::greater(), &MissingObject::deleted_at);
  }
  std::set<std::pair<std::string_view, std::string_view>> reported;
  for (const RangeDeletion& range : values.wal().ranges) {
    if (!Overlaps(range, key_prefix) || !values.MayHideKeys(range)) continue;
    if (!reported.emplace(range.from, range.end).second) continue;
    const std::int64_t time = values.wal().clock.At(range.entry).time;
    missing.gaps.push_back(fmt::format(
        "all keys from {} up to {} were deleted{}; keys written before the first WAL entry may "
        "have been compacted; to list those keys, pass an earlier snapshot with --from",
        Printable(range.from), Printable(range.end), time == 0 ? "" : " at " + ShortTime(time)));
  }
  const std::optional<RangeDeletion>& lease = values.wal().old_lease;
  // Of Kubernetes' keys, only those that are meant to expire have leases.
  if (lease && values.MayHideKeys(*lease) && kubernetes::PrefixIn(key_prefix).empty()) {
    missing.gaps.emplace_back(
        "a lease older than the WAL expired or was revoked, and its keys may "
        "have been compacted; to list those keys, pass an earlier snapshot with --from");
  }
  if (missing.scope.coverage.is_wal_corrupt) {
    missing.gaps.emplace_back(
        "the WAL is corrupt, so deletions after the corrupt record are unknown: see `etcd-rescue "
        "check`");
  }
  if (missing.scope.other_deletions > 0 && !missing.scope.is_selection) {
    missing.notes.push_back(fmt::format(
        "{} outside {} {} not listed, such as {}: use --etcd-prefix for another cluster, or "
        "--prefix for plain keys",
        Plural(missing.scope.other_deletions, "# deletion", "# deletions"),
        Printable(missing.scope.prefix), Plural(missing.scope.other_deletions, "is", "are"),
        Printable(missing.scope.other_example)));
  }
}

std::string NothingMissing(const Missing& missing) {
  const Scope& scope = missing.scope;
  const Coverage& coverage = scope.coverage;
  const std::string since =
      coverage.first_index == 0
          ? fmt::format("revision {}, the snapshot's last compaction", coverage.compacted)
      : coverage.since == 0
          ? fmt::format("Raft index {}, where the WAL begins", coverage.first_index)
          : LocalTime(coverage.since, "%Y-%m-%d %H:%M") + ", where the WAL begins";
  const bool has_exceptions = std::ranges::any_of(missing.left_out, [](const LeftOut& it) {
    return it.omission->unless != kubernetes::Omission::Unless::kNever;
  });
  const std::string_view claim = scope.is_selection ? "Nothing to restore for this selection"
                                 : scope.other_deletions > 0 ? "No objects to restore"
                                                             : "Nothing to restore";
  const std::string prefix = scope.prefix.empty() ? "any prefix" : Printable(scope.prefix);
  const std::string searched =
      scope.copy.empty() ? fmt::format("among the deletions under {} since {}", prefix, since)
                         : fmt::format("from {} under {}", Printable(scope.copy, 400), prefix);
  return fmt::format("{} {}{}.", claim, searched,
                     has_exceptions ? ", except what is left out" : "");
}

report::TextLines ToText(const Missing& missing, bool verbose) {
  report::TextLines lines;
  AddRows(lines, missing, verbose);
  AddLeftOut(lines, missing, verbose);
  for (const auto& [label, items] :
       {std::pair("incomplete", &missing.gaps), std::pair("note", &missing.notes)}) {
    const std::size_t shown = verbose ? items->size() : std::min(items->size(), kMaxRows);
    for (const std::string& item : std::span(*items).first(shown))
      report::Row(lines, label, "{}", item);
    if (shown < items->size())
      report::Row(lines, label, "and {} more: -v lists them", items->size() - shown);
  }
  return lines;
}

nlohmann::json ToJson(const Missing& missing) {
  nlohmann::json left_out = nlohmann::json::array();
  for (const LeftOut& it : missing.left_out) {
    left_out.push_back({{"object", it.title}, {"reason", it.omission->code}});
  }
  const Scope& scope = missing.scope;
  return {{"objects", RowsToJson(missing.objects)},
          {"recreated", RowsToJson(missing.recreated)},
          {"terminating", RowsToJson(missing.terminating)},
          {"left_out", std::move(left_out)},
          {"made_again",
           std::ranges::count(missing.left_out, &kubernetes::kRecreated, &LeftOut::omission)},
          {"scope",
           {{"prefix", scope.prefix},
            {"copy", scope.copy},
            {"since", scope.coverage.since},
            {"first_index", scope.coverage.first_index}}},
          {"gaps", missing.gaps},
          {"notes", missing.notes},
          {"then", missing.then}};
}

}  // namespace rescue::undelete
