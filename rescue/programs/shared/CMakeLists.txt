rescue_library(shared DEPENDS lib_rpc lib_tui)
