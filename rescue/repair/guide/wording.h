// Adapts the libraries' names, sentences and steps to a small screen without a shell.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/repair/guide/line.h"

namespace rescue::guide {

// Short forms of member names, which stay distinct:
// "constell-f2332c74-control-plane000001" becomes "control-plane000001".
class ShortNames {
 public:
  static constexpr std::size_t kLongest = 20;

  ShortNames() = default;
  // Each cluster is shortened by itself. A later one gets other forms if those would be ambiguous.
  explicit ShortNames(const std::vector<std::set<std::string>>& clusters);

  // Returns the text with the short form of every name in it.
  std::string In(std::string text) const;

 private:
  std::vector<std::pair<std::string, std::string>> forms_;  // the longest name first
};

// The image has no command line, so the wizard never offers an option.
std::vector<std::string> WithoutOptions(const std::vector<Prose>& texts);

// Whether the TPM keeps its secret whatever the PIN is, so that asking it again is of no use.
bool IsRefusalOfTpm(const Error& error);
// Returns the error without hashes, and without options in its hint.
Error ForPeople(Error error);
// Its message, and what to do about it.
std::vector<Line> ErrorLines(const Error& original);

// Each command stands on a line of its own. Several items are numbered.
std::vector<Line> StepLines(const std::vector<Steps>& items);

std::string Capitalized(std::string text);

}  // namespace rescue::guide
