#include "rescue/common/base/checksum.h"

#include <sys/auxv.h>

// The plain functions: EVP's ask for a provider, which settings of the machine may replace.
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

namespace rescue {

namespace {

constexpr std::uint32_t kCastagnoli = 0x82f63b78;  // reversed

constexpr std::array<std::uint32_t, 256> kCrcTable = [] {
  std::array<std::uint32_t, 256> table{};
  for (std::uint32_t byte = 0; byte < table.size(); ++byte) {
    table[byte] = byte;
    for (int bit = 0; bit < 8; ++bit) {
      table[byte] = (table[byte] >> 1U) ^ ((table[byte] & 1U) != 0 ? kCastagnoli : 0);
    }
  }
  return table;
}();

#ifdef __x86_64__
#define CRC32C_TARGET "sse4.2"
#define CRC32C_STEP __builtin_ia32_crc32di
const bool kHasCrc32c = __builtin_cpu_supports("sse4.2") != 0;
#else
#define CRC32C_TARGET "crc"
#define CRC32C_STEP __builtin_arm_crc32cd
const bool kHasCrc32c = (::getauxval(AT_HWCAP) & HWCAP_CRC32) != 0;
#endif

// Abseil's CRC-32C is 3 to 6 times slower on Debian 13, and Debian 12's Abseil has none.
// The CRC instruction has a latency of three cycles, so three lanes of this size run side by side.
constexpr std::size_t kLaneBytes = 256;

// For each byte of a state, what it becomes after kLaneBytes zeros. That is linear in its bits.
constexpr auto kLaneShift = [] {
  std::array<std::array<std::uint32_t, 256>, 4> tables{};
  for (unsigned bit = 0; bit < 32; ++bit) {
    std::uint32_t state = 1U << bit;
    for (std::size_t i = 0; i < kLaneBytes; ++i) state = (state >> 8U) ^ kCrcTable[state & 0xffU];
    auto& table = tables[bit / 8];
    const std::size_t value = std::size_t{1} << (bit % 8);
    for (std::size_t lower = 0; lower < value; ++lower) table[value + lower] = table[lower] ^ state;
  }
  return tables;
}();

std::uint32_t ShiftByLane(std::uint32_t state) {
  return kLaneShift[0][state & 0xffU] ^ kLaneShift[1][(state >> 8U) & 0xffU] ^
         kLaneShift[2][(state >> 16U) & 0xffU] ^ kLaneShift[3][state >> 24U];
}

[[gnu::target(CRC32C_TARGET)]] std::uint32_t AddWord(std::uint32_t state, const std::byte* at) {
  std::uint64_t word = 0;
  std::memcpy(&word, at, sizeof(word));
  return static_cast<std::uint32_t>(CRC32C_STEP(state, word));
}

// Takes eight bytes at a time, and returns how many it took.
[[gnu::target(CRC32C_TARGET)]] std::size_t Crc32cByProcessor(std::uint32_t& state, ByteView bytes) {
  std::uint32_t first = state;
  std::size_t done = 0;
  for (; done + 3 * kLaneBytes <= bytes.size(); done += 3 * kLaneBytes) {
    std::uint32_t second = 0;
    std::uint32_t third = 0;
    for (std::size_t at = done; at < done + kLaneBytes; at += 8) {
      first = AddWord(first, bytes.data() + at);
      second = AddWord(second, bytes.data() + at + kLaneBytes);
      third = AddWord(third, bytes.data() + at + 2 * kLaneBytes);
    }
    first = ShiftByLane(ShiftByLane(first) ^ second) ^ third;
  }
  for (; done + 8 <= bytes.size(); done += 8) first = AddWord(first, bytes.data() + done);
  state = first;
  return done;
}

}  // namespace

std::uint32_t Crc32c(std::uint32_t crc, ByteView bytes) {
  std::uint32_t state = ~crc;
  if (kHasCrc32c) bytes = bytes.subspan(Crc32cByProcessor(state, bytes));
  for (const std::byte byte : bytes) {
    state = (state >> 8U) ^ kCrcTable[(state ^ std::to_integer<std::uint32_t>(byte)) & 0xffU];
  }
  return ~state;
}

// A CRC is linear, so the first one only has to pass through as many zeros as the second part has bytes.
std::uint32_t CombineCrc32c(std::uint32_t first, std::uint32_t second, std::uint64_t second_size) {
  static constexpr std::array<std::byte, kLaneBytes> kZeros{};
  for (; second_size >= kLaneBytes; second_size -= kLaneBytes) first = ShiftByLane(first);
  return ~Crc32c(~first, ByteView(kZeros).first(second_size)) ^ second;
}

std::uint64_t Fnv1a64(ByteView bytes) {
  std::uint64_t hash = 0xcbf29ce484222325;  // FNV offset basis
  for (std::byte b : bytes) {
    hash ^= std::to_integer<std::uint64_t>(b);
    hash *= 0x100000001b3;  // FNV prime
  }
  return hash;
}

Sha256Hasher::Sha256Hasher() { SHA256_Init(&context_); }

void Sha256Hasher::Update(ByteView bytes) { SHA256_Update(&context_, bytes.data(), bytes.size()); }

Sha256Digest Sha256Hasher::Finish() {
  Sha256Digest digest;
  SHA256_Final(reinterpret_cast<unsigned char*>(digest.data()), &context_);
  return digest;
}

Sha256Digest Sha256(ByteView bytes) {
  Sha256Hasher hasher;
  hasher.Update(bytes);
  return hasher.Finish();
}

Sha1Digest Sha1(ByteView bytes) {
  SHA_CTX context;
  SHA1_Init(&context);
  SHA1_Update(&context, bytes.data(), bytes.size());
  Sha1Digest digest;
  SHA1_Final(reinterpret_cast<unsigned char*>(digest.data()), &context);
  return digest;
}

}  // namespace rescue
