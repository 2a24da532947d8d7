// What terminfo says about a terminal type. By itself, because <term.h> makes macros of ordinary
// words ("columns", "lines").
#include <sys/mman.h>

#include <cstdlib>

#include "rescue/common/base/unique_fd.h"
#include "tui/terminal.h"

#define NCURSES_NOMACROS 1
#include <curses.h>
#include <term.h>

namespace rescue::tui {
namespace {

// Of the usual terminals, for machines without descriptions of any: as infocmp -Q2 writes them.
struct Description {
  std::string_view type;
  const char* text;
};
constexpr Description kCompiledIn[] = {
#include "tui/terminals.inc"
};

bool SetUp(const std::string& type) {
  // Terminfo wants a descriptor to ask for its speed; any will do.
  const UniqueFd none(::memfd_create("etcd-rescue-terminfo", MFD_CLOEXEC));
  int state = 0;
  return !type.empty() && ::setupterm(type.c_str(), none.get(), &state) == OK;
}

}  // namespace

bool CanMoveCursor(const std::string& type) {
  // Asking replaces what the screens of other terminals stand on; it is put back behind us.
  TERMINAL* const before = ::set_curterm(nullptr);
  if (!SetUp(type)) {
    const auto* const known = std::ranges::find(kCompiledIn, type, &Description::type);
    if (known != std::end(kCompiledIn)) ::setenv("TERMINFO", known->text, 1);
  }
  if (cur_term == nullptr && !SetUp(type)) {
    (void)::set_curterm(before);
    return false;
  }
  // (char*)-1 stands for a capability that is no string at all.
  const auto has = [](const char* name) {
    const auto value = reinterpret_cast<std::intptr_t>(::tigetstr(name));
    return value != 0 && value != -1;
  };
  const bool moves = has("cup") && has("clear");
  ::del_curterm(cur_term);
  (void)::set_curterm(before);
  return moves;
}

}  // namespace rescue::tui
