// What a configuration change does to the members when etcd applies it, or why etcd refuses it: a
// refused one stays in the log like any other. Whoever reads configuration changes asks here.
//
// Sources: membership/cluster.go (ValidateConfigurationChange) and server.go (applyConfChange) of
// 3.4 to 3.7.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/mvcc/raft_request.h"
#include "rescue/etcd/raftlog/member.h"
#include "rescue/etcd/raftlog/raft.h"

namespace rescue::etcd {

struct Findings;

struct MemberChange {
  raftlog::ConfChangeType type = raftlog::ConfChangeType::kAddNode;
  std::uint64_t id = 0;
  raftlog::Member member;  // of additions and updates; a promotion says nothing but the ID
  bool promotes = false;   // a learner
  // A removal that no member was asked for: etcd --force-new-cluster, or a rescue.
  bool is_forced = false;
};

// As it stands in the log.
struct ConfChangeAt {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  // Empty for what ends every etcd that applies it, and for ConfChangeV2, which none applies.
  std::optional<MemberChange> change;
  std::string refused;  // why etcd did not carry it out; empty: it did, as far as can be told

  // Nothing where it did not happen.
  const MemberChange* done() const { return change && refused.empty() ? &*change : nullptr; }
};

ConfChangeAt ReadConfChange(const raftlog::Entry& entry);

// A member list as a server keeps it.
struct MemberStore {
  std::map<std::uint64_t, raftlog::Member> members;
  std::set<std::uint64_t> removed;
};

// The same while changes are applied to it, each in logarithmic time.
class MemberList {
 public:
  MemberList() = default;
  explicit MemberList(MemberStore store);

  // Empty when etcd carries it out. One learner at a time is taken; etcd 3.6 and later can be told
  // to take more (--max-learners), which no file says: `known`, the IDs that are or were members by
  // any other place, shows who came in.
  std::string WhyRefused(const MemberChange& change, const std::set<std::uint64_t>& known) const;
  void Apply(const MemberChange& change);
  // A member's name and client URLs, as it says itself. False when it is unknown, where etcd panics
  // (membership/cluster.go, UpdateAttributes).
  bool Publish(const PublishedAttributes& attributes);

  const MemberStore& store() const { return store_; }

 private:
  bool SharesPeerUrl(const raftlog::Member& wanted) const;
  void Put(std::uint64_t id, raftlog::Member member);
  void Take(std::uint64_t id);

  MemberStore store_;
  std::set<std::pair<std::string, std::uint64_t>> urls_;  // with whose they are
  std::size_t learners_ = 0;
};

// Everybody who is or was a member, by any place but the configuration changes themselves.
std::set<std::uint64_t> KnownMembers(const Findings& findings);
// What the backend lists.
MemberStore BackendStore(const Findings& findings);
// Fills ConfChangeAt::refused, once all else is found.
void MarkRefusedChanges(Findings& findings);

}  // namespace rescue::etcd
