rescue_library(store DEPENDS lib_base)
