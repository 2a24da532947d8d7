// Walks through every kind of node and every cure. A step whose words destroy data must say so in
// Step::destroys, and a step that says so must have its guard.
#include <catch2/catch_test_macros.hpp>
#include <nlohmann/json.hpp>

#include "rescue/advice/causes/diagnosis.h"
#include "rescue/advice/causes/table.h"
#include "rescue/advice/node/layout.h"
#include "rescue/advice/node/node_testing.h"
#include "rescue/advice/procedures/container_layer.h"
#include "rescue/advice/procedures/steps_testing.h"

namespace rescue::procedures {
namespace {

using causes::Observations;
using causes::Reach;
using Phrases = std::initializer_list<std::string_view>;

std::string WordsOfStep(const Step& step) {
  return step.sentence.text() + " " + step.command.text();
}

bool HasAny(std::string_view text, Phrases phrases) {
  return std::ranges::any_of(phrases, [&](std::string_view it) { return text.contains(it); });
}

bool SoundsDestructive(std::string text) {
  // These remove no file that has etcd's data.
  for (const std::string_view harmless : {"delete node",
                                          "delete pod",
                                          "delete the pod",
                                          "delete the Node",
                                          "remove-member",
                                          "member remove",
                                          "remove it",
                                          "already been removed",
                                          "remove `server`",
                                          "--cluster-reset",
                                          "the reset does not read",
                                          "the reset deletes its service",
                                          "when their claims are deleted",
                                          "pods with empty volumes join",
                                          "which is deleted with the container",
                                          "delete keys",
                                          "creating the container again deletes it",
                                          "delete the v2 keys",
                                          "delete the stale member",
                                          "delete files that do not belong",
                                          "new or reinstalled machine",
                                          "remove --force-new",
                                          "remove or correct --",
                                          "remove that line",
                                          "added or removed",
                                          "first remove the cause"}) {
    for (std::size_t at = 0; (at = text.find(harmless)) != std::string::npos;) {
      text.erase(at, harmless.size());
    }
  }
  return HasAny(text, {"rm -", "delete", "remove", "reset", "wipe", "purge", "empty ", "reinstall",
                       "tar -x", "unzip", "create it again", "container again"});
}

// Whether `earlier` keeps the data in a place that `step` does not destroy.
bool SetsAsideFor(const Step& step, const Step& earlier) {
  const std::string words = WordsOfStep(earlier);
  switch (step.destroys) {
    case Destroys::kDataDirectory:
      return words.contains("cp -aL") && words.contains("/root/");
    case Destroys::kVolume:
      return words.contains(R"(ReclaimPolicy":"Retain")");
    case Destroys::kMachine:
      return HasAny(words, {"snapshot", "ssh core@"}) ||
             (words.contains("talosctl") && words.contains(" cp "));
    case Destroys::kContainerLayer:
      return words.contains("cp -aT") && words.contains("/etcd-volumes/");
    default:
      return false;
  }
}

// Returns the first step that lacks its mark or its guard, or an empty string.
std::string FindUnguarded(const Steps& steps, bool is_compared = false) {
  for (auto step = steps.begin(); step != steps.end(); ++step) {
    const std::string words = WordsOfStep(*step);
    is_compared = is_compared || step->command.verb == "compare" ||
                  (step->command.verb == "diagnose" && step->sentence.text().contains("compare"));
    bool is_guarded = false;
    if (step->destroys == Destroys::kNothing) {
      is_guarded = !SoundsDestructive(words);
    } else if (step->destroys == Destroys::kLostMachine) {
      is_guarded = words.contains(" is lost");
    } else if (step->destroys == Destroys::kNewDirectory) {
      is_guarded = words.contains("mkdir ") && !words.contains("mkdir -p");
    } else {
      is_guarded = (is_compared && words.contains("for good")) ||
                   std::any_of(steps.begin(), step + 1,
                               [&](const Step& earlier) { return SetsAsideFor(*step, earlier); });
    }
    if (!is_guarded) return words;
    // A copy in the same place must be part of the same command.
    const Step* const before = step == steps.begin() ? nullptr : &*(step - 1);
    if (before != nullptr && before->place == step->place && !step->command.empty() &&
        before->destroys == Destroys::kNothing && SetsAsideFor(*step, *before)) {
      return words;
    }
  }
  return {};
}

node::Node ContainerWithoutVolume() {
  node::Node host = node::testing::UsualNode("container");
  host.in_layer = {{"/data", "/layer/diff/data", "/var/lib/etcd-volumes/etcd"}};
  return host;
}

// The member etcd-1 is stopped, with intact data. The commands are those that observe/ would make.
Observations MemberOn(const node::Node& host, Reach reach_of_others) {
  constexpr std::uint64_t kClusterId = 0xc1;
  const std::vector members = {testing::NumberedMember("etcd", 0),
                               testing::NumberedMember("etcd", 1),
                               testing::NumberedMember("etcd", 2)};
  Observations seen;
  seen.self.member = members[1];
  seen.data.state = causes::DataState::kPresent;
  seen.data.cluster_id = kClusterId;
  seen.data.has_current_members = true;
  for (const raftlog::Member& member : {members[0], members[2]}) {
    causes::MemberState& other = seen.others.emplace_back(member, reach_of_others);
    if (reach_of_others < Reach::kNoLeader) continue;
    other.cluster_id = kClusterId;
    other.members = members;
  }
  if (host.container.is_known()) {
    node::Layout layout;
    layout.host = host;
    layout.manifest = "containers/0a/config.v2.json";
    seen.configuration.file = node::PlaceOfFlags(layout);
  }
  Replacement replacement = PlanReplacement(host, members[1], RescueCommand("rejoin"), members[0]);
  seen.commands.rejoin = std::move(replacement.unguarded);
  seen.commands.set_aside = std::move(replacement.set_aside);
  if (!Rejoins(host)) seen.commands.untried = UntriedNote(host);
  seen.commands.leave_layer = LeaveLayerSteps(host);
  seen.commands.start = StartStep(host, /*starts_itself=*/false, members[1].name);
  seen.commands.stop = StopStep(host);
  seen.commands.restart = RestartStep(host);
  seen.commands.renew = node::RenewStep(host, {});
  seen.commands.free_quota = CompactionStep(host, members[1], {}, 1);
  return seen;
}

void RunWith(Reach reach, Observations& seen) {
  seen.process.is_running = true;
  seen.self.reach = reach;
  if (reach == Reach::kHasLeader) seen.self.reads = Fact::Yes();
}

void AddCopy(Observations& seen) {
  causes::OtherCopy& copy = seen.copies.emplace_back();
  copy.data = etcd::CopyAtRevision("old", 9, seen.data.cluster_id);
  copy.put_back = {{.command = "mv -T old member"}};
}

using Trouble = std::function<void(Observations&)>;

// Together, they lead to every row of the table of causes.
std::vector<Trouble> AllTroubles() {
  using Kind = causes::CertificateProblem::Kind;
  std::vector<Trouble> troubles = {
      [](Observations&) {},
      [](Observations& seen) { RunWith(Reach::kHasLeader, seen); },
      [](Observations& seen) { RunWith(Reach::kNoLeader, seen); },
      [](Observations& seen) { RunWith(Reach::kNoAnswer, seen); },
      [](Observations& seen) { RunWith(Reach::kAlive, seen); },
      [](Observations& seen) { seen.self.fault = "has a corrupt database"; },
      [](Observations& seen) { seen.access.deleted_files = Error(); },
      [](Observations& seen) { seen.access.no_volume = "/data"; },
      [](Observations& seen) { seen.access.other_directory = "/other"; },
      [](Observations& seen) { seen.access.has_rejoin_guard = true; },
      [](Observations& seen) { seen.access.lacks_inodes = true; },
      [](Observations& seen) { seen.configuration.remove_force_flag = {{"remove --force-new"}}; },
      [](Observations& seen) { seen.configuration.foreign_address = "10.0.0.9"; },
      [](Observations& seen) { seen.configuration.new_peer_urls = {"https://10.0.0.9:2380"}; },
      [](Observations& seen) { seen.process.lock_holder = "process 812"; },
      [](Observations& seen) { seen.process.overdue = std::chrono::minutes(9); },
      [](Observations& seen) { seen.log.keeps_restarting = true; },
      [](Observations& seen) { seen.log.last_fatal = "something new"; },
      [](Observations& seen) { seen.certificates = {{.kind = Kind::kMissing, .text = "a"}}; },
      [](Observations& seen) { seen.certificates = {{.kind = Kind::kExpired, .text = "a"}}; },
      [](Observations& seen) { seen.certificates = {{.kind = Kind::kWrongKey, .text = "a"}}; },
      [](Observations& seen) { seen.data.corruption.database = "page 4"; },
      [](Observations& seen) { seen.data.corruption.wal = "record 4"; },
      [](Observations& seen) { seen.data.corruption.behind_snapshot = "index 4"; },
      [](Observations& seen) { seen.data.is_removed = true; },
      [](Observations& seen) { ++seen.data.cluster_id; },
      [](Observations& seen) { seen.data.alarms.corrupt = {seen.self.member.id}; },
      [](Observations& seen) { seen.data.upgrade.learners = {seen.self.member}; },
      [](Observations& seen) { seen.data.upgrade.revived = {seen.self.member}; },
      [](Observations& seen) {
        for (causes::MemberState& other : seen.others) other.member.name.clear();
      },
      [](Observations& seen) {
        RunWith(Reach::kHasLeader, seen);
        seen.log.longest_sync = std::chrono::seconds(9);
      },
      [](Observations& seen) {
        RunWith(Reach::kHasLeader, seen);
        seen.self.member.is_learner = true;
        seen.self.members.clear();
      },
      [](Observations& seen) { seen.others.back().member.id = seen.self.member.id; },
      [](Observations& seen) { seen.others.back().members = {seen.others.back().member}; },
      [](Observations& seen) {
        RunWith(Reach::kHasLeader, seen);
        seen.data.alarms.no_space = true;
        seen.data.beyond_compaction = "the live data exceeds the quota";
        seen.data.hidden_learners = {seen.self.member.id};
      },
      [](Observations& seen) {
        seen.data.can_undo = true;
        seen.others.back().member.id = 0;
        seen.data.removed_by_rescue = {seen.others.back().member};
      },
      [](Observations& seen) {
        seen.data.state = causes::DataState::kEmpty;
        AddCopy(seen);
      },
      [](Observations& seen) {
        seen.data.state = causes::DataState::kEmpty;
        seen.access.without_etcd = "it is a worker node";
        seen.access.sqlite = "state.db";
        AddCopy(seen);
      }};
  for (const causes::Row& row : causes::AllRows()) {
    for (const std::string_view message : row.messages) {
      troubles.emplace_back([message](Observations& seen) {
        seen.log.last_fatal = message;
        seen.log.lines = {seen.log.last_fatal};
      });
    }
  }
  return troubles;
}

TEST_CASE("EveryDestructiveStepOfAKindIsMarkedAndGuarded") {
  for (const node::NodeKind& kind : node::NodeKinds()) {
    for (const node::Node& host : {node::testing::UsualNode(kind.name), node::NodeOfKind(kind)}) {
      for (const auto& [name, steps] : testing::AllSteps(host, "etcd")) {
        INFO(kind.name << ", " << name << ":\n" << TextOf(steps));
        const std::string unguarded = FindUnguarded(steps);
        INFO(unguarded);
        CHECK(unguarded.empty());
      }
    }
  }
}

TEST_CASE("EveryDestructiveStepOfACureIsMarkedAndGuarded") {
  std::vector<node::Node> hosts = {ContainerWithoutVolume()};
  for (const node::NodeKind& kind : node::NodeKinds()) {
    // A container that has its data on a volume can be created again at any time.
    if (kind.name != "container") hosts.push_back(node::testing::UsualNode(kind.name));
  }
  const std::vector<Trouble> troubles = AllTroubles();
  std::set<std::string_view> reached;
  std::set<std::string> faults;
  for (const node::Node& host : hosts) {
    for (const Reach others : {Reach::kHasLeader, Reach::kNoLeader, Reach::kUnreachable}) {
      const Observations usual = MemberOn(host, others);
      for (const Trouble& add_trouble : troubles) {
        Observations seen = usual;
        add_trouble(seen);
        const causes::Diagnosis diagnosis = causes::Diagnose(seen);
        const auto check = [&](std::string_view code, const Steps& steps, bool is_compared) {
          const std::string step = FindUnguarded(steps, is_compared);
          if (!step.empty()) faults.insert(fmt::format("{}, {}: {}", host.kind->name, code, step));
        };
        for (const causes::Cause& cause : diagnosis.causes) {
          reached.insert(cause.code);
          for (const Steps& steps : {cause.note, cause.if_yes, cause.steps}) {
            check(cause.code, steps, /*is_compared=*/false);
          }
        }
        check("the report", diagnosis.report.value().rejoin, /*is_compared=*/true);
      }
    }
  }
  for (const std::string& fault : faults) FAIL_CHECK(fault);
  for (const causes::Row& row : causes::AllRows()) {
    INFO("no trouble leads to " << row.code);
    CHECK(reached.contains(row.code));
  }
}

TEST_CASE("OnlyProofLetsAResetGoWithoutACopy") {
  Observations seen = MemberOn(node::testing::UsualNode("k0s"), Reach::kHasLeader);
  const auto copies_first = [&] {
    const std::string steps = TextOf(causes::Diagnose(seen).first().steps);
    REQUIRE(steps.contains("k0s reset"));
    return steps.contains("cp -aL /var/lib/k0s/etcd* $d && (k0s stop; ");
  };
  seen.data.is_removed = true;
  CHECK(copies_first());
  seen.self.hash = causes::KeyHash{.revision = 7, .hash = 1};
  for (causes::MemberState& other : seen.others) other.hash = seen.self.hash;
  CHECK_FALSE(copies_first());
  // compare may keep another copy than the cluster's.
  CHECK(FindUnguarded(causes::Diagnose(seen).report.value().rejoin).empty());
  seen.data.summary.unapplied_writes = 1;
  CHECK(copies_first());

  seen.data = {};
  seen.data.state = causes::DataState::kEmpty;
  CHECK_FALSE(copies_first());
  AddCopy(seen);
  seen.copies.back().is_given_up = true;
  CHECK(copies_first());
  CHECK_FALSE(causes::Diagnose(seen).cluster.contains("no data is at risk"));
}

TEST_CASE("WithoutAPlaceForTheDataTheComparisonComesFirstAndOnlyOnce") {
  Observations seen = MemberOn(node::testing::UsualNode("cluster-api"), Reach::kHasLeader);
  seen.data.corruption.database = "page 4";
  const causes::Diagnosis diagnosis = causes::Diagnose(seen);
  const std::string steps = TextOf(diagnosis.first().steps);
  CHECK(steps.find("compare etcd-0.json etcd-2.json etcd-1.json") < steps.find("for good"));
  CHECK(steps.find("for good") < steps.find("delete machine"));
  CHECK(diagnosis.first().question.empty());

  const causes::MemberReport report =
      causes::ReadMemberReport(ToJson(diagnosis.report.value())).value();
  CHECK(compat::Contains(report.rejoin, Destroys::kMachine, &Step::destroys));
  CHECK(TextOf(report.rejoin).contains("for good"));
  CHECK_FALSE(TextOf(report.rejoin).contains("compare"));
  CHECK(TextOf(report.untried).contains("have not been run"));
}

TEST_CASE("StepsThatWereNeverRunSaySoOnce") {
  for (const auto& [kind, count] : {std::pair("talos", 1), std::pair("k0s", 0)}) {
    Observations seen = MemberOn(node::testing::UsualNode(kind), Reach::kHasLeader);
    seen.data.is_removed = true;
    const auto says_so = [](const Step& step) {
      return WordsOfStep(step).contains("not been run");
    };
    CHECK(std::ranges::count_if(causes::Diagnose(seen).first().steps, says_so) == count);
  }
}

TEST_CASE("DataLeavesAContainersLayerBeforeItsFlagsChange") {
  node::Node host = ContainerWithoutVolume();
  CHECK(TextOf(ReconfigureStep(host, "create it again")) ==
        "first copy the data out of the container's own layer, which is deleted with the "
        "container:\n"
        "docker stop etcd && mkdir -p /var/lib/etcd-volumes && mkdir -m 700 "
        "/var/lib/etcd-volumes/etcd && cp -aT /layer/diff/data /var/lib/etcd-volumes/etcd && sync\n"
        "give the new container the volume /var/lib/etcd-volumes/etcd:/data in the next step:\n"
        "create it again");
  host.ephemeral_storage = "a container that was started with --rm";
  host.in_layer.front().source.clear();
  const std::string copy = LeaveLayerSteps(host).front().command.text();
  CHECK(copy.starts_with("docker pause etcd; "));
  CHECK(copy.contains(
      "docker cp etcd:/data/. - | tar -xp --numeric-owner -C /var/lib/etcd-volumes/etcd"));
  host.in_layer.clear();
  CHECK(ReconfigureStep(host, "create it again") == Steps{{.sentence = "create it again"}});

  Observations seen = MemberOn(ContainerWithoutVolume(), Reach::kHasLeader);
  RunWith(Reach::kHasLeader, seen);
  const causes::Diagnosis healthy = causes::Diagnose(seen);
  CHECK(healthy.is_healthy());
  CHECK(TextOf(healthy.first().note) == causes::kDataInLayer);
}

}  // namespace
}  // namespace rescue::procedures
