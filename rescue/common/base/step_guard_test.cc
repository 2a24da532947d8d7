#include "rescue/common/base/step_guard.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::step_guard_test {
namespace {

Steps Guarded(Step copy, Step reset) {
  reset.destroys = Destroys::kDataDirectory;
  return GuardData({{.command = "first"}, std::move(reset)}, {.set_aside = {std::move(copy)}});
}

TEST_CASE("ACopyAndTheStepThatItGuardsAreOneCommand") {
  const StepPlace there = StepPlace::There();
  const Steps steps =
      Guarded({.command = "cp a b", .place = there}, {.command = "stop; reset", .place = there});
  CHECK(TextOf(steps) == "first\nthere: cp a b && (stop; reset)");
  CHECK(steps.back().destroys == Destroys::kDataDirectory);
  CHECK(TextOf(Guarded({"keep it", "cp a b"}, {"delete it", "rm a"})) ==
        "first\nkeep it; then delete it:\ncp a b && rm a");
  CHECK(TextOf(Guarded({"take a snapshot"}, {"delete it"})) ==
        "first\ntake a snapshot, then delete it");
}

TEST_CASE("ACopyInAnotherPlaceStaysAStepOfItsOwn") {
  CHECK(TextOf(Guarded({.command = "cp a b", .place = StepPlace::There()}, {.command = "rm a"})) ==
        "first\nthere: cp a b\nrm a");
}

}  // namespace
}  // namespace rescue::step_guard_test
