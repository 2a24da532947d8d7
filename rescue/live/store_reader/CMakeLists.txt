rescue_library(store DEPENDS lib_http nlohmann_json::nlohmann_json OpenSSL::SSL)
