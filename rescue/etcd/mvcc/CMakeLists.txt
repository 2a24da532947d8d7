rescue_library(mvcc DEPENDS lib_bolt lib_raftlog TEST_DEPENDS lib_inspect)
