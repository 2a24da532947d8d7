rescue_library(base DEPENDS $<IF:$<BOOL:${RESCUE_STATIC}>,fmt::fmt-header-only,fmt::fmt> nlohmann_json::nlohmann_json OpenSSL::Crypto yaml-cpp
               PkgConfig::mount)
# It sets something for OpenSSL's headers, before any of them.
compile_separately(base checksum.cc)
