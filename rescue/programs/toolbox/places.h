// What a command works on, and where the secret of a disk comes from.
#pragma once

#include "rescue/programs/shared/secret_option.h"
#include "rescue/programs/toolbox/words.h"
#include "rescue/repair/session/run.h"

namespace rescue::cli {

// One request a place, directories first. Errors: kUsage.
Result<std::vector<session::Request>> MakeRequests(const PlaceWords& words);
// The only one.
Result<session::Request> MakeRequest(const PlaceWords& words);

// Where no place was named, the machine's only data directory: for what does not write, or asks
// before.
void NameTheOnly(PlaceWords& words);

secret::SecretSources SourcesFrom(const PlaceWords& words);
inline std::string OnlySecret(const PlaceWords& words) {
  return words.secrets.empty() ? "" : words.secrets.front();
}

}  // namespace rescue::cli
