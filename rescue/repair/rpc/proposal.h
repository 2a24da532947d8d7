// The member "proposal" of the response to `plan`, which released clients use to guide a person
// (PROTOCOL.md, "Applying a reviewed plan"). Newer ones use examination.h. Pure.
#pragma once

#include <nlohmann/json.hpp>

#include "rescue/repair/report/lines.h"
#include "rescue/repair/report/outcome.h"

namespace rescue::rpc {

nlohmann::json MakeProposal(const report::Outcome& outcome, const Status& status);

// Formats a summary for the client's terminal. Commands are indented, so that they stand out.
std::vector<std::string> FormatForClient(report::TextLines lines);

}  // namespace rescue::rpc
