#include "rescue/repair/session/secret_source.h"

#include "rescue/repair/session/auxiliary_disk.h"
#include "rescue/unlock/secret/age.h"
#include "rescue/unlock/secret/tpm_places.h"

namespace rescue::session {
namespace {

Result<secret::Secret> FromTpm(const SecretFrom& from, std::optional<PinTries>& tries,
                               secret::SecretSources sources) {
  sources.spend_last_try = from.spend_last_try;
  sources.pin = [&](const secret::LockoutState& state) -> Result<SecretBytes> {
    if (!from.pin.empty()) return SecretBytes::CopyOf(from.pin.Reveal());
    tries = PinTries{state.tries_left(), state.allowed};
    return Fail(ErrorKind::kCannotUnlock, "tpm-pin-needed",
                fmt::format("cannot unseal the secret: it needs a PIN ({} of {} left)",
                            state.tries_left(), Plural(state.allowed, "# attempt", "# attempts")),
                "enter the PIN");
  };
  return secret::Obtain("tpm", sources);
}

}  // namespace

Result<secret::Secret> ReadSecret(const SecretFrom& from, std::optional<PinTries>& tries,
                                  secret::SecretSources sources) {
  if (from.tpm) return FromTpm(from, tries, std::move(sources));
  if (from.disk || !from.file.empty()) {
    auto text = from.disk ? ReadSecretOn(*from.disk, from.file) : secret::ReadSecretFile(from.file);
    return compat::AndThen(compat::AndThen(std::move(text), secret::DecryptIfEncrypted),
                           secret::ParseAnySecret);
  }
  if (from.typed.empty()) return NoSecretKept();
  return secret::ParseAnySecret(SecretBytes::CopyOf(from.typed.Reveal()));
}

Result<std::string> FindSealedSecret() {
  if (kIsOneFile) return NeedsFullProgram("use a TPM");
  const secret::SecretSources sources = secret::DefaultSources();
  ASSIGN_OR_RETURN(const secret::Tpm tpm, secret::Tpm::Open(sources.tpm, sources.connect_socket));
  ASSIGN_OR_RETURN(secret::FoundBlob blob, secret::FindBlob(tpm, "", sources.credentials));
  return std::move(blob.place);
}

Result<secret::Secret> NoSecretKept() {
  return Fail(ErrorKind::kCannotUnlock, "no-secret",
              "cannot unlock the disk: its key is no longer in memory", "enter the secret again");
}

}  // namespace rescue::session
