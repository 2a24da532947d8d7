// The boot simulator: what a real etcd would make of a data directory when it starts, as far as
// membership and log are concerned. Pure: it works on findings only.
//
// Sources: server.go NewServer and raft.go restartNode (3.4, 3.5), bootstrap.go (3.6 to 3.8),
// raft/confchange. What etcd does with a configuration change, conf_change.h knows.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/etcd/inspect/findings.h"

namespace rescue::etcd {

// How a version finds its members when it starts with a log.
enum class BootRule {
  kStoreV2,    // 3.4, 3.5: .snap (v2 store and ConfState), then every configuration change after it
  kBackend36,  // 3.6: members from the backend, ConfState and v2 store from .snap
  kBackend37,  // 3.7: members and ConfState from the backend; .snap files are not read; 3.8, which
               // writes none
};

std::string_view Name(BootRule rule);

// What is known of each series of etcd: a new one is a row here, and a fixture.
struct Version {
  unsigned minor = 0;  // 3005: etcd 3.5
  BootRule rule = BootRule::kStoreV2;
};
inline constexpr Version kVersions[] = {{3004, BootRule::kStoreV2},
                                        {3005, BootRule::kStoreV2},
                                        {3006, BootRule::kBackend36},
                                        {3007, BootRule::kBackend37},
                                        {3008, BootRule::kBackend37}};

// The rule of the version that wrote the directory (of the nearest known one), and that of the next
// one where it differs.
BootRule RuleFor(const Findings& findings);
std::vector<BootRule> RulesToCheck(const Findings& findings);

// The rule of the etcd that the node will start, if that is newer than the data; otherwise RuleFor.
BootRule StartingRule(const Findings& findings);

struct BootState {
  BootRule rule = BootRule::kStoreV2;
  std::uint64_t snapshot_index = 0;
  std::uint64_t replayed_to = 0;
  std::set<std::uint64_t> voters;
  std::set<std::uint64_t> learners;
  MemberStore store;                 // the one that this rule trusts
  MemberStore backend_store;         // bucket members after the replay
  std::vector<std::string> ignored;  // changes that etcd would reject, as "entry 12: reason"
};

// Starts from the snapshot that this rule chooses and replays configuration changes up to and
// including entry `up_to`. Errors (kDataDamaged) are reasons why no etcd could start from here:
// "log-missing", "log-damaged", "log-tail-unlike-torn", "log-hole", "log-ends-before-commit",
// "log-ends-before-backend", "snapshot-missing", "snapshot-ahead-of-backend",
// "bad-configuration-change", "removed-all-voters", "publish-unknown-member".
Result<BootState> Replay(const Findings& findings, BootRule rule, std::uint64_t up_to);

// Without a snapshot to start from, a leader sends a joining member its log from the first entry
// on: true when that cannot be the whole story, by its length.
bool JoinerWouldLack(const Findings& findings, const BootState& state);

// Returns why an etcd with this rule would exit over data of the v2 API, or an empty string.
std::string FindRejectedV2Data(const Findings& findings, BootRule rule);

struct BootVerdict {
  BootState state;
  std::uint64_t self = 0;
  bool leads_alone = false;  // single voter, single member, not removed: it will elect itself
  // Why not, as in Error::code; empty when leads_alone. Besides those of Replay:
  // "survivor-removed", "survivor-not-a-voter", "other-voters", "learners-left",
  // "membership-disagrees", "log-tail-unlike-torn", "v2-data", "joiner-incomplete" (it would start, but lose
  // data on the next member).
  std::string code;
  std::string reason;  // one line
};

// Replays up to the commit index on disk, as etcd does, and judges the outcome.
BootVerdict SimulateBoot(const Findings& findings, BootRule rule);
// The same for the version that wrote the data, and then for the one that the node will start.
BootVerdict SimulateNextStart(const Findings& findings);

}  // namespace rescue::etcd
