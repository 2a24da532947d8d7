// What the operator is told to do, as values: a place, a command and a sentence. Code decides by a
// step's Action and never by its text, which is rendered last.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "rescue/common/base/prose.h"
#include "rescue/common/base/step_command.h"

namespace rescue {

// Where a step is carried out.
struct StepPlace {
  enum class Kind {
    kLocal,   // on this machine, which the text does not mention
    kHere,    // on this machine, among steps for other machines: "here:"
    kThere,   // on the machine that the surrounding steps are about: "there:"
    kMember,  // on the machine of the member `name`: "on cp-1:"
    kOther,   // `name` is the whole phrase: "in the cloud", "on each of them"
  };
  Kind kind = Kind::kLocal;
  std::string name = {};

  static StepPlace Here() { return {Kind::kHere}; }
  static StepPlace There() { return {Kind::kThere}; }
  static StepPlace On(std::string member) { return {Kind::kMember, std::move(member)}; }
  static StepPlace Other(std::string phrase) { return {Kind::kOther, std::move(phrase)}; }

  bool operator==(const StepPlace&) const = default;
};

// What a step does.
enum class Action {
  kOther,
  kNothing,  // there is nothing to do
  kLook,     // it finds something out, and changes nothing
  kWait,
  kStart,  // etcd
  kStop,
  kRestart,
  kRemoveMember,
  kReplaceMember,  // by the procedure of a distribution
  kConfirm,        // it checks that the step before it has worked
  // Commands of this program.
  kDiagnose,
  kCompare,
  kPlan,
  kApply,
  kRestore,  // apply --from
  kRejoin,
  kUndo,
  kNext,
};
std::string_view Name(Action action);

// Which of a member's data a step deletes or overwrites. step_guard.h protects that data.
enum class Destroys {
  kNothing,
  kDataDirectory,   // as the reset of a distribution does; the machine's other files stay
  kVolume,          // of a pod
  kMachine,         // or the disk that has the data
  kContainerLayer,  // by creating the container again
  kLostMachine,     // the step says that it applies only to a machine that is lost
  kNewDirectory,    // it unpacks into a directory that it creates, and fails if that exists
};
std::string_view Name(Destroys destroys);

// At least one of `sentence` and `command` is set, and neither has a line break.
struct Step {
  Prose sentence = {};  // without a final colon or period
  StepCommand command = {};
  StepPlace place = {};  // of the command; without one, of the sentence
  Action action = Action::kOther;
  std::vector<std::string> members = {};  // whom it starts, stops or removes; empty: the local one
  bool is_one_line = false;               // rendered as "SENTENCE: COMMAND"
  // `sentence` is a line of an old report, and may be a command. It is shown exactly as it is.
  bool is_verbatim = false;
  Destroys destroys = Destroys::kNothing;

  bool operator==(const Step&) const = default;
};

// In the order in which they are carried out.
using Steps = std::vector<Step>;

void Append(Steps& steps, Steps more);

struct StepLine {
  Prose text;
  bool has_command = false;
};
// A sentence ends with a colon if a command, or a step at a stated place, follows it.
std::vector<StepLine> Render(const Steps& steps);
// Returns the lines, separated by line breaks.
Prose JoinLines(const std::vector<StepLine>& lines);
inline std::string TextOf(const Steps& steps) { return JoinLines(Render(steps)); }

// An array of {"place", "command", "sentence", "action"}, with "destroys" where that applies.
nlohmann::json ToJson(const Steps& steps);
// Reads one element of that array, which is untrusted. Any place but "here" becomes kOther. Returns
// nullopt if a field is missing or is no string.
std::optional<Step> ReadStep(const nlohmann::json& stored);

}  // namespace rescue
