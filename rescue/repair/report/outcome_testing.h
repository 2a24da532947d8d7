// For tests that make up an outcome.
#pragma once

#include "rescue/repair/report/outcome.h"

namespace rescue::report::testing {

// Gives the outcome findings of its own, and returns them for changes.
inline etcd::Findings& EditFindings(Inspected& inspected) {
  const auto findings = inspected.findings ? std::make_shared<etcd::Findings>(*inspected.findings)
                                           : std::make_shared<etcd::Findings>();
  inspected.findings = findings;
  return *findings;
}

}  // namespace rescue::report::testing
