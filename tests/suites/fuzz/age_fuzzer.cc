// A secret that is encrypted with age, as it arrives through a console or a port.
//
// Promises: nothing but the seeds' own plain text is ever decrypted; every failure is one of age's
// errors, so it never counts as a wrong secret; and no more input is awaited after a whole text.
#include "rescue/unlock/secret/age_testing.h"
#include "tests/suites/fuzz/fuzz.h"

namespace rescue::secret {
namespace {

void Check(ByteView input) {
  // The seeds are encrypted for this key.
  static const AgeIdentity identity = testing::FixedIdentity();
  const bool awaits_more = AwaitsMoreArmor(AsText(input));
  const auto plain = identity.Decrypt(input);
  if (!plain) {
    PROMISE(plain.error().kind == ErrorKind::kCannotUnlock && IsAgeError(plain.error()));
    return;
  }
  PROMISE(AsText(plain->Reveal()) == "correct horse");
  PROMISE(IsEncrypted(input));
  PROMISE(!awaits_more || AsText(input).starts_with(kAgeVersionLine));
}

}  // namespace
}  // namespace rescue::secret

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  rescue::secret::Check(rescue::fuzz::Input(data, size));
  return 0;
}
