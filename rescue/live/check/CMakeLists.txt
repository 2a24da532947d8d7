rescue_library(check DEPENDS lib_undelete)
