rescue_library(secret DEPENDS lib_base nlohmann_json::nlohmann_json PkgConfig::tss2 TEST_DEPENDS lib_network)
