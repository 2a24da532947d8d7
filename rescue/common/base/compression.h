// Recognizes compressed files by their first bytes.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue {

inline constexpr std::string_view kZipSignature = "PK\x03\x04";
inline constexpr std::string_view k7zSignature = "7z\xBC\xAF";

struct Compressor {
  std::string_view signature;
  std::string_view name;    // of the format and of its program
  std::string_view unpack;  // the program that decompresses a file in place
};

// Returns null if `start` has no known signature.
inline const Compressor* FindCompressor(std::string_view start) {
  static constexpr Compressor kCompressors[] = {
      {"\x1F\x8B", "gzip", "gunzip"},
      {"\xFD\x37\x7A\x58\x5A", "xz", "unxz"},
      {"\x28\xB5\x2F\xFD", "zstd", "unzstd"},
      {"\x50\x2A\x4D\x18", "zstd", "unzstd"},  // pzstd begins with a skippable frame.
      {"BZh", "bzip2", "bunzip2"},
      {"\x04\x22\x4D\x18", "lz4", "unlz4"},
      {"\x02\x21\x4C\x18", "lz4", "unlz4"}};
  for (const Compressor& compressor : kCompressors) {
    if (start.starts_with(compressor.signature)) return &compressor;
  }
  return nullptr;
}

}  // namespace rescue
