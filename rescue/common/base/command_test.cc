#include "rescue/common/base/command.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue {
namespace {

std::string Fill(std::string_view commands, std::string_view name, std::string_view url = "") {
  const StandIn words[] = {{"NAME", name}, {"URL", url}};
  return FillIn(commands, words);
}

TEST_CASE("PlainValuesStandAsTheyAre") {
  CHECK(Fill("add NAME --peer-urls=URL", "m2", "http://10.0.0.2:2380") ==
        "add m2 --peer-urls=http://10.0.0.2:2380");
  CHECK(Fill("sh -c 'add NAME'", "m2") == "sh -c 'add m2'");
  CHECK(Fill("add NAME --peer-urls=URL", "m2") == "add m2 --peer-urls=URL");
  CHECK(Fill("-n NAMESPACE add NAME", "m2") == "-n NAMESPACE add m2");
}

TEST_CASE("AValueIsQuotedWithTheRestOfItsArgument") {
  CHECK(Fill("add NAME, then --peer-urls=URL", "$(x)", "http://[::1]:2380") ==
        "add '$(x)', then --peer-urls='http://[::1]:2380'");
  CHECK(Fill("ssh core@NAME:/etc/x off", "a b") == "ssh 'core@a b:/etc/x' off");
  CHECK(Fill("mv NAME/db /root/", "/odd 'place'") == R"(mv '/odd '\''place'\''/db' /root/)");
}

// Pasted, the shell gives sh (or whoever pastes what echo printed) a command with '$(x)' in it.
TEST_CASE("AValueInACommandForAnotherShellIsQuotedForBoth") {
  CHECK(Fill("sh -c 'add NAME'", "$(x)") == R"(sh -c 'add '''\''$(x)'\''''')");
  CHECK(Fill("echo \"join NAME\"", "$(x)") == R"(echo "join "''\''$(x)'\'''"")");
}

TEST_CASE("AValueIsNotSearchedForWords") {
  CHECK(Fill("add NAME URL", "URL", "NAME") == "add URL NAME");
}

TEST_CASE("AnApostropheEndsWithItsLine") {
  CHECK(Fill("as the chart's manual says\nadd NAME", "a b") ==
        "as the chart's manual says\nadd 'a b'");
}

}  // namespace
}  // namespace rescue
