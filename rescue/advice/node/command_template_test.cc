#include "rescue/advice/node/command_template.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::node {
namespace {

std::string Rendered(Template command, std::string name, std::string url = "") {
  return RenderCommand(command, {{"name", {std::move(name)}}, {"url", {std::move(url)}}}).text;
}

TEST_CASE("PlainValuesAreInsertedAsTheyAre") {
  CHECK(Rendered("add {name} --peer-urls={url}", "m2", "http://10.0.0.2:2380") ==
        "add m2 --peer-urls=http://10.0.0.2:2380");
  CHECK(Rendered("sh -c 'add {name}'", "m2") == "sh -c 'add m2'");
  CHECK(Rendered(R"(patch '{"start":{name}}' -o '{.spec}' {})", "2") ==
        R"(patch '{"start":2}' -o '{.spec}' {})");
}

TEST_CASE("AnUnknownWordBecomesAPlaceholder") {
  const RenderedText rendered =
      RenderCommand("add {name} {member_id} {name} {url}", {{"name", {}}, {"url", {"u"}}});
  CHECK(rendered.text == "add NAME MEMBER-ID NAME u");
  CHECK(rendered.unknown == std::vector<std::string>{"name", "member_id"});
}

TEST_CASE("AValueIsQuotedWithTheRestOfItsArgument") {
  CHECK(Rendered("add {name}, then --peer-urls={url}", "$(x)", "http://[::1]:2380") ==
        "add '$(x)', then --peer-urls='http://[::1]:2380'");
  CHECK(Rendered("ssh core@{name}:/etc/x off", "a b") == "ssh 'core@a b:/etc/x' off");
  CHECK(Rendered("mv {name}/db /root/", "/odd 'place'") == R"(mv '/odd '\''place'\''/db' /root/)");
}

// Pasted, the shell gives sh (or the shell that gets echo's output) a command with '$(x)' in it.
TEST_CASE("AValueInACommandForAnotherShellIsQuotedForBoth") {
  CHECK(Rendered("sh -c 'add {name}'", "$(x)") == R"(sh -c 'add '''\''$(x)'\''''')");
  CHECK(Rendered("echo \"join {name}\"", "$(x)") == R"(echo "join "''\''$(x)'\'''"")");
}

TEST_CASE("AValueIsNotSearchedForWords") {
  CHECK(Rendered("add {name} {url}", "{url}", "NAME") == "add '{url}' NAME");
}

TEST_CASE("AnApostropheInASentenceIsNoQuote") {
  CHECK(RenderSentence("the chart's pod {name}", {{"name", {"a b"}}}).text ==
        "the chart's pod 'a b'");
}

TEST_CASE("AnArgumentIsRepeatedForEachValueOfAList") {
  const Words words = {{"pods", {.text = "kv-1", .more = {"kv 2"}}}, {"none", {"", true}}};
  CHECK(RenderCommand("delete{none} data-{pods}.x now", words).text ==
        "delete data-kv-1.x 'data-kv 2.x' now");
}

}  // namespace
}  // namespace rescue::node
