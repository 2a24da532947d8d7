rescue_library(observe DEPENDS lib_live OpenSSL::Crypto)
