// Explains why a systemd-tpm2 token did not open a disk. systemd 257 returns the same error number
// for a wrong PIN and for a locked TPM, so the TPM's own count of failed attempts decides.
#pragma once

#include "rescue/common/base/base.h"
#include "rescue/unlock/secret/tpm.h"

namespace rescue::disk {

struct TokenFailure {
  int token = 0;
  int error = 0;          // errno, from libcryptsetup
  std::string complaint;  // libcryptsetup's message
  bool has_pin = false;
  // The TPM's state around the attempt; empty if it was not read.
  std::optional<secret::LockoutState> before;
  std::optional<secret::LockoutState> after;
};

// kCannotUnlock "pin-needed" (missing or wrong), "tpm-lockout", "no-tpm" or "token-failed".
Error ExplainTokenFailure(const TokenFailure& failure);

}  // namespace rescue::disk
