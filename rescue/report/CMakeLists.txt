rescue_library(report DEPENDS lib_plan lib_backup lib_node lib_disk)
