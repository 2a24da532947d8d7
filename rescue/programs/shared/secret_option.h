// Turns the word that names a secret, in an option or in a job, into the function that reads it.
#pragma once

#include "rescue/unlock/secret/supply.h"

namespace rescue::cli {

// Returns where the secret is read from if nobody says it; empty if there is no such place.
std::string DefaultSecretWord(const secret::SecretSources& sources);

// `option` is as for secret::Obtain. If it is empty, the credential is read if there are
// credentials, and otherwise the secret is asked for.
std::function<Result<secret::Secret>()> SecretFrom(std::string option,
                                                   secret::SecretSources sources);

}  // namespace rescue::cli
