#include "rescue/programs/shared/secret_option.h"

#include <unistd.h>

namespace rescue::cli {

std::string DefaultSecretWord(const secret::SecretSources& sources) {
  if (!sources.credentials.empty()) return "credential";
  return ::isatty(STDIN_FILENO) == 1 ? "prompt" : "";
}

std::function<Result<secret::Secret>()> SecretFrom(std::string option,
                                                   secret::SecretSources sources) {
  return [option = std::move(option), sources = std::move(sources)]() -> Result<secret::Secret> {
    const std::string word = option.empty() ? DefaultSecretWord(sources) : option;
    if (!word.empty()) return secret::Obtain(word, sources);
    return Fail(
        ErrorKind::kCannotUnlock, "no-secret",
        "a secret is required to unlock the disk, but none was given",
        Offer("[use <--secret> FILE, <--secret> - to read standard input, or <--secret> tpm]"));
  };
}

}  // namespace rescue::cli
