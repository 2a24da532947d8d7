rescue_library(store_reader DEPENDS lib_network lib_store PkgConfig::pugixml)
