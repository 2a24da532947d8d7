rescue_library(edit DEPENDS lib_base nlohmann_json::nlohmann_json)
