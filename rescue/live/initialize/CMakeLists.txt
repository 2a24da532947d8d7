rescue_library(initialize DEPENDS lib_local)
