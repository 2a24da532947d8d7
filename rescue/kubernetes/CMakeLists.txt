rescue_library(kubernetes DEPENDS lib_base OpenSSL::Crypto yaml-cpp nlohmann_json::nlohmann_json)
