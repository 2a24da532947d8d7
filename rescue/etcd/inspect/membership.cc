#include "rescue/etcd/inspect/membership.h"

#include "rescue/etcd/inspect/startup_simulator.h"

namespace rescue::etcd {
namespace {

PlaceView Absent(MembershipPlace place, std::string note) {
  return {place, false, std::move(note), 0, {}};
}

void TakeConfState(const raftlog::ConfState& state, PlaceView& view) {
  const auto take = [&](const std::vector<std::uint64_t>& ids, MemberRole role) {
    for (const std::uint64_t id : ids) view.roles[id] = role;
  };
  take(state.learners, MemberRole::kLearner);
  take(state.learners_next, MemberRole::kLearner);
  take(state.voters_outgoing, MemberRole::kVoter);
  take(state.voters, MemberRole::kVoter);
}

PlaceView Configuration(MembershipPlace place, const raftlog::ConfState& state,
                        std::uint64_t index) {
  PlaceView view{place, true, {}, index, {}};
  TakeConfState(state, view);
  return view;
}

// A member list.
PlaceView Listed(MembershipPlace place, const auto& store, std::uint64_t index) {
  PlaceView view{place, true, {}, index, {}};
  for (const auto& [id, member] : store.members) {
    view.roles[id] = member.is_learner ? MemberRole::kLearner : MemberRole::kVoter;
  }
  for (const std::uint64_t id : store.removed) view.roles[id] = MemberRole::kRemoved;
  return view;
}

PlaceView SnapView(const Findings& findings) {
  if (findings.snaps.empty()) {
    return Absent(MembershipPlace::kSnapConfState, "no readable .snap file");
  }
  const auto& metadata = findings.snaps.front().metadata;
  return Configuration(MembershipPlace::kSnapConfState, metadata.conf_state, metadata.index);
}

void ApplyChange(const MemberChange& change, PlaceView& view) {
  using enum raftlog::ConfChangeType;
  if (change.type == kUpdateNode) return;
  view.roles[change.id] = change.type == kAddNode          ? MemberRole::kVoter
                          : change.type == kAddLearnerNode ? MemberRole::kLearner
                                                           : MemberRole::kRemoved;
}

PlaceView LogView(const Findings& findings) {
  if (!findings.log) return Absent(MembershipPlace::kLog, "the WAL cannot be read");
  PlaceView view{MembershipPlace::kLog, true, {}, findings.LastIndex(), {}};
  // Where the replay starts: the snapshot, or what 3.5 and later wrote beside its index.
  std::uint64_t start = 0;
  const raftlog::SnapshotMark* const mark = findings.log->newest_mark();
  if (mark != nullptr) {
    start = mark->index;
    const auto snap = std::ranges::find(findings.snaps, mark->index,
                                        [](const auto& file) { return file.metadata.index; });
    if (snap != findings.snaps.end()) {
      TakeConfState(snap->metadata.conf_state, view);
    } else if (mark->conf_state) {
      TakeConfState(*mark->conf_state, view);
    } else if (start > 0) {
      return Absent(MembershipPlace::kLog,
                    fmt::format("the snapshot at index {} is missing", start));
    }
  }
  for (const auto& at : findings.conf_changes) {
    if (at.index > start && at.done() != nullptr) ApplyChange(*at.done(), view);
  }
  return view;
}

PlaceView BackendConfStateView(const Findings& findings) {
  if (!findings.backend) {
    return Absent(MembershipPlace::kBackendConfState, "the database cannot be read");
  }
  if (!findings.backend->conf_state) {
    return Absent(MembershipPlace::kBackendConfState,
                  "the database has no ConfState record (etcd 3.4 writes none)");
  }
  return Configuration(MembershipPlace::kBackendConfState, *findings.backend->conf_state,
                       findings.ConsistentIndex());
}

PlaceView BackendMembersView(const Findings& findings) {
  if (!findings.backend) {
    return Absent(MembershipPlace::kBackendMembers, "the database cannot be read");
  }
  return Listed(MembershipPlace::kBackendMembers, BackendStore(findings),
                findings.ConsistentIndex());
}

PlaceView StoreView(const Findings& findings) {
  if (findings.snaps.empty()) {
    return Absent(MembershipPlace::kStoreV2, "no readable .snap file");
  }
  const raftlog::SnapFile& snap = findings.snaps.front();
  return Listed(MembershipPlace::kStoreV2, snap.store, snap.metadata.index);
}

// Fills name and URLs from `member` where nothing better is known.
void Describe(const raftlog::Member& member, std::map<std::uint64_t, MembershipRow>& rows) {
  const auto row = rows.find(member.id);
  if (row == rows.end()) return;
  if (row->second.name.empty()) row->second.name = member.name;
  if (row->second.peer_urls.empty()) row->second.peer_urls = member.peer_urls;
}

void DescribeAll(const Findings& findings, std::map<std::uint64_t, MembershipRow>& rows) {
  // Newest word first: what a member published last is in the log, or in what was applied from it.
  for (auto at = findings.published.rbegin(); at != findings.published.rend(); ++at) {
    raftlog::Member member;
    member.id = at->attributes.member_id;
    member.name = at->attributes.name;
    Describe(member, rows);
  }
  const auto take_changes_after = [&](std::uint64_t index) {
    for (auto at = findings.conf_changes.rbegin(); at != findings.conf_changes.rend(); ++at) {
      if (at->index > index && at->done() != nullptr) Describe(at->done()->member, rows);
    }
  };
  // Since 3.6 the backend's records follow every change, also those that the log has lost.
  const bool backend_follows = RuleFor(findings) != BootRule::kStoreV2;
  take_changes_after(backend_follows ? findings.ConsistentIndex() : 0);
  if (findings.backend) {
    for (const auto& member : findings.backend->members) Describe(member, rows);
  }
  if (!findings.snaps.empty()) {
    for (const auto& [id, member] : findings.snaps.front().store.members) Describe(member, rows);
  }
}

// A place that has no memory of removals says "absent" where another says "removed".
bool SameWord(MemberRole a, MemberRole b) {
  const auto gone = [](MemberRole role) {
    return role == MemberRole::kAbsent || role == MemberRole::kRemoved;
  };
  return a == b || (gone(a) && gone(b));
}

void Judge(const MembershipAudit& audit, MembershipRow& row, std::vector<std::string>& lines) {
  // One group of places for each word.
  std::map<MemberRole, std::vector<std::string>> said;
  std::optional<MemberRole> first;
  for (std::size_t i = 0; i < audit.places.size(); ++i) {
    if (!audit.places[i].present) continue;
    if (!first) first = row.roles[i];
    if (!SameWord(*first, row.roles[i])) row.differs = true;
    said[row.roles[i]].push_back(
        fmt::format("{} ({})", Name(audit.places[i].place), audit.places[i].index));
  }
  if (!row.differs) return;
  std::string text = fmt::format("{}:", Hex16(row.id));
  std::string_view separator = " ";
  for (const auto& [role, places] : said) {
    text += fmt::format("{}{} in {}", separator, Name(role), fmt::join(places, ", "));
    separator = "; ";
  }
  lines.push_back(std::move(text));
}

}  // namespace

std::string_view Name(MembershipPlace place) {
  return WordFor(place, {".snap", "log", "confState", "members", "v2 store"});
}

std::string_view Name(MemberRole role) {
  return WordFor(role, {"absent", "voter", "learner", "removed"});
}

MemberRole PlaceView::RoleOf(std::uint64_t id) const {
  const auto found = roles.find(id);
  return found == roles.end() ? MemberRole::kAbsent : found->second;
}

MembershipAudit AuditMembership(const Findings& findings) {
  MembershipAudit audit;
  if (findings.log) {
    audit.cluster_id = findings.log->metadata.cluster_id;
    audit.survivor = findings.log->metadata.node_id;
  }
  audit.places = {SnapView(findings), LogView(findings), BackendConfStateView(findings),
                  BackendMembersView(findings), StoreView(findings)};
  std::map<std::uint64_t, MembershipRow> rows;
  for (const auto& place : audit.places) {
    for (const auto& [id, role] : place.roles) rows[id].id = id;
  }
  if (audit.survivor != 0) rows[audit.survivor].id = audit.survivor;
  DescribeAll(findings, rows);
  for (auto& [id, row] : rows) {
    row.survivor = id == audit.survivor;
    for (const auto& place : audit.places) row.roles.push_back(place.RoleOf(id));
    Judge(audit, row, audit.differences);
    audit.rows.push_back(std::move(row));
  }
  return audit;
}

}  // namespace rescue::etcd
