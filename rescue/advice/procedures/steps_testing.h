// Collects the steps of a node for tests.
#pragma once

#include "rescue/advice/node/certificates.h"
#include "rescue/advice/procedures/etcdctl_steps.h"
#include "rescue/advice/procedures/replace_member.h"
#include "rescue/advice/procedures/steps.h"

namespace rescue::procedures::testing {

inline raftlog::Member NumberedMember(std::string_view set, unsigned number) {
  return {number + 1,
          fmt::format("{}-{}", set, number),
          {fmt::format("https://10.0.0.{}:2380", number + 1)},
          {fmt::format("https://10.0.0.{}:2379", number + 1)}};
}

using NamedSteps = std::vector<std::pair<std::string_view, Steps>>;

// Returns all that an operator may be told to type on this node.
inline NamedSteps AllSteps(const node::Node& host, std::string_view set) {
  const node::KindProcedures& row = host.kind->procedures;
  const raftlog::Member self = NumberedMember(set, 1);
  const std::vector others = {NumberedMember(set, 0), NumberedMember(set, 2)};
  const auto say = [](std::string_view text) {
    return text.empty() ? Steps() : Steps{{.sentence = std::string(text)}};
  };
  const node::NodeCommand hold_back = HoldBack(host, others);
  return {{"hold back", hold_back.empty() ? Steps() : WithCommand({}, hold_back)},
          {"stop", StopStep(host)},
          {"is stopped", say(node::HowToSeeStop(host))},
          {"start", StartStep(host, /*starts_itself=*/false, self.name)},
          {"first start", node::StepsFor(host, row.first_start)},
          {"restart", RestartStep(host)},
          {"restart clients", node::StepsFor(host, row.restart)},
          {"renew", node::RenewStep(host, {})},
          {"get etcdctl", GetEtcdctlStep(host, self)},
          {"etcdctl", say(EtcdctlOn(host, self))},
          {"join", JoinSteps(host, self, others, /*is_detailed=*/true)},
          {"replace", ReplaceMemberStep(host, self, RescueCommand("rejoin"), others.front())},
          {"resume", ResumeStep(host)}};
}

}  // namespace rescue::procedures::testing
