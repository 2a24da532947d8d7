// Steps (base/step.h) as lines of an answer.
#pragma once

#include "rescue/repair/report/answer.h"

namespace rescue::report {

// Adds the steps to an answer, under one label. Commands, and the instructions among them, are not
// wrapped.
void SaySteps(std::string label, const Steps& steps, std::vector<AnswerLine>& lines);
// Adds a numbered list under the label "next".
void SayNumberedSteps(const std::vector<Steps>& items, std::vector<AnswerLine>& lines);

}  // namespace rescue::report
