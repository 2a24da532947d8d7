rescue_library(datadir DEPENDS lib_backup lib_node TEST_DEPENDS lib_local)
