// The look of the kernel's own console, on a machine that is ours.
#pragma once

#include <string_view>

namespace rescue::tui {

// RGB values by ANSI number. The kernel's white is a gray on which red text is hard to read.
inline constexpr std::string_view kConsolePalette[] = {"000000", "b01020", "9cd89c", "aa5500",
                                                       "14389c", "aa00aa", "00aaaa", "e0e0e0"};

// Whether this is the machine's own screen. TERM=linux does not prove that: ssh passes it on.
bool IsLinuxConsole(int terminal);

// Sets the palette, and a large font if the screen has room for it. A console that supports neither
// stays as it is.
void StyleLinuxConsole(int console);

}  // namespace rescue::tui
