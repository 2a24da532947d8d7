#include "rescue/common/base/step_list.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue {
namespace {

Steps Example() {
  return {Heading("free space"),
          {.sentence = "log in"},
          {.sentence = "compact", .command = "etcdctl compact 5", .place = StepPlace::Here()},
          {.command = "rm NAME", .place = StepPlace::There()}};
}

TEST_CASE("TheSameStepsAreRenderedAsLinesAsAHintAndAsAScript") {
  CHECK(TextOf(Example()) ==
        "free space:\nlog in\ncompact:\nhere:  etcdctl compact 5\nthere: rm NAME");
  CHECK(InOneLine(Example()) ==
        "free space: log in; here:  compact: etcdctl compact 5; there: rm NAME");
  CHECK(AsScript(Example()) == TextOf(Example()));
  CHECK(AsScript(WithPlaces(Example(), StepPlace::Here(), {})) ==
        "# free space:\n# log in\n# compact:\netcdctl compact 5\nrm NAME");
}

TEST_CASE("APastedBlockDoesNotGoOnAfterAFailedConfirmation") {
  const Steps steps = {
      {.sentence = "stop etcd", .command = "stop", .action = Action::kStop, .is_one_line = true},
      ConfirmStep(Expectation::kStopped),
      {.command = "mv a b"},
      {.command = "mv c a"},
      {.command = RescueCommand("diagnose"), .action = Action::kDiagnose}};
  CHECK(AsScript(steps) ==
        "stop  # stop etcd\netcd-rescue diagnose --expect stopped && mv a b && mv c a\n"
        "etcd-rescue diagnose");
}

TEST_CASE("ARemovalThatDependsOnAnEarlierCommandCannotBePastedWithIt") {
  const Step removal = {.sentence = "if that fails",
                        .command = "remove",
                        .place = StepPlace::Here(),
                        .action = Action::kRemoveMember};
  CHECK(AsScript({{.command = "join"}, removal}) == "join\nif that fails:\nhere:  remove");
  CHECK(AsScript({removal}) == "# if that fails:\nremove");
}

TEST_CASE("PlacesAreReplacedInSteps") {
  const Steps steps = WithPlaces(Example(), StepPlace::On("m1"), StepPlace::Here());
  CHECK(TextOf(steps).ends_with("\non m1: etcdctl compact 5\nhere:  rm NAME"));
}

TEST_CASE("WordsBeforeABareCommandBecomeItsHeading") {
  CHECK(TextOf(Prefixed("first ", {{.sentence = "stop etcd"}})) == "first stop etcd");
  CHECK(TextOf(Prefixed("first ", {{.command = "sync"}})) == "first:\nsync");
}

}  // namespace
}  // namespace rescue
