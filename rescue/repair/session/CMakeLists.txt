rescue_library(session DEPENDS lib_observe lib_report lib_store TEST_DEPENDS lib_local)
