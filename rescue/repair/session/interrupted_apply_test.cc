// An apply is killed, etcd is started on what it has left, and undo or apply still work.
#include "rescue/repair/datadir/interrupted_apply.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators_range.hpp>

#include "rescue/etcd/bolt/check.h"
#include "rescue/etcd/bolt/format.h"
#include "rescue/etcd/bolt/meta.h"
#include "rescue/etcd/bolt/transaction.h"
#include "rescue/live/local/directories.h"
#include "rescue/repair/session/survivor_damage_testing.h"
#include "tests/support/fault_file_system.h"
#include "tests/support/sample.h"

namespace rescue::session {
namespace {

using enum Command;
using rescue::testing::FaultFileSystem;
using rescue::testing::FaultScript;
using testing::Tree;
using testing::Unpacked;

constexpr auto kInPlace = etcd::Strategy::kRestore;

// A log that it cannot use ends an etcd, which closes its backend in order: with an empty
// transaction.
void StartEtcd(FileSystem& data) {
  const std::string path(etcd::kBackendPath);
  const auto file = data.Open(path).value();
  const bolt::Meta newest = bolt::ChooseMeta(*file, std::nullopt).value().meta;
  Bytes page = ReadExactly(*file, static_cast<std::uint64_t>(newest.slot) * newest.page_size,
                           sizeof(bolt::PageHeader) + sizeof(bolt::MetaBody))
                   .value();
  ByteReader reader(page);
  auto header = reader.Read<bolt::PageHeader>().value();
  auto body = reader.Read<bolt::MetaBody>().value();
  const std::uint64_t slot = 1 - header.id;
  header.id = slot;
  body.transaction_id = body.transaction_id + 1;
  body.checksum = bolt::MetaChecksum(body);
  page.clear();
  Append(page, BytesOf(header));
  Append(page, BytesOf(body));
  REQUIRE(data.WriteAt(path, slot * newest.page_size, page));
}

// etcd 3.6 and 3.7 change something first, and take the pages that the restore has made free.
void StartNewerEtcd(FileSystem& data) {
  const std::string path(etcd::kBackendPath);
  edit::EditList edits;
  {
    const auto file = data.Open(path).value();
    bolt::TransactionRequest request;
    request.free_runs = bolt::Check(*file).value().free_runs;
    const auto now = bolt::ChooseMeta(*file, std::nullopt).value().meta.transaction_id;
    request.buckets = {
        {"meta", false, {{ToBytes(AsBytes("test")), ToBytes(AsBytes(std::to_string(now)))}}}};
    edits = bolt::PlanCommit(*file, path, request).value().edits;
  }
  for (const edit::Edit& edit : edits) REQUIRE(edit::Perform(data, edit));
}

// Dies before operation `at`; false: it was over before.
bool Die(const Unpacked& survivor, const edit::EditList& edits, std::uint64_t at) {
  const datadir::Target target = live::OpenDirectory(survivor.data(), "").value();
  FaultScript script;
  script.fail_at = at;
  script.after = FaultScript::After::kDead;
  FaultFileSystem data(*target.data, script);
  FaultFileSystem journals(*target.journal.files, script);
  (void)edit::Apply(data, journals, target.journal.directory, edits, "restore");
  return script.fired;
}

struct Variant {
  std::string survivor;
  bool keep_ids = false;
  bool tight_space = false;
  std::uint64_t bump = 0;
};

}  // namespace

TEST_CASE("AnInterruptedRestoreIsNoDeadEndHoweverOftenEtcdWasStarted", "[exhaustive]") {
  const Variant variant =
      GENERATE_SAMPLE(Variant{"3423-leader-snap"}, Variant{"3530-learner", true},
                      Variant{"3516-leader", false, false, 1000}, Variant{"3614-snap", false, true},
                      Variant{"371-learner"});
  CAPTURE(variant.survivor);
  auto survivor = std::make_unique<Unpacked>(variant.survivor);
  const Tree before = testing::TreeOf(*survivor->Files());
  etcd::PlanOptions options;
  options.strategy = kInPlace;
  options.keep_ids = variant.keep_ids;
  options.tight_space = variant.tight_space;
  options.bump_revision = variant.bump;
  if (!options.keep_ids) options.token = "test";
  const auto findings = etcd::Inspect(*survivor->Files()).value();
  const auto plan = etcd::MakePlan(*survivor->Files(), findings, options).value();
  int undone = 0;
  int finished = 0;
  rescue::testing::Sample sample(3);
  for (std::uint64_t at = 0;; ++at) {
    if (sample.SkipsNext()) continue;
    if (!Die(*survivor, plan.edits, at)) break;
    const auto files = survivor->Files();
    if (!Exists(*files, etcd::kGuardPath).value()) {
      (void)testing::RunOn(*survivor, kUndo, kInPlace);
      continue;
    }
    const std::uint64_t starts = at % 4;
    CAPTURE(at, starts);
    const std::string new_log = "member/wal/0000000000000000-0000000000000000.wal";
    const bool newer = !variant.tight_space && Exists(*files, new_log).value();
    for (std::uint64_t start = 0; start < starts; ++start) {
      newer ? StartNewerEtcd(*files) : StartEtcd(*files);
    }
    const auto refused = testing::RunOn(*survivor, kVerify, kInPlace);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().code == "unfinished-journal");
    if (testing::RunOn(*survivor, kUndo, kInPlace)) {
      CHECK(testing::TreeOf(*files) == before);
      ++undone;
      continue;
    }
    CHECK(refused.error().hint.text().find("etcd-rescue apply") != std::string::npos);
    testing::MustRun(*survivor, kPlan, kInPlace);
    testing::MustRun(*survivor, kApply, kInPlace);
    testing::MustRun(*survivor, kVerify, kInPlace);
    CHECK_FALSE(Exists(*files, etcd::kGuardPath).value());
    ++finished;
    survivor = std::make_unique<Unpacked>(variant.survivor);
  }
  if (rescue::testing::IsSampling()) return;
  CHECK(undone >= 3);
  CHECK(finished >= 1);
}

}  // namespace rescue::session
