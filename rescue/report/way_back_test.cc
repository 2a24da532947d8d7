// Somebody who types nothing but what `next` prints gets to three members that vote.
#include "rescue/report/way_back.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>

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
  way.kind = &node::KindOf(kind);
  way.members = {{Numbered(1), true, true, {}}};
  way.missing = {Numbered(2), Numbered(3)};
  way.runs = true;
  way.start = StartStep(*way.kind, false);
  way.plan = "etcd-rescue plan /var/lib/etcd";
  return way;
}

std::string Said(const WayBack& way) {
  return fmt::format("{}", fmt::join(ToText(report::Answer(way)), "\n"));
}

TEST_CASE("TheNumberOfAPodIsInTheCommandThatStartsIt") {
  const std::string start = StartStep(node::KindOf("gardener"), false);
  CHECK(WithNumber(start, "etcd-main-12").ends_with(R"("ordinals":{"start":12}}}')"));
  CHECK(WithNumber(start, "cp") == start);
  CHECK(WithNumber("wait for NAME", "etcd-1") == "wait for NAME");
}

TEST_CASE("EveryStateHasItsOneNextCommandUntilThreeVote") {
  WayBack way = Rescued();
  CHECK(Said(way) ==
        "1 of 3 members votes.\n"
        "votes     m1 (here)\n"
        "missing   m2, m3\n"
        "next      bring m2 back:\n"
        "          here:  etcdctl member add m2 --learner --peer-urls=http://10.0.0.2:2380");
  way.missing.erase(way.missing.begin());
  MemberNow& m2 = way.members.emplace_back(Numbered(2), false, false, Presence::kNobody);
  m2.member.is_learner = true;
  CHECK(
      NextStep(way) ==
      "m2 was added, and has to be started:\n"
      "there: start etcd (same version) with an empty data directory and ETCD_NAME=m2 "
      "ETCD_INITIAL_CLUSTER=m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380 "
      "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://10.0.0.2:2380 ETCD_INITIAL_CLUSTER_STATE=existing");
  m2.started = true;
  m2.presence = Presence::kServes;
  CHECK(NextStep(way) == "let m2 vote:\nhere:  etcdctl member promote a2");
  m2.member.is_learner = false;
  CHECK_THAT(Said(way), ContainsSubstring("2 of 3 members vote.\n") &&
                            ContainsSubstring("etcdctl member add m3 "));
  way.missing.clear();
  way.members.push_back({Numbered(3), true, false, Presence::kServes});
  CHECK(Said(way) == "Three members vote: nothing is left to do.\nvote      m1 (here), m2, m3");
}

TEST_CASE("KubeadmsOwnCommandsBringAMemberBack") {
  const std::string step = NextStep(Rescued("kubeadm"));
  CHECK(step.starts_with(
      "bring m2 back:\nthere: kubeadm reset -f\nhere:  kubectl "
      "--kubeconfig=/etc/kubernetes/admin.conf delete node m2 --ignore-not-found\nhere:  k="));
  CHECK(!step.contains("etcdctl"));
  WayBack back = Rescued("kubeadm");  // seen from m1, where nobody knows who else there was
  back.members.push_back({Numbered(2), true, false, Presence::kServes});
  back.missing = {{}};
  CHECK_THAT(Said(back), ContainsSubstring("next      bring another one back:\n"));
}

TEST_CASE("WhoWasAddedWithATypoInItsAddressIsGivenUpAgain") {
  WayBack way = Rescued();
  way.directory = "/var/lib/etcd";
  way.members.push_back({{0xa9, "", {"http://10.0.0.22:2380"}, {}, true}, false, false, {}, "m2"});
  way.missing.erase(way.missing.begin());
  CHECK(
      NextStep(way) ==
      "http://10.0.0.22:2380 was added, and has to be started:\n"
      "there: start etcd (same version) with an empty data directory and ETCD_NAME=m2 "
      "ETCD_INITIAL_CLUSTER=m1=http://10.0.0.1:2380,m2=http://10.0.0.22:2380 "
      "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://10.0.0.22:2380 ETCD_INITIAL_CLUSTER_STATE=existing\n"
      "when it cannot be started at that address:\n"
      "here:  etcdctl member remove a9");
  // A voter: nothing can be written any more, its removal neither.
  way.members.back().member.is_learner = false;
  way.members.back().presence = Presence::kNobody;
  CHECK(NextStep(way).ends_with(":\netcd-rescue plan /var/lib/etcd"));
}

TEST_CASE("WhoNeverStartedIsNotBroughtBackButWhoWasMissingBefore") {
  const raftlog::Member typo = {0xa9, "", {"http://10.0.0.22:2380"}, {}, false};
  const std::vector<raftlog::Member> before = {Numbered(2), Numbered(3)};
  CHECK(ToBringBack({typo}, before) == before);
  CHECK(ToBringBack({Numbered(3), typo}, before) == std::vector{Numbered(3), Numbered(2)});
  CHECK(ToBringBack({typo}, {}) == std::vector{typo});
  CHECK(ToBringBack({Numbered(4)}, before) == std::vector{Numbered(4)});
}

TEST_CASE("WhoDoesNotAnswerIsStartedOrGivenUpBeforeAnybodyJoins") {
  WayBack way = Rescued("kubeadm");
  way.members.push_back({Numbered(2), true, false, Presence::kNobody});
  way.missing = {Numbered(3)};
  CHECK(Said(way) ==
        "etcd waits for a majority, and serves nobody.\n"
        "vote      m1 (here), m2 (does not answer)\n"
        "missing   m3\n"
        "next      start etcd on m2; when it is lost for good:\n"
        "          etcd-rescue plan /var/lib/etcd");
  way.missing.clear();
  way.members.push_back({Numbered(3), true, false, Presence::kServes});
  const std::string step = NextStep(way);
  CHECK(step.starts_with("start etcd on m2; when its data is lost for good:\nhere:  crictl exec "));
  CHECK(step.ends_with(" member remove a2"));
}

TEST_CASE("AnEtcdThatDoesNotRunIsStartedFirst") {
  WayBack way = Rescued("kubeadm");
  way.runs = false;
  CHECK(NextStep(way) == "start etcd: mv /root/etcd.yaml /etc/kubernetes/manifests/");
  CHECK(Said(way).starts_with("etcd does not run here.\n"));
  way.members.push_back({Numbered(2), true, false, {}});
  CHECK(NextStep(way).ends_with("\nwhen m2 is lost for good:\netcd-rescue plan /var/lib/etcd"));
}

TEST_CASE("WhoeverHangsIsNotTakenForAMajority") {
  WayBack way = Rescued();
  way.missing.clear();
  way.members.push_back({Numbered(2), true, false, Presence::kAccepts});
  way.members.push_back({Numbered(3), true, false, Presence::kAccepts});
  CHECK(Said(way) ==
        "etcd waits for a majority, and serves nobody.\n"
        "vote      m1 (here), m2 (hangs), m3 (hangs)\n"
        "next      restart etcd on m2 and m3; when they are lost for good:\n"
        "          etcd-rescue plan /var/lib/etcd");
  // They answer, and their disks do not: only a write tells.
  for (MemberNow& each : way.members) each.presence = Presence::kAnswers;
  CHECK_THAT(Said(way),
             ContainsSubstring("serves nobody.") && ContainsSubstring("look at the disks"));
  for (MemberNow& each : way.members) each.presence = Presence::kServes;
  CHECK(Said(way).starts_with("Three members vote: nothing is left to do."));
}

TEST_CASE("MembersThatLeadClustersOfTheirOwnAreNotStartedButJoined") {
  WayBack way = Rescued();
  way.missing.clear();
  for (const unsigned number : {2U, 3U}) {
    way.members.push_back({Numbered(number), true, false, Presence::kNobody, {}, true});
  }
  CHECK_THAT(Said(way), ContainsSubstring("m2 (another cluster), m3 (another cluster)") &&
                            ContainsSubstring("m2 and m3 run, and as another cluster"));
}

// Whoever is rescued there takes the others with it.
TEST_CASE("AMemberIsHealedFromAClusterThatIsAlive") {
  WayBack way = Rescued("kubeadm");
  way.runs = false;
  way.directory = "/var/lib/etcd";
  way.missing.clear();
  way.members.push_back({Numbered(2), true, false, Presence::kServes});
  way.members.push_back({Numbered(3), true, false, Presence::kServes});
  CHECK(
      Said(way).starts_with("etcd does not run here; the others serve without it.\n"
                            "vote      m1 (here), m2 (serves), m3 (serves)\n"
                            "next      start etcd: mv /root/etcd.yaml /etc/kubernetes/manifests/\n"
                            "          when it ends again, heal m1 from the others:\n"));
  const std::string step = NextStep(way);
  const std::size_t keeps = step.find(
      "here:  mv /etc/kubernetes/manifests/etcd.yaml /root/; mkdir /var/lib/etcd.old && mv "
      "/var/lib/etcd/member /var/lib/etcd.old/\n");
  const std::size_t removes = step.find(" member remove a1\n");
  const std::size_t resets = step.find("\nhere:  kubeadm reset -f\n");
  CHECK((keeps < removes && removes < resets && resets < step.size()));
  CHECK(step.contains("\non m2: kubeadm token create "));
  CHECK(!step.contains("there"));
}

TEST_CASE("AMemberThatWasRemovedIsToldSoAndComesBackWithNewData") {
  WayBack way = Rescued();
  way.runs = false;
  way.directory = "/var/lib/etcd";
  way.missing.clear();
  way.removed = Numbered(1);
  way.members = {{Numbered(2), true, false, Presence::kServes}};
  CHECK(Said(way) ==
        "The cluster goes on without this member, which was removed from it.\n"
        "votes     m2 (serves)\n"
        "next      bring m1 back:\n"
        "          here:  mkdir /var/lib/etcd.old && mv /var/lib/etcd/member /var/lib/etcd.old/\n"
        "          on m2: etcdctl member add m1 --learner --peer-urls=http://10.0.0.1:2380\n"
        "          here:  start etcd (same version) with an empty data directory and what this "
        "printed\n"
        "          on m2: etcdctl member promote ID");
}

TEST_CASE("AMemberThatWasRemovedIsToldSoAlsoWhileItsEtcdIsStartedAgainAndAgain") {
  WayBack way = Rescued();
  way.missing.clear();
  way.removed = Numbered(1);
  way.members = {{Numbered(1), true, true, Presence::kAnswers},
                 {Numbered(2), true, false, Presence::kServes}};
  CHECK(Said(way).starts_with("The cluster goes on without this member"));
  CHECK(NextStep(way).starts_with("bring m1 back:\nhere:  mkdir "));
}

TEST_CASE("EndedCertificatesComeBeforeAnythingElse") {
  WayBack way = Rescued("kubeadm");
  way.members.push_back({Numbered(2), true, false, Presence::kNobody});
  way.broken = {"the peer certificate /p.crt ended on 2026-06-01"};
  way.renew = "on each control plane node: kubeadm certs renew all";
  CHECK(Said(way) ==
        "Members cannot reach each other: certificates do not count.\n"
        "broken    the peer certificate /p.crt ended on 2026-06-01\n"
        "vote      m1 (here), m2 (does not answer)\n"
        "missing   m2, m3\n"
        "next      put that right:\n"
        "          on each control plane node: kubeadm certs renew all");
}

TEST_CASE("AFullDatabaseIsEmptiedBeforeAnybodyCopiesIt") {
  WayBack way = Rescued();
  way.free_space = FreeSpaceStep(*way.kind, {}, {}, 81);
  CHECK(NextStep(way) == way.free_space);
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
    way.kind = &node::WithPath(row, row.data_directory, "/srv/$(pwned) x");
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
      CHECK_FALSE(DoneByShell(step).contains("pwned"));
      CHECK_FALSE(step.contains(" --$"));
    };
    check(NextStep(way));
    check("\n" + HoldBack(*way.kind, way.missing));
    check("\n" + StartStep(*way.kind, false));
    check("\n" + FreeSpaceStep(*way.kind, way.members.front().member, {}, 81));
    way.members.push_back({way.missing.front(), false, false, Presence::kNobody});
    check(NextStep(way));
    way.members.back().started = true;
    check(NextStep(way));
  }
}

}  // namespace
}  // namespace rescue::report
