rescue_library(live DEPENDS lib_datadir lib_causes lib_http PkgConfig::nghttp2 TEST_DEPENDS lib_session)
