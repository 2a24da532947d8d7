// Builds and rearranges lists of steps (step.h), and attaches them to errors.
#pragma once

#include "rescue/common/base/command.h"

namespace rescue {

// Returns a sentence that introduces the following steps, and so always ends with a colon.
Step Heading(std::string sentence);
// Returns whether steps[index] is rendered as a sentence with a final colon, and nothing else.
bool IsHeading(const Steps& steps, std::size_t index);

// Puts `words`, such as "first ", before the first sentence. If the first step has no sentence or
// has a stated place, the words become a heading.
Steps Prefixed(std::string_view words, Steps steps);
// A confirmation keeps its own action.
Steps WithAction(Action action, Steps steps, const std::vector<std::string>& members = {});
// Replaces the places "here" and "there".
Steps WithPlaces(Steps steps, const StepPlace& here, const StepPlace& there);

// What `diagnose --expect` can confirm.
enum class Expectation { kStopped, kNoData, kNoOtherData };
inline constexpr std::string_view kExpectationWords[] = {"stopped", "no-data", "no-other-data"};
// Returns the step that confirms it, for the data that `target` and `options` name.
Step ConfirmStep(Expectation expectation, std::string target = {},
                 std::vector<CommandOption> options = {});

// Renders the steps for a hint, which has no line breaks.
Prose InOneLine(const Steps& steps);

// Returns the steps without the place "here", if none of them is for another machine. A procedure
// that removes a member or data keeps it, because there are decisions between its commands.
Steps WithoutHere(Steps steps);
// Returns whether they are such steps, and have a command.
bool IsScript(const Steps& steps);
// Renders them so that they can be pasted into a shell: sentences are comments, and a confirmation
// is joined to the commands that it guards.
std::vector<StepLine> RenderScript(const Steps& steps);
// Returns that text, or the usual one if the steps are no script.
Prose AsScript(const Steps& steps);

// Each sets a field of the error that Fail() returned.
std::unexpected<Error> WithSteps(std::unexpected<Error> failure, Steps steps);
std::unexpected<Error> WithRetry(std::unexpected<Error> failure,
                                 std::vector<CommandOption> options);
// For a refusal that `--accept CODE` overrides, where CODE is the error's own code.
std::unexpected<Error> Overridable(std::unexpected<Error> failure);

}  // namespace rescue
