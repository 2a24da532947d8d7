// Encrypts with the real age. For tests only.
#pragma once

#include <cstdlib>
#include <stdexcept>

#include "rescue/unlock/secret/age.h"
#include "tests/support/fixtures.h"
#include "tests/support/skip.h"

namespace rescue::secret::testing {

// A key whose 32 bytes are all `byte`.
inline AgeIdentity FixedIdentity(unsigned char byte = 0x42) {
  SecretBytes key(32);
  std::ranges::fill(key.Reveal(), std::byte{byte});
  return AgeIdentity::FromKey(std::move(key)).value();
}

// `command` is that of age, without a file.
inline std::string RunAge(const std::string& command, std::string_view plain) {
  rescue::testing::SkipUnlessInstalled("age", "age");
  const rescue::testing::TemporaryDirectory directory;
  const auto in = directory.path() / "plain";
  const auto out = directory.path() / "encrypted";
  rescue::testing::WriteFileBytes(in, AsBytes(plain));
  const std::string line =
      fmt::format("{} {} > {}", command, ShellWord(in.string()), ShellWord(out.string()));
  // NOLINTNEXTLINE(cert-env33-c): the command that operators see is run as they run it
  if (std::system(line.c_str()) != 0) throw std::runtime_error("failed: " + line);
  return std::string(AsText(rescue::testing::ReadFileBytes(out)));
}

inline std::string EncryptedFor(const AgeIdentity& identity, std::string_view plain) {
  return RunAge(identity.CommandFor(""), plain);
}

// Replaces each line break.
inline std::string WithLineBreaks(std::string_view text, std::string_view line_break) {
  std::string changed;
  for (const char letter : text)
    changed += letter == '\n' ? line_break : std::string_view(&letter, 1);
  return changed;
}

}  // namespace rescue::secret::testing
