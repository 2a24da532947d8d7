rescue_library(pipeline DEPENDS lib_observe lib_report lib_store)
