rescue_library(report DEPENDS lib_procedures lib_plan lib_backup lib_disk)
