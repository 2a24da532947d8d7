rescue_library(http DEPENDS lib_host OpenSSL::SSL)
