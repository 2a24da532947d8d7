rescue_library(raftlog DEPENDS lib_base lib_edit nlohmann_json::nlohmann_json)
