#include "rescue/programs/shared/secret_option.h"

#include <unistd.h>

namespace rescue::cli {

std::function<Result<secret::Secret>()> SecretFrom(std::string option,
                                                   secret::SecretSources sources) {
  return [option = std::move(option), sources = std::move(sources)]() -> Result<secret::Secret> {
    if (!option.empty()) return secret::Obtain(option, sources);
    if (!sources.credentials.empty()) return secret::Obtain("credential", sources);
    if (::isatty(STDIN_FILENO) == 1) return secret::Obtain("prompt", sources);
    return Fail(
        ErrorKind::kCannotUnlock, "no-secret",
        "a secret is required to unlock the disk, but none was given",
        Offer("[use <--secret> FILE, <--secret> - to read standard input, or <--secret> tpm]"));
  };
}

}  // namespace rescue::cli
