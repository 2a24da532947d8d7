rescue_library(report DEPENDS lib_causes lib_plan lib_backup lib_node lib_disk)
