#include "rescue/programs/shared/output.h"
#include "rescue/programs/shared/seal.h"
#include "rescue/programs/toolbox/places.h"
#include "rescue/unlock/secret/tpm_places.h"

namespace rescue::cli {
namespace {

struct SealCommand {
  unattended::SealJob seal;
  std::string out;
  bool remove_nv = false;
  PlaceWords words;  // of the secret

  void Declare(CLI::App& command) {
    Group(command, "Sealing");
    command
        .add_option("--disk-key", seal.disk_key,
                    "seal only the key of the disk with this LUKS UUID")
        ->type_name("UUID");
    auto* file =
        command.add_option("--out", out, "write the sealed secret to this file")->type_name("FILE");
    AddChoice(command, "--to",
              session::Choice(seal.to, {unattended::SealJob::To::kNv, unattended::SealJob::To::kEsp,
                                        unattended::SealJob::To::kConsole}),
              "where to store the sealed secret if --out is not given; nv is the TPM, esp is the "
              "EFI system partition, and console (default) prints it as text")
        ->excludes(file);
    command.add_flag("--any-system", seal.any_system,
                     "seal without Secure Boot and without a PIN; at worst, anyone who boots "
                     "another system on this machine can read the secret");
    command.add_flag("--with-pin", seal.pin, "also require a PIN to unseal the secret (see --pin)");
    command.add_flag("--replace", seal.replace, "replace an existing sealed secret");
    command.add_flag("--remove-nv", remove_nv, "remove the sealed secret from the TPM");
    words.Add(command, session::Option::kSecret);
  }

  int Run(const Typed&) const {
    GuardSecrets();
    const secret::SecretSources sources = SourcesFrom(words);
    const auto done = [&]() -> Result<Sealed> {
      if (!remove_nv) return Seal(seal, out, SecretFrom(OnlySecret(words), sources), sources);
      if (kIsOneFile) return NeedsFullProgram("use a TPM");
      ASSIGN_OR_RETURN(const auto tpm, secret::Tpm::Open(sources.tpm, sources.connect_socket));
      RETURN_IF_ERROR(secret::RemoveFromNv(tpm));
      return Sealed{"removed the sealed secret from the TPM", {}};
    }();
    if (done) Console(STDERR_FILENO).Line(done->text);
    return Finish(done ? Status() : Fail(done.error()), /*has_written=*/false, [&](Console& lines) {
      if (done) lines.Raw(report::Joined(done->blob_lines));
    });
  }
};

}  // namespace

const Command kSealSecretCommand = {
    .name = "seal-secret",
    .help = "seal the master secret, or one disk's key, to this machine's TPM",
    .examples = R"(
  etcd-rescue seal-secret --secret prompt --to nv
  etcd-rescue seal-secret --secret master-secret.json --image-key image.pem --out tpm-secret
  etcd-rescue inspect --disk auto --secret tpm:tpm-secret
In the booted rescue image, the secret is bound to that image's key and unsealed once as a test. On
another system, pass the public key from image.crt, in PEM format, with --image-key. The secret can
then be unsealed when that image boots with an unmodified kernel command line.)",
    .declare = Own<SealCommand>};

}  // namespace rescue::cli
