// Lists a window's writes, and matches them with the records on the pages.
#include "rescue/etcd/reconstruct/window_fill.h"

namespace rescue::etcd {
namespace {

// Tracks which leases exist, from one request to the next.
class LeaseStates {
 public:
  LeaseStates(std::span<const WalRequest> window, const LastCommit& commit, bool knows_all)
      : knows_all_(knows_all) {
    if (knows_all || !commit.leases) return;
    for (const std::uint64_t lease : *commit.leases) exists_[lease] = Fact::Yes();
    for (const WalRequest& it : window) {
      if (it.request.kind == RequestKind::kLeaseGrant) exists_.erase(it.request.lease);
    }
  }

  void Describe(PendingWrite& write) const {
    const auto describe = [&](std::uint64_t lease) {
      if (lease == 0) return;
      const auto found = exists_.find(lease);
      const Fact exists = found != exists_.end() ? found->second : knows_all_ ? Fact::No() : Fact();
      if (exists.is_no()) write.expired_leases.push_back(lease);
      if (exists.is_unknown()) write.has_unknown_lease = true;
    };
    ForEachWrite(write.request(), [&](const Operation& it) { describe(it.lease); });
  }

  void Follow(const KeyRequest& request, Fact is_admitted) {
    const bool grants = GrantsLease(request);
    if ((!grants && request.kind != RequestKind::kLeaseRevoke) || is_admitted.is_no()) return;
    exists_[request.lease] = is_admitted.is_yes() ? Fact::Observed(grants) : Fact::Unknown();
  }

  // The entries in a gap may have granted or revoked any lease.
  void Forget() {
    exists_.clear();
    knows_all_ = false;
  }

 private:
  std::map<std::uint64_t, Fact> exists_;
  bool knows_all_;
};

}  // namespace

Status WindowFill::AlignUpTo(std::uint64_t highest) {
  const std::uint64_t records = kFillWindow.changes + kMaxRecordsAhead;
  first_revision_ = sources_.pages.CountBack(highest, records);
  RETURN_IF_ERROR(sources_.pages.ForEach(first_revision_, highest, [&](const MergedRecord& it) {
    if (it.trust == Trust::kCorrupt) return;
    const std::uint64_t main = it.record.revision.main;
    if (it.is_reused && main > sources_.pages.compacted()) fill_.has_reused_revisions = true;
    if (revisions_.empty() || revisions_.back().main != main) revisions_.emplace_back().main = main;
    revisions_.back().records.push_back(
        {it.record.revision, std::string(AsText(it.record.key)), it.state()});
  }));
  std::ranges::reverse(revisions_);
  MatchRevisions(window_, revisions_);
  anchors_ = FindAnchors(window_, revisions_);
  for (const Anchor& anchor : anchors_) {
    timeline_.AddWrite(window_[anchor.position].entry.index, anchor.revision);
  }
  for (const RevisionRecords& revision : revisions_) {
    if (revision.writer) fill_.verified.Add(revision.main, revision.main);
    if (revision.is_anchor) ++fill_.agreements;
  }
  return {};
}

std::optional<WalPosition> WindowFill::OldestAnchor() const {
  if (anchors_.empty()) return std::nullopt;
  const Anchor& anchor = anchors_.front();
  return WalPosition{.index = window_[anchor.position].entry.index, .revision = anchor.revision};
}

std::vector<WalRequest> WindowFill::TakeOtherRequests() {
  std::erase_if(window_, [](const WalRequest& it) {
    return it.request.MayWrite() && it.request.kind != RequestKind::kLeaseRevoke;
  });
  return std::move(window_);
}

bool WindowFill::StartsNewCluster() const {
  const auto first = std::ranges::find_if(readable_.entries, &raftlog::EntryRef::has_request);
  return sources_.log.Find(1) != nullptr && !BeganWithARestore(sources_.log) && !window_.empty() &&
         window_.back().entry.index == first->index;
}

std::uint64_t WindowFill::RunEndAt(std::uint64_t index) const {
  if (index <= sources_.log.last_index()) return sources_.log.last_index();
  const auto entries = sources_.entries_after_end;
  const auto first = std::ranges::lower_bound(entries, index, {}, &raftlog::EntryRef::index);
  for (auto entry = first; entry != entries.end() && entry->index == index; ++entry) ++index;
  return index - 1;
}

Status WindowFill::ListWrites() {
  if (window_.empty()) return {};
  ASSIGN_OR_RETURN(Admission admission,
                   Admission::After(sources_.data, readable_, window_.back().entry.index - 1,
                                    sources_.commit.rules));
  LeaseStates leases(window_, sources_.commit, StartsNewCluster());
  std::vector<PendingWrite> all(window_.size());
  for (const Anchor& anchor : anchors_) all[anchor.position].anchor = anchor.revision;
  for (const RevisionRecords& it : revisions_) {
    if (it.writer) all[*it.writer].is_matched = true;
  }
  std::uint64_t run_end = RunEndAt(window_.back().entry.index);
  for (std::size_t position = window_.size(); position-- > 0;) {
    PendingWrite& write = all[position];
    write.logged = &window_[position];
    if (write.index() > run_end) {
      run_end = RunEndAt(write.index());
      leases.Forget();
    }
    write.run_end = run_end;
    const KeyRequest& request = write.request();
    if (request.MayWrite() || GrantsLease(request)) write.is_admitted = admission.Admits(request);
    if (request.kind == RequestKind::kCompaction) {
      compactions_.push_back({write.index(), request.compaction, admission.Admits(request)});
    }
    leases.Describe(write);
    leases.Follow(request, write.is_admitted);
    admission.Follow(request);
    if (request.MayWrite()) writes_.push_back(std::move(write));
  }
  return {};
}

Status WindowFill::ReadHistory() {
  history_.emplace(window_);
  if (writes_.empty()) return {};
  const std::uint64_t last = revisions_.empty() ? first_revision_ : revisions_.front().main;
  return sources_.pages.ForEach(0, last, [&](const MergedRecord& it) {
    const std::string_view key = AsText(it.record.key);
    if (it.trust == Trust::kCorrupt || !history_->Follows(key, it.record.lease)) return;
    history_->Add(key, {it.record.revision.main, it.state(), true, it.is_compacted},
                  first_revision_);
  });
}

}  // namespace rescue::etcd
