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
  CHECK(AsScript(Example()) == "# log in\n# compact:\netcdctl compact 5\n# there: rm NAME");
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
