#include "rescue/live/store_reader/xml.h"

#include <catch2/catch_test_macros.hpp>

#include "tests/support/fixtures.h"

namespace rescue::store {
namespace {

constexpr std::string_view kList = R"(<?xml version="1.0" encoding="UTF-8"?>
<!-- a list --><List xmlns="http://s3.amazonaws.com/doc/2006-03-01/">
  <Contents><Key>a &amp; b &#x e4;&#228;&#x1F600;&lt;</Key><ETag>&quot;1&quot;</ETag><Owner/></Contents>
  <Contents a="1"><Key><![CDATA[<c>&amp;]]></Key></Contents>
  <IsTruncated> false </IsTruncated>
</List>)";

TEST_CASE("AnAnswersElementsAndTheirText") {
  const auto root = ParseXml(kList);
  REQUIRE(root);
  CHECK(root->name == "List");
  REQUIRE(root->children.size() == 3);
  CHECK((*root)["Contents"]["Key"].text == "a & b &#x e4;ä😀<");
  CHECK((*root)["Contents"]["ETag"].text == "\"1\"");
  CHECK(root->children[1]["Key"].text == "<c>&amp;");
  CHECK((*root)["IsTruncated"].text == "false");
  CHECK((*root)["not"]["there"].text.empty());
}

TEST_CASE("AKeyKeepsItsWhiteSpace") {
  const std::pair<std::string_view, std::string_view> keys[] = {
      {" a b ", " a b "},
      {" ", " "},
      {"\ta\r\n", "\ta\r\n"},
      {"&#32;a&#13;", " a\r"},
      {" <![CDATA[ a ]]> <!-- b -->&amp; ", "  a  & "}};
  for (const auto& [written, key] : keys) {
    CAPTURE(written);
    const auto root = ParseXml(fmt::format("<Contents>\n <Key>{}</Key>\n</Contents>", written));
    REQUIRE(root);
    CHECK((*root)["Key"].exact_text == key);
  }
}

TEST_CASE("AQuotedBracketDoesNotEndATag") {
  const auto root = ParseXml(R"(<List a="/>"><Key b='>'>c</Key></List>)");
  REQUIRE(root);
  CHECK((*root)["Key"].exact_text == "c");
}

TEST_CASE("AnEndTagMustMatchItsStartTag") {
  CHECK_FALSE(ParseXml("<a></b>"));
  CHECK_FALSE(ParseXml("<a><b></a></b>"));
}

TEST_CASE("ATruncatedAnswerIsRejected") {
  for (std::size_t size = 0; size < kList.size(); ++size) {
    CAPTURE(size);
    CHECK_FALSE(ParseXml(kList.substr(0, size)));
  }
}

TEST_CASE("EntitiesOfADocumentTypeAreNotExpanded") {
  const auto root = ParseXml(R"(<!DOCTYPE a [<!ENTITY b "c">]><a>&b;</a>)");
  REQUIRE(root);
  CHECK(root->text == "&b;");
}

TEST_CASE("ElementsAreNestedAtMost16LevelsDeep") {
  const auto nested = [](int depth) {
    std::string text;
    for (int i = 0; i < depth; ++i) text += "<a>";
    for (int i = 0; i < depth; ++i) text += "</a>";
    return text;
  };
  CHECK(ParseXml(nested(16)));
  CHECK_FALSE(ParseXml(nested(17)));
  CHECK_FALSE(ParseXml(nested(100'000)));
}

TEST_CASE("WhatIsNoXmlIsNothing") {
  for (const char* const text :
       {"", "text", "<a>", "</a>", "<a></a></b>", "<a/><b/>", "<", "<a", "{}"}) {
    INFO(text);
    CHECK_FALSE(ParseXml(text));
  }
  std::string deep;
  for (int i = 0; i < 100'000; ++i) deep += "<a>";
  CHECK_FALSE(ParseXml(deep));
}

TEST_CASE("InvalidElementNamesAreRejected") {
  for (const char* const text :
       {"<a/ x></a>", "<a/b/>", "<a<b/>", "<></a>", "< a/>", "<a>< /></a>"}) {
    INFO(text);
    CHECK_FALSE(ParseXml(text));
  }
  CHECK(ParseXml(R"(<s3:a x="/"><b /></s3:a>)"));
}

TEST_CASE("DamagedXmlHurtsNobody") {
  const auto parse = [](ByteView bytes) { (void)ParseXml(AsText(bytes)); };
  testing::ForEveryTruncation(AsBytes(kList), parse);
  testing::ForRandomMutations(AsBytes(kList), 1, 20'000, parse);
}

}  // namespace
}  // namespace rescue::store
