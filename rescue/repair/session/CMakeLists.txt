add_subdirectory(disk)
rescue_library(session DEPENDS lib_session_disk lib_observe lib_report lib_store)
