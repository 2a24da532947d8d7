// How far somebody has come on the way from one member that leads alone to three that vote, as
// `etcd-rescue next` sees it.
#pragma once

#include <nlohmann/json.hpp>

#include "rescue/advice/causes/diagnosis.h"
#include "rescue/advice/node/local_members.h"
#include "rescue/advice/procedures/steps.h"
#include "rescue/repair/report/answer.h"

namespace rescue::report {

// A member of the cluster, as it stands now.
struct MemberNow {
  raftlog::Member member;
  bool started = true;  // false: it was added, and its name is that of before the rescue
  bool here = false;    // on this machine
  causes::Reach reach = causes::Reach::kNotProbed;  // kDown if it is in another cluster
  // Of one that was added at an address that nobody had: whose place it takes, as far as can be seen.
  std::string stands_for = {};
  bool other_cluster = false;  // an etcd answers there that is of another one
};

// Where the way back stands, seen from one of the nodes.
struct WayBack {
  node::Node host;
  std::vector<MemberNow> members;
  // Were there before the last rescue, and have not come back. One without a URL: nobody here knows
  // who that is.
  std::vector<raftlog::Member> missing;
  bool runs = false;                 // an etcd, on this data
  causes::Diagnosis diagnosis;       // if it names an outage, its cure comes before the way back
  std::vector<std::string> expired;  // certificates, a sentence each
  Steps api_server;                  // the step that ends its back-off, if it is in one
  std::string etcdctl;               // for the local etcd, up to the verb
  StepCommand plan;                  // for this data
  node::LocalCluster local;          // the members that are on this machine
};

// Returns whether the cure of the diagnosis comes before the way back.
bool FollowsDiagnosis(const WayBack& way);
// Returns the next item of work; it is empty when nothing is left to do.
Steps NextStep(const WayBack& way);
std::vector<AnswerLine> Answer(const WayBack& way);
nlohmann::json ToJson(const WayBack& way);

}  // namespace rescue::report
