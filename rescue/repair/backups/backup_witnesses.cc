#include "rescue/repair/backups/backup_witnesses.h"

#include "rescue/etcd/mvcc/bump.h"
#include "rescue/repair/backups/known_members.h"

namespace rescue::session {
namespace {

constexpr std::size_t kMaxHistories = 4;
// Any look into a compressed backup unpacks it. Beyond this many stored bytes, only the revisions
// that are known raise a doubt.
constexpr std::uint64_t kMaxUnpackedBytes = 256 * kMiB;

// `match` is given the backup's database.
Result<etcd::KeyMatch> MatchWith(const ListedBackup& listed, const auto& match) {
  ASSIGN_OR_RETURN(const backup::Source source, listed.open());
  ASSIGN_OR_RETURN(const auto file, backup::OpenPlainBase(source));
  ASSIGN_OR_RETURN(const auto database, bolt::Database::Open(*file));
  return match(database);
}

bool IsOneHistory(const Result<etcd::KeyMatch>& match) {
  return match && etcd::RelationOf(*match) == etcd::Relation::kOneHistory;
}

bool AreOfOneHistory(const ListedBackup& one, const ListedBackup& other) {
  return IsOneHistory(MatchWith(one, [&](const bolt::Database& ours) {
    return MatchWith(
        other, [&](const bolt::Database& theirs) { return backup::MatchSnapshots(ours, theirs); });
  }));
}

void RemoveLeftovers(const etcd::Findings& member, std::vector<ListedBackup>& backups) {
  if (!member.backend || member.backend->revision() <= 1) return;
  const std::int64_t oldest =
      member.last_written - std::chrono::seconds(etcd::kLeftoverAge).count();
  std::erase_if(backups, [&](const ListedBackup& it) { return it.made > 0 && it.made < oldest; });
}

etcd::Tie FindTie(const etcd::Copy& member, const etcd::Findings& findings,
                  const MemberList& listed) {
  if (listed.empty()) return etcd::Tie::kUnknown;
  etcd::Tie tie = etcd::Tie::kNone;
  for (const raftlog::Member& entry : listed) {
    const bool is_member = entry.id == member.member_id ||
                           (findings.backend && compat::Contains(findings.backend->members,
                                                                 entry.id, &raftlog::Member::id));
    if (is_member) return etcd::Tie::kMember;
    if (HaveCommonUrl(entry.peer_urls, member.peer_urls) ||
        HaveCommonUrl(entry.peer_urls, member.partner_urls)) {
      tie = etcd::Tie::kAddress;
    }
  }
  return tie;
}

}  // namespace

ListedBackup ListSource(const backup::Source& source) {
  return {source.label, source.moment.at, source.reached(),
          source.base.is_stream ? source.base_size : 0, [source] { return source; }};
}

bool IsContinued(const FileView& data, const etcd::Findings& member, const ListedBackup& listed) {
  return IsOneHistory(MatchWith(listed, [&](const bolt::Database& snapshot) {
    return backup::MatchMember(data, member.backend_path, snapshot);
  }));
}

std::vector<std::string> FindDoubtfulBackups(const FileView& data, const etcd::Findings& member,
                                             std::vector<ListedBackup> backups) {
  const std::uint64_t revision = member.backend ? member.backend->revision() : 0;
  std::uint64_t unpacked = 0;
  const auto may_read = [&](const ListedBackup& listed) {
    return listed.packed_size == 0 ||
           std::exchange(unpacked, unpacked + listed.packed_size) <= kMaxUnpackedBytes;
  };
  RemoveLeftovers(member, backups);
  std::ranges::stable_sort(backups, {}, &ListedBackup::made);
  std::vector<ListedBackup> doubtful;
  for (auto it = backups.begin(); it != backups.end(); ++it) {
    const bool is_read = may_read(*it);
    if (is_read && it->revision == 0)
      it->revision = compat::AndThen(it->open(), backup::RevisionOf).value_or(0);
    const bool has_later_with_less = std::any_of(it + 1, backups.end(), [&](const auto& later) {
      return later.revision != 0 && later.revision < it->revision;
    });
    // A bump puts the member's later writes beyond the records that a quick look compares.
    const bool is_before_bump =
        it->revision != 0 && it->revision / etcd::kRevisionUnit < revision / etcd::kRevisionUnit;
    if (it->revision > revision || has_later_with_less || is_before_bump ||
        (is_read && member.backend && !IsContinued(data, member, *it))) {
      doubtful.push_back(*it);
    }
  }

  std::ranges::reverse(doubtful);
  std::ranges::stable_sort(doubtful, std::greater(), &ListedBackup::revision);
  std::vector<std::string> labels;
  for (unpacked = 0; !doubtful.empty() && labels.size() < kMaxHistories;) {
    const ListedBackup furthest = doubtful.front();
    labels.push_back(furthest.label);
    std::erase_if(doubtful, [&](const ListedBackup& other) {
      return other.label == furthest.label || (may_read(other) && AreOfOneHistory(furthest, other));
    });
  }
  return labels;
}

etcd::LineageVerdict JudgeBackup(const etcd::Copy& member, const etcd::Findings& findings,
                                 const backup::Source& source, const etcd::Parting& parting) {
  backup::Moment moment = source.moment;
  moment.revision = source.reached();
  // The member list of a compressed backup takes a pass over it.
  const bool needs_tie = !parting.has_common_past ||
                         (!member.is_damaged() && etcd::JudgeLoss(parting.Reversed()).certainty ==
                                                      etcd::Certainty::kProven);
  return etcd::JudgeLineage(
      member, backup::CopyOf(moment), parting,
      needs_tie ? FindTie(member, findings, MembersOfBackup(source)) : etcd::Tie::kUnknown);
}

}  // namespace rescue::session
