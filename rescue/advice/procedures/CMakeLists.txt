rescue_library(procedures DEPENDS lib_causes lib_node)
