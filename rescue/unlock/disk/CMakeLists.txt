rescue_library(disk DEPENDS lib_secret nlohmann_json::nlohmann_json OpenSSL::Crypto PkgConfig::cryptsetup
            PkgConfig::blkid PkgConfig::devmapper ZLIB::ZLIB)
