#include "rescue/etcd/compare/key_loss.h"

namespace rescue::etcd {
namespace {

// Collects one KeySet from the writes of one index.
class KeySetBuilder {
 public:
  KeySetBuilder(const KeyIndex& index, const KeyIndex& other) : index_(index), other_(other) {}

  void Add(const KeyVersion& write, bool is_uncertain = false) {
    ++set_.count;
    if (is_uncertain) ++set_.uncertain;
    ++groups_[write.group];
    std::string_view name = index_.NameOf(write.key);
    if (name.empty()) name = other_.NameOf(write.key);
    if (!name.empty()) set_.names.push_back({std::string(name), write.modified, is_uncertain});
  }

  KeySet Finish() && {
    for (const auto& [group, count] : groups_) set_.groups[index_.groups[group]] += count;
    std::ranges::sort(set_.names, [](const LostKey& a, const LostKey& b) {
      return std::tie(b.revision, a.name) < std::tie(a.revision, b.name);
    });
    if (set_.names.size() > KeySet::kMaxNames) set_.names.resize(KeySet::kMaxNames);
    set_.names.shrink_to_fit();
    return std::move(set_);
  }

 private:
  const KeyIndex& index_;
  const KeyIndex& other_;
  KeySet set_;
  std::map<std::uint16_t, std::uint64_t> groups_;
};

// Returns the revision up to which a summary may have left out a key like this one.
std::uint64_t UnlistedUpTo(const ScaledKeys& keys, const KeyVersion& like) {
  if (KeyIndex::ShardOf(like.key) < keys.index.complete_shards) return 0;
  return keys.scale.NumberOf(like.is_heartbeat ? keys.index.heartbeats_after
                                               : keys.index.objects_after);
}

class KeyLossFinder {
 public:
  KeyLossFinder(const ScaledKeys& own, const ScaledKeys& kept, const KeyMatch& match,
                bool is_tail_void)
      : own_(own), kept_(kept), match_(match), is_tail_void_(is_tail_void) {}

  KeyLoss Run() && {
    ForEachKeyOfBoth(own_.index, kept_.index, [&](KeyVersions own, KeyVersions kept) {
      const KeyVersion* const write = own.empty() ? nullptr : own.data();
      const KeyVersion* const theirs = kept.empty() ? nullptr : kept.data();
      const bool is_live_there = theirs != nullptr && theirs->is_live();
      if (write == nullptr || !write->is_live()) {
        if (is_live_there) JudgeDeletion(write, *theirs);
        if (theirs == nullptr && write != nullptr && !write->is_heartbeat &&
            own_.Modified(*write) > match_.agreed && UnlistedUpTo(kept_, *write) > 0) {
          loss_.may_hide_deletions = true;
        }
      } else if (!is_live_there || theirs->value != write->value) {
        JudgePut(*write, theirs);
      }
    });
    loss_.missing = std::move(missing_).Finish();
    loss_.changed = std::move(changed_).Finish();
    loss_.revived = std::move(revived_).Finish();
    loss_.deleted = std::move(deleted_).Finish();
    if (!own_.index.gap.empty() || own_.scale.NumberOf(own_.index.objects_after) > match_.agreed) {
      loss_.is_complete = false;
    }
    const bool has_summary = own_.index.objects_after > 0 || kept_.index.objects_after > 0;
    if (has_summary &&
        (loss_.deleted.count > 0 || own_.scale.NumberOf(own_.index.compacted) > match_.agreed))
      loss_.may_hide_deletions = true;
    loss_.is_kubernetes = std::ranges::any_of(
        own_.index.groups, [](const KeyGroup& group) { return !group.resource.empty(); });
    return std::move(loss_);
  }

 private:
  // Whether the kept copy can have had this write, and have deleted or replaced it later.
  bool CanHaveHad(const KeyVersion& write, const KeyVersion* theirs) const {
    const std::uint64_t revision = own_.Modified(write);
    if (match_.forked && revision >= *match_.forked) return false;
    if (const Fact answer = AnswerAbout(write); !answer.is_unknown()) return answer.is_yes();
    // The key is still live here, so a deletion must be after the common past.
    const std::uint64_t live_until = std::max(revision, match_.agreed);
    if (theirs == nullptr) return live_until < kept_.scale.NumberOf(kept_.index.compacted);
    if (!theirs->is_live()) return kept_.Modified(*theirs) > live_until;
    return kept_.Created(*theirs) > live_until || CanFollow(own_, write, kept_, *theirs);
  }

  // Whether a running member has said that it has had this write.
  Fact AnswerAbout(const KeyVersion& write) const {
    for (const auto& [asked, has_had_it] : kept_.index.answers) {
      if (asked.key == write.key && asked.modified == write.modified &&
          asked.value == write.value && kept_.Modified(asked) == own_.Modified(write)) {
        return Fact::Observed(has_had_it);
      }
    }
    return Fact::Unknown();
  }

  // A member that has served alone can follow the leader again with its own writes still in its
  // database. So once the two differ within their common past, it vouches for no missing key.
  bool IsCommon(const KeyVersion& write, const KeyVersion* theirs) const {
    if (own_.Modified(write) > match_.agreed) return false;
    return theirs != nullptr || !match_.has_other_writes || AnswerAbout(write).is_yes();
  }

  // Whether the value is more likely to be corrupt than to have been written.
  bool IsCorrupt(const KeyVersion& write, const KeyVersion* theirs) const {
    const bool is_same_write = theirs != nullptr && theirs->version == write.version &&
                               kept_.Modified(*theirs) == own_.Modified(write);
    if (write.is_unlogged && is_same_write && match_.has_common_past()) return true;
    const bool is_replaced = theirs != nullptr && CanFollow(own_, write, kept_, *theirs);
    return own_.Modified(write) <= match_.agreed &&
           (own_.index.is_corrupt || (write.is_unlogged && is_replaced));
  }

  void JudgePut(const KeyVersion& write, const KeyVersion* theirs) {
    const std::uint64_t revision = own_.Modified(write);
    const bool is_common = IsCommon(write, theirs);
    const bool can_have_had = CanHaveHad(write, theirs);
    const std::uint64_t unlisted = theirs == nullptr ? UnlistedUpTo(kept_, write) : 0;
    const bool is_live_there = theirs != nullptr && theirs->is_live();
    if (write.is_heartbeat) {
      if (!is_common) ++loss_.heartbeats;
    } else if (revision <= unlisted) {
      if (!is_common) loss_.is_complete = false;
    } else if (is_common && (can_have_had || kept_.index.is_corrupt)) {
      // What a corrupt copy lacks of the common past is the loss of its repair.
      if (!is_live_there && !kept_.index.is_corrupt) deleted_.Add(write);
    } else if ((write.is_presumed && is_tail_void_) || write.is_superseded ||
               IsCorrupt(write, theirs)) {
      ++loss_.unproven;
    } else {
      const bool is_in_both =
          is_live_there || own_.Created(write) <= std::min(unlisted, match_.agreed);
      (is_in_both ? changed_ : missing_).Add(write, can_have_had);
      loss_.newest = std::max(loss_.newest, revision);
    }
  }

  // `deletion` is null if the key has never existed here, or if its deletion is compacted.
  void JudgeDeletion(const KeyVersion* deletion, const KeyVersion& theirs) {
    const std::uint64_t created = kept_.Created(theirs);
    if (theirs.is_heartbeat || created > match_.agreed) return;
    if (deletion != nullptr) {
      const bool is_void = deletion->is_presumed && is_tail_void_;
      if (!is_void && own_.Modified(*deletion) > match_.agreed) revived_.Add(theirs);
    } else if (!own_.index.is_corrupt && created > UnlistedUpTo(own_, theirs) &&
               own_.scale.NumberOf(own_.index.compacted) > match_.agreed) {
      revived_.Add(theirs);
    }
  }

  const ScaledKeys& own_;
  const ScaledKeys& kept_;
  const KeyMatch& match_;
  const bool is_tail_void_;
  KeySetBuilder missing_{own_.index, kept_.index};
  KeySetBuilder changed_{own_.index, kept_.index};
  KeySetBuilder revived_{kept_.index, own_.index};
  KeySetBuilder deleted_{own_.index, kept_.index};
  KeyLoss loss_;
};

}  // namespace

KeyLoss FindKeyLoss(const ScaledKeys& given_up, const ScaledKeys& kept, const KeyMatch& match,
                    bool is_tail_void) {
  return KeyLossFinder(given_up, kept, match, is_tail_void).Run();
}

}  // namespace rescue::etcd
