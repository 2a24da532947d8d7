rescue_library(rejoin DEPENDS lib_live lib_report)
