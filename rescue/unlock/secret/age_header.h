// The header of an age file, version 1. It is text, and holds no secret:
//
//     age-encryption.org/v1
//     -> X25519 SHARE        one stanza for each recipient: its type and arguments,
//     WRAPPED-KEY            and a body in lines of 64 characters, the last one shorter
//     --- MAC
//
// The values are in base64 without padding. The binary payload follows the last line.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::secret {

inline constexpr std::size_t kCurveKeySize = 32;
inline constexpr std::size_t kWrappedKeySize = 32;  // a file key of 16 bytes, and its tag
inline constexpr std::size_t kHeaderMacSize = 32;

struct X25519Stanza {
  Bytes share;  // the sender's ephemeral public key
  Bytes wrapped_key;
};

// The views point into the file.
struct AgeHeader {
  std::vector<X25519Stanza> stanzas;  // those of other types are skipped
  ByteView authenticated;             // everything up to and including "---"
  Bytes mac;
  ByteView payload;
};

// All values have the sizes above. Errors: kCannotUnlock "age-cut-off", "age-corrupt".
Result<AgeHeader> ParseAgeHeader(ByteView file);

}  // namespace rescue::secret
