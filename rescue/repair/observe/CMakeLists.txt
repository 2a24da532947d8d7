rescue_library(observe DEPENDS lib_live lib_procedures OpenSSL::Crypto)
