// age's ASCII armor, as it arrives through a console or a port: wrapped, indented, with CRLF or in
// UTF-16, and perhaps with a shell's prompt around it. Any input may still be a plain secret.
#pragma once

#include "rescue/common/base/base.h"

namespace rescue::secret {

inline constexpr std::string_view kAgeVersionLine = "age-encryption.org/v1\n";
// The longest input that is decrypted, with its armor and white space.
inline constexpr std::size_t kMaxAgeInput = 64 * kKiB;

// Whether the input is an age file, with or without armor, or a recognizable part of one.
bool IsEncrypted(ByteView input);

// Whether armor has begun, and more of it is to be expected. That ends with its END line, or with
// an empty line, by which the operator gives up on a text that was cut off.
bool AwaitsMoreArmor(std::string_view text);

// Returns the binary age file. If the text has several beginnings, the last one counts, so that a
// paste can be repeated. Errors: kCannotUnlock "age-too-long", "age-cut-off", "age-corrupt".
Result<Bytes> RemoveArmor(ByteView input);

// What is wrong with encrypted input. None of these says anything about the secret inside.
enum class AgeFault { kTooLong, kCutOff, kCorrupt, kOtherKey };
Error AgeError(AgeFault fault);
bool IsAgeError(const Error& error);

}  // namespace rescue::secret
