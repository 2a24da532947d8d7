#include "rescue/etcd/plan/promise.h"

#include "rescue/common/base/watched_view.h"
#include "rescue/etcd/compare/read_keys.h"
#include "rescue/etcd/mvcc/online_sweep.h"
#include "rescue/etcd/plan/plan.h"

namespace rescue::etcd {
namespace {

std::unexpected<Error> BrokenPromise(std::string_view reason) {
  return Fail(
      ErrorKind::kVerificationFailed, "promise-broken",
      fmt::format("the result differs from the plan: {}", reason),
      "check the kernel log for disk errors, then try again, or use another member or backup");
}

std::uint64_t CountLoggedWrites(const Findings& findings, std::uint64_t through) {
  return findings.tail.WritesAfter(0) - findings.tail.WritesAfter(through);
}

Result<KeysAndHash> ReadKeysOrFail(const FileView& data, const Findings& findings,
                                   const KeyReading& reading) {
  return ReadAll(data, [&](const FileView& files) -> Result<KeysAndHash> {
    return ReadKeysAndHash(files, findings, reading);
  });
}

Status CheckReach(std::uint64_t reached, std::uint64_t promised) {
  if (reached >= promised) return {};
  return BrokenPromise(fmt::format("it reaches revision {} instead of {}", reached, promised));
}

// Both must have the same newest write of each key, unless one has written that key after the
// other's end.
Status CheckSameKeys(const KeyIndex& promised, const KeyIndex& result, const RevisionScale& scale,
                     std::uint64_t may_detach_after) {
  const std::uint64_t end = std::min(promised.revision, scale.NumberOf(result.revision));
  std::uint64_t count = 0;
  std::string example;
  ForEachKeyOfBoth(promised, result, [&](KeyVersions in_source, KeyVersions in_result) {
    const KeyVersion expected = in_source.empty() ? KeyVersion() : in_source[0];
    const KeyVersion found = in_result.empty() ? KeyVersion() : in_result[0];
    const std::uint64_t modified = scale.NumberOf(found.modified);
    const std::uint64_t newest = std::max<std::uint64_t>(expected.modified, modified);
    if (expected.is_presumed || found.is_presumed || newest > end ||
        newest <= promised.objects_after)
      return;
    const bool has_right_lease = expected.has_lease == found.has_lease ||
                                 (!found.has_lease && expected.modified > may_detach_after);
    // A deletion needs no record only if a compaction has removed the earlier ones too.
    const bool is_same =
        expected.is_live()
            ? found.is_live() && expected.modified == modified && expected.value == found.value &&
                  expected.version == found.version && has_right_lease
            : !found.is_live() && (expected.modified == modified || result.objects_after == 0);
    if (is_same) return;
    ++count;
    if (example.empty())
      example = expected.is_live() ? promised.NameOf(expected.key) : result.NameOf(found.key);
  });
  if (count == 0) return {};
  return BrokenPromise(fmt::format("{} missing or wrong{}", Plural(count, "# key is", "# keys are"),
                                   example.empty() ? "" : ", such as " + Printable(example, 200)));
}

Status CheckPromisedKeys(const FileView& data, const Findings& result,
                         const PromisedState& promised) {
  // A request in the WAL may depend on any key.
  std::uint64_t after = result.tail.may_write > 0 ? 0 : kMaxIndexedRevision;
  for (const auto& source : promised.keys) after = std::min(after, source->objects_after);
  ASSIGN_OR_RETURN(const KeysAndHash read,
                   ReadKeysOrFail(data, result, {.through = result.LastIndex(), .after = after}));
  if (!read.keys) return BrokenPromise("its keys cannot be read");
  read.keys->objects_after = after;
  const RevisionScale scale{{promised.bump}};
  std::uint64_t revision = promised.revision;
  for (const auto& source : promised.keys) {
    revision = std::max(revision, source->revision);
    // An index cannot hold the revisions after a very large bump.
    if (read.keys->revision <= kMaxIndexedRevision)
      RETURN_IF_ERROR(CheckSameKeys(*source, *read.keys, scale, promised.may_detach_after));
  }
  return read.is_exact ? CheckReach(scale.NumberOf(read.keys->revision), revision) : Status();
}

}  // namespace

void PromiseState(const Findings& source, Plan& plan) {
  if (!source.backend) return;
  PromisedState& state = plan.state;
  state.revision = source.backend->revision();
  state.applied_index = source.ConsistentIndex();
  state.users = source.backend->users;
  // A compaction replaces the requests that etcd has rejected.
  const std::uint64_t logged =
      CountLoggedWrites(source, plan.wal.drops_entries_after.value_or(source.LastIndex()));
  state.highest_revision = state.revision + Excess(logged, plan.wal.replaced_entries.size());
}

Status PromiseKeys(const FileView& data, const Findings& source, const Plan& plan,
                   PromisedState& state, const KnownKeys& known) {
  const bool is_rebuilt = plan.strategy == Strategy::kRebuild;
  const bool copies_writes = plan.wal.carried_entries > 0 && source.tail.may_write > 0;
  if (plan.state.revision == 0 ||
      !(is_rebuilt || copies_writes || plan.database.compaction || !source.amends.empty()))
    return {};
  Findings kept = source;
  if (is_rebuilt) kept.backend.reset();
  // The old WAL does not foretell the new one if its revisions are from another side of a bump than
  // the database's, or if an alarm may be cleared before it is applied.
  const bool is_foretold =
      plan.wal.renumbering.earlier_bump_unit == 0 &&
      (is_rebuilt || (!source.backend->latest_is_marker && source.backend->alarms.empty() &&
                      source.alarm_requests.empty()));
  const std::uint64_t through =
      is_foretold ? plan.wal.drops_entries_after.value_or(source.LastIndex()) : 0;
  if (known.index && known.through == through) {
    state.keys.push_back(known.index);
    return {};
  }
  ASSIGN_OR_RETURN(const KeysAndHash read, ReadKeysOrFail(data, kept, {.through = through}));
  if (read.keys) state.keys.push_back(read.keys);
  // A WAL that is too long to replay is only counted.
  return read.keys || is_rebuilt ? Status() : CannotListKeys(source.backend_path);
}

Status CheckPromise(const FileView& data, const Findings& result, const PromisedState& promised) {
  if (promised.revision == 0) return {};
  const Backend& backend = *result.backend;
  // The only member of a cluster commits its whole WAL when it starts.
  const std::uint64_t highest = RevisionScale{{promised.bump}}.NumberOf(backend.revision()) +
                                CountLoggedWrites(result, result.LastIndex());
  RETURN_IF_ERROR(CheckReach(backend.revision(), promised.bump.to));
  RETURN_IF_ERROR(CheckReach(highest, promised.revision));
  if (!promised.keys.empty()) RETURN_IF_ERROR(CheckPromisedKeys(data, result, promised));

  // An etcd in a crash loop may have applied the WAL already. A new WAL begins after entry 1.
  if (result.ConsistentIndex() > std::max<std::uint64_t>(promised.applied_index, 1)) return {};
  if (promised.users && *promised.users != backend.users)
    return BrokenPromise("it has other users or roles");
  return CheckReach(highest, promised.highest_revision);
}

}  // namespace rescue::etcd
