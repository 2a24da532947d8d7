// hash, status, members, keys, compare. Nothing is written where they look; a disk is looked at
// through a view.
#include "rescue/cli/look.h"

#include <unistd.h>

#include <filesystem>

#include "rescue/backup/snapshot_file.h"
#include "rescue/base/json.h"
#include "rescue/base/watched_view.h"
#include "rescue/cli/output.h"
#include "rescue/etcd/findings_json.h"
#include "rescue/report/disk.h"
#include "rescue/report/findings_text.h"
#include "rescue/report/report.h"
#include "rescue/session/open_file.h"
#include "rescue/session/survivors.h"

namespace rescue::cli {
namespace {

template <typename T>
void Take(const T& value, Found& found) {
  found.document = etcd::ToJson(value);
  found.lines = report::ToText(value);
}

template <typename T>
void Take(const PlaceWords& words, const T& value, Found& found) {
  Take(value, found);
  if (!words.verbose) found.lines = report::Brief(value);
}

constexpr std::uint64_t kKeysOnAScreen = 20;
constexpr const char* kStatus = "status";

// What a command makes of an open backend.
using LookAtBackend = std::function<Status(const ReadableFile&, Found&)>;

Status ShowStatus(bool check, const ReadableFile& file, Found& found) {
  etcd::SnapshotStatusOptions wanted;
  wanted.check = check;
  etcd::SnapshotStatus status;
  const Status read = etcd::ReadSnapshotStatus(file, wanted, status);
  // Nothing else is known of a file that cannot be opened as a backend.
  if (read || read.error().code == "backend-damaged") Take(status, found);
  const auto verdict = read ? backup::VerdictOf(status.stored_digest, status.digest)
                            : backup::VerdictOf(read.error());
  found.document["verdict"] = backup::Name(verdict);
  found.lines.push_back(fmt::format("{:<12} {}", "verdict", backup::Name(verdict)));
  RETURN_IF_ERROR(read);
  if (verdict == backup::Verdict::kTrailerZero) {
    return Fail(ErrorKind::kDataDamaged, "snapshot-hash-zero",
                "verify the snapshot: its SHA-256 is 32 zero bytes",
                "fetch the file again, or use another snapshot");
  }
  if (verdict != backup::Verdict::kTrailerDiffers) return {};
  return Fail(ErrorKind::kDataDamaged, "snapshot-hash-mismatch",
              "verify the snapshot: its SHA-256 is not the one at its end",
              "fetch the file again, or use another snapshot");
}

Status ShowHash(std::uint64_t revision, const ReadableFile& file, Found& found) {
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(file));
  etcd::HashOptions wanted;
  wanted.revision = revision;
  ASSIGN_OR_RETURN(const auto hash, etcd::HashKeySpace(database, wanted));
  Take(hash, found);
  return {};
}

// In the only place that was named: a file, or the backend that etcd would use at its next start.
int LookAtOne(const PlaceWords& words, const char* name, const LookAtBackend& look) {
  return ShowFound(
      words, name, /*has_written=*/false,
      [&](session::Observer& observer, auto& outcomes, Found& found) -> Status {
        const auto at_file = [&](const ReadableFile& file) { return look(file, found); };
        std::error_code error;
        if (words.directories.size() == 1 && words.disks.empty() &&
            std::filesystem::is_regular_file(words.directories.front(), error)) {
          const std::string& path = words.directories.front();
          if (name == kStatus) {
            if (auto delta = LookAtDelta(path, found)) return *std::move(delta);
          }
          return session::LookAtFile(path, at_file);
        }
        const auto look_inside = [&](const session::Target& target) -> Result<std::string> {
          ASSIGN_OR_RETURN(const auto findings, etcd::Inspect(*target.data, {false, {}}));
          if (findings.backend_error) return Fail(*findings.backend_error);
          return ReadAll(*target.data, [&](const FileView& data) -> Result<std::string> {
            ASSIGN_OR_RETURN(const auto file, data.Open(findings.backend_path));
            RETURN_IF_ERROR(at_file(*file));
            if (findings.log) {
              const etcd::LogTail& tail = findings.tail;
              found.document["log_only"] = {{"entries", tail.entries},
                                            {"may_write", tail.may_write}};
              std::ranges::move(report::ToText(tail), std::back_inserter(found.lines));
            }
            return fmt::format("{}: {} read", findings.backend_path, FormatSize(file->size()));
          });
        };
        return LookInto(words, observer, outcomes.front(), look_inside);
      });
}

int ShowMembers(const PlaceWords& words) {
  return ShowFound(
      words, "members", /*has_written=*/false,
      [&](session::Observer& observer, auto& outcomes, Found& found) -> Status {
        const auto look_inside = [&](const session::Target& target) -> Result<std::string> {
          ASSIGN_OR_RETURN(const auto findings, etcd::Inspect(*target.data, {false, {}}));
          const auto audit = etcd::AuditMembership(findings);
          Take(words, audit, found);
          return fmt::format("{} members in {} places, {} differences", audit.rows.size(),
                             audit.places.size(), audit.differences.size());
        };
        return LookInto(words, observer, outcomes.front(), look_inside);
      });
}

std::string NodeOf(const etcd::SurvivorSummary& survivor) {
  return ShellWord(survivor.member_name.empty() ? "its node" : Printable(survivor.member_name, 40));
}

// What `inspect --json` has printed on another machine; "-" reads standard input. An etcd that runs
// there goes on as soon as it finds the others: `to_stop` gets the command.
Result<etcd::SurvivorSummary> ReadInspected(const std::string& path,
                                            std::vector<std::string>& to_stop) {
  constexpr std::size_t kLargest = std::size_t{64} << 20;
  ASSIGN_OR_RETURN(const auto text, ReadSmallFile(path == "-" ? "/dev/stdin" : path, kLargest));
  auto document = ParseJson(text ? AsText(*text) : std::string_view());
  if (!document) return Fail(document.error().Within("read " + path));
  auto summary = etcd::ReadSummary(
      document->is_object() ? document->value("survivor", nlohmann::json()) : nlohmann::json());
  if (!summary) {
    const std::size_t line = LineOfField(AsText(*text), "survivor." + summary.error().message);
    return Fail(ErrorKind::kUsage, summary.error().code,
                fmt::format("read {}: {}this is not what `inspect --json` of this version prints",
                            path, line == 0 ? "" : fmt::format("line {}: ", line)));
  }
  summary->label = path;
  static const nlohmann::json::json_pointer kStop("/taken_over/stop");
  if (document->contains(kStop) && document->at(kStop).is_string()) {
    to_stop.push_back(fmt::format("on {}: {}", NodeOf(*summary),
                                  Printable(document->at(kStop).get<std::string>())));
  }
  return summary;
}

// People know the nodes; programs get the places that were named.
void NameByNode(std::vector<etcd::SurvivorSummary>& survivors) {
  const std::vector<etcd::SurvivorSummary> all = survivors;
  for (etcd::SurvivorSummary& survivor : survivors) {
    if (survivor.member_name.empty()) continue;
    const bool is_alone =
        std::ranges::count(all, survivor.member_name, &etcd::SurvivorSummary::member_name) == 1;
    const std::string name = Printable(survivor.member_name, 40);
    survivor.label = is_alone ? name : fmt::format("{} ({})", name, survivor.label);
  }
}

// To be run where the survivors are, so that their data is compared, too.
void AskForHashes(std::uint64_t revision, const etcd::Comparison& comparison, Found& found) {
  const bool all = std::ranges::all_of(comparison.survivors, [](const auto& survivor) {
    return survivor.hash || !survivor.has_backend;
  });
  if (all || !comparison.common) return;
  found.lines.push_back("the data itself was not compared; for that, run on each machine");
  found.lines.push_back(fmt::format("  etcd-rescue inspect --json --hash-at {}:{}",
                                    revision != 0 ? revision : comparison.common->revision,
                                    comparison.common->compact_revision));
}

int CompareAll(const PlaceWords& words, std::uint64_t revision) {
  return ShowFound(
      words, "compare", /*has_written=*/false,
      [&](session::Observer& observer, auto& outcomes, Found& found) -> Status {
        PlaceWords here = words;
        const auto files = std::ranges::stable_partition(here.directories, [](const auto& path) {
          std::error_code error;
          return path != "-" && (std::filesystem::is_directory(path, error) ||
                                 !std::filesystem::exists(path, error));
        });
        std::vector<etcd::SurvivorSummary> inspected;
        std::vector<std::string> to_stop;
        for (const std::string& path : files) {
          ASSIGN_OR_RETURN(inspected.emplace_back(), ReadInspected(path, to_stop));
        }
        here.directories.erase(files.begin(), files.end());
        ASSIGN_OR_RETURN(const auto requests, MakeRequests(here));
        if (requests.size() + inspected.size() < 2) {
          return Fail(ErrorKind::kUsage, "no-target",
                      "choose what to compare: at least two survivors are needed",
                      "name the data directory (--data-dir), the disk (--disk), or what `inspect "
                      "--json` printed, of each");
        }
        ASSIGN_OR_RETURN(auto comparison, session::CompareSurvivors(requests, observer, outcomes));
        if (!inspected.empty()) {
          std::ranges::move(inspected, std::back_inserter(comparison.survivors));
          comparison = etcd::Compare(std::move(comparison.survivors));
        }
        std::string next;
        if (comparison.recommended) {
          const std::size_t best = *comparison.recommended;
          const etcd::SurvivorSummary& survivor = comparison.survivors[best];
          next = best >= requests.size()
                     ? fmt::format("on {}: etcd-rescue plan", NodeOf(survivor))
                     : fmt::format("etcd-rescue plan {}{}",
                                   best >= here.directories.size() ? "--disk " : "",
                                   ShellWord(survivor.label));
        }
        if (!words.json && !words.verbose) {
          NameByNode(comparison.survivors);
          comparison = etcd::Compare(std::move(comparison.survivors));
        }
        Take(words, comparison, found);
        if (!inspected.empty()) AskForHashes(revision, comparison, found);
        if (next.empty()) return etcd::Judge(comparison);
        for (const std::string& stop : to_stop) {
          found.lines.push_back(
              fmt::format("{:<12} {}", &stop == to_stop.data() ? "first" : "", stop));
        }
        found.lines.push_back(fmt::format("{:<12} {}", "next", next));
        return etcd::Judge(comparison);
      });
}

// ---- the commands, each with its options ----

void AddRevision(CLI::App& command, std::uint64_t& revision, const char* help) {
  Group(command, "What to show");
  command.add_option("--rev", revision, help)->check(CLI::NonNegativeNumber)->type_name("REVISION");
}

struct HashCommand {
  PlaceWords places;
  std::uint64_t revision = 0;  // 0: the latest

  void Declare(CLI::App& command) {
    places.Declare(command, /*with_file=*/true);
    AddRevision(command, revision, "hash up to this revision; default: the latest");
  }
  int Run(const Typed&) const {
    return LookAtOne(places, "hash", [&](const auto& file, Found& found) {
      return ShowHash(revision, file, found);
    });
  }
};

struct StatusCommand {
  PlaceWords places;

  void Declare(CLI::App& command) {
    places.Declare(command, /*with_file=*/true);
    places.Add(command, session::Option::kReading);
  }
  int Run(const Typed&) const {
    return LookAtOne(places, kStatus, [&](const auto& file, Found& found) {
      return ShowStatus(!places.request.quick, file, found);
    });
  }
};

struct MembersCommand {
  PlaceWords places;

  void Declare(CLI::App& command) { places.Declare(command); }
  int Run(const Typed&) const { return ShowMembers(places); }
};

struct KeysCommand {
  PlaceWords places;
  std::uint64_t revision = 0;          // 0: the latest
  std::optional<std::uint64_t> limit;  // 0: none
  std::string prefix;
  std::string from;
  bool values = false;

  void Declare(CLI::App& command) {
    places.Declare(command, /*with_file=*/true);
    AddRevision(command, revision, "as they were at this revision; default: the latest");
    command.add_option("--prefix", prefix, "keys that start with this")->type_name("KEY");
    command.add_option("--from", from, "keys from this one on")->type_name("KEY");
    command
        .add_option("--limit", limit,
                    "at most so many keys; 0: all; default: 20 on a terminal, else all")
        ->check(CLI::NonNegativeNumber)
        ->type_name("N");
    command.add_flag("--values", values, "show the values, too");
  }
  int Run(const Typed&) const {
    return LookAtOne(places, "keys",
                     [&](const auto& file, Found& found) { return Show(file, found); });
  }
  Status Show(const ReadableFile& file, Found& found) const {
    ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(file));
    const bool is_screen = !places.json && ::isatty(STDOUT_FILENO) == 1;
    const etcd::RangeRequest wanted{.prefix = prefix,
                                    .from = from,
                                    .limit = limit.value_or(is_screen ? kKeysOnAScreen : 0),
                                    .revision = revision,
                                    .values = values};
    ASSIGN_OR_RETURN(const auto range, etcd::ListKeys(database, wanted));
    Take(range, found);
    return {};
  }
};

struct CompareCommand {
  PlaceWords places;
  std::uint64_t revision = 0;  // 0: the newest that all have

  void Declare(CLI::App& command) {
    places.Declare(command);
    command.get_option("--data-dir")->allow_extra_args();
    command
        .add_option("--hash-at", revision,
                    "of survivors on other machines: the revision at which their data is to be "
                    "compared; default: the newest that all have")
        ->type_name("REVISION");
    places.Add(command, session::Option::kReading);
  }
  int Run(const Typed&) const { return CompareAll(places, revision); }
};

constexpr Command kLookCommands[] = {
    {.name = "hash",
     .help = "hash of the key space at a revision, to compare with other members",
     .examples = R"(
  etcd-rescue hash /var/lib/etcd --rev 81234
  etcd-rescue hash snapshot.db
The number that `etcdctl endpoint hashkv --rev N` and `etcdutl hashkv --rev N` print.)",
     .declare = Own<HashCommand>},
    {.name = "status",
     .help = "hash, revision, keys, size of a snapshot or a backend; what a delta holds",
     .examples = R"(
  etcd-rescue status snapshot.db
  etcd-rescue status Full-00000000-00081234-1795252080.gz
  etcd-rescue status /var/lib/etcd --json
The numbers of `etcdutl snapshot status`, after a check of every page.)",
     .declare = Own<StatusCommand>},
    {.name = "members",
     .help = "who is in the cluster, according to every place that says so",
     .examples = R"(
  etcd-rescue members /var/lib/etcd
  etcd-rescue members --disk /dev/vdb --secret master-secret.json)",
     .declare = Own<MembersCommand>},
    {.name = "keys",
     .help = "list keys with revisions, lease and size",
     .examples = R"(
  etcd-rescue keys /var/lib/etcd --prefix /registry/pods/ --limit 20
  etcd-rescue keys /var/lib/etcd --prefix /registry/secrets/ --rev 81234
  etcd-rescue keys snapshot.db --from /registry/m --values --json
Keys and values are shown with \xNN for what is not text; --json has them in base64.)",
     .declare = Own<KeysCommand>},
    {.name = "compare",
     .help = "which of several survivors is ahead, and do they hold the same data",
     .examples = R"(
  etcd-rescue compare node-a/etcd node-b/etcd
  etcd-rescue compare --disk /dev/vdb --disk /dev/vdc --secret master-secret.json
  ssh node-b etcd-rescue inspect --json | etcd-rescue compare /var/lib/etcd -
Exit code 6 when the survivors hold different data, 7 when they are of different clusters.)",
     .declare = Own<CompareCommand>},
};

}  // namespace

std::span<const Command> LookCommands() { return kLookCommands; }

Status LookInto(const PlaceWords& words, session::Observer& observer, session::Outcome& outcome,
                std::function<Result<std::string>(const session::Target&)> look) {
  PlaceWords here = words;
  here.request.change.backup = {};  // of `backups`; nothing is restored here
  NameTheOnly(here);
  ASSIGN_OR_RETURN(auto request, MakeRequest(here));
  request.command = session::Command::kReadOnlyTask;
  request.look = std::move(look);
  return session::Run(request, observer, outcome);
}

int ShowFound(
    const PlaceWords& words, const char* name, bool has_written,
    const std::function<Status(session::Observer&, std::vector<session::Outcome>&, Found&)>& look) {
  Console talk(words.json ? -1 : STDERR_FILENO);
  StageLines lines(talk, /*brief=*/!words.verbose, !words.progress.empty());
  Found found;
  std::vector<session::Outcome> outcomes(1);
  const Status status = look(lines, outcomes, found);
  // What was found may only follow from what could not be read.
  if (!status && IsReadError(status.error()) && !found.says_what_failed) found = {};
  return Finish(status, has_written, [&](Console& out) {
    if (!words.json) return out.Lines(found.lines);
    // The frame is that of every other command (report/report.h).
    nlohmann::json document = report::FrameJson(name, status);
    for (const auto& outcome : outcomes) {
      if (outcome.disk) document["disks"].push_back(report::ToJson(outcome.disk->found));
    }
    if (!found.document.empty()) document[name] = found.document;
    out.Line(JsonText(document));
  });
}

}  // namespace rescue::cli
