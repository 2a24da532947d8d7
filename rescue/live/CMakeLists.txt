rescue_library(live DEPENDS lib_datadir lib_http TEST_DEPENDS lib_session)
