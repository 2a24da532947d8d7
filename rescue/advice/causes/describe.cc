#include "rescue/advice/causes/describe.h"

namespace rescue::causes {
namespace {

// Appends "m2 and m3: connection refused" for each distinct reason.
void AddByReason(const Situation& situation, const Members& members, std::string_view prefix,
                 std::vector<std::string>& parts) {
  std::map<std::string, Members> groups;
  for (const raftlog::Member& member : members) {
    groups[situation.StateOf(member).reason].push_back(member);
  }
  for (const auto& [reason, group] : groups) {
    parts.push_back(fmt::format("{}: {}{}", NamesOf(group), prefix, reason));
  }
}

}  // namespace

std::string DescribeCluster(const Situation& situation, std::string_view after_leading) {
  std::vector<std::string> parts;
  const auto add = [&](const Members& members, std::string_view singular, std::string_view plural) {
    if (members.empty()) return;
    parts.push_back(
        fmt::format("{} {}", NamesOf(members), Plural(members.size(), singular, plural)));
  };
  add(situation.leading, "is running and has a leader", "are running and have a leader");
  if (!parts.empty()) parts.back() += after_leading;
  Members leaderless;
  Members undetermined;
  for (const raftlog::Member& member : situation.waiting) {
    const bool is_leaderless = situation.StateOf(member).reach == Reach::kNoLeader;
    (is_leaderless ? leaderless : undetermined).push_back(member);
  }
  add(leaderless, "is running without a leader", "are running without a leader");
  add(situation.split, "runs as a separate cluster", "run as a separate cluster");
  add(situation.foreign, "belongs to another cluster", "belong to another cluster");
  AddByReason(situation, undetermined, "running, but ", parts);
  AddByReason(situation, Joined({situation.silent, situation.stopped, situation.unreachable}), "",
              parts);
  AddByReason(situation, situation.not_asked, "not checked, ", parts);
  Members learners;
  for (const MemberState& other : situation.others) {
    if (other.member.is_learner) learners.push_back(other.member);
  }
  add(learners, "is a learner", "are learners");
  if (!parts.empty()) return fmt::format("{}", fmt::join(parts, "; "));
  return situation.knows_members() ? situation.name + " is the only member" : "";
}

std::string DescribeData(const Situation& situation) {
  const Data& data = situation.data;
  const etcd::Copy& own = data.summary;
  std::string text = fmt::format("term {}, index {}", own.last_term,
                                 std::max(own.last_index, own.consistent_index));
  if (FindBaseCopy(situation) != nullptr) return text + "; its database needs a base";
  if (data.repair.is_possible.is_no()) return text + "; it cannot be repaired";
  if (data.repair.is_possible.is_unknown()) return text;
  if (!data.repair.loss.empty()) return text + "; a repair would lose " + data.repair.loss;
  return text + (data.is_database_checked ? "; a repair would lose nothing on this disk"
                                          : "; the database was not checked");
}

}  // namespace rescue::causes
