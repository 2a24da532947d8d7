rescue_library(bolt DEPENDS lib_base lib_edit)
