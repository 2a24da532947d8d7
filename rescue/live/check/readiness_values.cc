#include "rescue/live/check/readiness_values.h"

#include "rescue/advice/node/etcdctl.h"
#include "rescue/etcd/backup/events.h"
#include "rescue/etcd/backup/past.h"
#include "rescue/etcd/mvcc/online_sweep.h"
#include "rescue/live/undelete/encryption_config.h"
#include "rescue/live/undelete/versions.h"

namespace rescue::check {
namespace {

constexpr std::size_t kMaxValueConcerns = 100;

Status JudgeSavedValues(const bolt::Database& snapshot, const kubernetes::StorageKeys& keys,
                        BackupComparison& comparison) {
  for (auto& [revision, saved] : comparison.differing) {
    RETURN_IF_ERROR(etcd::ForEachWantedRecord(
        snapshot, {revision.main, revision.main},
        [&](const etcd::KeyRecord& it) { return it.revision == revision; },
        [&](const etcd::KeyRecord& it) {
          const kubernetes::Readability found = keys.Judge(saved.key, it.value);
          saved.is_readable = found.state == kubernetes::Readability::State::kReadable;
          saved.is_unreadable = found.is_corrupt();
          return false;
        }));
  }
  return {};
}

std::string DescribeDifference(const RecordCopy& own, const RecordCopy& saved,
                               std::string_view backup, const Ruling& ruling) {
  const std::string part =
      own.key != saved.key ? "is named " + Printable(own.key, 400) + " here, unlike"
      : own.digest != saved.digest
          ? "has another value here than"
          : "has the same value here, but other revision or version numbers than";
  const std::string verdict =
      ruling.right == Ruling::Side::kUnknown
          ? "One copy is corrupt, and nothing shows which. If the backup's is right, put it back:"
          : fmt::format("{} is right, because {}.",
                        ruling.right == Ruling::Side::kMember ? "This member" : "The backup",
                        ruling.reason);
  return fmt::format("revision {} of {} {} in {}. {}", own.revision.main, Printable(saved.key, 400),
                     part, Printable(backup, 400), verdict);
}

}  // namespace

ValueCheck::ValueCheck(const datadir::Target& target, const observe::Observed& observed,
                       const session::BackupOptions& backup)
    : target_(target),
      seen_(observed.observations),
      findings_(*observed.findings),
      options_(backup),
      leases_(findings_.backend) {
  const std::vector<std::string>& urls = seen_.self.member.client_urls;
  etcdctl_ =
      node::Format(node::ResolveEtcdctl(target.places.host, urls.empty() ? "" : urls.front()),
                   /*reads_input=*/true);
  // The data of another node, or of a workload's pod, is not for this node's API server.
  const bool is_foreign = target.is_copy() || (target.node && target.node->layout.pod);
  if (auto keys = undelete::ReadStorageKeys(nullptr, ""); keys && !is_foreign)
    keys_ = *std::move(keys);
  ObjectScan objects(keys_);
  const Status read =
      objects.Read(*target.data, findings_.backend_path, [&](const etcd::KeyOutline& record) {
        ++records_;
        leases_.Add(record);
        if (!backup.from.empty()) AddChecksum(record, checksums_);
      });
  scope_ = read ? objects.DescribeScope() : "the values could not be read";
  if (read) {
    unreadable_ = objects.FindUnreadable();
  } else {
    checksums_.clear();
  }
}

Result<bool> ValueCheck::Compare(const session::OpenBackups& backups, const std::string& path,
                                 ObjectScan* objects) {
  ASSIGN_OR_RETURN(const auto file, backup::OpenFull(backups.files(), path));
  ASSIGN_OR_RETURN(const auto snapshot, bolt::Database::Open(*file));
  BackupComparison records(checksums_);
  const auto add = [&](const etcd::KeyOutline& record) {
    records.Add(record);
    return true;
  };
  RETURN_IF_ERROR(objects != nullptr
                      ? objects->Read(*undelete::ViewOfSnapshot(*file), etcd::kBackendPath, add)
                      : etcd::ForEachKeyOutline(snapshot, {.value_crc = true}, add));
  // The keys show a fork of which compactions have left no two records at the same revision. But a
  // corrupt member contradicts its own backups.
  const bool asks_keys = records.differing.empty() && seen_.data.corruption.database.empty();
  if (records.HasForked() ||
      (asks_keys && backup::IsSeenToFork(*target_.data, findings_.backend_path, snapshot)))
    return false;
  RETURN_IF_ERROR(JudgeSavedValues(snapshot, keys_, records));
  backups_.push_back(
      {backup::NameBelow(backups.label(), backups.path(), path), std::move(records)});
  return true;
}

Result<bool> ValueCheck::CompareBackups(const session::OpenBackups& backups,
                                        const report::BackupListing& listing) {
  ObjectScan objects(keys_);
  const std::string& newest = listing.survey ? listing.survey->chain->full.path : backups.path();
  auto is_same_history = Compare(backups, newest, &objects);
  if (!is_same_history && is_same_history.error().kind == ErrorKind::kDataDamaged) {
    is_same_history = Fail(ErrorKind::kDataDamaged, "snapshot-damaged",
                           fmt::format("the newest backup, {}, was made from a corrupt database",
                                       Printable(newest, 400)),
                           "keep the older backups, and run `etcd-rescue diagnose` on the member "
                           "that it was made from");
  }
  if (listing.survey) {
    backup::Store intact;
    for (const backup::SurveyedObject& it : listing.survey->objects) {
      if (!it.problem) intact.objects.push_back(it.object);
    }
    // Only the newest backup has to be usable.
    for (const backup::StoreObject& older : backup::ChooseOlderSnapshots(intact, newest))
      (void)Compare(backups, older.path, nullptr);
  }
  if (is_same_history != true) return is_same_history;
  if (listing.survey && !objects.FindUnreadable().empty()) {
    // A delta may have replaced those objects.
    for (const backup::StoreObject& delta : listing.survey->chain->deltas) {
      RETURN_IF_ERROR(backup::ForEachEvent(backups.files(), delta, [&](const backup::Event& it) {
        objects.Add(it.key, it.tombstone ? std::nullopt
                                         : std::optional(keys_.Judge(it.key, AsBytes(it.value))));
        return Status();
      }));
    }
  }
  unreadable_in_backup_ = objects.FindUnreadable();
  return true;
}

Result<ValueCheck::OwnSide> ValueCheck::ReadOwnSide() const {
  OwnSide side;
  std::set<etcd::Revision> revisions;
  for (const ComparedBackup& backup : backups_) {
    for (const auto& [revision, saved] : backup.records.differing) {
      revisions.insert(revision);
      side.last_writes[saved.key];
    }
  }
  if (revisions.empty()) return side;
  const auto visit = [&](const etcd::KeyOutline& record) {
    if (revisions.contains(record.revision)) {
      RecordCopy& own = side.records.emplace(record.revision, record).first->second;
      own.is_unreadable = unreadable_.contains(own.key);
      side.last_writes[own.key];
    }
    if (const auto key = side.last_writes.find(AsText(record.key)); key != side.last_writes.end())
      key->second = record.revision;
    return true;
  };
  RETURN_IF_ERROR(etcd::SweepBesideEtcd(*target_.data, findings_.backend_path,
                                        {.first = revisions.begin()->main},
                                        etcd::ForOutlines({.value_crc = true}, visit)));
  if (!findings_.log) return side;
  raftlog::EntryReader reader(*target_.data, *findings_.log);
  for (const raftlog::EntryRef& entry : findings_.log->entries) {
    // etcd may have purged the file meanwhile.
    const auto request = etcd::ReadKeyRequest(reader, entry);
    if (!request || !*request) continue;
    etcd::ForEachWrite(**request, [&](const etcd::Operation& write) {
      if (side.last_writes.contains(write.key))
        side.logged.emplace(write.key, etcd::DigestOf(write.value));
    });
  }
  return side;
}

std::string ValueCheck::DeletedCommand(const std::string& from) const {
  std::string command = "etcd-rescue deleted --data-dir " + target_.argument;
  const std::pair<const char*, std::string> options[] = {
      {"--wal-dir", target_.places.log_path},
      {"--from", from},
      {"--store-secret", options_.store.secret},
      {"--store-endpoint", options_.store.endpoint},
      {"--store-ca", options_.store.ca}};
  for (const auto& [name, value] : options) {
    if (!value.empty()) command += fmt::format(" {} {}", name, ShellWord(value));
  }
  return command;
}

void ValueCheck::ReportDifference(const OwnSide& side, const RecordCopy& own,
                                  std::vector<Concern>& concerns) {
  const auto differs = [&](const ComparedBackup& it) {
    return it.records.differing.contains(own.revision);
  };
  const auto oldest = std::ranges::find_if(backups_.rbegin(), backups_.rend(), differs);
  const RecordCopy& saved = oldest->records.differing.at(own.revision);
  const bool is_current = side.last_writes.at(saved.key) <= own.revision;
  const bool has_stray_key =
      own.key != saved.key && !own.tombstone && side.last_writes.at(own.key) == own.revision;
  if (!is_current && !has_stray_key) return;

  const auto has_own = [&](const ComparedBackup& it) { return it.records.Confirms(own); };
  const auto has_saved = [&](const ComparedBackup& it) {
    return differs(it) && it.records.differing.at(own.revision).checksum == saved.checksum;
  };
  const auto has_same_hash = [&](const causes::MemberState& it) {
    return causes::HaveSameData(seen_.self, it).is_yes();
  };
  const Ruling ruling =
      Decide({.own = own,
              .saved = saved,
              .wal_has_own = side.logged.contains({own.key, own.digest}),
              .wal_has_saved = side.logged.contains({saved.key, saved.digest}),
              .is_own_confirmed = std::any_of(backups_.rbegin(), oldest, has_own) ||
                                  std::ranges::any_of(seen_.others, has_same_hash),
              .is_saved_confirmed = std::ranges::count_if(backups_, has_saved) > 1});
  std::string text = DescribeDifference(own, saved, oldest->name, ruling);
  if (ruling.right == Ruling::Side::kMember) {
    unreadable_in_backup_.erase(saved.key);
    return concerns.push_back(
        {Topic::kBackup, std::move(text),
         "run this check on the member that the backup was made from, and replace the backup"});
  }
  if (ruling.right == Ruling::Side::kBackup) unreadable_.erase(own.key);

  // An API server cannot replace a value that it cannot read, so etcdctl has to.
  std::vector<std::string> steps;
  if (is_current && !saved.tombstone) {
    steps.push_back(
        fmt::format("{0} --prefix {1} --older --at {2} --value | {3} put {4}-- {1}",
                    DeletedCommand(oldest->name), ShellWord(saved.key),
                    undelete::VersionWithChecksum(saved.revision.main, saved.digest), etcdctl_,
                    leases_.Exists(own.lease) && own.key == saved.key ? "--ignore-lease " : ""));
  }
  if (has_stray_key || saved.tombstone)
    steps.push_back(
        fmt::format("{} del -- {}", etcdctl_, ShellWord(has_stray_key ? own.key : saved.key)));
  // A shell would shorten such a key to another one.
  const bool can_be_typed = CanBeArgument(own.key) && CanBeArgument(saved.key);
  concerns.push_back({Topic::kData, std::move(text),
                      can_be_typed
                          ? AsCommand(fmt::format("{}", fmt::join(steps, " && ")))
                          : "use a client other than etcdctl, because the key has a zero byte"});
}

void ValueCheck::ReportUnreadable(const Unreadable& objects, bool is_backup,
                                  std::vector<Concern>& concerns) const {
  const std::string_view place = is_backup ? " in the newest backup" : "";
  std::map<std::pair<bool, std::string>, std::vector<std::string_view>> by_encryption_key;
  for (const auto& [key, found] : objects) {
    if (!found.key.empty()) {
      by_encryption_key[{found.state == kubernetes::Readability::State::kKeyMissing, found.key}]
          .push_back(key);
      continue;
    }
    const std::string text =
        fmt::format("{}{} does not decode, so an API server cannot list its resource",
                    Printable(key, 400), place);
    if (is_backup) {
      concerns.push_back(
          {Topic::kBackup, text,
           "keep the older backups, and save a new one once the member's copy is intact"});
    } else {
      concerns.push_back(
          {Topic::kData,
           text + ". Put an intact version back, or delete the key with etcdctl. This lists the "
                  "versions:",
           AsCommand(fmt::format("{} --prefix {} --older", DeletedCommand(options_.from),
                                 ShellWord(key)))});
    }
  }
  for (const auto& [encryption, keys] : by_encryption_key) {
    const auto& [is_missing, name] = encryption;
    const std::string reason =
        is_missing ? fmt::format("the key {} is not in this node's encryption configuration", name)
                   : fmt::format(
                         "decryption with the key {} fails, so either its secret was changed or "
                         "the data is corrupt",
                         name);
    const std::string more =
        keys.size() > 1 ? " and " + Plural(keys.size() - 1, "# more object", "# more objects") : "";
    concerns.insert(
        concerns.begin(),
        {is_backup ? Topic::kBackup : Topic::kSecret,
         fmt::format("an API server cannot read {}{}{}: {}", Printable(keys.front(), 400), more,
                     place, reason),
         is_backup
             ? "keep the former encryption configuration with this backup, or save a new backup"
             : "add the former key to the API server's --encryption-provider-config file"});
  }
}

void ValueCheck::ReportMissingLeases(Readiness& readiness) const {
  const std::vector<std::string> keys = leases_.ConfirmKeys(*target_.data, findings_.backend_path);
  if (keys.empty()) return;
  std::vector<std::string> commands;
  for (const std::string& key : keys) {
    // In a container, etcdctl would read the following commands as its input.
    if (CanBeArgument(key))
      commands.push_back(
          fmt::format("{} put --ignore-value -- {} </dev/null", etcdctl_, ShellWord(key)));
  }
  readiness.concerns.push_back(
      {Topic::kCluster,
       fmt::format("{}{} to a lease that does not exist. Such a key never expires, and a put that "
                   "keeps its "
                   "lease crashes every member. This removes the lease, and keeps the value:",
                   Printable(keys.front(), 400),
                   keys.size() == 1 ? " refers"
                                    : Plural(keys.size() - 1, " and # more key refer",
                                             " and # more keys refer")),
       AsCommand(fmt::to_string(fmt::join(commands, "\n")))});
}

void ValueCheck::Report(Readiness& readiness) {
  if (seen_.data.corruption.database.empty()) ReportMissingLeases(readiness);
  std::vector<Concern> concerns;
  if (const auto side = ReadOwnSide()) {
    for (const auto& [revision, own] : side->records) ReportDifference(*side, own, concerns);
  } else {
    concerns.push_back({Topic::kData,
                        "some records differ from the backup's: " + side.error().message,
                        "run this check again"});
  }
  const auto is_unchecked = [](const auto& it) {
    return it.second.state == kubernetes::Readability::State::kOtherEncoding;
  };
  if (const auto first = std::ranges::find_if(unreadable_, is_unchecked);
      first != unreadable_.end()) {
    readiness.notes.push_back(fmt::format(
        "{} not checked, such as {}. That matters only if the API server cannot list its resource",
        Plural(std::ranges::count_if(unreadable_, is_unchecked),
               "# value in an unknown encoding was", "# values in an unknown encoding were"),
        Printable(first->first, 400)));
  }
  std::erase_if(unreadable_, is_unchecked);
  std::erase_if(unreadable_in_backup_, is_unchecked);
  ReportUnreadable(unreadable_, /*is_backup=*/false, concerns);
  ReportUnreadable(unreadable_in_backup_, /*is_backup=*/true, concerns);
  if (const std::size_t count = concerns.size(); count > kMaxValueConcerns) {
    concerns.resize(kMaxValueConcerns);
    concerns.push_back({Topic::kData,
                        Plural(count - kMaxValueConcerns, "# more object is corrupt",
                               "# more objects are corrupt"),
                        "replace this member, or restore a backup"});
  }
  std::ranges::move(concerns, std::back_inserter(readiness.concerns));

  if (seen_.data.is_database_checked) readiness.checked = {"database structure"};
  readiness.checked.push_back(readiness.diagnosis.compared);
  readiness.checked.push_back(scope_);
  readiness.checked.push_back(seen_.data.confirmed_values);
  for (const ComparedBackup& backup : backups_) {
    if (checksums_.empty()) break;
    readiness.checked.push_back(
        fmt::format("{} confirms {} of {}", Printable(LastName(backup.name), 100),
                    backup.records.confirmed(), Plural(records_, "# record", "# records")));
  }
  std::erase(readiness.checked, "");
}

}  // namespace rescue::check
