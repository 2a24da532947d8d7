// Drawn copies get the same verdict from compare, a job, the wizard and a client.
// tests/suites/terminal has a table of scenes on real disks.
#include <catch2/catch_get_random_seed.hpp>
#include <random>

#include "rescue/etcd/compare/branch_testing.h"
#include "rescue/repair/rpc/examination.h"
#include "tui/steps_testing.h"

namespace rescue::tui::testing::same_verdict_test {
namespace {

using etcd::testing::Branch;

etcd::Copy DrawCopy(Branch data, const std::string& label, std::mt19937& random) {
  for (auto left = random() % 3; left > 0; --left) {
    const auto kind = random() % 4;
    if (kind == 0) data.Beat(6);
    if (kind == 1) data.Put(fmt::format("own{}", random() % 100));
    if (kind == 2) data.Delete("job").Beat(6).Compact();
    if (kind == 3) data.Put("old1");
  }
  etcd::Copy copy = data.OnDisk(label);
  if (random() % 5 == 0) copy.keys.reset();
  return copy;
}

// Gives a disk other data, and a backup that may have more.
void Redraw(Examined& disk, const Branch& past, std::mt19937& random) {
  disk.data = DrawCopy(past, disk.data.label, random);
  if (random() % 6 != 0) return;
  disk.backups = {{.disk = "/dev/vdz", .path = "/new.db"}};
  etcd::WayOut& own =
      disk.ways.emplace_back(etcd::WayOut::Kind::kRepair, "", disk.proposal->outcome.plan->facts);
  own.only_in_backups["/dev/vdz:/new.db"].writes = {5, 5};
}

bool HasGreen(const View& view) {
  return compat::Contains(view.body, Style::kGood, &Line::style) ||
         compat::Contains(view.notice, Style::kGood, &Line::style);
}

void CheckCompareAndJob(const Model& model, bool needs_consent) {
  const guide::Assessment& assessment = model.assessment;
  if (assessment.cluster.size() == 2 && assessment.comparison.recommended == assessment.chosen &&
      needs_consent)
    CHECK_FALSE(etcd::Judge(assessment.comparison));
  session::MemberCopy other = model.examined[1 - assessment.chosen];
  if (!other.data.usable()) other.data = etcd::UnreadableCopy("/dev/vdc", "it is locked");
  CHECK(session::RefuseLosses(session::FindLosses({{model.chosen()}, {other}})).has_value() !=
        needs_consent);
}

void CheckWizardAndClient(Story& story, bool needs_consent) {
  const Model& model = story.model;
  const nlohmann::json answer = rpc::Examination(model).answer();
  const View view = Show(model);
  INFO(TextOf(view));
  if (model.assessment.verdict == Verdict::kNothingToDo) {
    CHECK(HasGreen(view) != needs_consent);
    CHECK(Says(model, "nothing") != needs_consent);
    CHECK((ExitCodeOf(model) == 0) != needs_consent);
    CHECK(answer.contains("error") == needs_consent);
  } else if (model.assessment.verdict == Verdict::kRepair) {
    const nlohmann::json& offer = answer.contains("choices") ? answer["choices"][0] : answer;
    CHECK(offer.at("proposal").at("word") == (needs_consent ? "accept" : "rescue"));
    story.Choose("Yes");
    CHECK(Show(model).fields.at(0).words.front() ==
          offer.at("proposal").at("word").get<std::string>());
    CHECK_FALSE((needs_consent && HasGreen(Show(model))));
  } else {
    CHECK((!HasGreen(view) && ExitCodeOf(model) != 0 && !answer.contains("proposal")));
  }
}

TEST_CASE("NoInterfaceHidesALossThatNeedsConsent") {
  std::mt19937 random(Catch::getSeed());
  const Branch past = Branch().PutMany("old", 10).Put("job");
  std::set<etcd::Certainty> seen;
  for (int round = 0; round < 300; ++round) {
    Story story({random() % 2 == 0 ? "older" : "older-rescued", "newer"});
    if (random() % 8 == 0) story.locked = "/dev/vdc";
    story.alter_examined = [&](Examined& disk) {
      Redraw(disk, past, random);
      if (disk.place.disk == "/dev/vdb" || random() % 3 != 0) return;
      disk.data.is_beyond_repair = true;
      disk.proposal.reset();
      disk.status = Fail(ErrorKind::kDataDamaged, "backend-damaged", "the database is corrupt");
    };
    ToSituation(story);
    const Model& model = story.model;
    const etcd::Copy& other = model.examined[1 - model.assessment.chosen].data;
    const etcd::LossVerdict verdict = etcd::JudgeLoss(etcd::FindParting(
        other.usable() ? other : etcd::UnreadableCopy("", "it is locked"), model.chosen().data));
    seen.insert(verdict.certainty);
    CAPTURE(round, verdict.certainty);
    CheckCompareAndJob(model, NeedsConsent(verdict));
    CheckWizardAndClient(story, NeedsConsent(verdict) || !model.chosen().backups.empty());
  }
  CHECK(seen.size() == 4);
}

}  // namespace
}  // namespace rescue::tui::testing::same_verdict_test
