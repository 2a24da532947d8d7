// A recording: what was observed during an outage, and the advice that is right. README.md
// describes the file.
#pragma once

#include "rescue/advice/causes/observations.h"

namespace rescue::decisions {

// What a command has decided, without its wording.
struct Advice {
  std::string cause = {};                // of diagnose: the code of the first cause
  std::string keep = {};                 // of compare: the member whose data is kept
  std::vector<std::string> next = {};    // the actions of the steps
  std::vector<std::string> if_yes = {};  // the same, if the answer to the question is yes

  bool operator==(const Advice&) const = default;
};

// One run of `diagnose` or of `compare`.
struct Command {
  std::string diagnose;  // the node's name, followed by "/2" and so on for its later diagnoses
  std::string like;      // an earlier diagnosis; the file lists only what differs from it
  causes::Observations observed;
  std::vector<std::string> compare;  // the earlier diagnoses whose reports are compared

  Advice advice;
  std::string apply;   // "allowed", or the code with which apply refuses; empty: not checked
  std::string prints;  // empty: not checked
  bool depends_on_timing = false;  // the real scene does not always get here

  // "diagnose on m1" or "compare"
  std::string Title() const;
};

struct Recording {
  std::string about;
  std::string scene;  // "SUITE/CASE"; empty if the file was written by hand
  std::vector<Command> commands;

  // Returns null if there is no such diagnosis.
  const Command* Find(std::string_view diagnosis) const;
};

// Reads YAML or JSON. An error names the field that is wrong.
Result<Recording> ParseRecording(std::string_view text);
// Returns YAML.
std::string FormatRecording(const Recording& recording);
// Returns JSON, as the field `observed` takes it, with nothing left to a table or an earlier command.
std::string FormatObservations(const causes::Observations& observed);

// A recording gives each sample the number of its history, which stands for this checksum.
constexpr std::uint32_t ChecksumOfSample(std::uint64_t revision, std::uint32_t history) {
  return static_cast<std::uint32_t>(revision * 1000 + history);
}

}  // namespace rescue::decisions
