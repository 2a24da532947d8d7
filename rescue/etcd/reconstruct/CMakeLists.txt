rescue_library(reconstruct DEPENDS lib_mvcc lib_edit TEST_DEPENDS lib_plan)
