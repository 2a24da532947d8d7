// What a JSON-RPC client is told in the wizard's scenes. tests/suites/terminal has real disks.
#include "rescue/repair/rpc/examination.h"
#include "tui/steps_testing.h"

namespace rescue::tui::testing {
namespace {

nlohmann::json ClientAnswerIn(Story& story) {
  ToSituation(story);
  return rpc::Examination(story.model).answer();
}

TEST_CASE("AClientGetsAChoiceWhereTheWizardAsks") {
  Story story({"older-rescued-and-used", "newer", "third", "full"});
  const auto answer = ClientAnswerIn(story);
  CHECK(answer.at("verdict") == "several-clusters");
  const auto& cluster = answer.at("choices").at(0);
  CHECK(cluster.at("verdict") == "each-loses");
  const auto& majority = cluster.at("choices").at(0);
  CHECK(majority.at("verdict") == "start-majority");
  for (const auto* question : {&answer, &cluster, &majority})
    CHECK_FALSE(question->contains("proposal"));
  const auto& proposal = majority.at("choices").at(0).at("proposal");
  CHECK(proposal.at("word") == "accept");
  CHECK(proposal.at("lost").size() == 1);
  CHECK(answer.at("choices").at(1).at("proposal").at("word") == "rescue");
}

TEST_CASE("AClientHasToChooseToGoOnWithoutALockedDisk") {
  Story story({"older", "newer"});
  story.locked = "/dev/vdc";
  const auto answer = ClientAnswerIn(story);
  CHECK_FALSE(answer.contains("proposal"));
  CHECK(answer.at("summary").back() == "Enter the secret of this disk's cluster again.");
  CHECK(answer.at("choices").at(0).at("proposal").at("word") == "accept");
}

TEST_CASE("AClientGetsNoProposalWhereTheWizardsDefaultIsNoRepair") {
  const auto refusal_in = [](Story& story) {
    const auto answer = ClientAnswerIn(story);
    CHECK_FALSE(answer.contains("proposal"));
    return answer.at("error").at("code").get<std::string>();
  };
  Story interrupted({"older", "newer-interrupted"});
  CHECK(refusal_in(interrupted) == "unfinished-journal");
  Story set_aside({"older-beside-newer"});
  CHECK(refusal_in(set_aside) == "better-copy");
  Story read_only;
  read_only.alter_disk = [](disk::FoundDisk& disk) { disk.read_only = true; };
  CHECK(refusal_in(read_only) == "disk-read-only");
  Story sealed;
  sealed.alter_examined = RefuseMergeWithoutPin;
  CHECK(refusal_in(sealed) == "own-data-only");
}

TEST_CASE("AProposalIsNotAppliedAfterAnotherDiskWasAttached") {
  Story story;
  ToSituation(story);
  rpc::Examination examination(story.model);
  CHECK_FALSE(examination.Select(story.model.chosen().proposal->change.confirmed_plan));
  REQUIRE(
      examination.Select(examination.answer()["proposal"]["job"]["proposal"].get<std::string>()));
  unattended::Job job;
  job.request.disk.emplace().consent_uuid = story.model.chosen().place.luks_uuid;
  const auto scan = [&] {
    std::vector<disk::FoundDisk> disks = story.model.disks;
    disks.emplace_back().path = "a late disk";
    return disks;
  };
  session::Observer silent;
  const unattended::JobEnd end = examination.Apply(scan, job, {}, silent);
  REQUIRE_FALSE(end.status);
  CHECK(end.status.error().code == "plan-stale");
  CHECK(end.outcome.stages.empty());
}

}  // namespace
}  // namespace rescue::tui::testing
