rescue_library(host DEPENDS lib_base)
