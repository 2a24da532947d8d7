// A diagnosis as text for people. All commands and the wizard build their answer from these lines.
#pragma once

#include "rescue/advice/causes/diagnosis.h"
#include "rescue/repair/report/answer.h"

namespace rescue::report {

// The first cause, its evidence, the state of the cluster, and the other causes.
std::vector<AnswerLine> CauseLines(const causes::Diagnosis& diagnosis);
// Appends the cure, which ends with the `next` line.
void SayCure(const causes::Cause& cause, std::vector<AnswerLine>& lines);

// The answer of `diagnose`, in at most ten entries. `next_command` prints a cure that is too long
// for them. With `everything`, there is no limit, and each cause has its evidence and its cure.
std::vector<AnswerLine> Answer(const causes::Diagnosis& diagnosis, const std::string& next_command,
                               bool everything);

}  // namespace rescue::report
