// The ways in which a secret is supplied, chosen by a word on the command line or in a job.
// rescue/manual/protection.md says who else can read it in each of them.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/common/base/secret_bytes.h"
#include "rescue/unlock/secret/parse.h"
#include "rescue/unlock/secret/prompt.h"
#include "rescue/unlock/secret/tpm.h"

namespace rescue::secret {

inline constexpr const char* kSecretCredential = "etcd-rescue.master-secret";

// What there is around the program that supplies a secret.
struct SecretSources {
  // A disk may be another node's: ParseAnySecret reads what is typed or in a file.
  bool any_text = false;
  std::string credentials;             // directory of systemd's credentials; empty: none
  std::vector<std::string> terminals;  // to ask on, all at once
  WhenEmpty when_empty = WhenEmpty::kFail;
  std::string tpm = kTpmDevice;
  ConnectSocket connect_socket = nullptr;  // for a software TPM
  std::string pin_file;                    // empty: the PIN is asked for on the terminals
  // Asked instead of file and terminals, by interfaces that have a terminal in use.
  std::function<Result<SecretBytes>(const LockoutState&)> pin;
  bool spend_last_try = false;
  std::string storage_key;  // UnsealOptions::storage_key
  std::string image_key;    // files; empty: those of the booted image
  std::string image_signature;
};

// The process's own: $CREDENTIALS_DIRECTORY, and its controlling terminal.
SecretSources DefaultSources();

// Asks on the terminals for a PIN or a passphrase, which may be encrypted for OneTimeKey (age.h).
Result<SecretBytes> AskForLine(const SecretSources& sources, std::string_view question);
// A PIN, without its line break.
Result<SecretBytes> ReadPin(const SecretSources& sources, const std::string& question);
// `word`: "-" is standard input, to its end; "credential" is systemd's, etcd-rescue.master-secret;
// "prompt" is typed or pasted on a terminal; "tpm" and "tpm:BLOB-FILE" are sealed. Anything else is
// the name of a file (one that is called like these words is written ./tpm). Text that is
// encrypted for OneTimeKey is decrypted.
Result<Secret> Obtain(const std::string& word, const SecretSources& sources);
// The blob's file of a word that says "sealed"; empty: where FindBlob looks.
std::optional<std::string> BlobFileIn(const std::string& word);
// Of such a file: see CheckSealed in tpm_seal.h.
Status CheckSealedSecret(const std::string& blob_file, const SecretSources& sources);

// Where a secret comes from: a file (a systemd credential is one) or an open descriptor.

// More than any form of a secret needs; what is longer is not a secret.
inline constexpr std::size_t kMaxSecretText = 64 * kKiB;

// Reads straight into secret memory, without buffers in between. Errors: kCannotUnlock, "no-secret"
// (missing, unreadable, empty) or "bad-secret" (longer than `limit`).
Result<SecretBytes> ReadSecretFile(const std::string& path);
// Reads to the end of the descriptor, which stays open; `name` is for messages ("standard input").
Result<SecretBytes> ReadSecretFd(int fd, const std::string& name,
                                 std::size_t limit = kMaxSecretText);

}  // namespace rescue::secret
