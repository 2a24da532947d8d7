rescue_library(disks DEPENDS lib_pipeline)
