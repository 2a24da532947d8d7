// What a diagnosis says if the machine is the cause: a slow disk, the kernel, or the clock.
#include <catch2/catch_test_macros.hpp>

#include "rescue/advice/causes/world_testing.h"

namespace rescue::causes::model::machine_causes_test {
namespace {

Observations OnlyMember(bool runs) {
  const World world = {.size = 1, .machines = {{{.runs = runs, .disk = {1, {12}, 1}}}}};
  Observations seen = world.SeenFrom(0);
  seen.log.command = "show-log";
  seen.log.lines = {"a line"};
  return seen;
}

std::string EvidenceOf(const Observations& seen) {
  const Cause cause = Diagnose(seen).first();
  return fmt::format("{}\n{}", cause.evidence, fmt::join(cause.details, "\n"));
}

TEST_CASE("ASlowMemberIsHealthyButHasAStep") {
  Observations seen = OnlyMember(/*runs=*/true);
  seen.log.slowness = {.warnings = 65, .longest = std::chrono::milliseconds(1400)};
  CHECK(Diagnose(seen).first().Does(Action::kNothing));
  seen.log.slowness.is_lasting = true;
  const Diagnosis slow = Diagnose(seen);
  CHECK((slow.is_healthy() && slow.first().summary == "etcd on m0 is healthy, but slow."));
  CHECK(TextOf(slow.first().note).contains("65 warnings of slow requests, which took up to 1.4 s"));
  CHECK(TextOf(slow.first().note).contains("They point to the disk"));
  CHECK(TextOf(slow.first().steps).contains("dmesg"));
  seen.log.slowness.large_reads = 60;
  CHECK(TextOf(Diagnose(seen).first().note).contains("not to the disk"));
  CHECK(TextOf(Diagnose(seen).first().steps).ends_with("show-log"));
}

TEST_CASE("SlowReadsInAClusterDoNotProveASlowDisk") {
  const Machine serving = {.runs = true, .disk = {1, {12}, 0b111}};
  Observations seen = World{.size = 3, .machines = {serving, serving, serving}}.SeenFrom(0);
  seen.log.slowness = {.warnings = 20, .is_lasting = true};
  CHECK(TextOf(Diagnose(seen).first().note).contains("may be the network"));
  seen.log.slowness.syncs = 2;
  CHECK(TextOf(Diagnose(seen).first().note).contains("and so point to the disk"));
}

TEST_CASE("AnOomKillIsTheCauseUnlessEtcdHasEndedInAnotherWay") {
  Observations seen = OnlyMember(/*runs=*/false);
  seen.kernel.oom_kill = "Killed process 81";
  const Cause cause = Diagnose(seen).first();
  CHECK((cause.code == "crash-loop" && cause.evidence == "Killed process 81"));
  CHECK(cause.summary == "etcd on m0 was killed for lack of memory.");
  CHECK(TextOf(cause.steps).starts_with("raise etcd's memory limit"));
  seen.log.was_signalled = true;
  CHECK_FALSE(EvidenceOf(seen).contains("Killed"));

  Observations restarted = OnlyMember(/*runs=*/true);
  restarted.kernel.oom_kill = "Killed process 81";
  CHECK((Diagnose(restarted).is_healthy() && EvidenceOf(restarted).contains("Killed")));
}

TEST_CASE("ADenialIsQuotedOnlyIfEtcdHasFailedOnAPermission") {
  Observations seen = OnlyMember(/*runs=*/false);
  seen.kernel.denial = "avc: denied";
  CHECK_FALSE(EvidenceOf(seen).contains("avc"));
  seen.log.lines = {seen.log.last_fatal = "open /data/member/snap/db: permission denied"};
  CHECK(Diagnose(seen).first().code == "data-unreadable");
  CHECK(EvidenceOf(seen).contains("avc: denied"));
  CHECK(TextOf(Diagnose(seen).first().steps).starts_with("SELinux or AppArmor denies"));
}

TEST_CASE("AnUnreadableKernelLogGivesTheCommandThatShowsIt") {
  Observations killed = OnlyMember(/*runs=*/false);
  killed.log.keeps_restarting = true;
  Observations denied = OnlyMember(/*runs=*/false);
  denied.log.lines = {denied.log.last_fatal = "open /data/member/snap/db: permission denied"};
  for (Observations* const seen : {&killed, &denied}) {
    CHECK_FALSE(TextOf(Diagnose(*seen).first().steps).contains("dmesg"));
    seen->kernel.is_unreadable = true;
    CHECK(TextOf(Diagnose(*seen).first().steps).contains("dmesg"));
  }
}

TEST_CASE("ACertificateThatIsNotValidYetHasNotExpired") {
  Observations seen = OnlyMember(/*runs=*/true);
  seen.certificates = {{.text = "server.crt is not valid until 12:30", .is_early = true}};
  seen.commands.renew = {{.sentence = "wait"}};
  const Cause cause = Diagnose(seen).first();
  CHECK(cause.summary == "A certificate of etcd on m0 is not valid yet: clients reject it.");
  CHECK(TextOf(cause.steps) == "wait");
}

}  // namespace
}  // namespace rescue::causes::model::machine_causes_test
