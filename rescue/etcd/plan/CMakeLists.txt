rescue_library(plan DEPENDS lib_compare)
