#include "rescue/live/initialize/initialize.h"

#include "rescue/advice/causes/names.h"
#include "rescue/etcd/compare/read_keys.h"
#include "rescue/live/initialize/validate.h"
#include "rescue/repair/backups/find_ways.h"
#include "rescue/repair/datadir/node_etcd.h"

namespace rescue::unattended {
namespace {

using session::Command;
using session::MemberList;
using session::OpenBackups;

struct StoreEnd {
  report::BackupListing listing;  // with revision 0 if nothing can be restored
  std::string why_empty;          // set if the store has no backup at all
};

// With `verifies`, every backup is read; otherwise only their names.
Result<StoreEnd> FindStoreEnd(const Request& request, const InitializeRequest& wanted,
                              bool verifies, Observer& observer) {
  const session::BackupOptions& options = request.change.source.backup();
  if (request.change.source.is_own_data()) return StoreEnd();
  if (wanted.lacks_local_store) {
    return StoreEnd{{}, fmt::format("the store {} does not exist yet", options.from)};
  }
  ASSIGN_OR_RETURN(auto backups, OpenBackups::Open(options, request.live, request.unpacked));
  auto listing = ListBackups(backups, verifies, [&](std::uint64_t done, std::uint64_t total) {
    observer.Progress(session::Stage::kLook, done, total);
  });
  RETURN_IF_ERROR(backups.Close());
  if (!listing && listing.error().code == "no-backup") {
    return StoreEnd{{}, fmt::format("{}: {}", options.from, listing.error().message)};
  }
  RETURN_IF_ERROR(listing);
  if (listing->obstacle && IsReadError(*listing->obstacle)) return Fail(*listing->obstacle);
  // Otherwise a member that was restored to that revision would count as behind for ever.
  std::uint64_t& revision = listing->newest.revision;
  revision = std::min(revision, options.content.to_revision.value_or(revision));
  return StoreEnd{*std::move(listing), {}};
}

// Where a backup cannot be read now, only its name shows that it has writes which the member lacks.
bool IsBehindUnreadBackup(const FileView& data, const etcd::Findings& member,
                          const session::BackupListing& listing,
                          std::span<const etcd::WayOut> ways) {
  const auto was_compared = [](const etcd::WayOut& way) {
    return way.parting && way.parting->second.keys;
  };
  if (std::ranges::any_of(ways, was_compared)) return false;
  const auto keys = etcd::ReadKeysAndHash(data, member, {.through = member.LastIndex()}).keys;
  return keys && keys->revision < listing.newest.revision;
}

// Returns the repair if it ranks above the restore. Checks every page of the member, whichever
// validation was asked for.
Result<std::optional<etcd::WayOut>> FindBetterRepair(Request request, const StoreEnd& store,
                                                     Observer& observer) {
  const session::BackupOptions options = std::exchange(request.change.source, {}).backup();
  std::vector<etcd::WayOut> ways;
  request.command = Command::kReadOnlyTask;
  request.look = [&](const datadir::Target& target) -> Result<std::string> {
    ASSIGN_OR_RETURN(
        const auto member,
        etcd::Inspect(*target.data, {.progress = {}, .node = datadir::EtcdOfNode(target)}));
    if (store.listing.newest.revision == 0) {
      ASSIGN_OR_RETURN(ways, session::FindWaysOut(target, &member, {}));
    } else {
      ASSIGN_OR_RETURN(const auto backups,
                       OpenBackups::Open(options, request.live, request.unpacked));
      session::BackupListing listing = store.listing;
      ASSIGN_OR_RETURN(ways, session::FindWaysOut(target, &member, backups, listing));
      if (IsBehindUnreadBackup(*target.data, member, store.listing, ways)) ways.clear();
    }
    return std::string("the member was compared with the backup");
  };
  Outcome outcome;
  RETURN_IF_ERROR(Run(request, observer, outcome));
  // Only an operator may bring deleted keys back by a merge, or give up the member's own objects.
  std::erase_if(ways, [](const etcd::WayOut& way) {
    return way.kind == etcd::WayOut::Kind::kMerge ||
           (way.outweighs_member && way.loses_own_writes());
  });
  if (ways.empty() || ways.front().kind != etcd::WayOut::Kind::kRepair) return std::nullopt;
  return ways.front();
}

// etcdbrctl's RevisionConsistencyError. It only raises the question: the keys decide.
bool MayBeBehindBackup(const DirectoryVerdict& verdict) {
  return verdict.survivor && verdict.survivor->backend < verdict.backup.revision;
}

// A member that has other voters gets what it lacks from its leader, so it may be behind the backup.
Result<StoreEnd> CompareWithStore(const Request& request, const InitializeRequest& wanted,
                                  bool is_only_voter, Observer& observer,
                                  DirectoryVerdict& verdict) {
  ASSIGN_OR_RETURN(StoreEnd store, FindStoreEnd(request, wanted, /*verifies=*/false, observer));
  verdict.backup = store.listing.newest;
  if (verdict.state != DirectoryState::kValid || !MayBeBehindBackup(verdict)) return store;
  if (!is_only_voter) {
    verdict.reason = "the database is behind the backup, and will catch up with the other members";
    return store;
  }
  if (wanted.validation == Validation::kFull) {
    ASSIGN_OR_RETURN(store, FindStoreEnd(request, wanted, /*verifies=*/true, observer));
    verdict.backup = store.listing.newest;
    if (!MayBeBehindBackup(verdict)) return store;
  }
  // Not every request in the WAL is a write.
  if (verdict.backup.revision <= verdict.survivor->backend + verdict.survivor->log_only) {
    if (request.change.source.backup().content.to_revision) return store;
    ASSIGN_OR_RETURN(const auto repair, FindBetterRepair(request, store, observer));
    if (repair) return store;
  }
  verdict.state = DirectoryState::kBehindBackup;
  verdict.reason = fmt::format(
      "the database is at revision {} (at most {} after the WAL is replayed), but the backup is at "
      "revision {}",
      verdict.survivor->backend, verdict.survivor->backend + verdict.survivor->log_only,
      verdict.backup.revision);
  return store;
}

// A repair is made if it loses nothing, or nothing that a restore would keep. Otherwise Gardener's
// procedure expects the state of the store.
Result<std::optional<etcd::WayOut>> ChooseRepair(const Request& request, const Validated& validated,
                                                 const StoreEnd& store, Observer& observer) {
  const session::BackupOptions& options = request.change.source.backup();
  if (validated.verdict.cause.empty() || validated.is_empty || !validated.other_voters.empty() ||
      request.change.source.is_own_data() || options.content.to_revision) {
    return std::nullopt;
  }
  ASSIGN_OR_RETURN(auto best, FindBetterRepair(request, store, observer));
  if (!best) return best;

  // An intact database that has gone past the store is not replaced for the sake of another history.
  const bool keeps_enough =
      !best->lacks_saved_writes() || (!best->facts.loss.has_gaps() && validated.verdict.survivor &&
                                      !MayBeBehindBackup(validated.verdict));
  if (best->loses_own_writes() && !keeps_enough) return std::nullopt;
  return best;
}

// Returns the voters that the backup lists beside this member, if it lists this member.
Result<MemberList> OtherVotersInBackup(const Request& request, const session::MemberClues& clues) {
  const session::BackupOptions& options = request.change.source.backup();
  ASSIGN_OR_RETURN(const auto backups, OpenBackups::Open(options, request.live, request.unpacked));
  ASSIGN_OR_RETURN(const auto source, backup::OpenSource(backups.files(), backups.path(),
                                                         options.from, options.content));
  MemberList members = session::MembersOfBackup(source);
  RETURN_IF_ERROR(source.files->WasRead());
  const auto own = session::FindOwnMember(members, clues);
  std::erase_if(members, [&](const raftlog::Member& member) {
    return !own || member.id == own->id || member.is_learner;
  });
  return members;
}

std::string DescribeFailedValidation(const DirectoryVerdict& verdict) {
  return fmt::format("the data directory failed validation: {} ({}): {}",
                     report::Describe(verdict.state), EtcdbrctlName(verdict.state), verdict.reason);
}

// Succeeds for a directory that is to be left or to be changed.
Status RefuseState(const DirectoryVerdict& verdict) {
  constexpr std::tuple<DirectoryState, std::string_view, std::string_view> kRefused[] = {
      {DirectoryState::kWrongVolume, "wrong-volume",
       "attach the volume that belongs to this etcd; nothing was changed"},
      {DirectoryState::kInUse, "in-use", "stop etcd first"},
      {DirectoryState::kUnknown, "initialize-unknown",
       "check the kernel log, because the disk may be failing; nothing was changed"}};
  for (const auto& [state, code, next] : kRefused) {
    if (state == verdict.state) {
      return Fail(ErrorKind::kRefused, code, DescribeFailedValidation(verdict), next);
    }
  }
  return {};
}

// apply asks a person whether the other members are lost. This command runs before each start of each
// member, and has nobody to ask.
Status RefuseOtherVoters(const Request& request, const InitializeRequest& wanted,
                         const Validated& validated) {
  MemberList others = validated.other_voters;
  const bool is_unknown = others.empty() && !validated.knows_members;
  if (wanted.configured_others && (is_unknown || validated.is_empty)) {
    others = *wanted.configured_others;
  } else if (is_unknown && validated.verdict.backup.revision > 0) {
    ASSIGN_OR_RETURN(others, OtherVotersInBackup(request, validated.clues));
  }
  if (others.empty()) return {};
  return Fail(
      ErrorKind::kRefused, "initialize-not-alone",
      fmt::format("{}; a repair or a restore would start a second cluster beside {}",
                  DescribeFailedValidation(validated.verdict), causes::NamesOf(others)),
      "if the other members have quorum, replace this one with `etcd-rescue rejoin`; "
      "otherwise run `etcd-rescue diagnose`, or `etcd-rescue apply --from` if all are lost");
}

// The restore looks there for a path without a disk, and validation does not.
Status RefuseVolume(const Request& request) {
  if (!request.disk || request.change.source.is_own_data() ||
      !std::holds_alternative<session::PathHere>(
          session::ParseBackupPlace(request.change.source.name()))) {
    return {};
  }
  return Fail(
      ErrorKind::kUsage, "backup-on-volume",
      fmt::format("cannot initialize a disk from {}: the path does not specify which disk holds "
                  "the backups",
                  request.change.source.name()),
      "specify the disk that holds the backups (LABEL=NAME:/PATH), or restore with apply --from");
}

// Runs apply, or plan if there is no consent.
Status RestoreOrRepair(Request request, bool may_write, Observer& observer, Initialized& done) {
  const std::string what =
      done.repairs ? "repair the data"
                   : fmt::format("restore revision {} from {}", done.found.backup.revision,
                                 request.change.source.name());
  request.command = may_write ? Command::kApply : Command::kPlan;
  request.is_unattended = true;
  if (done.repairs) {
    request.change.source = {};
    request.change.recommend = true;
    request.change.options.accept_cut_tail = true;
  } else {
    request.change.options.strategy = etcd::Strategy::kRestore;
    // A higher revision only raises the question. The keys decide whether the member is replaced.
    request.change.same_past = done.found.state == DirectoryState::kBehindBackup;
  }
  if (Status ran = Run(request, observer, done.change.emplace()); !ran) {
    if (ran.error().code == "another-past") {
      done.found.restore = false;
      done.found.reason += "; the member is not just behind, so it is not replaced";
    }
    return ran;
  }
  done.is_applied = may_write;
  if (may_write) return {};
  return Fail(ErrorKind::kDataDamaged, "initialize-restore", DescribeFailedValidation(done.found),
              fmt::format("run the same command with --yes to {}; nothing was changed", what));
}

}  // namespace

Status Initialize(const Request& request, const InitializeRequest& wanted, Observer& observer,
                  Initialized& done) {
  RETURN_IF_ERROR(RefuseVolume(request));
  // The secret of a disk is asked for only once.
  disk::UnlockCache unlocked;
  Request place = request;
  if (place.disk) place.disk->unlocked = &unlocked;
  ASSIGN_OR_RETURN(Validated validated, Validate(place, wanted, observer, done.validation));
  if (Status refused = RefuseState(validated.verdict); !refused) {
    done.found = validated.verdict;
    return refused;
  }
  ASSIGN_OR_RETURN(
      const StoreEnd store,
      CompareWithStore(place, wanted, validated.other_voters.empty(), observer, validated.verdict));
  DirectoryVerdict& found = done.found = validated.verdict;
  if (!store.why_empty.empty())
    found.reason += (found.reason.empty() ? "" : "; ") + store.why_empty;
  if (const auto& obstacle = store.listing.obstacle; obstacle && found.backup.revision > 0) {
    found.reason += fmt::format("{}later backups cannot be restored: {}",
                                found.reason.empty() ? "" : "; ", obstacle->message);
  }
  done.is_first_start = validated.may_be_new && !store.why_empty.empty();
  if (found.state == DirectoryState::kValid || done.is_first_start) return {};

  ASSIGN_OR_RETURN(const auto repair, ChooseRepair(place, validated, store, observer));
  if (repair) {
    if (!validated.knows_members && wanted.validation != Validation::kFull) {
      // Only a full validation recovers the member list from a corrupt database.
      InitializeRequest full = wanted;
      full.validation = Validation::kFull;
      Outcome outcome;
      ASSIGN_OR_RETURN(const Validated recovered, Validate(place, full, observer, outcome));
      validated.other_voters = recovered.other_voters;
      validated.knows_members = recovered.knows_members;
    }
    RETURN_IF_ERROR(RefuseOtherVoters(request, wanted, validated));
    done.repairs = true;
    // The restore that was agreed to would lose the same writes, and more.
    place.change.options.accept_loss = repair->loses_own_writes();
    if (repair->lacks_saved_writes())
      found.reason += "; the repair loses " + etcd::SummarizeLoss(*repair);
    return RestoreOrRepair(std::move(place), wanted.may_write, observer, done);
  }
  if (found.backup.revision == 0) {
    found.restore = true;
    return Fail(
        ErrorKind::kDataDamaged, "initialize-restore", DescribeFailedValidation(found),
        store.listing.obstacle
            ? store.listing.obstacle->message
            : "no backup was found: specify one with --from, or run plan to see what can be "
              "recovered without a backup");
  }
  RETURN_IF_ERROR(RefuseOtherVoters(request, wanted, validated));
  found.restore = true;
  return RestoreOrRepair(std::move(place), wanted.may_write, observer, done);
}

}  // namespace rescue::unattended
