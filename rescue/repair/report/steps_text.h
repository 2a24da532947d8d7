// Steps (base/step.h) as lines of an answer.
#pragma once

#include "rescue/repair/report/answer.h"

namespace rescue::report {

// Adds the steps to an answer, under one label. If they all run on this machine, they can be pasted.
void SaySteps(std::string label, const Steps& steps, std::vector<AnswerLine>& lines);
// The same for steps that are read as prose, because they are offers or warnings. Commands, and the
// instructions among them, are not wrapped.
void SayNote(std::string label, const Steps& steps, std::vector<AnswerLine>& lines);
// Adds a numbered list under the label "next".
void SayNumberedSteps(const std::vector<Steps>& items, std::vector<AnswerLine>& lines);

}  // namespace rescue::report
