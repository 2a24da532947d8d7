#include "rescue/causes/situation.h"

#include "rescue/causes/table.h"

namespace rescue::causes {
namespace {

std::size_t CountVoters(const Members& members) {
  return static_cast<std::size_t>(std::ranges::count(members, false, &raftlog::Member::is_learner));
}

// Returns "m2 and m3: connection refused" for each distinct reason.
std::vector<std::string> GroupByReason(const Situation& situation, const Members& members,
                                       std::string_view prefix = {}) {
  std::map<std::string, Members> groups;
  for (const MemberState& other : situation.others) {
    if (std::ranges::contains(members, other.member)) groups[other.reason].push_back(other.member);
  }
  std::vector<std::string> parts;
  parts.reserve(groups.size());
  for (const auto& [reason, group] : groups) {
    parts.push_back(fmt::format("{}: {}{}", NamesOf(group), prefix, reason));
  }
  return parts;
}

}  // namespace

Situation::Situation(const Observations& observations)
    : Observations(observations),
      name(self.member.name.empty() ? "this node" : NameOf(self.member)),
      serves(self.reach == Reach::kHasLeader || process.commits) {
  const bool data_lists_members = has_data() && self.member.id != 0;
  voters = self.member.is_learner ? 0 : 1;
  std::size_t undetermined = 0;
  for (const MemberState& other : others) {
    const bool is_foreign =
        other.cluster_id != 0 && data.cluster_id != 0 && other.cluster_id != data.cluster_id;
    // --initial-cluster often lists members that were removed long ago.
    if (data_lists_members && other.member.id == 0) {
      if (other.reach != Reach::kHasLeader || (is_foreign && !IsListedBy(other))) continue;
    } else if (!other.member.is_learner) {
      ++voters;
      if (other.reach == Reach::kAlive && !is_foreign) ++undetermined;
    }
    Members& group = is_foreign                         ? foreign
                     : other.reach == Reach::kHasLeader ? leading
                     : other.reach >= Reach::kAlive     ? waiting
                     : other.reach == Reach::kNoAnswer  ? silent
                     : other.reach == Reach::kNotProbed ? not_probed
                                                        : down;
    group.push_back(other.member);
  }
  others_lead = !leading.empty() || 2 * undetermined > voters;
}

bool Situation::lacks_quorum() const {
  if (serves || others_lead || !has_data() || data.is_removed) return false;
  const std::size_t possible =
      (self.member.is_learner ? 0 : 1) + CountVoters(waiting) + CountVoters(not_probed);
  return 2 * possible <= voters;
}

bool Situation::IsListedBy(const MemberState& other) const {
  return std::ranges::any_of(other.members, [&](const raftlog::Member& listed) {
    return std::ranges::find_first_of(listed.peer_urls, self.member.peer_urls) !=
           listed.peer_urls.end();
  });
}

bool Situation::Logs(std::string_view code) const {
  // A member that learns of its removal logs some dozen lines while it shuts down, none of them fatal.
  constexpr std::size_t kLastLines = 80;
  if (log.last_fatal.empty() && code != "member-removed") return false;
  const auto last = std::span(log.lines).last(std::min(log.lines.size(), kLastLines));
  return !FindInLog(RowOf(code), last).empty();
}

std::string Situation::Failing(std::string_view running) const {
  return fmt::format("etcd on {} {}", name, serves ? running : "cannot start");
}

std::string Situation::Command(std::string_view verb) const {
  return fmt::format("etcd-rescue {} {}", verb, commands.target);
}

std::string Situation::IfAlreadyCorrected() const {
  return process.is_running ? "" : "if that is already corrected, " + commands.start;
}

Cause Situation::WithApply(Cause cause) const {
  cause.cure = Cure::kApply;
  cause.next = Command("apply");
  if (!commands.apply_options) {
    cause.note = "this data cannot be repaired: restore a backup, or recover another member";
    cause.next += " --from BACKUP";
    return cause;
  }
  if (!commands.apply_options->empty()) cause.next += " " + *commands.apply_options;
  Members lost = down;
  std::ranges::copy(not_probed, std::back_inserter(lost));
  std::erase_if(lost, [](const raftlog::Member& member) { return member.name.empty(); });
  if (cause.note.empty() && !lost.empty()) {
    cause.note = fmt::format(
        "if {} can be started, do that instead, because apply removes {} from the cluster",
        NamesOf(lost), Verb(lost, "it", "them"));
  } else if (cause.note.empty() && serves) {
    cause.note = "stop etcd first" + (commands.stop.empty() ? "" : ": " + commands.stop);
  }
  return cause;
}

Cause Situation::WithRejoin(Cause cause) const {
  cause.cure = Cure::kRejoin;
  cause.next = commands.rejoin;
  return cause;
}

Cause Situation::WithRepair(Cause cause) const {
  // A member of two has a leader only as long as it runs itself.
  if (others_lead || (serves && voters > 1)) return WithRejoin(std::move(cause));
  if (!waiting.empty()) {
    cause.note = fmt::format(
        "recover {} instead of this member, then run `etcd-rescue rejoin` here", NamesOf(waiting));
    cause.next = DiagnoseOn(waiting.front());
  } else if (!silent.empty()) {
    cause.next = fmt::format("restart etcd on {}, or power {} off; then run this command again",
                             NamesOf(silent), Verb(silent, "it", "them"));
  } else {
    return WithApply(std::move(cause));
  }
  return cause;
}

std::string DiagnoseOn(const raftlog::Member& member) {
  return fmt::format("on {}: etcd-rescue diagnose", ShellWord(NameOf(member)));
}

std::string_view Verb(const Members& members, std::string_view singular, std::string_view plural) {
  return members.size() == 1 ? singular : plural;
}

std::string Release(unsigned version) {
  return fmt::format("etcd {}.{}", version / 1000, version % 1000);
}

std::string DescribeCluster(const Situation& situation, std::string_view after_leading) {
  std::vector<std::string> parts;
  const auto add = [&](const Members& members, std::string_view singular, std::string_view plural) {
    if (members.empty()) return;
    parts.push_back(fmt::format("{} {}", NamesOf(members), Verb(members, singular, plural)));
  };
  add(situation.leading, "is running and has a leader", "are running and have a leader");
  if (!parts.empty()) parts.back() += after_leading;
  Members leaderless;
  Members undetermined;
  for (const MemberState& other : situation.others) {
    if (!std::ranges::contains(situation.waiting, other.member)) continue;
    (other.reach == Reach::kNoLeader ? leaderless : undetermined).push_back(other.member);
  }
  add(leaderless, "is running without a leader", "are running without a leader");
  add(situation.foreign, "belongs to another cluster", "belong to another cluster");
  for (const auto& group :
       {GroupByReason(situation, undetermined, "running, but "),
        GroupByReason(situation, situation.silent), GroupByReason(situation, situation.down),
        GroupByReason(situation, situation.not_probed, "not checked, ")}) {
    std::ranges::copy(group, std::back_inserter(parts));
  }
  if (!parts.empty()) return fmt::format("{}", fmt::join(parts, "; "));
  const bool is_known = situation.has_data() && situation.self.member.id != 0;
  return is_known ? situation.name + " is the only member" : "";
}

}  // namespace rescue::causes
