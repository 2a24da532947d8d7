#include "rescue/etcd/backup/survey.h"

#include "rescue/common/base/watched_view.h"
#include "rescue/etcd/backup/events.h"

namespace rescue::backup {
namespace {

// How many stored bytes of an object were read.
using ObjectProgress = std::function<void(std::uint64_t)>;

Status SurveyObject(const FileView& files, const Contents& contents, SurveyedObject& found,
                    const ObjectProgress& progress) {
  const StoreObject& full = found.object;
  ASSIGN_OR_RETURN(const Full base,
                   FindFull(files, full.path, contents.name ? contents.name(full) : full.path));
  found.made = base.moment.at;
  JudgeOptions judge;
  judge.progress = [&](std::uint64_t done, std::uint64_t size) {
    // The digest, then perhaps the pages: no more than what is stored.
    progress(size == 0 ? 0
                       : static_cast<std::uint64_t>(static_cast<double>(full.size) *
                                                    static_cast<double>(done) /
                                                    static_cast<double>(size)));
  };
  RETURN_IF_ERROR(SurveyFull(files, base, full.path, judge, !full.is_loose, found.snapshot));
  if (found.snapshot->revision >= full.name.last) return {};
  return Fail(
      ErrorKind::kDataDamaged, "full-short",
      fmt::format(
          "the full snapshot {} ends at revision {}, but its file name indicates revision {}",
          full.path, found.snapshot->revision, full.name.last),
      "download the file again; if the error persists, the file is misnamed, so use an "
      "earlier full snapshot");
}

Status SurveyDelta(const FileView& files, SurveyedObject& found, const ObjectProgress& progress) {
  const auto count = [&](const Event& event) -> Status {
    ++found.events;
    if (event.tombstone) ++found.deletions;
    return {};
  };
  return ForEachEvent(files, found.object, count, progress);
}

// What ends the way to where the names lead, if they lead further than what is whole.
std::optional<Error> FindObstacle(const StoreSurvey& survey) {
  const auto problem_of = [&](const StoreObject& object) {
    const auto found = std::ranges::find(survey.objects, object, &SurveyedObject::object);
    return found == survey.objects.end() ? std::nullopt : found->problem;
  };
  // Names alone, for damaged fulls cannot be asked.
  const auto promised = NewestChain(survey.store);
  if (!promised) return promised.error();
  if (promised->reachable > survey.reachable || !survey.chain) {
    if (auto problem = problem_of(promised->full)) return problem;
    for (const StoreObject& delta : promised->deltas) {
      if (auto problem = problem_of(delta)) return problem;
    }
  }
  return std::nullopt;
}

// How far the objects that are whole lead, and what ends it.
void FollowChain(const Contents& contents, StoreSurvey& survey) {
  Store whole;
  for (const SurveyedObject& found : survey.objects) {
    if (!found.problem) whole.objects.push_back(found.object);
  }
  const auto chain = NewestChain(whole, contents);
  if (chain) {
    survey.reachable = chain->reachable;
    survey.chain = *chain;
  }
  survey.obstacle = FindObstacle(survey);
  if (survey.obstacle) return;
  if (!chain) {
    survey.obstacle = chain.error();
  } else if (const Status sound = RefuseGap(*chain); !sound) {
    survey.obstacle = sound.error();
  }
}

}  // namespace

Status SurveyFull(const FileView& files, const Full& full, const std::string& shown,
                  const JudgeOptions& options, bool in_store, std::optional<SnapshotFile>& found) {
  ASSIGN_OR_RETURN(const auto file, full.Open(files));
  ASSIGN_OR_RETURN(found, full.Judge(*file, options));
  if (full.copy && !full.copy->damage.empty()) {
    found->verdict = Verdict::kDamaged;
    found->reason = "the copy can only be restored with a loss: " + full.copy->damage;
  }
  if (!options.read && found->verdict == Verdict::kNoTrailer) return {};
  return Accept(*found, {.hash_mismatch = false, .in_store = in_store}, shown);
}

Result<StoreSurvey> SurveyStore(const FileView& view, const Store& store, const Contents& contents,
                                const JudgeOptions& options) {
  StoreSurvey survey;
  survey.store = store;
  std::uint64_t total = 0;
  for (const auto& object : store.objects) total += object.size;
  std::uint64_t done = 0;
  const ObjectProgress progress = [&](std::uint64_t more) {
    if (options.progress) options.progress(std::min(done + more, total), total);
  };
  for (const auto& object : store.objects) {
    SurveyedObject& found = survey.objects.emplace_back(object, options.read);
    if (!found.read) continue;
    Status read = ReadAll(view, [&](const FileView& files) {
      return object.name.kind == ObjectKind::kFull ? SurveyObject(files, contents, found, progress)
                                                   : SurveyDelta(files, found, progress);
    });
    if (!read) found.problem = std::move(read).error();
    done += object.size;
    progress(0);
  }
  FollowChain(options.read ? contents : Contents(), survey);
  return survey;
}

}  // namespace rescue::backup
