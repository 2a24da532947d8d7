rescue_library(causes DEPENDS lib_compare nlohmann_json::nlohmann_json)
