#include "rescue/repair/report/diagnosis_text.h"

#include <catch2/catch_test_macros.hpp>

namespace rescue::report {
namespace {

TEST_CASE("AHealthyDiagnosisNamesOnlyWhatWasNotChecked") {
  causes::Diagnosis diagnosis;
  diagnosis.causes = {{.code = "healthy", .cure = causes::Cure::kNone}};
  diagnosis.checked = {"WAL"};
  diagnosis.confirmed_values = "the WAL confirms all values";
  const auto checked = [&](bool everything) {
    const std::vector<AnswerLine> lines = report::Answer(diagnosis, "etcd-rescue next", everything);
    const auto line = std::ranges::find(lines, "checked", &AnswerLine::label);
    return line == lines.end() ? std::string() : line->text.text();
  };
  CHECK(checked(false).empty());
  CHECK(checked(true) == "WAL; the WAL confirms all values");
  diagnosis.confirmed_values = "no value could be compared with the WAL";
  CHECK(checked(false) == diagnosis.confirmed_values);
  diagnosis.confirmed_values.clear();
  diagnosis.unchecked = {"database"};
  CHECK(checked(false) == "WAL; not available: database");
}

}  // namespace
}  // namespace rescue::report
