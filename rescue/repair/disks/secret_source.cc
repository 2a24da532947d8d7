#include "rescue/repair/disks/secret_source.h"

#include "rescue/common/base/text_encoding.h"
#include "rescue/repair/disks/auxiliary_disk.h"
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

Result<secret::Secret> ReplaceMasterSecret(secret::Secret given,
                                           const std::vector<std::string>& named) {
  const auto* const master = std::get_if<secret::MasterSecret>(&given);
  if (master == nullptr) return given;
  // This reads only headers. A disk that cannot be read here cannot be unlocked either.
  auto disks = disk::FindDisks().value_or(std::vector<disk::FoundDisk>());
  for (const std::string& name : named) {
    const auto one = disk::ExamineDisk(name);
    auto volumes = one ? disk::FindVolumesOn({*one}) : Fail(one.error());
    if (volumes) std::ranges::move(*volumes, std::back_inserter(disks));
  }
  auto keys = std::make_shared<std::map<std::string, secret::DiskKey>>();
  for (const disk::FoundDisk& disk : disks) {
    if (!ParseUuid(disk.luks_uuid)) continue;
    ASSIGN_OR_RETURN((*keys)[disk.luks_uuid], secret::DeriveDiskKey(*master, disk.luks_uuid));
  }
  return secret::DerivedKeys{std::move(keys)};
}

}  // namespace

Result<secret::Secret> SharedSecret::Read() {
  if (const Reader read = std::exchange(read_, nullptr)) {
    auto given = read();
    secret_ = given ? ReplaceMasterSecret(*std::move(given), disks_) : std::move(given);
  }
  if (secret_) return secret::CopyOf(*secret_);
  return Fail(secret_.error());
}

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
