rescue_library(http DEPENDS lib_base OpenSSL::SSL)
