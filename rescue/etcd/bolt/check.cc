#include "rescue/etcd/bolt/check.h"

#include "rescue/etcd/bolt/check_parts.h"
#include "rescue/etcd/bolt/meta.h"

namespace rescue::bolt {
namespace {

Status CheckMemory(const Meta& meta, const CheckOptions& options) {
  const std::uint64_t needed = PageTable::MemoryNeeded(meta.high_water_mark);
  if (needed <= options.max_memory) return {};
  return Fail(
      ErrorKind::kRefused, "bolt-too-large",
      fmt::format("cannot check the database: its {} {} bytes of memory, but the limit is {}",
                  Plural(meta.high_water_mark, "# page needs", "# pages need"), needed,
                  options.max_memory),
      "use etcd's own tools for a database of this size");
}

// Counts used and free pages, and keeps the longest free runs.
void CountPages(const PageTable& table, const CheckOptions& options, CheckReport& report) {
  std::vector<PageRun>& runs = report.free_runs;
  const auto longer = [](const PageRun& a, const PageRun& b) {
    return a.count != b.count ? a.count > b.count : a.first < b.first;
  };
  const auto add = [&](const PageRun& run) {
    if (run.count == 0 || options.max_free_runs == 0) return;
    if (runs.size() == options.max_free_runs) {
      // The shortest is in front of the heap.
      if (!longer(run, runs.front())) return;
      std::pop_heap(runs.begin(), runs.end(), longer);
      runs.pop_back();
    }
    runs.push_back(run);
    std::push_heap(runs.begin(), runs.end(), longer);
  };
  PageRun run;
  for (std::uint64_t page = 0; page < table.pages(); ++page) {
    const bool used = (table[page].flags & PageSummary::kUsed) != 0;
    if (!used && table[page].kind == PageKind::kUnreadable) {
      std::vector<PageRun>& bad = report.unreadable_free;
      const bool continues = !bad.empty() && bad.back().first + bad.back().count == page;
      if (!continues) bad.push_back({page, 0});
      ++bad.back().count;
    }
    const bool is_odd = (table[page].flags & PageSummary::kOddOverflow) != 0;
    if (used && is_odd && report.odd_overflows.size() < options.max_problems) {
      report.odd_overflows.push_back(page);
    }
    if (used) {
      ++report.reachable;
      add(run);
      run.count = 0;
    } else if (run.count++ == 0) {
      run.first = page;
    }
  }
  add(run);
  std::ranges::sort(runs, {}, &PageRun::first);
  report.free = report.pages - report.reachable;
}

}  // namespace

Result<CheckReport> Check(const ReadableFile& file, const CheckOptions& options) {
  ASSIGN_OR_RETURN(ChosenMeta chosen, ChooseMeta(file, options.slot));
  const Meta& meta = chosen.meta;
  RETURN_IF_ERROR(CheckMemory(meta, options));

  CheckReport report;
  report.meta = meta;
  report.problem = std::move(chosen.problem);
  report.pages = meta.high_water_mark;

  const auto earlier = options.earlier != nullptr ? options.earlier->survey : nullptr;
  const bool is_alike =
      earlier && earlier->page_size == meta.page_size && earlier->records == options.records;
  const auto version = file.version();
  const auto edits = is_alike ? FindDifferences(earlier->version, version) : std::nullopt;
  PageTable table = edits ? PageTable(earlier->table, report.pages) : PageTable(report.pages);
  const ReadableFile* const surveyed = options.first_pass != nullptr ? options.first_pass : &file;
  RETURN_IF_ERROR(edits
                      ? SurveyEdits(*surveyed, meta, options, *edits, earlier->table.pages(), table)
                      : Survey(*surveyed, meta, options, table));
  VerifyTree(file, options, table, report);
  VerifyFreelist(file, options, table, report);
  CountPages(table, options, report);

  // Reading may have revealed destroyed sectors, which are part of the version.
  if (version) report.version = file.version();
  if (edits) {
    report.survey = earlier;
  } else if (report.version && options.keeps_survey) {
    report.survey = std::make_shared<const PageSurvey>(
        PageSurvey{std::move(table), meta.page_size, options.records, report.version});
  }
  return report;
}

}  // namespace rescue::bolt
