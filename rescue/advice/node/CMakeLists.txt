rescue_library(node DEPENDS lib_inspect nlohmann_json::nlohmann_json yaml-cpp)
