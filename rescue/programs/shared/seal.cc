#include "rescue/programs/shared/seal.h"

#include <sstream>

#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/whole_file.h"
#include "rescue/unlock/secret/tpm_places.h"
#include "rescue/unlock/secret/tpm_seal.h"

namespace rescue::cli {
namespace {

using unattended::SealJob;

// Where the blob went.
Result<std::string> Keep(const secret::Tpm& tpm, ByteView blob, const SealJob& job,
                         const std::string& out) {
  if (!out.empty()) {
    RETURN_IF_ERROR(WriteWhole(out, blob, job.replace));
    return out;
  }
  if (job.to == SealJob::To::kNv) {
    RETURN_IF_ERROR(secret::StoreInNv(tpm, blob, job.replace));
    return fmt::format("the TPM's NV index 0x{:08x}", secret::kBlobIndex);
  }
  if (job.to == SealJob::To::kConsole) return std::string("the console");
  const auto esp = secret::FindEsp();
  if (!esp) {
    return Fail(ErrorKind::kRefused, "no-esp",
                "cannot write the sealed secret: the EFI system partition (ESP) that this system "
                "booted from is unknown",
                Offer("boot the rescue image with UEFI[, or store the sealed secret elsewhere "
                      "(<--to> nv or <--to> console)]"));
  }
  RETURN_IF_ERROR(secret::WriteToEsp(*esp, blob, job.replace));
  return fmt::format("{} on the ESP", secret::kBlobOnEsp);
}

Result<SecretBytes> NewPin(const secret::SecretSources& sources) {
  ASSIGN_OR_RETURN(SecretBytes pin, secret::ReadPin(sources, "\r\nNew PIN: "));
  if (!sources.pin_file.empty()) return pin;
  ASSIGN_OR_RETURN(const SecretBytes again, secret::ReadPin(sources,
                                                            "\r\n"
                                                            "Repeat the PIN: "));
  if (Equal(std::as_const(pin).Reveal(), again.Reveal())) return pin;
  return Fail(ErrorKind::kUsage, "bad-pin", "the two PINs do not match",
              "run the command again, and type the same PIN twice");
}

Result<secret::SealOptions> Prepare(const SealJob& job, const secret::SecretSources& sources) {
  secret::SealOptions seal;
  ASSIGN_OR_RETURN(seal.key, secret::ReadImageKey(sources.image_key));
  seal.here = sources.image_key.empty() || !sources.image_signature.empty();
  seal.secure_boot = seal.here && secret::SecureBootIsOn();
  seal.storage_key = sources.storage_key;
  if (!seal.secure_boot && !job.pin && !job.any_system) {
    return Fail(ErrorKind::kRefused, "any-system",
                "refusing to seal the secret: without Secure Boot or a PIN, anyone who boots "
                "another system on this machine can read it from the TPM",
                "boot the rescue image with Secure Boot on and seal the secret from there, or add "
                "a PIN (--with-pin); to accept the risk, add --any-system (in a job file: "
                "\"any-system\": true)");
  }
  if (seal.here) {
    ASSIGN_OR_RETURN(seal.signatures, secret::ReadPcrSignatures(sources.image_signature));
  }
  if (job.pin) {
    ASSIGN_OR_RETURN(seal.pin, NewPin(sources));
  }
  return seal;
}

std::string BoundText(const secret::SealOptions& seal) {
  return fmt::format(
      "the secret can be unsealed only by images signed with key {}, and only if PCR 12{} {}{}",
      ToHex(seal.key.fingerprint).substr(0, 16), seal.secure_boot ? " and 7 match" : " matches",
      seal.here ? "the current boot" : "a boot with an unmodified kernel command line",
      seal.pin.empty() ? "" : "; the PIN is also required");
}

}  // namespace

Result<Sealed> Seal(const SealJob& job, const std::string& out,
                    const std::function<Result<secret::Secret>()>& read,
                    const secret::SecretSources& sources) {
  if (kIsOneFile) return NeedsFullProgram("use a TPM");
  ASSIGN_OR_RETURN(const secret::Tpm tpm, secret::Tpm::Open(sources.tpm, sources.connect_socket));
  ASSIGN_OR_RETURN(secret::SealOptions seal, Prepare(job, sources));
  ASSIGN_OR_RETURN(secret::Secret secret, read());
  if (!job.disk_key.empty()) {
    ASSIGN_OR_RETURN(seal.label, ParseUuid(job.disk_key));
    ASSIGN_OR_RETURN(secret, secret::KeyFor(secret, seal.label));
  }
  const std::string what = std::string(secret::Name(secret::KindOf(secret))) +
                           (seal.label.empty() ? "" : " of " + Printable(seal.label));
  ASSIGN_OR_RETURN(const Bytes blob, secret::SealSecret(tpm, secret, seal));
  ASSIGN_OR_RETURN(const std::string place, Keep(tpm, blob, job, out));
  Sealed sealed;
  sealed.text = fmt::format("sealed the {}: {} bytes in {}; {}; the TPM's storage key is {}", what,
                            blob.size(), place, BoundText(seal),
                            ToHex(secret::DecodeBlob(blob)->storage_key));
  if (out.empty() && job.to == SealJob::To::kConsole) {
    std::istringstream lines(secret::ArmorBlob(blob));
    for (std::string line; std::getline(lines, line);) sealed.blob_lines.push_back(line);
  }
  return sealed;
}

}  // namespace rescue::cli
