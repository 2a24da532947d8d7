rescue_library(check DEPENDS lib_local)
