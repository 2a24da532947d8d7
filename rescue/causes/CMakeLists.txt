rescue_library(causes DEPENDS lib_raftlog nlohmann_json::nlohmann_json)
