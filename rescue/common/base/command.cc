#include "rescue/common/base/command.h"

namespace rescue {

Prose FormatOptions(std::string_view option, std::span<const std::string> values) {
  std::vector<Prose::Piece> pieces;
  for (const std::string& value : values) {
    pieces.insert(pieces.end(), {{" "}, {std::string(option), true}, {" " + ShellWord(value)}});
  }
  return Prose(pieces);
}

}  // namespace rescue
