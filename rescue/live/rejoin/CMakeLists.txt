rescue_library(rejoin DEPENDS lib_local)
