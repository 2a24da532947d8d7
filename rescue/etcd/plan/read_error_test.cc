// What could not be read is never taken for damaged, missing or empty: each read of a whole plan
// fails, once or for good, and it ends as it would have, or in a refusal that names the read error.
#include <catch2/catch_get_random_seed.hpp>
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators_range.hpp>

#include "rescue/common/base/real_file_system.h"
#include "rescue/common/edit/executor.h"
#include "rescue/common/edit/overlay.h"
#include "rescue/etcd/bolt/transaction.h"
#include "rescue/etcd/inspect/findings.h"
#include "rescue/etcd/plan/plan.h"
#include "tests/support/fault_file_system.h"
#include "tests/support/fixtures.h"
#include "tests/support/sample.h"

namespace rescue::etcd {
namespace {

using rescue::testing::FaultFileSystem;
using rescue::testing::FaultScript;

struct ReadSurvivor {
  rescue::testing::TemporaryDirectory directory;
  std::unique_ptr<RealFileSystem> data;
  explicit ReadSurvivor(const std::string& name) {
    rescue::testing::UnpackArchive(rescue::testing::FixturePath("survivors/" + name + ".tar.xz"),
                                   directory.path());
    data = RealFileSystem::OpenRoot((directory.path() / "etcd").string()).value();
  }
};

PlanOptions NamedRestore() {
  PlanOptions options;
  options.strategy = Strategy::kRestore;
  options.token = "test";
  options.name = "survivor";  // a log that seems to be missing would not be missed
  options.accept_loss = options.accept_cut_tail = true;
  return options;
}

Result<RehearsedPlan> PlanAll(const FileView& data, const PlanOptions& options) {
  ASSIGN_OR_RETURN(const auto findings, Inspect(data));
  ASSIGN_OR_RETURN(auto plan, MakePlan(data, findings, options));
  return Rehearse(data, findings, std::move(plan));
}

TEST_CASE("NoPlanIsMadeOfWhatAReadErrorHasCutShort", "[exhaustive]") {
  const std::string name = GENERATE_SAMPLE("3423-leader-snap", "3516-leader", "3614-leader",
                                           "3614-snap", "371-leader-snap", "3423-learner",
                                           "3530-learner", "3614-learner", "371-learner");
  const auto options = GENERATE_SAMPLE(PlanOptions{}, NamedRestore());
  const ReadSurvivor survivor(name);
  FaultScript counted;
  const auto planned = PlanAll(FaultFileSystem(*survivor.data, counted), options);
  REQUIRE(planned);
  // Some places of all, spread evenly; other ones each time.
  const std::uint64_t step = counted.reads / 15 + 1;
  for (std::uint64_t at = Catch::getSeed() % step; at < counted.reads; at += step) {
    INFO(name << ", " << Name(options.strategy) << ", read " << at << " of " << counted.reads);
    FaultScript once = {.fail_read_at = at};
    const auto same = PlanAll(FaultFileSystem(*survivor.data, once), options);
    REQUIRE(once.fired);
    REQUIRE(same);
    CHECK(same->plan().fingerprint == planned->plan().fingerprint);

    FaultScript lasting = {.fail_read_at = at, .failing_reads = 1'000'000};
    const auto refused = PlanAll(FaultFileSystem(*survivor.data, lasting), options);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().message.find("Input/output error") != std::string::npos);
    CHECK(IsReadError(refused.error()));
  }
}

// A disk with one place that cannot be read until it is written.
class BadPlace final : public FileSystem {
 public:
  BadPlace(FileSystem& base, std::string_view path, std::uint64_t from, std::uint64_t size)
      : base_(base), path_(path), from_(from), until_(from + size) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view path) const override {
    ASSIGN_OR_RETURN(auto file, base_.Open(path));
    if (path != path_) return file;
    return std::make_unique<File>(std::move(file), *this);
  }
  Result<FileStatus> Stat(std::string_view path) const override { return base_.Stat(path); }
  Result<std::vector<DirectoryEntry>> List(std::string_view path) const override {
    return base_.List(path);
  }
  Status WriteAt(std::string_view path, std::uint64_t offset, ByteView bytes) override {
    if (path == path_ && offset <= from_ && offset + bytes.size() >= until_) from_ = until_;
    return base_.WriteAt(path, offset, bytes);
  }
  Status CreateFile(std::string_view path, const Attributes& attributes) override {
    return base_.CreateFile(path, attributes);
  }
  Status MakeDirectory(std::string_view path, const Attributes& attributes) override {
    return base_.MakeDirectory(path, attributes);
  }
  Status Truncate(std::string_view path, std::uint64_t size) override {
    return base_.Truncate(path, size);
  }
  Status Rename(std::string_view from, std::string_view to) override {
    return base_.Rename(from, to);
  }
  Status Remove(std::string_view path) override { return base_.Remove(path); }
  Status SetAttributes(std::string_view path, const Attributes& attributes) override {
    return base_.SetAttributes(path, attributes);
  }
  Status SetModified(std::string_view path, TimeNs modified) override {
    return base_.SetModified(path, modified);
  }
  Status SyncFile(std::string_view path) override { return base_.SyncFile(path); }
  Status SyncDirectory(std::string_view path) override { return base_.SyncDirectory(path); }
  Result<std::uint64_t> FreeSpace() const override { return base_.FreeSpace(); }

 private:
  struct File final : ReadableFile {
    File(std::unique_ptr<ReadableFile> file, const BadPlace& disk)
        : file_(std::move(file)), disk_(disk) {}
    std::uint64_t size() const override { return file_->size(); }
    Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
      if (offset < disk_.until_ && offset + into.size() > disk_.from_ &&
          disk_.from_ < disk_.until_) {
        return FailErrno("read", disk_.path_, EIO);
      }
      return file_->ReadAt(offset, into);
    }
    std::unique_ptr<ReadableFile> file_;
    const BadPlace& disk_;
  };

  FileSystem& base_;
  std::string path_;
  std::uint64_t from_;
  std::uint64_t until_;
};

TEST_CASE("AFreePageThatCannotBeReadIsWrittenOverSoThatMembersCanJoin") {
  const ReadSurvivor survivor("3516-leader");
  const auto check = Inspect(*survivor.data).value().check.value();
  REQUIRE_FALSE(check.free_runs.empty());
  const std::uint64_t page = check.meta.page_size;
  BadPlace disk(*survivor.data, kBackendPath, check.free_runs.front().first * page, page);

  const auto findings = Inspect(disk);
  REQUIRE(findings);
  CHECK(findings->check->unreadable_free ==
        std::vector{bolt::PageRun{check.free_runs.front().first, 1}});
  CHECK_FALSE(Verify(*findings));
  for (const auto& options : {PlanOptions{}, NamedRestore()}) {
    const auto planned = PlanAll(disk, options);
    REQUIRE(planned);
    CHECK(planned->after().check->unreadable_free.empty());
  }
  REQUIRE(edit::Apply(disk, *survivor.data, "journal", PlanAll(disk, {})->plan().edits, ""));
  const auto mended = Inspect(disk);
  REQUIRE(mended);
  CHECK(Verify(*mended));
  CHECK(edit::Undo(disk, *survivor.data, "journal"));
}

TEST_CASE("APageOfTheTreeThatCannotBeReadIsNoDamage") {
  const ReadSurvivor survivor("3516-leader");
  const auto meta = Inspect(*survivor.data).value().check.value().meta;
  BadPlace disk(*survivor.data, kBackendPath, meta.root_page * meta.page_size, meta.page_size);
  const auto refused = PlanAll(disk, NamedRestore());
  REQUIRE_FALSE(refused);
  CHECK(IsReadError(refused.error()));
}

// One wrong bit in the name of the index, or a lost page: etcd would apply the whole log again.
TEST_CASE("KeysWithoutAnAppliedIndexAreDamage") {
  const ReadSurvivor survivor("3516-leader");
  bolt::TransactionRequest request;
  request.buckets.push_back(
      {"meta", false, {{ToBytes(AsBytes("consistent_index")), std::nullopt}}});
  const auto file = survivor.data->Open(kBackendPath).value();
  const auto commit = bolt::PlanCommit(*file, std::string(kBackendPath), request).value();
  const auto data = edit::MakeOverlay(*survivor.data, commit.edits).value();
  CHECK(Inspect(*data).value().recovery.method == Recovery::Method::kPreviousCommit);
  InspectOptions as_found;
  as_found.recover = false;
  const auto findings = Inspect(*data, as_found).value();
  REQUIRE(findings.backend_error);
  CHECK(findings.backend_error->code == "applied-index-missing");
  for (const auto& options : {PlanOptions{}, NamedRestore()}) {
    const auto refused = MakePlan(*data, findings, options);
    REQUIRE_FALSE(refused);
    CHECK(refused.error().kind == ErrorKind::kDataDamaged);
  }
  CHECK_FALSE(Verify(findings));
}

}  // namespace
}  // namespace rescue::etcd
