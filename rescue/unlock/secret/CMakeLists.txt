rescue_library(secret DEPENDS lib_base nlohmann_json::nlohmann_json PkgConfig::tss2)
