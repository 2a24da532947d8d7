#include "rescue/unlock/secret/supply.h"

#include <fcntl.h>
#include <unistd.h>

#include <cstdlib>

#include "rescue/common/base/activity.h"
#include "rescue/common/base/text_encoding.h"
#include "rescue/common/base/unique_fd.h"
#include "rescue/common/base/wrap.h"
#include "rescue/unlock/secret/age.h"
#include "rescue/unlock/secret/tpm_places.h"
#include "rescue/unlock/secret/tpm_seal.h"

namespace rescue::secret {
namespace {

constexpr std::string_view kTpmFile = "tpm:";
constexpr std::string_view kSecretQuestion =
    "\r\n"
    "Enter the master secret, disk key or passphrase (input is hidden): ";

std::string OfferEncryption(AnswerForm form) {
  const AgeIdentity* const key = OneTimeKey();
  if (key == nullptr) return {};
  const bool is_line = form == AnswerForm::kSecretLine;
  return fmt::format(
      "\r\nTo keep it out of this console's logs, encrypt the answer on your workstation,\r\n"
      "and paste the result. {}\r\n\r\n    {}\r\n",
      is_line ? "Run this, type the answer, and end with Ctrl-D:"
              : "If the secret is in another file, name that one:",
      key->CommandFor(is_line ? "" : "constellation-mastersecret.json"));
}

// Text that cannot be decrypted is no wrong answer, so the question is repeated.
Result<SecretBytes> AskAndDecrypt(const SecretSources& sources, std::string_view question,
                                  AnswerForm form) {
  const std::string prompt = OfferEncryption(form) + std::string(question);
  std::string complaint;
  while (true) {
    auto answer = compat::AndThen(
        AskOnTerminals(sources.terminals, complaint + prompt, form, sources.when_empty),
        DecryptIfEncrypted);
    if (answer || !IsAgeError(answer.error())) return answer;
    const Prose text = Offer("error: {}; {}", answer.error().message, answer.error().hint);
    complaint = fmt::format("\r\n{}\r\n", fmt::join(Wrapped(text, kTextColumns), "\r\n"));
  }
}

// Of every word but those for a TPM and for the prompt.
Result<SecretBytes> ReadText(const std::string& word, const SecretSources& sources) {
  if (word == "credential" && sources.credentials.empty()) {
    return Fail(ErrorKind::kCannotUnlock, "no-secret",
                "cannot read the secret: no systemd credentials were passed to this process",
                Offer("[pass a file with <--secret>, or type the secret with <--secret> prompt]"));
  }
  if (word == "credential") return ReadSecretFile(sources.credentials + "/" + kSecretCredential);
  auto text = word == "-" ? ReadSecretFd(STDIN_FILENO, "standard input") : ReadSecretFile(word);
  // A machine's UUID, which its hypervisor shows to everybody, may stand there itself.
  if (!text && sources.any_text && ParseUuid(word)) return SecretBytes::CopyOf(AsBytes(word));
  return text;
}

Result<Secret> FromTpm(const std::string& file, const SecretSources& sources) {
  if (kIsOneFile) return NeedsFullProgram("use a TPM");
  ASSIGN_OR_RETURN(const Tpm tpm, Tpm::Open(sources.tpm, sources.connect_socket));
  ASSIGN_OR_RETURN(const FoundBlob blob, FindBlob(tpm, file, sources.credentials));
  UnsealOptions options;
  ASSIGN_OR_RETURN(options.key, ReadImageKey(sources.image_key));
  ASSIGN_OR_RETURN(options.signatures, ReadPcrSignatures(sources.image_signature));
  options.spend_last_try = sources.spend_last_try;
  options.storage_key = sources.storage_key;
  if (sources.pin) {
    options.pin = sources.pin;
  } else if (!sources.pin_file.empty() || !sources.terminals.empty()) {
    options.pin = [&](const LockoutState& state) {
      return ReadPin(
          sources, fmt::format("\r\nPIN of the sealed secret ({} of {} left): ", state.tries_left(),
                               Plural(state.allowed, "# attempt", "# attempts")));
    };
  }
  auto secret = UnsealSecret(tpm, blob.bytes, options);
  if (!secret) return Fail(std::move(secret.error().Within("sealed secret in " + blob.place)));
  // The door closes behind it: what comes next mounts other people's file systems.
  RETURN_IF_ERROR(tpm.Extend(kPcrImage, "etcd-rescue: the secret was given"));
  return secret;
}

std::unexpected<Error> NoSecret(const std::string& name, std::string_view why) {
  return Fail(
      ErrorKind::kCannotUnlock, "no-secret",
      fmt::format("cannot read the secret from {}: {}", Printable(name), why),
      Offer(
          "[pass the master secret with <--secret> FILE, or with <--secret> - on standard input]"));
}

}  // namespace

Status CheckSealedSecret(const std::string& blob_file, const SecretSources& sources) {
  if (kIsOneFile) return NeedsFullProgram("use a TPM");
  ASSIGN_OR_RETURN(const Tpm tpm, Tpm::Open(sources.tpm, sources.connect_socket));
  ASSIGN_OR_RETURN(const FoundBlob blob, FindBlob(tpm, blob_file, sources.credentials));
  return CheckSealed(tpm, blob.bytes, sources.storage_key);
}

std::optional<std::string> BlobFileIn(const std::string& word) {
  if (word == "tpm") return "";
  if (word.starts_with(kTpmFile)) return word.substr(kTpmFile.size());
  return std::nullopt;
}

SecretSources DefaultSources() {
  SecretSources sources;
  if (const char* credentials = std::getenv("CREDENTIALS_DIRECTORY")) {
    sources.credentials = credentials;
  }
  sources.terminals = {"/dev/tty"};
  return sources;
}

Result<SecretBytes> AskForLine(const SecretSources& sources, std::string_view question) {
  ASSIGN_OR_RETURN(
      SecretBytes line,
      compat::Transform(AskAndDecrypt(sources, question, AnswerForm::kSecretLine), FirstLine));
  if (line.empty()) return NoSecret("the terminal", "its first line is empty");
  return line;
}

Result<SecretBytes> ReadPin(const SecretSources& sources, const std::string& question) {
  if (sources.pin_file.empty()) return AskForLine(sources, question);
  return compat::Transform(ReadSecretFile(sources.pin_file), FirstLine);
}

Result<Secret> Obtain(const std::string& word, const SecretSources& sources) {
  if (const auto blob_file = BlobFileIn(word)) return FromTpm(*blob_file, sources);
  auto text = word == "prompt" ? AskAndDecrypt(sources, kSecretQuestion, AnswerForm::kSecretText)
                               : compat::AndThen(ReadText(word, sources), DecryptIfEncrypted);
  return compat::AndThen(std::move(text), sources.any_text ? ParseAnySecret : ParseSecret);
}

Result<SecretBytes> ReadSecretFd(int fd, const std::string& name, std::size_t limit) {
  // The program that writes to a pipe may be asking for a password.
  const Activity prompt(Activity::kPrompt);
  // One byte more than allowed, to see that there is too much.
  SecretBytes text(limit + 1);
  const ssize_t got = ReadFrom(fd, text.Reveal());
  if (got < 0) return NoSecret(name, std::strerror(errno));
  const auto have = static_cast<std::size_t>(got);
  if (have == 0) return NoSecret(name, "it is empty");
  if (have > limit) {
    return Fail(ErrorKind::kCannotUnlock, "bad-secret",
                fmt::format("cannot read the secret from {}: it is larger than {}", Printable(name),
                            FormatSize(limit)),
                "check that you specified the right file");
  }
  text.Shrink(have);
  return text;
}

Result<SecretBytes> ReadSecretFile(const std::string& path) {
  const UniqueFd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOCTTY));
  if (!fd) return NoSecret(path, std::strerror(errno));
  return ReadSecretFd(fd.get(), path);
}

}  // namespace rescue::secret
