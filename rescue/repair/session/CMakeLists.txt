rescue_library(session DEPENDS lib_disks lib_backups TEST_DEPENDS lib_local)
