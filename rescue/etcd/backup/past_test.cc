#include "rescue/etcd/backup/past.h"

#include <atomic>
#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/backup/store_testing.h"

namespace rescue::backup {
namespace {

using etcd::testing::Compaction;
using etcd::testing::MakeBackend;
using testing::History;
using testing::SampleHistory;

enum class Kinship { kUnknown, kSamePast, kLeftPast, kOtherCluster };

Kinship KinshipOf(const History& member, const History& backup, const Compaction& compaction = {}) {
  const auto member_file = MakeBackend(member);
  const auto backup_file = MakeBackend(backup, compaction);
  const bolt::testing::ViewFile ours(member_file.bytes());
  const bolt::testing::ViewFile theirs(backup_file.bytes());
  const auto kinship =
      MatchSnapshots(bolt::Database::Open(ours).value(), bolt::Database::Open(theirs).value());
  REQUIRE(kinship);
  if (kinship->different)
    return kinship->has_common_past() ? Kinship::kLeftPast : Kinship::kOtherCluster;
  return etcd::RelationOf(*kinship) == etcd::Relation::kOneHistory ? Kinship::kSamePast
                                                                   : Kinship::kUnknown;
}

TEST_CASE("A backup that goes on from what a member holds is of its past") {
  const History all = SampleHistory(900);
  for (const std::uint64_t revision : {1U, 2U, 63U, 64U, 65U, 500U, 900U}) {
    CHECK(KinshipOf(all.Until(revision), all) == Kinship::kSamePast);
    CHECK(KinshipOf(all, all.Until(revision)) == Kinship::kSamePast);
    // This history rewrites every key, so the compaction leaves no record to compare.
    const bool has_evidence = revision == 1 || revision > 850;
    CHECK(KinshipOf(all.Until(revision), all, {.finished = 850}) ==
          (has_evidence ? Kinship::kSamePast : Kinship::kUnknown));
  }
}

TEST_CASE("Another cluster's backup, and one from before a former restore, are of another past") {
  const History all = SampleHistory(900);
  History other;
  while (other.revision() < 300)
    other.Put("/registry/pods/other", std::to_string(other.revision()));
  CHECK(KinshipOf(other, all) == Kinship::kOtherCluster);
  CHECK(KinshipOf(all, other) == Kinship::kOtherCluster);
  // The member went back to revision 300, and has written since.
  History restored = SampleHistory(300);
  for (int i = 0; i < 100; ++i) restored.Put("/registry/since", std::to_string(i));
  CHECK(KinshipOf(restored, all) == Kinship::kLeftPast);
  CHECK(KinshipOf(restored, all, {.finished = 305}) == Kinship::kLeftPast);
  CHECK(KinshipOf(restored, all, {.finished = 380}) != Kinship::kSamePast);
}

// A database whose pages etcd reuses after a number of reads.
class RewrittenDatabase final : public FileView {
 public:
  RewrittenDatabase(ByteView before, ByteView after, int reads)
      : before_(before), after_(after), reads_left_(reads) {}

  Result<std::unique_ptr<ReadableFile>> Open(std::string_view /*path*/) const override {
    return std::make_unique<File>(*this);
  }
  Result<FileStatus> Stat(std::string_view /*path*/) const override { return {}; }
  Result<std::vector<DirectoryEntry>> List(std::string_view /*path*/) const override { return {}; }

 private:
  struct File final : ReadableFile {
    explicit File(const RewrittenDatabase& database) : owner(database) {}
    std::uint64_t size() const override { return owner.bytes().size(); }
    Result<std::size_t> ReadAt(std::uint64_t offset, std::span<std::byte> into) const override {
      --owner.reads_left_;
      return bolt::testing::ViewFile(owner.bytes()).ReadAt(offset, into);
    }
    const RewrittenDatabase& owner;
  };

  ByteView bytes() const { return reads_left_ > 0 ? before_ : after_; }

  ByteView before_;
  ByteView after_;
  mutable std::atomic<int> reads_left_;
};

TEST_CASE("Pages that etcd reuses during the comparison neither show nor hide a fork") {
  const History all = SampleHistory(900);
  const auto before = MakeBackend(all.Until(400));
  const auto after = MakeBackend(all);
  for (const bool has_forked : {false, true}) {
    History saved = all.Until(300);
    if (has_forked) saved.Put("/registry/since", "other");
    const auto pages = MakeBackend(saved);
    const bolt::testing::ViewFile file(pages.bytes());
    const auto snapshot = bolt::Database::Open(file).value();
    for (int reads = 0; reads < 40; ++reads) {
      CAPTURE(reads);
      const RewrittenDatabase member(before.bytes(), after.bytes(), reads);
      CHECK(IsSeenToFork(member, "db", snapshot) == has_forked);
    }
  }
}

TEST_CASE("A lease that a restore has lost makes no other write of it") {
  History leased;
  History restored;
  for (int i = 0; i < 100; ++i) {
    leased.Put("/registry/events/" + std::to_string(i), "seen", 0x2bad);
    restored.Put("/registry/events/" + std::to_string(i), "seen");
  }
  CHECK(KinshipOf(leased, restored) == Kinship::kSamePast);
}

}  // namespace
}  // namespace rescue::backup
