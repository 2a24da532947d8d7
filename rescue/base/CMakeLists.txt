rescue_library(base DEPENDS $<IF:$<BOOL:${RESCUE_STATIC}>,fmt::fmt-header-only,fmt::fmt> nlohmann_json::nlohmann_json OpenSSL::Crypto yaml-cpp
               PkgConfig::mount)
# It sets something for OpenSSL's headers, before any of them.
set_source_files_properties(checksum.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
