// Random families of forked, bumped and compacted databases. What the comparison states about each
// pair is judged against the true writes.
#include <catch2/catch_get_random_seed.hpp>
#include <catch2/catch_test_macros.hpp>
#include <random>

#include "rescue/etcd/compare/branch_testing.h"
#include "rescue/etcd/compare/parting.h"
#include "rescue/etcd/mvcc/bump.h"
#include "rescue/etcd/plan/keys_json.h"
#include "tests/support/sample.h"

namespace rescue::etcd {
namespace {

using testing::Branch;
using NameSet = std::set<std::string>;

// Mostly heartbeats and events, among which people change a few objects.
class FamilyGrower {
 public:
  FamilyGrower(std::uint32_t seed, bool compacts) : random_(seed), compacts_(compacts) {}

  std::vector<Branch> Grow() {
    std::vector<Branch> family = {Live(Branch().PutMany("/registry/secrets/shop/first-", 8))};
    for (std::uint64_t generation = 1; generation <= 4; ++generation) {
      Branch child = Below(8) == 0 ? Branch() : family[Below(family.size())];
      const std::uint64_t bumps[] = {(8'700 + generation) * kRevisionUnit, kRevisionUnit, 1'000'000,
                                     12'345};
      if (child.revision() > 1 && Below(3) == 0) {
        child.Bump(bumps[Below(std::size(bumps))]);
        if (compacts_) child.Compact();
      }
      family.push_back(Live(std::move(child)));
    }
    return family;
  }

 private:
  std::size_t Below(std::size_t limit) { return random_() % limit; }

  void Change(Branch& branch) {
    const std::string name = fmt::format("/registry/configmaps/shop/app-{}", Below(30));
    if (branch.live().contains(name) && Below(2) == 0) {
      branch.Delete(name);
    } else if (Below(4) == 0) {
      branch.Put(name).AndPut(fmt::format("/registry/secrets/shop/first-{}", Below(4)));
    } else {
      branch.Put(name);
    }
  }

  Branch Live(Branch branch) {
    constexpr std::size_t kLengths[] = {1, 6, 40, 250};
    const bool has_people = Below(3) != 0;
    std::uint64_t due = 0;
    for (std::size_t left = kLengths[Below(std::size(kLengths))]; left > 0; --left) {
      const std::string event = fmt::format("/registry/events/default/event-{}", Below(4));
      if (has_people && Below(8) == 0) {
        Change(branch);
      } else if (has_people && Below(8) == 0) {
        branch.Put(
            fmt::format("/registry/minions/node-{}", Below(5)));  // a kubelet's status report
      } else if (Below(8) != 0) {
        branch.Put(fmt::format("/registry/leases/kube-node-lease/node-{}", Below(5)));
      } else {
        branch.live().contains(event) ? branch.Delete(event) : branch.Put(event, {}, 7);
      }
      if (!compacts_ || left % 15 != 0) continue;
      if (due != 0) branch.Compact(due);
      due = branch.revision();
    }
    return branch;
  }

  std::mt19937 random_;
  const bool compacts_;
};

struct TrueLoss {
  NameSet only_here;  // whatever the reason
  NameSet missing;
  NameSet different;
  NameSet changed;
  NameSet deleted_here;
};

TrueLoss FindTrueLoss(const Branch& own, const Branch& kept) {
  TrueLoss loss;
  for (const auto& [key, write] : own.live()) {
    const auto theirs = kept.live().find(key);
    const bool is_there = theirs != kept.live().end();
    const bool is_object = key.contains("/shop/") || key.contains("/minions/");
    if (!is_object || (is_there && theirs->second.value == write.value)) continue;
    (is_there ? loss.different : loss.only_here).insert(key);
    if (own.HasOwnWrite(key, kept)) (is_there ? loss.changed : loss.missing).insert(key);
  }
  for (const auto& entry : kept.live()) {
    if (!own.live().contains(entry.first) && own.HasOwnWrite(entry.first, kept))
      loss.deleted_here.insert(entry.first);
  }
  return loss;
}

NameSet NamesIn(const KeySet& keys, bool only_certain = false) {
  NameSet names;
  for (const LostKey& key : keys.names) {
    if (!only_certain || !key.is_uncertain) names.insert(key.name);
  }
  return names;
}

struct ForkTally {
  std::size_t certain_keys = 0;
  std::size_t uncertain_keys = 0;
  std::map<Relation, std::size_t> relations;
};

void JudgeCount(const Branch& own, const Branch& kept, const OwnPart& stated) {
  const std::uint64_t truth = own.CountWritesNotIn(kept);
  REQUIRE(stated.writes.at_least <= truth);
  REQUIRE(truth <= stated.writes.at_most.value());
}

// With `has_history`, nothing was compacted, so nothing may be left uncertain.
void JudgeKeys(const Branch& own, const Branch& kept, const OwnPart& stated, bool has_history) {
  const TrueLoss truth = FindTrueLoss(own, kept);
  const KeyLoss& keys = stated.keys.value();
  CAPTURE(truth.missing, truth.changed, NamesIn(keys.missing), NamesIn(keys.changed),
          NamesIn(keys.revived));
  NameSet only_here = NamesIn(keys.missing);
  only_here.merge(NamesIn(keys.deleted));
  REQUIRE(only_here == truth.only_here);
  REQUIRE(keys.missing.count == keys.missing.names.size());
  REQUIRE(std::ranges::includes(NamesIn(keys.missing), truth.missing));
  REQUIRE(std::ranges::includes(truth.missing, NamesIn(keys.missing, /*only_certain=*/true)));
  REQUIRE(std::ranges::includes(truth.different, NamesIn(keys.changed)));
  REQUIRE(std::ranges::includes(truth.changed, NamesIn(keys.changed, /*only_certain=*/true)));
  REQUIRE(std::ranges::includes(truth.deleted_here, NamesIn(keys.revived)));
  // A copy that counts as lagging has only changes that the other has replaced by later versions.
  REQUIRE((stated.only_lags ? keys.unproven >= truth.changed.size()
                            : std::ranges::includes(NamesIn(keys.changed), truth.changed)));
  if (!has_history) return;
  REQUIRE(NamesIn(keys.missing) == truth.missing);
  REQUIRE(NamesIn(keys.changed) == truth.changed);
}

// A summary may know less, and then has to say so.
void JudgeSummary(const Branch& own, const Branch& kept, const OwnPart& stated) {
  const TrueLoss truth = FindTrueLoss(own, kept);
  const KeyLoss& keys = stated.keys.value();
  REQUIRE(keys.missing.certain() + keys.changed.certain() <=
          truth.missing.size() + truth.changed.size());
  if (keys.is_complete) REQUIRE(keys.missing.count + keys.changed.count >= truth.missing.size());
}

Copy ThroughReport(Copy copy, std::size_t bytes) {
  copy.keys = KeysFromJson(KeysToJson(*copy.keys, bytes));
  REQUIRE(copy.keys);
  return copy;
}

void JudgeFamily(const std::vector<Branch>& family, bool compacts, ForkTally& tally) {
  std::vector<std::array<Copy, 4>> forms;
  for (const Branch& branch : family) {
    const Copy disk = branch.OnDisk("disk");
    forms.push_back({disk, ThroughReport(disk, kReportedKeyBytes), branch.Serving("serving"),
                     ThroughReport(disk, 1500)});
  }
  for (std::size_t pair = 0; pair < family.size() * family.size(); ++pair) {
    const std::size_t first = pair / family.size();
    const std::size_t second = pair % family.size();
    const Branch& a = family[first];
    const Branch& b = family[second];
    for (std::size_t form = 0; form < forms[second].size(); ++form) {
      const Parting parting = FindParting(forms[first][0], forms[second][form]);
      CAPTURE(first, second, form, a.revision(), b.revision(), Name(parting.relation),
              parting.different_number.value_or(0));
      JudgeCount(a, b, parting.first);
      JudgeCount(b, a, parting.second);
      const bool has_forked = a.CountWritesNotIn(b) > 0 && b.CountWritesNotIn(a) > 0;
      if (!has_forked && b.revision() - a.revision() == b.CountWritesNotIn(a))
        REQUIRE(parting.relation != Relation::kForked);
      if (form == 3) {
        JudgeSummary(a, b, parting.first);
        JudgeSummary(b, a, parting.second);
        continue;
      }
      JudgeKeys(a, b, parting.first, !compacts && form < 2);
      JudgeKeys(b, a, parting.second, !compacts && form < 2);
      ++tally.relations[parting.relation];
      tally.certain_keys += parting.first.keys->missing.certain();
      tally.uncertain_keys += parting.first.keys->missing.uncertain;
    }
  }
}

TEST_CASE("TheNamedKeysAreTheTrueOnesAndEachRangeHasTheTrueCount", "[exhaustive]") {
  constexpr std::uint32_t kFamilies = 300;
  ForkTally tally;
  rescue::testing::Sample sample(23);
  for (std::uint32_t number = 0; number < kFamilies; ++number) {
    if (sample.SkipsNext()) continue;
    const std::uint32_t seed = Catch::getSeed() + number;
    const bool compacts = seed % 4 != 0;
    CAPTURE(seed);
    JudgeFamily(FamilyGrower(seed, compacts).Grow(), compacts, tally);
  }
  if (rescue::testing::IsSampling()) return;
  CHECK(tally.relations.size() == CountOf<Relation>());
  CHECK(tally.uncertain_keys > 0);
  CHECK(tally.certain_keys > 5 * tally.uncertain_keys);
}

}  // namespace
}  // namespace rescue::etcd
