#include "rescue/etcd/inspect/conf_change.h"

#include <ranges>

#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

using raftlog::ConfChangeType;
using raftlog::Member;

ConfChangeAt ReadConfChange(const raftlog::Entry& entry) {
  ConfChangeAt at{entry.index, entry.term, std::nullopt, {}};
  if (entry.type != raftlog::EntryType::kConfChange) return at;
  const auto raw = raftlog::DecodeConfChange(entry.data);
  if (!raw) return at;
  MemberChange change{raw->type, raw->node_id, {}, false, false};
  if (raw->type == ConfChangeType::kRemoveNode) {
    // A request has an ID, for the client that waits.
    change.is_forced = raw->id == 0;
  } else {
    auto context = raftlog::ParseMemberContext(AsText(raw->context));
    if (!context || (!context->is_promote && context->member.id != raw->node_id)) return at;
    change.member = std::move(context->member);
    change.promotes = context->is_promote;
  }
  at.change = std::move(change);
  return at;
}

MemberList::MemberList(MemberStore store) {
  store_.removed = std::move(store.removed);
  for (auto& [id, member] : store.members) Put(id, std::move(member));
}

void MemberList::Take(std::uint64_t id) {
  const auto gone = store_.members.extract(id);
  if (gone.empty()) return;
  for (const std::string& url : gone.mapped().peer_urls) urls_.erase({url, id});
  if (gone.mapped().is_learner) --learners_;
}

void MemberList::Put(std::uint64_t id, Member member) {
  Take(id);
  for (const std::string& url : member.peer_urls) urls_.emplace(url, id);
  if (member.is_learner) ++learners_;
  store_.members.emplace(id, std::move(member));
}

bool MemberList::SharesPeerUrl(const Member& wanted) const {
  return std::ranges::any_of(wanted.peer_urls, [&](const std::string& url) {
    auto use = urls_.lower_bound({url, 0});
    if (use != urls_.end() && *use == std::pair(url, wanted.id)) ++use;
    return use != urls_.end() && use->first == url;
  });
}

std::string MemberList::WhyRefused(const MemberChange& change,
                                   const std::set<std::uint64_t>& known) const {
  if (store_.removed.contains(change.id)) return "the member was removed";
  const auto present = store_.members.find(change.id);
  const bool is_present = present != store_.members.end();
  switch (change.type) {
    case ConfChangeType::kAddNode:
    case ConfChangeType::kAddLearnerNode:
      if (change.promotes) {
        if (!is_present) return "the member to promote was not found";
        return present->second.is_learner ? "" : "the member is not a learner";
      }
      if (is_present) return "the member already exists";
      if (SharesPeerUrl(change.member)) return "the peer URL is in use";
      return change.member.is_learner && learners_ > 0 && !known.contains(change.id)
                 ? "the cluster already had a learner"
                 : "";
    case ConfChangeType::kRemoveNode:
      return is_present ? "" : "the member was not found";
    case ConfChangeType::kUpdateNode:
      if (!is_present) return "the member was not found";
      return SharesPeerUrl(change.member) ? "the peer URL is in use" : "";
  }
  return "unknown type of configuration change";
}

void MemberList::Apply(const MemberChange& change) {
  const auto present = store_.members.find(change.id);
  Member member = present == store_.members.end() ? Member() : present->second;
  member.id = change.id;
  switch (change.type) {
    case ConfChangeType::kAddNode:
    case ConfChangeType::kAddLearnerNode:
      if (change.promotes) {
        member.is_learner = false;
      } else {
        member = change.member;
      }
      return Put(change.id, std::move(member));
    case ConfChangeType::kRemoveNode:
      Take(change.id);
      store_.removed.insert(change.id);
      return;
    case ConfChangeType::kUpdateNode:
      member.peer_urls = change.member.peer_urls;
      member.is_learner = change.member.is_learner;
      return Put(change.id, std::move(member));
  }
}

bool MemberList::Publish(const PublishedAttributes& attributes) {
  const auto it = store_.members.find(attributes.member_id);
  if (it == store_.members.end()) return store_.removed.contains(attributes.member_id);
  it->second.name = attributes.name;
  it->second.client_urls = attributes.client_urls;
  return true;
}

std::set<std::uint64_t> KnownMembers(const Findings& findings) {
  std::set<std::uint64_t> known;
  if (findings.backend) {
    for (const Member& member : findings.backend->members) known.insert(member.id);
    known.insert(findings.backend->removed.begin(), findings.backend->removed.end());
  }
  for (const auto& snap : findings.snaps) {
    for (const auto& [id, member] : snap.store.members) known.insert(id);
    known.insert(snap.store.removed.begin(), snap.store.removed.end());
  }
  for (const PublishedAt& at : findings.published) known.insert(at.attributes.member_id);
  return known;
}

MemberStore BackendStore(const Findings& findings) {
  MemberStore store;
  if (!findings.backend) return store;
  for (const Member& member : findings.backend->members) store.members.emplace(member.id, member);
  store.removed.insert(findings.backend->removed.begin(), findings.backend->removed.end());
  return store;
}

namespace {

// The oldest member list that the log leads on from, and the entry up to which it speaks.
std::pair<MemberStore, std::uint64_t> OldestList(const Findings& findings) {
  const auto& entries = findings.log->entries;
  const std::uint64_t before = entries.empty() ? 0 : entries.front().index - 1;
  if (before == 0) return {};
  for (const auto& snap : findings.snaps | std::views::reverse) {
    if (snap.metadata.index < before) continue;
    return {MemberStore{snap.store.members, snap.store.removed}, snap.metadata.index};
  }
  return {BackendStore(findings), findings.ConsistentIndex()};
}

}  // namespace

void MarkRefusedChanges(Findings& findings) {
  if (!findings.log || findings.conf_changes.empty()) return;
  const auto known = KnownMembers(findings);
  auto [store, through] = OldestList(findings);
  MemberList members(std::move(store));
  for (ConfChangeAt& at : findings.conf_changes) {
    if (!at.change) continue;
    if (at.index > through) {
      at.refused = members.WhyRefused(*at.change, known);
      if (at.refused.empty()) members.Apply(*at.change);
    } else if (at.change->type != ConfChangeType::kRemoveNode && !known.contains(at.change->id)) {
      at.refused = "the member never joined";
    }
  }
}

}  // namespace rescue::etcd
