rescue_library(live DEPENDS lib_datadir OpenSSL::SSL TEST_DEPENDS lib_session)
