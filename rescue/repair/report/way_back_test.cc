// Somebody who types nothing but what `next` prints gets to three members that vote.
#include "rescue/repair/report/way_back.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>

#include "rescue/advice/node/node_testing.h"
#include "rescue/advice/procedures/etcdctl_steps.h"

namespace rescue::report {
namespace {

using Catch::Matchers::ContainsSubstring;

raftlog::Member Numbered(unsigned number) {
  raftlog::Member member;
  member.id = 0xa0 + number;
  member.name = fmt::format("m{}", number);
  member.peer_urls = {fmt::format("http://10.0.0.{}:2380", number)};
  return member;
}

// m1 leads alone, and etcd runs.
WayBack Rescued(std::string_view kind = "bare") {
  WayBack way;
  way.host = node::testing::UsualNode(kind);
  way.members = {{Numbered(1), true, true, {}}};
  way.missing = {Numbered(2), Numbered(3)};
  way.runs = true;
  way.diagnosis.causes = {
      {.code = "healthy", .severity = causes::Severity::kNone, .cure = causes::Cure::kNone}};
  way.diagnosis.serves = true;
  way.etcdctl = "etcdctl";
  way.plan = "etcd-rescue plan /var/lib/etcd";
  return way;
}

std::string Said(const WayBack& way) {
  return fmt::format("{}", fmt::join(ToText(report::Answer(way)), "\n"));
}

TEST_CASE("TheNumberOfAPodIsInTheCommandThatStartsIt") {
  const auto start = [](std::string_view kind, std::string_view member) {
    return TextOf(procedures::StartStep(node::testing::UsualNode(kind), false, member));
  };
  CHECK(start("gardener", "etcd-12").contains(R"("ordinals":{"start":12},)"));
  // Its name is not that of a pod of this StatefulSet.
  CHECK(start("gardener", "other-12").contains(R"("ordinals":{"start":N},)"));
  CHECK(start("gardener", "cp").contains(R"("ordinals":{"start":N},)"));
  // The volumes to delete are those of the lost members, never the survivor's.
  CHECK_FALSE(start("kubermatic", "etcd-1").contains("data-etcd-1"));
}

TEST_CASE("AStatefulSetIsScaledToAllItsMembers") {
  const auto pod = [](unsigned ordinal) {
    raftlog::Member member = Numbered(ordinal);
    member.name = fmt::format("etcd-{}", ordinal);
    return member;
  };
  WayBack way = Rescued("gardener");
  way.host.replicas = {};
  way.members.front().member = pod(2);
  way.missing = {pod(0), pod(1)};
  CHECK_THAT(Said(way), ContainsSubstring("pvc TEMPLATE-etcd-0 TEMPLATE-etcd-1\n"));
  CHECK_THAT(Said(way), ContainsSubstring(R"("replicas":3,)"));

  // Two replicas would stop the survivor's pod.
  way.missing = {pod(1)};
  CHECK_THAT(Said(way), ContainsSubstring(R"("replicas":REPLICAS,)"));

  way.members.push_back({pod(0)});
  CHECK_THAT(Said(way), ContainsSubstring("pvc TEMPLATE-etcd-1\n"));
  CHECK_THAT(Said(way), ContainsSubstring(R"("replicas":3,)"));
}

TEST_CASE("StartingAndStoppingAreKnownByTheirAction") {
  for (const node::NodeKind& kind : node::NodeKinds()) {
    INFO(kind.name);
    const node::Node host = node::testing::UsualNode(kind.name);
    CHECK(procedures::StartStep(host, false, "m1").back().action ==
          (kind.name == "talos" ? Action::kWait : Action::kStart));
    CHECK(procedures::StartStep(host, true, "m1").front().action == Action::kWait);
    CHECK(procedures::StopStep(host).back().action == Action::kStop);
    CHECK(procedures::RestartStep(host).back().action == Action::kRestart);
  }
  CHECK(TextOf(procedures::StopStep(node::testing::UsualNode("debian"))) ==
        "stop etcd: systemctl stop etcd");
  CHECK(procedures::StopStep(node::testing::UsualNode("talos")).front().command.empty());
}

TEST_CASE("EveryStateHasItsOneNextCommandUntilThreeVote") {
  WayBack way = Rescued();
  CHECK(Said(way).starts_with(
      "The cluster has 1 of 3 voting members.\n"
      "voters    m1 (here)\n"
      "missing   m2, m3\n"
      "next      bring m2 back:\n"
      "          on m2: etcd-rescue rejoin DIR --peer-url=http://10.0.0.2:2380"));
  way.missing.erase(way.missing.begin());
  MemberNow& m2 = way.members.emplace_back(Numbered(2), false, false, causes::Reach::kDown);
  m2.member.is_learner = true;
  CHECK(TextOf(NextStep(way))
            .starts_with("the member at 10.0.0.2 has not started:\non m2: etcd-rescue rejoin "));
  m2.started = true;
  m2.reach = causes::Reach::kHasLeader;
  CHECK(TextOf(NextStep(way)) ==
        "promote m2 to a voting member:\nhere:  etcdctl member promote a2");
  m2.member.is_learner = false;
  CHECK_THAT(Said(way), ContainsSubstring("2 of 3 voting members.\n") &&
                            ContainsSubstring("on m3: etcd-rescue rejoin "));
  way.missing.clear();
  way.members.push_back({Numbered(3), true, false, causes::Reach::kHasLeader});
  CHECK(Said(way) ==
        "The cluster has 3 voting members: nothing is left to do.\nvoters    m1 (here), m2, m3");
}

TEST_CASE("KubeadmsOwnCommandsBringAMemberBack") {
  const std::string step = TextOf(NextStep(Rescued("kubeadm")));
  CHECK(step.starts_with(
      "bring m2 back:\non m2: etcd-rescue rejoin\nfor a new or reinstalled machine:\n"
      "there: (test ! -e /var/lib/etcd || cp -aL /var/lib/etcd /root/etcd-$(date +%s)) && "
      "etcd-rescue diagnose /var/lib/etcd --expect no-other-data && "
      "kubeadm reset -f\nthere: etcd-rescue diagnose --expect no-data\nhere:  kubectl "
      "--kubeconfig=/etc/kubernetes/admin.conf delete node m2 --ignore-not-found\nhere:  k="));
  CHECK(!step.contains("etcdctl"));
  WayBack back = Rescued("kubeadm");  // seen from m1, where nobody knows who else there was
  back.members.push_back({Numbered(2), true, false, causes::Reach::kHasLeader});
  back.missing = {{}};
  CHECK_THAT(Said(back), ContainsSubstring("next      bring another member back:\n"));
}

TEST_CASE("AMemberThatHasNotStartedNeedsOnlyRejoin") {
  WayBack way = Rescued("kubeadm");
  way.members.push_back({{0xa9, "", {"https://10.0.0.12:2380"}, {}, true}, false, false, {}});
  const std::string step = TextOf(NextStep(way));
  CHECK(step.starts_with(
      "the member at 10.0.0.12 has not started:\non 10.0.0.12: etcd-rescue rejoin\n"));
  CHECK_FALSE(step.contains("kubeadm"));
}

TEST_CASE("WhoWasAddedWithATypoInItsAddressIsGivenUpAgain") {
  WayBack way = Rescued();
  way.members.push_back({{0xa9, "", {"http://10.0.0.22:2380"}, {}, true}, false, false, {}, "m2"});
  way.missing.erase(way.missing.begin());
  CHECK(TextOf(NextStep(way)).starts_with("the member at 10.0.0.22 has not started:\non m2: "));
  CHECK(TextOf(NextStep(way)).ends_with("at that address:\nhere:  etcdctl member remove a9"));
  // A voter: nothing can be written any more, its removal neither.
  way.members.back().member.is_learner = false;
  way.diagnosis.causes = {{.code = "member-never-started"}};
  way.diagnosis.serves = false;
  CHECK(TextOf(NextStep(way)).ends_with(":\netcd-rescue plan /var/lib/etcd"));
}

TEST_CASE("WhoNeverStartedIsNotBroughtBackButWhoWasMissingBefore") {
  const raftlog::Member typo = {0xa9, "", {"http://10.0.0.22:2380"}, {}, false};
  const std::vector<raftlog::Member> before = {Numbered(2), Numbered(3)};
  CHECK(procedures::ToBringBack({typo}, before) == before);
  CHECK(procedures::ToBringBack({Numbered(3), typo}, before) ==
        std::vector{Numbered(3), Numbered(2)});
  CHECK(procedures::ToBringBack({typo}, {}) == std::vector{typo});
  CHECK(procedures::ToBringBack({Numbered(4)}, before) == std::vector{Numbered(4), Numbered(2)});
  CHECK(procedures::ToBringBack({}, before) == before);
}

TEST_CASE("TheCureOfAnOutageComesBeforeTheWayBack") {
  WayBack way = Rescued();
  way.members.push_back({Numbered(2), true, false, causes::Reach::kNoAnswer});
  way.missing = {Numbered(3)};
  way.diagnosis.causes = {
      {.code = "quorum-lost", .summary = "Quorum is lost.", .steps = {{"restart m2"}}}};
  way.diagnosis.serves = false;
  CHECK(Said(way) ==
        "Quorum is lost.\n"
        "voters    m1 (here), m2 (hangs)\n"
        "missing   m3\n"
        "next      restart m2");
  CHECK(ToJson(way)["done"] == false);
}

TEST_CASE("AWarningDoesNotHoldUpTheWayBack") {
  WayBack way = Rescued();
  way.missing.clear();
  way.diagnosis.causes = {
      {.severity = causes::Severity::kWarning, .summary = "An upgrade would fail."}};
  CHECK(Said(way).starts_with(
      "The cluster has 1 voting member: nothing is left to do.\nwarning   An upgrade"));
}

TEST_CASE("TheBackOffOfTheApiServerIsEndedBeforeMembersComeBack") {
  WayBack way = Rescued("kubeadm");
  way.api_server = {{.sentence = "restart kubelet"}};
  CHECK(TextOf(NextStep(way)) == "restart kubelet");
}

TEST_CASE("AFullDatabaseIsCompactedAndThenDefragmentedOnEveryMember") {
  raftlog::Member self = Numbered(1);
  raftlog::Member other = Numbered(2);
  self.client_urls = {"http://10.0.0.1:2379"};
  other.client_urls = {"http://10.0.0.2:2379"};
  const node::Node host = procedures::WithUser(node::testing::UsualNode("bare"),
                                               {.are_in_force = true, .administrators = {"root"}});
  const Steps steps = procedures::CompactionStep(host, self, {other}, 81);
  const std::string_view ends[] = {
      "10.0.0.1:2379 --user root compact --physical 81 --command-timeout=10m",
      "10.0.0.1:2379 --user root defrag --command-timeout=10m",
      "10.0.0.2:2379 --user root defrag --command-timeout=10m",
      "10.0.0.1:2379 --user root alarm disarm"};
  REQUIRE(steps.size() == 1 + std::size(ends));
  for (std::size_t i = 0; i < std::size(ends); ++i) {
    const std::string command = steps[i + 1].command.text();
    CHECK(command.ends_with(fmt::format(" etcdctl --endpoints=http://{}", ends[i])));
    CHECK(command.contains("-u ETCDCTL_COMMAND_TIMEOUT") == command.contains("--command-timeout"));
  }
  other.client_urls = self.client_urls;
  CHECK(TextOf(procedures::CompactionStep(host, self, {other}, 81))
            .contains("\non m2: run the same defrag\n"));
}

TEST_CASE("DefragNamesItsEndpointsInTheWayThatEachEtcdctlAccepts") {
  const auto defrag = [](std::string_view kind, const char* own_url) {
    raftlog::Member self = Numbered(1);
    raftlog::Member other = Numbered(2);
    self.client_urls = {own_url};
    other.client_urls = {"http://127.0.0.1:2379", "http://10.0.0.2:2379"};
    return TextOf(procedures::CompactionStep(node::testing::UsualNode(kind), self, {other}, 0));
  };
  CHECK_THAT(defrag("k3s", "http://10.0.0.1:2379"),
             ContainsSubstring("etcdctl --endpoints=127.0.0.1:2379,http://10.0.0.2:2379 "));
  CHECK_THAT(defrag("bare", "http://127.0.0.1:4001"),
             ContainsSubstring("--endpoints=http://127.0.0.1:4001,http://10.0.0.2:2379 defrag"));
  CHECK_THAT(defrag("rke", "http://10.0.0.1:2379"),
             ContainsSubstring("on m2: run the same defrag"));
}

// What a shell does more with than to pass it on.
std::string DoneByShell(std::string_view commands) {
  std::string done;
  char quote = 0;
  for (std::size_t i = 0; i < commands.size(); ++i) {
    const char c = commands[i];
    if (c == '\n' || c == quote) {
      quote = 0;
    } else if (quote == 0 && (c == '\'' || c == '"')) {
      quote = c;
    } else if (quote != '\'' && c == '\\') {
      ++i;
    } else if (quote != '\'') {
      done += c;
    }
  }
  return done;
}

// etcd takes any name, and any host in an address. Whoever has written them must not get a command
// run where the printed ones are pasted.
TEST_CASE("NoKindOfNodeRunsWhatAMemberIsCalled") {
  for (const node::NodeKind& row : node::NodeKinds()) {
    INFO(row.name);
    WayBack way = Rescued(row.name);
    for (node::NodeField* const field :
         {&way.host.unit, &way.host.container, &way.host.manifest, &way.host.home,
          &way.host.data_directory, &way.host.name_space, &way.host.stateful_set,
          &way.host.cluster}) {
      *field = {"/srv/$(pwned) x", "the test"};
    }
    for (raftlog::Member* member :
         {&way.members.front().member, &way.missing.front(), &way.missing.back()}) {
      member->name = "--$(pwned) it's `pwned`";
      member->peer_urls = {"http://$(pwned);pwned:2380"};
      member->client_urls = {"https://$(pwned);pwned:2379"};
    }
    const auto check = [](std::string step) {
      INFO(step);
      // Its first line says in words what the commands do.
      step.erase(0, step.find('\n'));
      // In the name of a report's file, underscores replace all that a shell could act on.
      constexpr std::string_view kFileName = "__pwned__it_s__pwned_";
      while (step.contains(kFileName)) step.erase(step.find(kFileName), kFileName.size());
      CHECK_FALSE(DoneByShell(step).contains("pwned"));
      CHECK_FALSE(step.contains(" --$"));
    };
    check(TextOf(NextStep(way)));
    check("\n" + procedures::HoldBack(way.host, way.missing).shell);
    check("\n" + TextOf(procedures::StartStep(way.host, false, "")));
    check("\n" + TextOf(procedures::CompactionStep(way.host, way.members.front().member,
                                                   way.missing, 81)));
    way.members.push_back({way.missing.front(), false, false, causes::Reach::kDown});
    check(TextOf(NextStep(way)));
    way.members.back().started = true;
    check(TextOf(NextStep(way)));
  }
}

}  // namespace
}  // namespace rescue::report
