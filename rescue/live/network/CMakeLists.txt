rescue_library(network DEPENDS lib_base OpenSSL::SSL PkgConfig::cares)
