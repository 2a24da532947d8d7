rescue_library(rpc DEPENDS lib_guide lib_unattended)
