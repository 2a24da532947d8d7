// What one node's `diagnose --json` tells `compare` about its member, beside the position of its
// data: the state of its etcd, what it has seen of the others, and the commands for that node.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "rescue/common/base/base.h"
#include "rescue/etcd/raftlog/member.h"

namespace rescue::causes {

struct MemberReport {
  raftlog::Member member;
  std::vector<std::string> addresses;     // of its machine, if `member` has no peer URL
  std::vector<raftlog::Member> others;    // with ID 0 if its data does not list them
  std::vector<std::string> seen_up;       // the names of those whose machines responded
  std::vector<std::string> differs_from;  // the names of those that provably have other data

  bool has_data = false;
  bool is_intact = false;      // etcd can run on its data as a voter
  bool is_unreadable = false;  // so it is unknown whether it has data
  bool responds = false;
  bool serves = false;
  // It follows a leader, but the majority has other data, and a comparison with them has not shown
  // it to be better. Reports cannot show that, because they are made at different times.
  bool is_outvoted = false;
  bool is_repairable = false;
  std::string obstacle;  // a problem of the node that neither a start nor a repair cures
  std::string loss;      // of a repair; may be empty

  // Of a directory that was set aside, if that is better than its data; otherwise 0.
  std::uint64_t set_aside_writes = 0;

  std::string target;  // the arguments that name its data for etcd-rescue
  Steps start;
  Steps stop;
  Steps apply;                          // restores a backup if the data is not repairable
  std::vector<CommandOption> consents;  // the --accept options that the repair needs
  Steps rejoin;
  Steps untried;  // as in Commands

  bool operator==(const MemberReport&) const = default;
};

nlohmann::json ToJson(const MemberReport& report);
// The document is untrusted. Its text is made printable. Error: kUsage "bad-summary".
Result<MemberReport> ReadMemberReport(const nlohmann::json& document);

}  // namespace rescue::causes
