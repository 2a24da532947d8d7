#include "rescue/live/rejoin/loss.h"

#include <catch2/catch_test_macros.hpp>

#include "rescue/etcd/inspect/bump.h"

namespace rescue::rejoin {
namespace {

LostWrites KeysLostAfter(std::uint64_t shared_revision, std::uint64_t count) {
  LostWrites lost;
  lost.count = count;
  for (std::uint64_t i = 0; i < count; ++i) lost.keys.push_back(fmt::format("key{}", i));
  lost.shared_revision = shared_revision;
  if (count > 0) lost.different_revision = shared_revision + 1;
  return lost;
}

// Both sides were one history up to revision 21.
Loss LossAt(std::uint64_t member_revision, std::uint64_t cluster_revision) {
  return WeighLoss(etcd::CopyAtRevision("member", member_revision),
                   etcd::CopyAtRevision("cluster", cluster_revision),
                   KeysLostAfter(21, member_revision - 21));
}

TEST_CASE("TheLossHasTheWritesOfBothSides") {
  const Loss behind = LossAt(24, 51);
  CHECK(DescribeBothSides(behind) ==
        "since they parted, this member has 3 writes and the cluster has 30 writes");
  CHECK(!behind.is_ahead);
  CHECK(RefuseLoss(behind, "diagnose").steps.empty());
  CHECK(!LossAt(21, 51).needs_consent());

  const Loss ahead = LossAt(51, 24);
  CHECK(ahead.is_ahead);
  CHECK(RefuseLoss(ahead, "diagnose").steps.at(0).action == Action::kDiagnose);
}

TEST_CASE("ARevisionBumpIsNotCountedAsWritesOfEitherSide") {
  const Loss of_rescued_cluster = LossAt(51, etcd::kRevisionUnit + 24);
  CHECK(of_rescued_cluster.is_ahead);
  CHECK(of_rescued_cluster.only_cluster == etcd::WriteCount{3, 3});

  etcd::Copy rescued = etcd::CopyAtRevision("member", etcd::kRevisionUnit + 21);
  rescued.bumps = {{21, etcd::kRevisionUnit + 21}};
  CHECK(!WeighLoss(rescued, etcd::CopyAtRevision("cluster", 321), KeysLostAfter(21, 0))
             .needs_consent());
}

TEST_CASE("AnEmptyClusterNeedsConsentEvenIfEveryKeyHasALease") {
  const Loss loss =
      WeighLoss(etcd::CopyAtRevision("member", 9), etcd::CopyAtRevision("cluster", 1), {});
  CHECK(loss.is_ahead);
  CHECK(loss.needs_consent());
  CHECK(!loss.is_proven_none());
}

TEST_CASE("RequestsInTheWalThatMayHaveFailedDoNotPutAMemberAhead") {
  etcd::Copy member = etcd::CopyAtRevision("member", 21);
  member.unapplied_writes = 40;
  CHECK(!WeighLoss(member, etcd::CopyAtRevision("cluster", 30), KeysLostAfter(21, 0)).is_ahead);
}

TEST_CASE("AConsentCoversOnlyTheStatedLoss") {
  const Loss stated = LossAt(24, 51);
  CHECK(!ExceedsConsent(LossAt(24, 90), stated, false));
  CHECK(!ExceedsConsent(LossAt(21, 51), stated, false));
  CHECK(ExceedsConsent(stated, LossAt(21, 51), false));
  CHECK(ExceedsConsent(LossAt(25, 51), stated, false));

  Loss other_key = stated;
  other_key.keys.keys[0] = "other";
  CHECK(ExceedsConsent(other_key, stated, false));
  Loss same_keys_again = stated;
  same_keys_again.only_member = {4, 4};
  CHECK(ExceedsConsent(same_keys_again, stated, false));

  CHECK(!ExceedsConsent(LossAt(25, 51), stated, true));
  CHECK(ExceedsConsent(LossAt(52, 51), stated, true));
}

}  // namespace
}  // namespace rescue::rejoin
