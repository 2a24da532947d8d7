rescue_library(tui DEPENDS lib_session PkgConfig::ncursesw TEST_DEPENDS lib_local)
# ncurses' headers make macros of ordinary words.
compile_separately(tui terminal.cc terminfo.cc)

set(terminals "")
foreach(type linux screen screen-256color tmux-256color vt100 vt220 xterm xterm-256color)
  execute_process(COMMAND infocmp -Q2 -0 ${type} OUTPUT_VARIABLE text COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX MATCH "b64:[^\n]*" text "${text}")
  string(APPEND terminals "{\"${type}\", \"${text}\"},\n")
endforeach()
file(CONFIGURE OUTPUT terminals.inc CONTENT "${terminals}" @ONLY)
