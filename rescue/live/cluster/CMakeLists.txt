rescue_library(cluster DEPENDS lib_observe lib_network PkgConfig::nghttp2)
