rescue_library(tui DEPENDS lib_rpc PkgConfig::ncursesw TEST_DEPENDS lib_local)
# ncurses' headers make macros of ordinary words.
compile_separately(tui terminal.cc terminfo.cc)

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS serial.terminfo)
set(terminfo ${CMAKE_CURRENT_BINARY_DIR}/terminfo)
execute_process(COMMAND tic -o ${terminfo} ${CMAKE_CURRENT_SOURCE_DIR}/serial.terminfo
                COMMAND_ERROR_IS_FATAL ANY)
set(terminals "")
foreach(type linux screen screen-256color tmux-256color vt100 vt220 vt220-ansi xterm xterm-256color)
  execute_process(COMMAND ${CMAKE_COMMAND} -E env TERMINFO=${terminfo} infocmp -Q2 -0 ${type}
                  OUTPUT_VARIABLE text COMMAND_ERROR_IS_FATAL ANY)
  string(REGEX MATCH "b64:[^\n]*" text "${text}")
  string(APPEND terminals "{\"${type}\", \"${text}\"},\n")
endforeach()
file(CONFIGURE OUTPUT terminals.inc CONTENT "${terminals}" @ONLY)
