rescue_library(causes DEPENDS lib_inspect nlohmann_json::nlohmann_json)
