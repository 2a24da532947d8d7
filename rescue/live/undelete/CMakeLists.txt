rescue_library(undelete DEPENDS lib_local)
