// Parses the forms in which an operator gives a secret.
#pragma once

#include "rescue/unlock/secret/secret.h"

namespace rescue::secret {

// Accepts these forms:
//   {"key": "<base64>", "salt": "<base64>"}            the master secret file
//   kms://cluster-kms?key=<base64url>&salt=<base64url> Constellation's URI (EncodeToURI)
//   64 hexadecimal digits, or base64 of 32 bytes       a disk key
// Base64 may use either alphabet, with or without padding. UTF-16, byte order marks, white space
// and JSON's escapes are tolerated. Error: kCannotUnlock "bad-secret".
Result<Secret> ParseSecret(SecretBytes text);

// Like ParseSecret, but the first line of any other text is a passphrase. The text is kept beside
// a disk key or a passphrase, because it may be a key file.
Result<Secret> ParseAnySecret(SecretBytes text);

// Returns the first line of a passphrase or a PIN, in UTF-8.
SecretBytes FirstLine(SecretBytes text);

}  // namespace rescue::secret
