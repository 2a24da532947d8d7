#include "rescue/live/initialize/validate.h"

#include <filesystem>

#include "rescue/common/base/watched_view.h"
#include "rescue/live/local/directories.h"
#include "rescue/live/local/observe_directory.h"

namespace rescue::unattended {
namespace {

namespace fs = std::filesystem;

// etcdbrctl keeps it beside the data directory, with the pod's namespace in it.
constexpr std::string_view kOwnerFile = "safe_guard";
constexpr std::uint64_t kLargestOwner = 4096;

// The causes that are about the data itself. All others, such as a lost quorum or an expired
// certificate, are no reason to keep etcd from starting, and no restore would cure them.
constexpr std::pair<std::string_view, DirectoryState> kStatesOfCauses[] = {
    {"data-unreadable", DirectoryState::kUnknown},
    {"database-corrupt", DirectoryState::kBackendCorrupt},
    {"database-behind-snapshot", DirectoryState::kCorrupt},
    {"wal-corrupt", DirectoryState::kCorrupt}};
// With one of these causes, an empty directory is not that of a new installation.
constexpr std::string_view kSignsOfEarlierData[] = {
    "better-copy", "unfinished-repair", "other-directory", "no-volume", "configuration-invalid"};

Validated WithState(DirectoryState state, std::string reason) {
  Validated validated;
  validated.verdict.state = state;
  validated.verdict.reason = std::move(reason);
  return validated;
}

// Returns nullopt if the volume is the right one, or if no owner was given.
std::optional<Validated> CheckVolumeOwner(const std::string& data_directory,
                                          const std::string& owner) {
  if (owner.empty()) return std::nullopt;
  const fs::path volume = (fs::absolute(data_directory) / "..").lexically_normal();
  const auto read = [&]() -> Result<Bytes> {
    ASSIGN_OR_RETURN(const auto files, RealFileSystem::OpenRoot(volume.string()));
    return ReadWhole(WatchedView(*files), kOwnerFile, kLargestOwner);
  };
  const auto content = read();
  if (!content) {
    if (IsNotFound(content.error())) return std::nullopt;
    return WithState(
        IsReadError(content.error()) ? DirectoryState::kUnknown : DirectoryState::kWrongVolume,
        content.error().message);
  }
  if (AsText(*content) == owner) return std::nullopt;
  return WithState(DirectoryState::kWrongVolume,
                   fmt::format("{} belongs to {}, not to {}", (volume / kOwnerFile).string(),
                               Printable(*content), Printable(owner)));
}

DirectoryVerdict TranslateDiagnosis(const observe::Observed& observed) {
  const causes::Data& data = observed.observations.data;
  const std::vector<causes::Cause>& causes = observed.diagnosis.causes;
  DirectoryVerdict verdict;
  if (observed.findings && observed.findings->backend) {
    verdict.survivor = report::RevisionsOf(*observed.findings);
  }
  for (const auto& [code, state] : kStatesOfCauses) {
    const auto cause = std::ranges::find(causes, code, &causes::Cause::code);
    if (cause == causes.end()) continue;
    // A restore gives an empty directory to etcd's user.
    if (state == DirectoryState::kUnknown && data.state == causes::DataState::kEmpty) continue;
    verdict.cause = code;
    verdict.reason = cause->evidence.empty() ? cause->summary : cause->evidence;
    verdict.state = state;
    // etcdbrctl reports BoltDBCorrupt only for a database whose revision it cannot read.
    if (state == DirectoryState::kBackendCorrupt &&
        (verdict.survivor || data.corruption.is_database_missing)) {
      verdict.state = DirectoryState::kCorrupt;
    }
    if (data.corruption.is_wal_missing) verdict.state = DirectoryState::kBadStructure;
    return verdict;
  }
  if (data.state == causes::DataState::kPresent) {
    verdict.state = DirectoryState::kValid;
  } else if (data.state == causes::DataState::kEmpty) {
    verdict.state = DirectoryState::kBadStructure;
    verdict.reason = "the data directory has neither a WAL nor keys";
  } else {
    verdict.reason = observed.diagnosis.first().summary;
  }
  return verdict;
}

Validated FromObserved(const observe::Observed& observed) {
  const causes::Observations& seen = observed.observations;
  Validated validated;
  validated.verdict = TranslateDiagnosis(observed);
  validated.is_empty = seen.data.state == causes::DataState::kEmpty;
  const std::vector<causes::Cause>& causes = observed.diagnosis.causes;
  const auto sign =
      std::ranges::find_first_of(causes, kSignsOfEarlierData, {}, &causes::Cause::code);
  validated.may_be_new = validated.is_empty && sign == causes.end();
  if (validated.is_empty && !validated.may_be_new) {
    validated.verdict.reason = sign->evidence.empty() ? sign->summary : sign->evidence;
  }
  validated.knows_members = seen.data.has_current_members;
  for (const causes::MemberState& other : seen.others) {
    // Members without an ID are those of the node's configuration, which is often outdated.
    const bool is_member = other.member.id != 0 || !seen.data.has_current_members;
    if (is_member && !other.member.is_learner) validated.other_voters.push_back(other.member);
  }

  return validated;
}

observe::Options OptionsForValidation(const Request& request, Validation validation) {
  return {.probe = false,
          .check_database = validation == Validation::kFull,
          .name = request.change.options.name};
}

Validated ValidateMissingDirectory(const Request& request, Validation validation) {
  const std::string& directory = request.data_directory;
  // There is a diagnosis only if the node's configuration names the directory.
  const auto observed =
      live::ObserveUnopened(directory, FailErrno("open", directory, ENOENT).error(),
                            OptionsForValidation(request, validation));
  Validated validated;
  validated.is_empty = validated.may_be_new = true;
  if (observed) validated = FromObserved(*observed);
  validated.verdict.state = DirectoryState::kMissing;
  validated.verdict.reason = fmt::format("{} does not exist", directory);
  validated.clues =
      session::GatherClues(live::DescribeMissingDirectory(directory), request.change.options);
  return validated;
}

}  // namespace

Validated ValidateTarget(const datadir::Target& target, const Request& request,
                         Validation validation) {
  Validated validated =
      FromObserved(live::Observe(target, OptionsForValidation(request, validation)));

  validated.clues = session::GatherClues(target, request.change.options);
  return validated;
}

Result<Validated> Validate(const Request& request, const InitializeRequest& wanted,
                           Observer& observer, Outcome& outcome) {
  if (!request.disk) {
    if (auto wrong = CheckVolumeOwner(request.data_directory, wanted.owner))
      return *std::move(wrong);
    std::error_code error;
    if (!fs::exists(request.data_directory, error) && !error) {
      return ValidateMissingDirectory(request, wanted.validation);
    }
  }
  Validated validated;
  Request look = request;
  look.command = session::Command::kReadOnlyTask;
  look.change.source = {};
  look.look = [&](const datadir::Target& target) -> Result<std::string> {
    if (!outcome.running.empty()) return std::string("etcd is running");
    // The data may be half restored.
    RETURN_IF_ERROR(RefuseUnfinished(target));
    validated = ValidateTarget(target, request, wanted.validation);
    return std::string(report::Describe(validated.verdict.state));
  };
  const Status looked = Run(look, observer, outcome);
  if (!outcome.running.empty()) {
    return WithState(DirectoryState::kInUse, outcome.running + " has locked the data directory");
  }
  if (looked) return validated;
  const Error& error = looked.error();
  if (error.code == "in-use") return WithState(DirectoryState::kInUse, error.message);
  if (IsReadError(error)) return WithState(DirectoryState::kUnknown, error.message);
  if (error.code != "no-data-directory") return Fail(error);
  validated = WithState(DirectoryState::kBadStructure, error.message);
  validated.is_empty = true;
  validated.clues = {request.change.options.name, request.change.options.peer_urls};
  return validated;
}

}  // namespace rescue::unattended
