// The checksums and digests of the formats we read, and SHA-256 for fingerprints.
#pragma once

#include <openssl/sha.h>

#include "rescue/common/base/base.h"

namespace rescue {

// CRC-32C (Castagnoli) of `bytes`, continued from `crc` (0 at the start): the chaining that Go's
// crc32.Update does with crc32.MakeTable(crc32.Castagnoli).
std::uint32_t Crc32c(std::uint32_t crc, ByteView bytes);

// The CRC-32C of two parts in a row, from the CRC of each and the length of the second.
std::uint32_t CombineCrc32c(std::uint32_t first, std::uint32_t second, std::uint64_t second_size);

// FNV-1a, 64 bits (bbolt's meta checksum).
std::uint64_t Fnv1a64(ByteView bytes);

inline constexpr std::size_t kSha256Size = 32;
using Sha256Digest = std::array<std::byte, kSha256Size>;
Sha256Digest Sha256(ByteView bytes);

// etcd derives member and cluster IDs with it; never for security.
using Sha1Digest = std::array<std::byte, 20>;
Sha1Digest Sha1(ByteView bytes);

// SHA-256 of a stream.
class Sha256Hasher {
 public:
  Sha256Hasher();
  void Update(ByteView bytes);
  Sha256Digest Finish();  // once

 private:
  SHA256_CTX context_;
};

}  // namespace rescue
