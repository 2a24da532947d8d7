#include "rescue/repair/report/markdown.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>

#include "rescue/common/base/json.h"
#include "rescue/repair/report/stored_steps.h"
#include "tests/support/fixtures.h"
#include "tests/support/memory_file_system.h"

namespace rescue::report {
namespace {

using Catch::Matchers::ContainsSubstring;

constexpr std::string_view kReport = R"({
  "applied": {"data_bytes": 136, "journal": "0001.journal"},
  "journal": "/var/lib/etcd.etcd-rescue",
  "next_steps": ["start etcd", "bring cp-2 back:\nhere:  etcdctl member add cp-2\nthere: start etcd"],
  "plan": {"survivor": {"id": "d7e449522ac3789b", "name": "cp-1"}, "lost": ["nothing."],
           "removed_members": [{"name": "cp-2"}, {"name": "", "peer_urls": ["http://10.0.0.3:2380"]}]}
})";

std::string PageOf(std::string_view text) { return Page({ParseJson(text).value(), 1'766'000'000}); }

TEST_CASE("APageSaysWhenWhoWhatWasLostAndWhatIsLeftToDo") {
  const std::string page = PageOf(kReport);
  CHECK_THAT(page, ContainsSubstring("# etcd was rescued on cp-1\n"));
  CHECK_THAT(page, ContainsSubstring(
                       "17 December 2025, 19:33 UTC: cp-2 and http://10.0.0.3:2380 were removed"));
  CHECK_THAT(page, ContainsSubstring("## What was lost\n\nNothing.\n"));
  CHECK_THAT(page,
             ContainsSubstring("wrote 136 B to /var/lib/etcd, so that cp-1 is the only member"));
  CHECK_THAT(page, ContainsSubstring(
                       "2. bring cp-2 back:\n\n   ```\n   here:  etcdctl member add cp-2\n"));
  CHECK_FALSE(page.contains("d7e449522ac3789b"));
}

TEST_CASE("ARepairOfCorruptPagesIsNotDescribedAsQuorumLoss") {
  const std::string page = PageOf(R"({"applied": {}, "plan": {"removed_members": []},
      "findings": {"diagnoses": [{"severity": "damage", "text": "the database is corrupt"},
                                 {"severity": "note", "text": "a detail"}]}})");
  CHECK_THAT(page, ContainsSubstring("found: the database is corrupt.\n"));
  CHECK_THAT(page, !ContainsSubstring("quorum") && !ContainsSubstring("so that"));
}

TEST_CASE("NamesOfKeysAndFilesAreNoMarkup") {
  const KeptReport report = {ParseJson(R"({"applied": {}, "backup": {"file": "a\n# <b>.db"},
      "plan": {"lost": ["keys a_b, _c_ and [d](e) <f> `g` \u001b"],
               "affected_keys": {"corrupt": ["/h\n# i"]}}})")
                                 .value()};
  const std::string page = Page(report, false, false, /*lists_keys=*/true);
  CHECK_THAT(page, ContainsSubstring(R"(Keys a_b, \_c_ and \[d](e) \<f\> \`g\` \\x1b.)"));
  CHECK_THAT(page, ContainsSubstring("\n\n    corrupt: /h\\x0a# i\n"));
  CHECK_THAT(page, ContainsSubstring("\n\n    restored: a\\x0a# <b>.db\n"));
}

TEST_CASE("AnEtcdThatRunsIsNotToBeStarted") {
  const KeptReport report = {ParseJson(kReport).value(), 0};
  const std::string page = Page(report, true);
  CHECK_THAT(page, ContainsSubstring("\n1. bring cp-2 back:\n"));
  CHECK_FALSE(page.contains("undo"));
}

TEST_CASE("AReportThatSomebodyEditedStillHasAPage") {
  for (const char* text :
       {"{}", "[]", R"({"applied": {}, "plan": []})", R"({"applied": 1, "plan": 2})"}) {
    CHECK(PageOf(text).empty());
  }
  CHECK_THAT(PageOf(R"({"applied": {"data_bytes": "x"}, "plan": {"lost": 3, "survivor": [],
                        "removed_members": {"a": 1}}, "next_steps": [1, {}]})"),
             ContainsSubstring("rescued on the surviving member"));
}

// The run was ended then, or a former release left an empty one.
TEST_CASE("ARescueWhoseReportWasNotWrittenIsNotForgotten") {
  rescue::testing::MemoryFileSystem files;
  const auto write = [&](const char* name, std::string_view text) {
    REQUIRE(files.CreateFile(name, {}));
    REQUIRE(files.WriteAt(name, 0, AsBytes(text)));
  };
  CHECK_FALSE(ReadKeptReport(files, "")->has_value());
  write("0001.journal", "");
  write("0001.report.json", kReport);
  CHECK((*ReadKeptReport(files, ""))->document.contains("applied"));
  write("0002.journal", "");
  CHECK((*ReadKeptReport(files, ""))->document.is_null());
  write("0002.report.json", "");
  const auto kept = *ReadKeptReport(files, "");
  CHECK(kept->document.is_null());
  CHECK_THAT(Page(*kept), ContainsSubstring("# The last rescue has no report\n"));
  CHECK(StepsOf(*kept, false).empty());
}

}  // namespace
}  // namespace rescue::report
