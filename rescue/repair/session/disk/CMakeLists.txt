rescue_library(session_disk DEPENDS lib_report)
