#include "rescue/etcd/backup/chain.h"

#include <tuple>

#include "rescue/common/base/step_list.h"
#include "rescue/etcd/backup/backup_files.h"

namespace rescue::backup {
namespace {

// Compressed snapshots without a revision in their name are read for it, newest first: a folder may
// have hundreds of them, and who asks waits.
constexpr std::uint64_t kMostRead = 512 * kMiB;
// So many older fulls with higher revisions are compared: what etcd has left may be years of them.
constexpr int kMostLeft = 16;

using Objects = std::vector<const StoreObject*>;

bool IsLater(const StoreObject& one, const StoreObject& other) {
  return one.name.created >= other.name.created;
}

// The deltas of a store, by their first revision.
class Deltas {
 public:
  Deltas(const Store& store, const Contents& contents) : contents_(contents) {
    for (const StoreObject& object : store.objects) {
      if (object.name.kind == ObjectKind::kDelta) by_start_.push_back(&object);
    }
    std::ranges::sort(by_start_, {}, [](const StoreObject* delta) {
      return std::tuple(delta->name.start, delta->name.last, delta->name.created,
                        std::string_view(delta->path));
    });
    for (const StoreObject* delta : by_start_) {
      if (runs_.empty() || delta->name.start > runs_.back().second + 1) {
        runs_.emplace_back(delta->name.start, 0);
      }
      runs_.back().second = std::max(runs_.back().second, delta->name.last);
    }
  }

  // As far as names lead from there, of whatever past they are.
  std::uint64_t Bound(std::uint64_t revision) const {
    const auto run =
        std::ranges::lower_bound(runs_, revision, {}, [](const auto& each) { return each.second; });
    return run != runs_.end() && run->first <= revision + 1 ? run->second : revision;
  }
  std::uint64_t last() const { return runs_.empty() ? 0 : runs_.back().second; }
  // By time; null without any.
  const StoreObject* newest() const {
    const auto found = std::ranges::max_element(
        by_start_, [](const auto* one, const auto* other) { return MadeBefore(*one, *other); });
    return found == by_start_.end() ? nullptr : *found;
  }

  Chain Follow(const StoreObject& full, std::optional<std::uint64_t> held) const {
    Chain chain;
    chain.full = full;
    chain.reachable = std::max(held.value_or(0), full.name.last);
    const StoreObject* before = &chain.full;
    Objects open;  // those that start early enough
    // The WAL of a copy takes the place of deltas.
    auto next = full.is_copy ? by_start_.end() : by_start_.begin();
    while (true) {
      for (; next != by_start_.end() && (*next)->name.start <= chain.reachable + 1; ++next) {
        open.push_back(*next);
      }
      std::erase_if(open, [&](const StoreObject* delta) {
        if (delta->name.last > chain.reachable) return false;
        if (IsLater(*delta, full)) chain.contained.push_back(*delta);
        return true;
      });
      if (open.empty()) break;
      const auto best = std::ranges::max_element(open, {}, [&](const StoreObject* delta) {
        return std::tuple(IsLater(*delta, full), delta->name.start == chain.reachable + 1,
                          delta->name.created, delta->name.last);
      });
      const StoreObject* const delta = *best;
      open.erase(best);
      if (!LeadsOn(chain, *before, *delta)) continue;
      chain.reachable = delta->name.last;
      chain.deltas.push_back(*delta);
      before = delta;
    }
    chain.newest = chain.reachable;
    for (; next != by_start_.end(); ++next) {
      const StoreObject& delta = **next;
      if (!IsLater(delta, full)) continue;
      if (!chain.gap) chain.gap = Gap{chain.reachable + 1, delta.name.start - 1, delta.path};
      chain.newest = std::max(chain.newest, delta.name.last);
      chain.beyond.push_back(delta);
    }
    chain.target = chain.reachable;
    return chain;
  }

 private:
  // Whether a delta that starts early enough is of the chain's past. `before` is the object that it
  // follows.
  bool LeadsOn(const Chain& chain, const StoreObject& before, const StoreObject& delta) const {
    const StoreObject& full = chain.full;
    const bool is_later = IsLater(delta, full);
    // As one snapshotter makes them.
    if (is_later && (delta.name.start == before.name.last + 1 || before.is_loose)) return true;
    const bool repeats = delta.name.start <= chain.reachable;
    if (repeats && contents_.compare) return MayContinue(before, delta);
    if (is_later) return true;
    // Made before the full, and with later revisions: a compaction job took its time, or etcd went
    // back to an older state. Then what was made since is all that counts,
    if (IsLater(before, full) && &before != &full) return false;
    if (&before != &full || !contents_.compare) return true;
    // and the full holds something else than the deltas of that time.
    const auto same_time = std::ranges::find_if(by_start_, [&](const StoreObject* each) {
      return !IsLater(*each, full) && each->name.start <= full.name.last &&
             each->name.last >= full.name.last;
    });
    return same_time == by_start_.end() || MayContinue(full, **same_time);
  }

  // What cannot be read, or is damaged, says so when the chain is read; older ones are not needed.
  bool MayContinue(const StoreObject& one, const StoreObject& other) const {
    const auto match = contents_.compare(one, other);
    return match ? !match->different : !MadeBefore(other, one);
  }

  const Contents& contents_;
  Objects by_start_;
  // Revisions that deltas have without a hole: first and last.
  std::vector<std::pair<std::uint64_t, std::uint64_t>> runs_;
};

// With its content where the name does not say what it holds, or where that may close a hole. What
// a compressed full holds is known only when all of it was read: where deltas follow on its name,
// that will do.
Result<Chain> ChainOf(const Deltas& deltas, const StoreObject& full, const Contents& contents) {
  Chain chain = deltas.Follow(full, std::nullopt);
  const bool by_name = !full.is_loose && full.name.compression != Compression::kNone &&
                       !chain.deltas.empty() && !chain.gap;
  if (!contents.held || by_name) return chain;
  ASSIGN_OR_RETURN(const std::uint64_t held, contents.held(full));
  chain = deltas.Follow(full, held);
  if (contents.damage) chain.damage = contents.damage(full);
  return chain;
}

// The object that brings a chain to this revision.
const StoreObject& HolderOf(const Chain& chain, std::uint64_t revision) {
  const auto delta = std::ranges::find_if(
      chain.deltas, [&](const auto& each) { return each.name.last >= revision; });
  const bool is_full = chain.deltas.empty() || revision < chain.deltas.front().name.start;
  return is_full || delta == chain.deltas.end() ? chain.full : *delta;
}

std::string Describe(const Chain& chain) {
  const Moment moment = MomentOf(chain, chain.reachable);
  return fmt::format("{} ({}, revision {}, {})", chain.full.path,
                     DescribeTime(moment.at, moment.by_file), chain.reachable,
                     FormatSize(chain.full.size));
}

// Looks at one full after the other, newest first, and keeps the chain that leads furthest.
class Choice {
 public:
  Choice(const Deltas& deltas, const Contents& contents) : deltas_(deltas), contents_(contents) {}

  Status Consider(const StoreObject& full) {
    const bool is_packed = full.is_slow_to_open();
    if (best_ && full.is_loose && is_packed && read_ > kMostRead) return {};
    if (best_ && !full.is_loose && (!MayBeBetter(full) || ++left_ > kMostLeft)) return {};
    if (is_packed && full.is_loose) read_ += full.size;
    auto chain = ChainOf(deltas_, full, contents_);
    if (!chain) {
      passed_over_.push_back({full, std::move(chain).error()});
      return {};
    }
    if (!best_) {
      newest_ = best_ = *std::move(chain);
      FindStray();
      return {};
    }
    if (!full.is_loose && chain->reachable <= best_->reachable && !LeadsToStray(full)) return {};
    return Compare(*std::move(chain));
  }

  Result<Chain> Finish() {
    if (!best_) return Fail(passed_over_.front().reason);
    Chain& chain = *best_;
    const PassedOver* highest = nullptr;
    for (const PassedOver& each : passed_over_) {
      const bool is_later = IsLater(each.object, chain.full);
      const bool may_have_more = each.object.is_loose || each.object.name.last > chain.reachable;
      // What it holds is not known, and it may be what is looked for.
      const bool lacks_room = each.reason.code == "no-space" || each.reason.code == "no-memory";
      if ((IsReadError(each.reason) || lacks_room) && is_later && may_have_more)
        return Fail(each.reason);
      if (!is_later && (IsUnread(each.reason) || each.object.is_copy)) {
        chain.warnings.push_back(fmt::format("{} seems older, but could not be compared: {}",
                                             each.object.path, each.reason.message));
      }
      if (!is_later && each.object.name.last > chain.reachable &&
          (highest == nullptr || each.object.name.last > highest->object.name.last)) {
        highest = &each;
      }
    }
    if (highest != nullptr) {
      chain.warnings.push_back(
          fmt::format("skipped {}, which is older but has a higher revision: {}",
                      highest->object.path, highest->reason.message));
    }
    if (newest_->full.is_loose && newest_->full.name.created > chain.full.name.created) {
      chain.warnings.push_back(
          fmt::format("skipped {}, which has a later timestamp but {}only reaches revision {}",
                      newest_->full.path, newest_->damage.empty() ? "" : "is corrupt, and ",
                      newest_->reachable));
    }
    if (other_) {
      chain.warnings.push_back(
          Offer("{} has a higher revision but belongs to {}[; to use it, specify {}]",
                Describe(*other_), other_history_, OptionFor(*other_)));
    } else if (!chain.gap && deltas_.last() > chain.reachable) {
      chain.warnings.push_back(fmt::format(
          "some delta snapshots reach revision {}, but they are not a continuation of the snapshot "
          "{}",
          deltas_.last(), chain.deltas.empty() ? chain.full.path : chain.deltas.back().path));
    }
    chain.passed_over = std::move(passed_over_);
    return std::move(chain);
  }

 private:
  static std::int64_t TimeOf(const Chain& chain) { return MomentOf(chain, chain.reachable).at; }

  bool LeadsToStray(const StoreObject& full) const {
    return stray_ != nullptr && full.name.last < stray_->name.start &&
           deltas_.Bound(full.name.last) >= stray_->name.last;
  }
  // By its name.
  bool MayBeBetter(const StoreObject& full) const {
    return deltas_.Bound(full.name.last) > best_->reachable || LeadsToStray(full);
  }

  // A compaction job may still save the past that etcd has left: then who wrote last is in another
  // chain than the newest full's.
  void FindStray() {
    const StoreObject* const last = deltas_.newest();
    if (!contents_.compare || last == nullptr || last->name.created <= TimeOf(*best_)) return;
    const auto match =
        contents_.compare(HolderOf(*best_, std::min(last->name.last, best_->reachable)), *last);
    if (match && match->different) stray_ = last;
  }

  // Of two chains, by what both hold last: before that they may have been one.
  Result<etcd::KeyMatch> MatchEnds(const Chain& chain, const etcd::KeyMatch& fulls) const {
    if (fulls.different || !contents_.compare) return fulls;
    const std::uint64_t last = std::min(best_->reachable, chain.reachable);
    const StoreObject& ours = HolderOf(*best_, last);
    const StoreObject& theirs = HolderOf(chain, last);
    if (ours == best_->full && theirs == chain.full) return fulls;
    ASSIGN_OR_RETURN(etcd::KeyMatch ends, contents_.compare(ours, theirs));
    ends.identical += fulls.identical;
    return ends;
  }

  // With one that is older by time.
  Status Compare(Chain chain) {
    const auto fulls =
        contents_.compare ? contents_.compare(best_->full, chain.full) : etcd::KeyMatch();
    auto ends = fulls ? MatchEnds(chain, *fulls) : fulls;
    if (!ends) {
      passed_over_.push_back({chain.full, std::move(ends).error()});
      return {};
    }
    const auto relation = contents_.compare ? etcd::RelationOf(*ends) : etcd::Relation::kForked;
    // Both sides of a rollback have the same old records. The higher revision wins against a later
    // time only if that backup also has the other's last write.
    if (relation == etcd::Relation::kOneHistory && chain.reachable > best_->reachable &&
        TimeOf(chain) < TimeOf(*best_) && ends->agreed < best_->reachable) {
      return AskWhich(
          fmt::format("{} has the latest time, but {} has a higher revision. Either the "
                      "cluster was rolled back in between, or the times are misleading",
                      Describe(*best_), Describe(chain)),
          *best_, chain);
    }
    const bool is_other_cluster = fulls->different && !fulls->has_common_past();
    // The times and the revisions disagree, and the records do not show which are right.
    const bool is_undecided =
        relation == etcd::Relation::kUnknown && chain.reachable > best_->reachable;
    // A store of etcdbrctl's is of one etcd, whatever that went back to.
    if ((is_other_cluster || is_undecided) && chain.full.is_loose) {
      return AskWhich(
          fmt::format("the latest backup, {}, {} from a different cluster than {}",
                      Describe(*best_), is_undecided ? "may be" : "is", Describe(chain)),
          chain, *best_);
    }
    if (relation != etcd::Relation::kOneHistory) {
      if (LeadsToStray(chain.full) && TimeOf(chain) > TimeOf(*best_)) std::swap(*best_, chain);
      const std::uint64_t known = std::max(best_->reachable, other_ ? other_->reachable : 0);
      if (chain.reachable > known) {
        other_ = std::move(chain);
        other_history_ =
            is_undecided ? "a history that could not be matched"
            : is_other_cluster
                ? "another cluster (a newer cluster later saved its backups to the same location)"
                : "a diverged history (etcd was later restored to an older state)";
      }
      return {};
    }
    const auto rank = [](const Chain& one) { return std::pair(one.reachable, one.damage.empty()); };
    if (rank(chain) > rank(*best_)) std::swap(*best_, chain);
    if (best_->damage.empty() || !chain.damage.empty()) return {};
    return AskWhich(fmt::format("{} has the most recent writes, but is corrupt, and may lack keys "
                                "that {} has",
                                Describe(*best_), Describe(chain)),
                    *best_, chain);
  }

  Status AskWhich(const std::string& doubt, const Chain& one, const Chain& other) const {
    return WithRetry(
        Fail(ErrorKind::kUsage, "several-clusters", "choose a backup: " + doubt,
             Offer("[specify which backup to use: {} or {}]", OptionFor(one), OptionFor(other))),
        {ChoiceOf(one), ChoiceOf(other)});
  }

  // How it is asked for.
  CommandOption ChoiceOf(const Chain& chain) const {
    if (!chain.full.is_loose) return {"--to-revision", std::to_string(chain.reachable)};
    return {"--from", contents_.name ? contents_.name(chain.full) : chain.full.path};
  }
  Prose OptionFor(const Chain& chain) const {
    const std::string value = ShellWord(ChoiceOf(chain).value);
    return chain.full.is_loose ? Offer("<--from> {}", value) : Offer("<--to-revision> {}", value);
  }

  const Deltas& deltas_;
  const Contents& contents_;
  std::uint64_t read_ = 0;
  int left_ = 0;
  const StoreObject* stray_ = nullptr;  // newer than all that the newest full leads to
  std::optional<Chain> newest_;
  std::optional<Chain> best_;
  std::optional<Chain> other_;  // of another past
  std::string_view other_history_;
  std::vector<PassedOver> passed_over_;
};

// Ends the chain at a point in time.
Status CutAt(std::uint64_t to_revision, Chain& chain) {
  if (chain.reachable < to_revision) {
    if (to_revision <= chain.newest) RETURN_IF_ERROR(RefuseGap(chain));
    return Fail(
        ErrorKind::kUsage, "revision-unreachable",
        fmt::format(
            "cannot restore to revision {}: the backups starting with {} only reach revision {}",
            to_revision, chain.full.path, chain.reachable),
        fmt::format("choose a revision up to {}", chain.reachable));
  }
  std::erase_if(chain.deltas,
                [&](const StoreObject& delta) { return delta.name.start > to_revision; });
  chain.target = to_revision;
  return {};
}

Error NoFull(const Store& store, std::optional<std::uint64_t> to_revision) {
  if (store.objects.empty()) {
    return {ErrorKind::kUsage, "no-backup", "choose a backup: no backups found",
            "specify the directory that contains v1/ or v2/"};
  }
  if (to_revision) {
    return {
        ErrorKind::kDataDamaged, "no-full",
        fmt::format(
            "cannot restore to revision {}: there is no full snapshot at or before this revision",
            *to_revision),
        "choose a later revision; the backups command lists the available ones"};
  }
  return {
      ErrorKind::kDataDamaged, "no-full",
      "choose a backup: found delta snapshots, but not the full snapshot that they are based on",
      "add the full snapshot (Full-...) that was taken before the first delta snapshot"};
}

Result<Chain> ChainTo(const Store& store, std::uint64_t to_revision, const Contents& contents) {
  const Deltas deltas(store, contents);
  // The first full's, when none leads to the wanted revision.
  std::optional<Error> refusal;
  for (const StoreObject& full : Fulls(store)) {
    if (full.name.last > to_revision) continue;
    const auto held = contents.held ? contents.held(full) : full.name.last;
    if (held && *held > to_revision) continue;
    Chain chain = deltas.Follow(full, held ? *held : 0);
    Status cut = held ? CutAt(to_revision, chain) : Fail(held.error());
    if (cut) return chain;
    if (!refusal) refusal = std::move(cut).error();
  }
  if (refusal) return Fail(*std::move(refusal));
  return Fail(NoFull(store, to_revision));
}

}  // namespace

Status RefuseGap(const Chain& chain) {
  if (!chain.gap) return {};
  return Fail(ErrorKind::kDataDamaged, "backup-gap",
              fmt::format("gap in the delta snapshots: revisions {} to {} are missing before {}",
                          chain.gap->first, chain.gap->last, chain.gap->before),
              Offer("add the missing delta snapshot[, or restore to the last revision before the "
                    "gap with <--to-revision> {}]",
                    chain.reachable));
}

Moment MomentOf(const Chain& chain, std::uint64_t revision) {
  const StoreObject* last = &chain.full;
  for (const StoreObject& delta : chain.deltas) {
    if (delta.name.start <= revision) last = &delta;
  }
  return {last->name.created, last->by_file, revision};
}

std::vector<StoreObject> Fulls(const Store& store) {
  std::vector<StoreObject> fulls;
  for (const auto& object : store.objects) {
    if (object.name.kind == ObjectKind::kFull) fulls.push_back(object);
  }
  std::ranges::sort(fulls,
                    [](const auto& one, const auto& other) { return MadeBefore(other, one); });
  return fulls;
}

Result<Chain> NewestChain(const Store& store, const Contents& contents) {
  const auto fulls = Fulls(store);
  if (fulls.empty()) return Fail(NoFull(store, std::nullopt));
  const Deltas deltas(store, contents);
  Choice choice(deltas, contents);
  for (const StoreObject& full : fulls) RETURN_IF_ERROR(choice.Consider(full));
  return choice.Finish();
}

Result<Chain> ChooseChain(const Store& store, std::optional<std::uint64_t> to_revision,
                          const Contents& contents) {
  if (to_revision) return ChainTo(store, *to_revision, contents);
  ASSIGN_OR_RETURN(Chain chain, NewestChain(store, contents));
  for (const auto& [object, reason] : chain.passed_over) {
    if (object.name.last <= chain.reachable || !IsLater(object, chain.full)) continue;
    Error error = reason;
    error.hint = Offer(
        "download the file again[, or restore from the remaining backups with <--to-revision> {}]",
        chain.reachable);
    return Fail(std::move(error));
  }
  RETURN_IF_ERROR(RefuseGap(chain));
  return chain;
}

}  // namespace rescue::backup
