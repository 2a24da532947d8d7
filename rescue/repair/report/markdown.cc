#include "rescue/repair/report/markdown.h"

#include <ranges>

#include "rescue/common/base/json.h"
#include "rescue/etcd/backup/moment.h"
#include "rescue/etcd/raftlog/member.h"
#include "rescue/repair/report/answer.h"
#include "rescue/repair/report/lines.h"
#include "rescue/repair/report/stored_steps.h"

namespace rescue::report {
namespace {

using nlohmann::json;

constexpr std::size_t kLargestReport = 64 * kMiB;
constexpr std::size_t kPageWidth = 80;

// Sentences contain the names of keys, files and members, which must not act as markup.
std::string AsMarkdown(std::string_view text) {
  std::string escaped;
  for (const char c : Escaped(text)) {
    const bool is_in_word =
        !escaped.empty() && std::isalnum(static_cast<unsigned char>(escaped.back())) != 0;
    if (std::string_view("\\`*~[<>&#").contains(c) || (c == '_' && !is_in_word)) escaped += '\\';
    escaped += c;
  }
  return escaped;
}

std::string MarkdownAt(const json& document, const char* place) {
  return AsMarkdown(Printable(TextAt(document, place), 400));
}

std::string Survivor(const json& document) {
  const std::string name = MarkdownAt(document, "/plan/survivor/name");
  return name.empty() ? "the surviving member" : name;
}

// "cp-2 and cp-0 are lost for good. "; who never started has only a URL.
std::string Lost(const json& document) {
  std::vector<std::string> names;
  const json& removed = ValueAt(document, "/plan/removed_members");
  const auto name_of = [](const json& member) { return MarkdownAt(member, "/name"); };
  for (const json& member :
       raftlog::SortedByName(std::vector<json>(removed.begin(), removed.end()), name_of)) {
    std::string name = name_of(member);
    if (name.empty()) name = MarkdownAt(member, "/peer_urls/0");
    names.push_back(name.empty() ? "an unnamed member" : name);
  }
  if (names.empty()) return {};
  return fmt::format("{} {} removed from the cluster. ", JoinWithAnd(names),
                     Plural(names.size(), "was", "were"));
}

// The journal lies beside the data directory, unless somebody wanted it elsewhere.
std::string PlaceOf(const json& document) {
  constexpr std::string_view kBeside = ".etcd-rescue";
  std::string place = MarkdownAt(document, "/journal");
  if (!place.ends_with(kBeside)) return "the data directory";
  place.resize(place.size() - kBeside.size());
  return place;
}

void AddParagraph(std::vector<std::string>& page, std::string_view text) {
  if (!page.empty()) page.emplace_back();
  std::ranges::move(Wrapped(text, kPageWidth), std::back_inserter(page));
}

// What follows its first line is to be typed, and stays as it is.
void AddStep(std::vector<std::string>& page, std::size_t number, std::string_view step) {
  if (number == 1) page.emplace_back();
  const std::size_t end = std::min(step.find('\n'), step.size());
  std::string mark = fmt::format("{}. ", number);
  for (const std::string& line : Wrapped(step.substr(0, end), kPageWidth - 3)) {
    page.push_back(std::exchange(mark, "   ") + line);
  }
  if (end == step.size()) return;
  page.insert(page.end(), {"", "   ```"});
  for (const auto line : std::views::split(step.substr(end), '\n') | std::views::drop(1)) {
    page.push_back(fmt::format("   {}", std::string_view(line)));
  }
  page.insert(page.end(), {"   ```", ""});
}

// Indented lines are neither wrapped nor read as markup.
void AddVerbatim(std::vector<std::string>& page, const std::vector<std::string>& lines) {
  if (!lines.empty()) page.emplace_back();
  for (const std::string& line : lines) page.push_back("    " + Escaped(line));
}

std::string WhatWasWrong(const json& document) {
  if (!document.contains("findings")) return "The member's data was missing or unreadable.";
  std::vector<std::string> faults;
  for (const json& found : ValueAt(document, "/findings/diagnoses")) {
    if (TextAt(found, "/severity") != "note") faults.push_back(MarkdownAt(found, "/text"));
  }
  if (!document.contains("restored") && !ValueAt(document, "/plan/removed_members").empty())
    faults.emplace_back("the member had no quorum without the removed members");
  if (faults.empty()) return "The inspection found no damage in the member's data.";
  return fmt::format("The inspection found: {}.", fmt::join(faults, "; "));
}

std::vector<std::string> ListLostKeys(const json& document) {
  std::vector<std::string> lines = TextsAt(document, "/plan/lost_details");
  for (const etcd::Harm harm : etcd::kHarms) {
    for (const auto& key : TextsAt(document, fmt::format("/plan/affected_keys/{}", Name(harm))))
      lines.push_back(fmt::format("{}: {}", Name(harm), key));
  }
  if (ValueAt(document, "/plan/affected_keys/complete") == false)
    lines.emplace_back("further keys may be affected; their names were not recorded");
  return lines;
}

std::string WhatChanged(const KeptReport& report, bool runs) {
  const json& document = report.document;
  const std::string place = PlaceOf(document);
  const std::string written = FormatSize(NumberAt(document, "/applied/data_bytes"));
  const std::uint64_t revision = NumberAt(document, "/restored/revision");
  const backup::Moment moment = {static_cast<std::int64_t>(NumberAt(document, "/backup/made")),
                                 ValueAt(document, "/backup/made_by_file_time") == true, revision};
  const std::string purpose = ", so that " + Survivor(document) + " is the only member";
  std::string text = revision != 0
                         ? fmt::format("The data in {} was replaced with the {} ({}).", place,
                                       backup::Describe(moment, report.written_at), written)
                         : fmt::format("The rescue wrote {} to {}{}.", written, place,
                                       Lost(document).empty() ? "" : purpose);
  if (ValueAt(document, "/plan/compaction").is_object()) text += " The database was compacted.";
  const std::uint64_t before = NumberAt(document, "/plan/revision_before");
  const std::uint64_t after = NumberAt(document, "/plan/revision_after");
  if (revision == 0 && after != before) {
    text += fmt::format(" The revision was bumped from {} to {}.", before, after);
  }
  return text + (runs ? ""
                      : " Until etcd writes to the data again, `etcd-rescue undo` can roll back "
                        "all of these changes.");
}

}  // namespace

Result<std::optional<KeptReport>> ReadKeptReport(const FileView& files,
                                                 const std::string& directory,
                                                 std::string_view before) {
  const auto entries = files.List(directory);
  if (!entries && IsNotFound(entries.error())) return std::nullopt;
  if (!entries) return Fail(entries.error());
  std::string newest;  // "0002", of a journal or of its report
  for (const auto& entry : *entries) {
    const std::string journal = entry.name.substr(0, entry.name.find('.'));
    const bool counts = before.empty() || journal < before;
    if (counts && (entry.name.ends_with(".report.json") || entry.name.ends_with(".journal"))) {
      newest = std::max(newest, journal);
    }
  }
  if (newest.empty()) return std::nullopt;
  const std::string path = JoinPath(directory, newest + ".report.json");
  const auto text = ReadWhole(files, path, kLargestReport);
  if (!text && !IsNotFound(text.error())) return Fail(text.error());
  const auto status = files.Stat(text ? path : JoinPath(directory, newest + ".journal"));
  if (!status) return Fail(status.error());
  auto document = text ? ParseJson(AsText(*text)) : Fail(text.error());
  return KeptReport{document ? *std::move(document) : json(), SecondsOf(status->modified), newest};
}

bool HasLostWithout(const KeptReport& report, std::string_view backup) {
  const json& document = report.document;
  return (NumberAt(document, "/plan/loss/writes") > 0 ||
          TextAt(document, "/plan/loss/bound") == "at-least") &&
         TextAt(document, "/plan/merged_from") != backup;
}

std::string Page(const KeptReport& report, bool runs, bool is_done, bool lists_keys) {
  const json& document = report.document;
  if (document.is_null()) {
    return fmt::format(
        "# The last rescue has no report\n"
        "\n"
        "The rescue started on {} and stopped before it wrote its report.\n"
        "To check whether the rescue completed, run `etcd-rescue verify` while etcd is stopped.\n",
        FormatTime(report.written_at, "%-d %B %Y, %H:%M UTC"));
  }
  if (!ValueAt(document, "/applied").is_object() || !ValueAt(document, "/plan").is_object())
    return {};
  const std::string survivor = Survivor(document);
  std::vector<std::string> page;
  AddParagraph(page, fmt::format("# etcd was rescued on {}", survivor));
  AddParagraph(page, fmt::format("{}: {}{} is now a single-member cluster with {}.",
                                 FormatTime(report.written_at, "%-d %B %Y, %H:%M UTC"),
                                 Lost(document), survivor,
                                 ValueAt(document, "/restored").is_object() ? "the data of a backup"
                                                                            : "its own data"));
  AddParagraph(page, "## What was wrong");
  AddParagraph(page, WhatWasWrong(document));
  AddParagraph(page, "## What was lost");
  for (std::string text : TextsAt(document, "/plan/lost")) {
    if (!text.empty())
      text[0] = static_cast<char>(std::toupper(static_cast<unsigned char>(text[0])));
    if (!text.ends_with('.')) text += '.';
    AddParagraph(page, AsMarkdown(text));
  }
  if (lists_keys) AddVerbatim(page, ListLostKeys(document));
  AddParagraph(
      page,
      fmt::format("How these results were determined: all of the data on the disk of {} was read "
                  "and checked. The change and etcd's next start were simulated before "
                  "anything was written, and the result was verified afterwards.",
                  survivor));
  AddParagraph(page, "## What was changed");
  AddParagraph(page, WhatChanged(report, runs));
  if (std::string file = TextAt(document, "/backup/file"); !file.empty())
    AddVerbatim(page, {"restored: " + file});
  if (std::string file = TextAt(document, "/plan/merged_file"); !file.empty())
    AddVerbatim(page, {"merged: " + file});
  AddParagraph(page, "## What is left to do");
  std::size_t number = 0;
  if (is_done) AddParagraph(page, "Nothing: the cluster works, and no member is missing.");
  for (const Steps& item : is_done ? std::vector<Steps>() : StepsOf(report, runs)) {
    AddStep(page, ++number, TextOf(item));
  }
  std::string text = Joined(page);
  for (const json& other : ValueAt(document, "/others")) {
    text += "\n" + Page({other, report.written_at}, runs, /*is_done=*/false, lists_keys);
  }
  return text;
}

}  // namespace rescue::report
