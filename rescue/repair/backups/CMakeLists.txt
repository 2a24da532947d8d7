rescue_library(backups DEPENDS lib_pipeline)
