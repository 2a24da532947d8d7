#include "rescue/unlock/disk/token_failure.h"

namespace rescue::disk {
namespace {

bool IsLockedOut(const std::optional<secret::LockoutState>& state) {
  return state && (state->locked || state->tries_left() == 0);
}

std::string LockoutAdvice(const secret::LockoutState& state) {
  return fmt::format(
      "use a passphrase or a recovery key, or wait: the TPM allows one more attempt every {} s",
      state.seconds_per_try);
}

}  // namespace

Error ExplainTokenFailure(const TokenFailure& failure) {
  const auto& [token, error, complaint, has_pin, before, after] = failure;
  const std::string cannot = fmt::format("cannot unlock the disk with LUKS2 token {}: ", token);
  const Prose pass_pin = Offer(
      "[pass the PIN with <--passphrase-file> (every wrong PIN counts towards the TPM's lockout)]");
  // systemd's plugin returns this so that its caller waits for a device to appear.
  if (error == EAGAIN) {
    return {ErrorKind::kCannotUnlock, "no-tpm", cannot + "this machine has no TPM",
            "use a passphrase or a recovery key; a TPM token works only on the machine where it "
            "was enrolled"};
  }
  if (error == ENOANO && !has_pin) {
    return {ErrorKind::kCannotUnlock, "pin-needed", cannot + "it needs a PIN", pass_pin};
  }
  if (has_pin && before && after && after->failed > before->failed) {
    if (IsLockedOut(after)) {
      return {ErrorKind::kCannotUnlock, "tpm-lockout",
              cannot + "the PIN is wrong, and the TPM is now locked", LockoutAdvice(*after)};
    }
    return {ErrorKind::kCannotUnlock, "pin-needed",
            fmt::format("{}the PIN is wrong; {} left before the TPM locks", cannot,
                        Plural(after->tries_left(), "# attempt is", "# attempts are")),
            pass_pin};
  }
  // A token without a PIN may be exempt from the lockout, and fail for another reason.
  if (IsLockedOut(after) && (has_pin || error == ENOTRECOVERABLE || error == ENOLCK)) {
    return {ErrorKind::kCannotUnlock, "tpm-lockout",
            fmt::format("{}the TPM is locked after {}, and accepts no PIN now", cannot,
                        Plural(after->failed, "# failed attempt", "# failed attempts")),
            LockoutAdvice(*after)};
  }
  if (error == ENOANO) {
    return {ErrorKind::kCannotUnlock, "pin-needed", cannot + "the PIN is wrong", pass_pin};
  }
  if (has_pin && !(before && after) && error == ENOTRECOVERABLE) {
    return {ErrorKind::kCannotUnlock, "pin-needed",
            cannot + "the PIN may be wrong, or the TPM may be locked after too many wrong PINs",
            pass_pin};
  }
  return {ErrorKind::kCannotUnlock, "token-failed", cannot + complaint,
          "use a passphrase or a recovery key; a TPM token works only on the machine where it was "
          "enrolled, and only in the same boot state"};
}

}  // namespace rescue::disk
