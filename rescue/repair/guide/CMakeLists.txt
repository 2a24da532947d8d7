rescue_library(guide DEPENDS lib_session TEST_DEPENDS lib_local)
