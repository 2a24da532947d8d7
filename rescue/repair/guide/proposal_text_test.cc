#include "rescue/repair/guide/proposal_text.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/repair/guide/member_variants_testing.h"
#include "rescue/repair/guide/result_text.h"

namespace rescue::guide::proposal_text_test {
namespace {

using Subject = etcd::Warning::Subject;

// One examined member of a cluster of three, and the proposal for it.
struct Scene {
  explicit Scene(const std::string& variant) {
    const std::filesystem::path directory = temporary.path() / "etcd";
    testing::MakeVariant(variant, directory);
    const auto request_for = [](const Place& place) {
      session::Request request;
      request.live = live::ThisNode();
      request.data_directory = place.data_directory;
      return request;
    };
    session::Observer silent;
    situation.examined = Examine({{directory, "", ""}}, request_for, silent);
    situation.assessment = Assess(situation.examined, {});
    REQUIRE(situation.chosen().proposal);
    proposal = *situation.chosen().proposal;
  }

  void Warn(const char* text, Subject subject) {
    proposal.outcome.plan->warnings.emplace_back(text, subject);
  }
  bool Shows(const std::string& text) const {
    return compat::Contains(DescribeProposal(situation, proposal).description.body, text,
                            &Line::text);
  }

  const rescue::testing::TemporaryDirectory temporary;
  Situation situation;
  Proposal proposal;
};

TEST_CASE("TheConfirmationWarnsOfOtherMembersOnlyIfOneIsRunning") {
  Scene scene("newer");
  scene.Warn("about the members", Subject::kOtherMembers);
  scene.proposal.outcome.members.is_member_running = false;
  CHECK_FALSE(scene.Shows("about the members"));
  scene.proposal.outcome.members.is_member_running = true;
  CHECK(scene.Shows("about the members"));
}

TEST_CASE("TheConfirmationSuggestsABackupOnlyIfNoneWasFound") {
  Scene scene("newer-corrupt-gap");
  const std::string suggestion = etcd::BackupMayHelp().WithoutOptions();
  CHECK(scene.Shows(suggestion));
  scene.situation.examined.front().backups.push_back({"/dev/vdc", "/snapshot.db"});
  CHECK_FALSE(scene.Shows(suggestion));
}

TEST_CASE("ARestoreListsItsLossOnceBesideASecondDiskWithTheSameObjects") {
  const rescue::testing::TemporaryDirectory temporary;
  std::vector<Place> places;
  for (const std::string name : {"newer", "third", "older"}) {
    std::filesystem::create_directory(temporary.path() / name);
    places.push_back({temporary.path() / name / "etcd", "", ""});
    testing::MakeVariant(name, places.back().data_directory);
  }
  const std::string backup = temporary.path() / "older.db";
  std::filesystem::copy_file(JoinPath(places.back().data_directory, etcd::kBackendPath), backup);
  places.pop_back();
  const auto request_for = [](const Place& place) {
    session::Request request;
    request.live = live::ThisNode();
    request.data_directory = place.data_directory;
    return request;
  };
  session::Observer silent;
  Situation situation;
  situation.examined = Examine(places, request_for, silent);
  situation.assessment = Assess(situation.examined, {});
  session::Request request = request_for(situation.chosen().place);
  request.command = session::Command::kPlan;
  request.change = ChangeToRestore(situation.chosen(), session::Source::Restore(backup));
  Proposal proposal;
  proposal.change = request.change;
  REQUIRE(session::Run(request, silent, proposal.outcome));
  REQUIRE(CostBeside(situation, proposal.outcome).lost.size() == 1);
  CHECK(DescribeProposal(situation, proposal).losses ==
        std::vector<std::string>{"80 objects: 80 ConfigMaps in default",
                                 "this member is newer than the backup"});
}

TEST_CASE("AWarningIsNeverLeftOutForItsText") {
  Scene scene("newer");
  scene.situation.examined.front().backups.push_back({"/dev/vdc", "/snapshot.db"});
  scene.proposal.outcome.plan->warnings.emplace_back(etcd::BackupMayHelp());
  CHECK(scene.Shows(etcd::BackupMayHelp().WithoutOptions()));
}

TEST_CASE("TheConfirmationWarnsOfAForeignBackupOnce") {
  Scene scene("newer");
  scene.Warn("about the backup", Subject::kForeignBackup);
  CHECK(scene.Shows("about the backup"));

  session::Outcome& outcome = scene.proposal.outcome;
  outcome.restored.emplace().backend.emplace().members.emplace_back().name = "staging-0";
  CHECK(scene.Shows(session::StrangersWarning(outcome)));
  CHECK_FALSE(scene.Shows("about the backup"));
}

TEST_CASE("TheResultRepeatsEveryLastingWarningExceptThatABackupMayHelp") {
  session::Outcome result;
  result.lasting_warnings = {{"use a backup", Subject::kBackupMayHelp},
                             {"check the members", Subject::kOtherMembers}};
  const std::vector<Line> body = DescribeResult(result, "here", false).body;
  REQUIRE(body.size() == 1);
  CHECK(body.front().text == "Check the members.");
}

}  // namespace
}  // namespace rescue::guide::proposal_text_test
