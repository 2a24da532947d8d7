#include "rescue/live/undelete/diverged_copy.h"

#include <catch2/generators/catch_generators.hpp>

#include "rescue/live/undelete/cluster_testing.h"

namespace rescue::undelete::testing {
namespace {

KeyStates StatesOf(const DataSource& source) {
  return KeyStates::Read(source.data, etcd::kBackendPath, /*has_wal=*/false).value();
}

struct Fork {
  Fork() {
    for (FakeCluster* const side : {&kept, &lost}) {
      side->Create("secrets/shop/db", "v1 Secret", R"({"data":{"password":"YQ=="}})");
      side->Create("configmaps/shop/settings", "v1 ConfigMap");
    }
  }
  bool Conflicts() {
    return etcd::MatchKeys(StatesOf(lost.Source()).keys(), StatesOf(kept.Source()).keys())
        .forked.has_value();
  }
  RestorePlan Plan(bool older = false) {
    DataSource source = kept.Source();
    const DivergedCopy diverged{"old", StatesOf(lost.Source()), StatesOf(source)};
    source.diverged = &diverged;
    return PlanRestore(*DeletedObjects::Find(source, kept.keys, "").value(),
                       {.selector = {.all = true}, .older = older, .with_documents = true})
        .value();
  }

  FakeCluster kept;
  FakeCluster lost;
};

TEST_CASE_METHOD(Fork, "AnEarlierStateOfTheSameHistoryIsNoConflict") {
  kept.Delete("secrets/shop/db");
  kept.Create("secrets/shop/db", "v1 Secret");
  kept.Delete("configmaps/shop/settings");
  if (GENERATE(false, true)) kept.Compact();
  CHECK_FALSE(Conflicts());
}

TEST_CASE_METHOD(Fork, "AWriteThatTheOtherSideCannotHaveHadIsAConflict") {
  kept.Wait(20);
  SECTION("a creation, before a compaction") { lost.Create("secrets/shop/new", "v1 Secret"); }
  SECTION("a change") {
    lost.Patch("secrets/shop/db", R"({"data":null})");
    kept.Compact();
  }
  SECTION("a deletion") {
    lost.Delete("secrets/shop/db");
    kept.Compact();
  }
  CHECK(Conflicts());
}

TEST_CASE_METHOD(Fork, "OnlyTheCopysOwnObjectsAreCreated") {
  lost.Create("secrets/shop/new", "v1 Secret");
  lost.Patch("secrets/shop/db", R"({"data":{"password":"Yg=="}})");
  kept.Create("secrets/shop/temporary", "v1 Secret");
  kept.Delete("secrets/shop/temporary");
  kept.Delete("configmaps/shop/settings");
  if (GENERATE(false, true)) kept.Compact();
  const RestorePlan plan = Plan();
  CHECK(Created(plan) == "Secret/new");
  CHECK(Printed(plan).contains("the copy differs in data.password"));
  CHECK(Printed(plan).contains("deleted in this cluster"));
  CHECK(plan.replacements.size() == 1);
  CHECK(Plan(/*older=*/true).documents.size() == 2);
}

TEST_CASE_METHOD(Fork, "AnOwnedObjectOfTheCopyGetsTheNewUidOfItsOwner") {
  lost.Create("example.com/widgets/shop/w", "example.com/v1 Widget");
  lost.Create("deployments/shop/web", "apps/v1 Deployment");
  lost.SetOwner("deployments/shop/web", "example.com/widgets/shop/w");
  kept.Wait(20);
  REQUIRE(Created(Plan()) == "Widget/w");
  kept.Apply(Plan());
  CHECK(DocumentOf(Plan(), "Deployment")["metadata"]["ownerReferences"][0]["uid"] ==
        kept.Uid("example.com/widgets/shop/w"));
  kept.Apply(Plan());
  CHECK(Plan().missing.proves_nothing_missing());
}

}  // namespace
}  // namespace rescue::undelete::testing
