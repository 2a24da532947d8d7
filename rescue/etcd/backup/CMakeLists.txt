rescue_library(backup DEPENDS lib_plan lib_bolt lib_edit nlohmann_json::nlohmann_json ZLIB::ZLIB PkgConfig::archive)
