rescue_library(kubernetes DEPENDS lib_base OpenSSL::Crypto ZLIB::ZLIB yaml-cpp nlohmann_json::nlohmann_json)
