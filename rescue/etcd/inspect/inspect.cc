#include <charconv>

#include "rescue/common/base/activity.h"
#include "rescue/common/base/watched_view.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/bolt/meta.h"
#include "rescue/etcd/inspect/destroyed_values.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/inspect/kept_pages.h"
#include "rescue/etcd/inspect/lease_renewal.h"
#include "rescue/etcd/inspect/read_progress.h"
#include "rescue/etcd/inspect/recovery.h"
#include "rescue/etcd/inspect/zeroed_sectors.h"
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/mvcc/record_check.h"

namespace rescue::etcd {
namespace {

constexpr std::size_t kMostProblems = 1000;

// What was found, or why nothing was.
template <typename T>
void Keep(Result<T> result, std::optional<T>& found, std::optional<Error>& error) {
  if (result) {
    found = *std::move(result);
  } else {
    error = std::move(result).error();
  }
}

// etcd renames <index>.snap.db over db when the snapshot that it starts from is ahead of the
// backend (server/storage/backend.go, RecoverSnapshotBackend). One that came right before the end
// is in no record yet; for a member that had nothing before, it is all there is.
void PreferReceivedBackend(const FileView& data, const std::vector<std::uint64_t>& received,
                           Findings& findings) {
  if (!findings.log || !findings.log->hard_state) return;
  const std::uint64_t ci = findings.ConsistentIndex();
  const bool has_data = findings.backend && findings.backend->latest.main > 1;
  for (auto index = received.rbegin(); index != received.rend(); ++index) {
    const auto& marks = findings.log->marks;
    const bool vouched = std::any_of(marks.begin(), marks.end(), [&](const auto& mark) {
      return mark.index == *index && mark.index <= findings.CommitIndex();
    });
    if (*index <= ci || (!vouched && (has_data || findings.LastIndex() >= *index))) continue;
    std::string path = JoinPath(kSnapDirectory, raftlog::FormatSnapDatabaseName(*index));
    auto backend = ReadBackend(data, path);
    if (!backend) {
      findings.notes.push_back(fmt::format("{}: {}", path, backend.error().message));
      continue;
    }
    findings.backend = *std::move(backend);
    findings.backend_error.reset();
    std::erase(findings.other_databases, path);
    if (data.Stat(kBackendPath)) findings.other_databases.emplace_back(kBackendPath);
    findings.backend_path = std::move(path);
    findings.received_index = *index;
    return;
  }
}

// `unwatched` is the same without a memory for failed reads.
void CheckBackend(const FileView& data, const FileView& unwatched, const InspectOptions& options,
                  Findings& findings) {
  if (!findings.backend || !options.check_backend) return;

  const auto file = data.Open(findings.backend_path);
  const auto first_pass = unwatched.Open(findings.backend_path);
  bolt::CheckOptions check_options;
  if (options.earlier != nullptr && options.earlier->check && file) {
    const bolt::CheckReport& earlier = *options.earlier->check;
    if (earlier.meta == findings.backend->meta && earlier.unreadable_free.empty() &&
        IsSameVersion(earlier.version, (*file)->version())) {
      findings.check = earlier;
      return;
    }
    check_options.earlier = &earlier;
  }
  check_options.keeps_survey = true;
  if (first_pass) check_options.first_pass = first_pass->get();
  check_options.records = &kRecordRules;
  check_options.max_problems = kMostProblems;
  check_options.progress = options.progress;
  Keep(file ? bolt::Check(**file, check_options) : Fail(file.error()), findings.check,
       findings.backend_error);
}

// The index becomes durable together with the keys (schema.UnsafeUpdateConsistentIndex, in the same
// transaction), so keys without it are damage: etcd would apply the whole log a second time.
void CheckAppliedIndex(Findings& findings) {
  if (!findings.backend || findings.backend_error || !findings.log) return;
  const Backend& backend = *findings.backend;
  if (backend.consistent_index != 0 || backend.latest.main <= 1) return;
  findings.backend_error =
      Error{ErrorKind::kDataDamaged, "applied-index-missing",
            fmt::format("cannot use {}: the database is at revision {}, but its consistent index "
                        "(the last applied WAL entry) is missing",
                        findings.backend_path, backend.latest.main),
            Offer("use another survivor or a backup; or copy this file and restore from the copy[ "
                  "(apply <--from> COPY)], which loses the writes that exist only in the WAL")};
}

// etcd creates an empty database in place of a lost one. The WAL cannot refill it if the cluster
// began with the keys of a backup.
void CheckRestoredKeys(Findings& findings) {
  constexpr std::uint64_t kPagesOfNewDatabase = 8;
  if (!findings.backend || findings.backend_error || !findings.log) return;
  const Backend& backend = *findings.backend;
  const bool is_new = backend.consistent_index == 0 && backend.problems.empty() &&
                      backend.meta.high_water_mark <= kPagesOfNewDatabase;
  if (!is_new || !findings.other_databases.empty() || !BeganWithARestore(*findings.log)) return;
  findings.backend_error = Error{
      ErrorKind::kDataDamaged, "backend-missing",
      fmt::format("{} is empty, and the WAL lacks the keys that the cluster was restored with",
                  findings.backend_path),
      Offer("use another survivor, or restore from a backup[ (<--from>)]")};
}

// Returns the indexes of received backends.
std::vector<std::uint64_t> InspectSnaps(const FileView& data, Findings& findings) {
  auto listing = raftlog::ListSnaps(data, kSnapDirectory);
  if (!listing) {
    findings.notes.push_back(listing.error().message);
    return {};
  }
  const auto note = [&](const std::string& name, std::string_view what) {
    findings.notes.push_back(fmt::format("{}: {}", JoinPath(kSnapDirectory, name), what));
  };
  for (const auto& name : listing->snaps) {
    const std::string file = raftlog::FormatSnapName(name);
    auto snap = raftlog::ReadSnap(data, JoinPath(kSnapDirectory, file));
    if (snap) {
      findings.snaps.push_back(*std::move(snap));
    } else {
      findings.unreadable_snaps.push_back(name);
      note(file, snap.error().message);
    }
  }
  for (const std::uint64_t index : listing->database_indexes | std::views::reverse) {
    findings.other_databases.push_back(
        JoinPath(kSnapDirectory, raftlog::FormatSnapDatabaseName(index)));
    note(raftlog::FormatSnapDatabaseName(index),
         "a snapshot from the leader that etcd has not installed yet");
  }
  for (const auto& name : listing->broken)
    note(name, "a file that etcd renamed because it was unreadable");
  for (const auto& name : listing->leftovers) {
    findings.other_databases.push_back(JoinPath(kSnapDirectory, name));
    note(name, "an incomplete temporary file, which etcd will delete");
  }
  for (const auto& name : listing->foreign) note(name, "not an etcd file");
  return std::move(listing->database_indexes);
}

// People copy an older member/ over the current one, which leaves the newer .snap files behind.
void CheckNewestSnapshot(Findings& findings) {
  const std::uint64_t last = std::max(findings.LastIndex(), findings.ConsistentIndex());
  // A rescue since then has bumped the term, and has reported this loss.
  const std::uint64_t term =
      findings.log && findings.log->hard_state ? findings.log->hard_state->term : 0;
  if (!findings.snaps.empty() && findings.snaps.front().metadata.index > last &&
      term < findings.snaps.front().metadata.term + kTermUnit) {
    findings.newer_past = fmt::format(
        "recent writes may be missing: {} was created at entry {}, but the WAL and database end at "
        "entry {}, so an older backup may have replaced both",
        raftlog::FormatSnapName(findings.snaps.front().name), findings.snaps.front().metadata.index,
        last);
  }
}

Status CompareWithBackend(const FileView& data, const InspectOptions& options, Findings& findings) {
  if (!findings.log || !findings.backend) return {};
  ASSIGN_OR_RETURN(auto file, data.Open(findings.backend_path));
  PageKeeper keeper(std::move(file),
                    options.earlier != nullptr ? options.earlier->kept_pages : nullptr,
                    options.keeps_pages);
  RETURN_IF_ERROR(CompareWithWal(data, keeper, options.recover.value_or(options.check_backend),
                                 findings.check && FindCorruptStructure(findings).empty(),
                                 findings));
  findings.kept_pages = keeper.TakePages();
  return {};
}

// The file may be a copy that was cut off, or a power cut has lost its new length.
Status MeasureMissingBytes(const FileView& data, Findings& findings) {
  if (!findings.backend_error || findings.backend_error->code != "bolt-truncated") return {};
  ASSIGN_OR_RETURN(const auto file, data.Open(kBackendPath));
  ASSIGN_OR_RETURN(const auto metas, bolt::ReadMetas(*file));
  const bolt::Meta* const meta = bolt::NewestOf(metas);
  const std::uint64_t size = meta != nullptr ? meta->high_water_mark * meta->page_size : 0;
  findings.missing_bytes = size - std::min(size, file->size());
  return {};
}

Status ReadTimes(const FileView& data, Findings& findings) {
  std::vector<std::string> paths = {findings.backend_path};
  if (findings.log) paths.push_back(findings.log->segments.back().path);
  for (const std::string& path : paths) {
    const auto status = data.Stat(path);
    if (status)
      findings.last_written = std::max(findings.last_written, SecondsOf(status->modified));
  }
  const auto renewed = LastRenewal(data, findings);
  if (!renewed && renewed.error().kind != ErrorKind::kDataDamaged) return Fail(renewed.error());
  findings.last_renewed = renewed.value_or(0);
  return {};
}

Status ReadPastCorruption(const FileView& data, Findings& findings) {
  ASSIGN_OR_RETURN(raftlog::AfterEnd after, raftlog::FindEntriesAfterEnd(data, *findings.log));
  bool& resumes = findings.recovery.resumes_wal;
  resumes = resumes && raftlog::ResumeAfterEnd(after, findings.ConsistentIndex(), *findings.log);
  if (resumes) {
    findings.lacks_only_applied_entries = after.ends_cleanly;
  } else {
    findings.entries_after_end = std::move(after.entries);
  }
  return {};
}

Result<Findings> InspectFiles(const FileView& data, const FileView& unwatched,
                              const InspectOptions& options, Recovery recovery) {
  const auto member = data.Stat("member");
  if (!member || member->type != FileType::kDirectory) {
    if (!member && !IsNotFound(member.error())) return Fail(member.error());
    return Fail(ErrorKind::kDataDamaged, "no-data-directory",
                "cannot inspect the data directory: it has no member/ subdirectory",
                Offer("[specify etcd's --data-dir, the directory that contains member/]"));
  }
  Findings findings;
  findings.node = options.node;
  findings.supplement_label = options.supplement.label;
  findings.recovery = std::move(recovery);
  findings.backend_path = kBackendPath;
  Keep(ReadBackend(data, kBackendPath), findings.backend, findings.backend_error);
  const auto received = InspectSnaps(data, findings);
  const ReadProgress progress(data, options, findings.backend);
  raftlog::ReadOptions reading{.is_routine = IsRoutineRequest};
  if (options.earlier != nullptr && options.earlier->log) reading.earlier = &*options.earlier->log;
  Keep(raftlog::ReadLog(progress, kLogDirectory, reading), findings.log, findings.log_error);
  if (findings.log) std::ranges::copy(findings.log->notes, std::back_inserter(findings.notes));
  PreferReceivedBackend(data, received, findings);
  CheckBackend(data, unwatched, progress.AfterWal(), findings);
  CheckAppliedIndex(findings);
  CheckRestoredKeys(findings);
  if (findings.log && options.recover.value_or(options.check_backend)) {
    RETURN_IF_ERROR(ReadPastCorruption(data, findings));
  }
  RETURN_IF_ERROR(ReadTimes(data, findings));
  CheckNewestSnapshot(findings);
  if (findings.log) RETURN_IF_ERROR(InspectEntries(data, findings));
  RETURN_IF_ERROR(CompareWithBackend(data, options, findings));
  RETURN_IF_ERROR(MeasureMissingBytes(data, findings));
  return findings;
}

// Inspects the directory as it is after `amends`.
Result<Findings> InspectAmended(const FileView& data, const FileView& unwatched,
                                const InspectOptions& options, edit::EditList amends,
                                Recovery recovery = {}) {
  if (amends.empty()) return InspectFiles(data, unwatched, options, std::move(recovery));
  ASSIGN_OR_RETURN(const auto amended, edit::MakeOverlay(data, amends));
  ASSIGN_OR_RETURN(const auto amended_unwatched, edit::MakeOverlay(unwatched, amends));
  ASSIGN_OR_RETURN(Findings findings,
                   InspectFiles(*amended, *amended_unwatched, options, std::move(recovery)));
  // A database that was received from a leader replaces the amended one.
  if (std::get<edit::WriteRange>(amends.front()).path == findings.backend_path) {
    findings.amends = std::move(amends);
  } else {
    findings.recovery = {};
  }
  return findings;
}

Result<Findings> InspectAndRecover(const FileView& data, const FileView& unwatched,
                                   const InspectOptions& options) {
  if (!options.recover.value_or(options.check_backend)) {
    const auto file = data.Open(kBackendPath);
    const auto backend = file ? ReadBackend(**file, kBackendPath) : Fail(file.error());
    const bool is_unreadable = file && (!backend || !backend->problems.empty());
    const auto older = is_unreadable && !options.recover
                           ? ReadPreviousCommit(data, **file, std::string(kBackendPath))
                           : std::nullopt;
    if (!older) return InspectFiles(data, unwatched, options, {});
    ASSIGN_OR_RETURN(Findings findings, InspectAmended(data, unwatched, options, {older->edit}));
    if (!findings.amends.empty()) findings.backend->meta_problem = "the last commit is corrupt";
    return findings;
  }
  ASSIGN_OR_RETURN(Findings found, InspectFiles(data, unwatched, options, {}));
  InspectOptions thorough = options;
  thorough.check_backend = true;

  return RecoverDatabase(data, unwatched, std::move(found), options.supplement,
                         [&](const Findings& earlier, edit::EditList edits, Recovery recovery) {
                           thorough.earlier = &earlier;
                           return InspectAmended(data, unwatched, thorough, std::move(edits),
                                                 std::move(recovery));
                         });
}

bool IsFullInspection(const InspectOptions& options) {
  return options.check_backend && options.recover.value_or(true);
}

bool AreEarlierFindingsCurrent(const FileView& data, const InspectOptions& options) {
  const Findings* const earlier = options.earlier;
  return earlier != nullptr && earlier->version && IsFullInspection(options) &&
         earlier->node == options.node && earlier->supplement_label == options.supplement.label &&
         earlier->version == ReadDataVersion(data, earlier->log);
}

// `before` was read before the inspection.
void PrepareForReuse(const FileView& data, const std::optional<DataVersion>& before,
                     Findings& findings) {
  auto& check = findings.check;
  // Only the repair of a corrupt database needs further checks.
  if (check && check->clean() && findings.amends.empty()) check->survey.reset();
  if (!before || findings.Unknown() != nullptr || (check && !check->unreadable_free.empty()))
    return;
  auto after = ReadDataVersion(data, findings.log);
  if (after && after->files == before->files) findings.version = std::move(after);
}

}  // namespace

const Error* Findings::Unknown() const {
  for (const auto* error : {&read_error, &backend_error, &log_error}) {
    if (*error && (*error)->kind != ErrorKind::kDataDamaged) return &**error;
  }
  return nullptr;
}

std::string Findings::ClusterVersion() const {
  if (backend && !backend->cluster_version.empty()) return backend->cluster_version;
  for (const auto& snap : snaps) {
    if (!snap.store.cluster_version.empty()) return snap.store.cluster_version;
  }
  return log_cluster_version;
}

std::string Findings::DowngradeTarget() const {
  if (tail_downgrade) return *tail_downgrade;
  return backend ? backend->downgrade : "";
}

std::string ReleaseOf(unsigned minor) {
  if (minor == 0) return "etcd of unknown version";
  return fmt::format("etcd {}.{}", minor / 1000, minor % 1000);
}

std::string Findings::Release() const { return ReleaseOf(MinorVersion()); }

std::string Findings::StartingRelease() const {
  return ReleaseOf(std::max(node.minor, MinorVersion()));
}

unsigned MinorOf(const std::string& version) {
  unsigned major = 0;
  unsigned minor = 0;
  const char* const end = version.data() + version.size();
  const auto first = std::from_chars(version.data(), end, major);
  if (first.ec != std::errc() || first.ptr == end || *first.ptr != '.') return 0;
  const auto second = std::from_chars(first.ptr + 1, end, minor);
  if (second.ec != std::errc() || major > 9 || minor > 999) return 0;
  return major * 1000 + minor;
}

unsigned Findings::MinorVersion() const {
  constexpr unsigned kNotYetKnown = 3000;
  const unsigned said = MinorOf(ClusterVersion());
  if (said > kNotYetKnown) return said;
  if (log && log->wire_form == raftlog::WireForm::kEtcd37) return 3007;
  if (oldest_writer != 0) return oldest_writer;
  if (backend && (backend->term != 0 || backend->conf_state)) return 3005;
  return said == kNotYetKnown ? 3004 : 0;
}

std::uint64_t Findings::LastIndex() const { return log ? log->last_index() : 0; }

std::uint64_t Findings::CommitIndex() const {
  return log && log->hard_state ? log->hard_state->commit : 0;
}

const AlarmAt* Findings::NextAlarm() const {
  const auto next = std::ranges::find_if(alarm_requests, [&](const AlarmAt& at) {
    return at.request.activate && !(backend && compat::Contains(backend->alarms, at.request.alarm));
  });
  return next == alarm_requests.end() ? nullptr : &*next;
}

std::uint64_t Findings::LedAloneFrom() const {
  std::uint64_t from = 0;
  for (const ConfChangeAt& at : conf_changes) {
    if (at.done() != nullptr && at.done()->is_forced) from = at.index;
  }
  return from;
}

std::string Findings::LastSign() const {
  return last_renewed > 0
             ? "According to this data, Kubernetes last renewed a lease on " +
                   FormatTime(last_renewed)
             : "The member's files were last written or copied on " + FormatTime(last_written);
}

bool Findings::HasV2Keys() const {
  return v2_keys_in_log || (!snaps.empty() && snaps.front().store.has_user_keys);
}

Result<Findings> Inspect(const FileView& data, const InspectOptions& options) {
  if (AreEarlierFindingsCurrent(data, options)) return *options.earlier;
  const Activity activity("inspecting the data");
  const auto before = IsFullInspection(options) ? ReadDataVersion(data, {}) : std::nullopt;
  InspectOptions usable = options;
  // After a read error, nothing is known.
  if (options.earlier != nullptr && options.earlier->Unknown() != nullptr) usable.earlier = nullptr;
  const WatchedView watched(data);
  const WithZeroedSectors marked(watched);
  auto findings = InspectAndRecover(marked, data, usable);
  if (findings) NoteDestroyedValues(watched, marked.records(), *findings);
  const Status read = watched.WasRead();
  if (read && findings) PrepareForReuse(data, before, *findings);
  if (read) return findings;
  if (!findings || !options.partial) return Fail(read.error());
  findings->read_error = read.error();
  return findings;
}

}  // namespace rescue::etcd
