rescue_library(rpc DEPENDS lib_unattended)
