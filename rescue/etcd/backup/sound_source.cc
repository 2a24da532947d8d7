#include "rescue/etcd/backup/sound_source.h"

#include "rescue/common/base/activity.h"
#include "rescue/etcd/backup/backup_keys.h"
#include "rescue/etcd/backup/restore_builder.h"
#include "rescue/etcd/bolt/leaves.h"
#include "rescue/etcd/inspect/identity.h"
#include "rescue/etcd/inspect/overflow_check.h"
#include "rescue/etcd/kubernetes/object.h"
#include "rescue/etcd/plan/strategies.h"

namespace rescue::backup {
namespace {

Result<Source> VerifyChecksum(const Source& source, StoreObject& /*reading*/) {
  ASSIGN_OR_RETURN(const auto file, OpenPlainBase(source));
  Activity activity("verifying the snapshot", file->size());
  const auto progress = [&](std::string_view, std::uint64_t done, std::uint64_t) {
    activity.Reach(done);
  };
  RETURN_IF_ERROR(VerifyBase(source, *file, progress));
  return source;
}

// Returns the keys whose current value does not decode, or may be one of the `torn` ones.
Result<std::set<std::string>> FindCorruptValues(const Source& source, const ReadableFile& file,
                                                const std::set<std::string>& torn) {
  // If more values than these do not decode, clients store data that only resembles objects.
  constexpr std::size_t kMaxUndecodable = 16;
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(file));
  ASSIGN_OR_RETURN(const auto bucket, database.FindBucket(AsBytes(etcd::kKeyBucket)));
  std::vector<std::pair<std::string, std::uint64_t>> suspects;
  std::size_t undecodable = 0;
  const auto visit = [&](ByteView key, ByteView value, bool /*is_bucket*/) {
    const auto record = etcd::DecodeKeyRecord(key, value);
    if (!record || record->tombstone) return true;
    std::string name(AsText(record->key));
    if (torn.contains(name) ||
        (kubernetes::IsCorrupt(record->value) && ++undecodable <= kMaxUndecodable))
      suspects.emplace_back(std::move(name), record->revision.main);
    return true;
  };
  if (bucket) RETURN_IF_ERROR(bolt::ForEachInFileOrder(file, database.meta(), *bucket, visit));
  const auto index = suspects.empty() ? nullptr : ReadKeys(source);
  if (!index || undecodable > kMaxUndecodable) return torn;
  std::set<std::string> keys;
  for (const auto& [key, revision] : suspects) {
    const etcd::KeyVersion* const newest = index->Find(etcd::HashOfKey(key));
    if (newest != nullptr && newest->modified == revision) keys.insert(key);
  }
  return keys;
}

Result<Source> SkipDamagedSnapshot(Source source) {
  // Plain snapshots have no deltas, so an older one cannot reach the same revision.
  if (source.damage.is_fatal && !source.in_store) source.target = 0;
  StoreObject damaged;
  damaged.path = source.base_path;
  ASSIGN_OR_RETURN(Source older, Avoid(source, damaged, {}));
  older.avoided.back() =
      fmt::format("skipped {}, which is corrupt: {}", source.base_path, source.damage.evidence);
  return older;
}

}  // namespace

Result<SnapshotDamage> FindDamage(const FileView& data, const etcd::Findings& old,
                                  const Source& source) {
  if (source.base.copy) return SnapshotDamage();  // The plan states the loss of its repair.
  const auto open = [&] { return OpenPlainBase(source); };
  ASSIGN_OR_RETURN(etcd::Findings found, etcd::Inspect(BackendWithLog(nullptr, open),
                                                       {.progress = {}, .recover = false}));
  if (std::string invalid = etcd::FindCorruptStructure(found); !invalid.empty())
    return SnapshotDamage{std::move(invalid), /*is_fatal=*/true};
  if (std::string flaw = etcd::FindWrongContent(found); !flaw.empty())
    return SnapshotDamage{std::move(flaw)};

  // The member's WAL has checksums, so it shows which of the values are wrong.
  const BackendWithLog both(&data, open);
  found.log = old.log;
  ASSIGN_OR_RETURN(const auto file, open());
  ASSIGN_OR_RETURN(const auto torn, etcd::FindTornValues(both, found));
  ASSIGN_OR_RETURN(found.torn_values, FindCorruptValues(source, *file, torn));
  SnapshotDamage damage{.evidence = etcd::FindWrongContent(found), .keys = found.torn_values};
  if (!damage.keys.empty() || !old.log || !etcd::IsMemberOfBackend(found) ||
      old.log->Find(found.ConsistentIndex()) == nullptr)
    return damage;
  RETURN_IF_ERROR(
      etcd::CompareWithWal(both, *file, /*is_thorough=*/true, /*replays_wal=*/false, found));
  if (!found.mismatches.empty() && !etcd::LogIsForeign(found))
    damage.evidence = found.mismatches.front().reason;
  return damage;
}

Result<Source> FindSoundSource(const FileView& data, const etcd::Findings& old, Source source) {
  const bool has_choice = source.store && Fulls(*source.store).size() > 1;
  const bool is_corrupt = etcd::BackendIsLost(old);
  // Only this shows a corrupt value that an older snapshot has intact, if the member seems sound.
  const bool inspects = is_corrupt || (has_choice && !source.in_store && !source.base.is_stream);
  std::optional<Source> best;
  for (std::size_t tried = 0; tried < kMaxSnapshotsTried; ++tried) {
    // The restore itself reports a file that is unusable and that no other can replace.
    if (has_choice) source = ReadSound(source, VerifyChecksum).value_or(source);
    if (inspects) source.damage = FindDamage(data, old, source).value_or(SnapshotDamage());
    RETURN_IF_ERROR(source.files->WasRead());
    if (source.damage.evidence.empty() || !has_choice || !is_corrupt) return source;
    if (!best || (best->damage.is_fatal && !source.damage.is_fatal)) best = source;
    auto older = SkipDamagedSnapshot(source);
    if (!older) break;
    source = *std::move(older);
  }
  return *std::move(best);
}

}  // namespace rescue::backup
