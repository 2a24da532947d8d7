# shellcheck shell=bash
# Functions that both scenes use in the guest.

say() { echo "[$SECONDS s] $*"; }

fail() {
  say "FAILED: $*"
  journalctl -b -u kubelet > /share/kubelet.log
  cp -rL /var/log/pods /share/
  exit 1
}

# within SECONDS COMMAND...: repeats the command until it succeeds.
within() {
  local end=$((SECONDS + $1))
  until "${@:2}" > /dev/null 2>&1; do
    [ "$SECONDS" -lt "$end" ] || fail "not within $1 s: ${*:2}"
    sleep "${PAUSE:-2}"
  done
}

import_images() {
  local image
  for image in /images/*.tar; do within 300 ctr -n k8s.io images import "$image"; done
}
