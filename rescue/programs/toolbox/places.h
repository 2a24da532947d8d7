// What a command works on, and where the secret of a disk comes from.
#pragma once

#include "rescue/programs/toolbox/words.h"
#include "rescue/repair/session/pipeline.h"

namespace rescue::cli {

// One request a place, directories first. Errors: kUsage.
Result<std::vector<session::Request>> MakeRequests(const PlaceWords& words);
// The only one.
Result<session::Request> MakeRequest(const PlaceWords& words);

// Where no place was named, the machine's only data directory: for what does not write, or asks
// before.
void NameTheOnly(PlaceWords& words);

// `consoles`: ask on these instead of on the controlling terminal, when there are any.
secret::SecretSources SourcesFrom(const PlaceWords& words,
                                  const std::vector<std::string>& consoles = {});
// Reads the secret that --secret names; none, or "": the credential where there are credentials,
// else prompt.
std::function<Result<secret::Secret>()> SecretFrom(std::string option,
                                                   secret::SecretSources sources);
inline std::string OnlySecret(const PlaceWords& words) {
  return words.secrets.empty() ? "" : words.secrets.front();
}

}  // namespace rescue::cli
