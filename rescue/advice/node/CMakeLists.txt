rescue_library(node DEPENDS lib_base nlohmann_json::nlohmann_json yaml-cpp)
