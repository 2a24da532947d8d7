rescue_library(compare DEPENDS lib_inspect TEST_DEPENDS lib_plan)
