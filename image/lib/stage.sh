# shellcheck shell=bash
# How our scripts speak: what is under way and how long it takes, and on failure why. Sourced by image/* and tests/*.

# The workshop and downloaded packages; override to keep them elsewhere.
: "${ETCD_RESCUE_CACHE:=${XDG_CACHE_HOME:-${HOME:-/root}/.cache}/etcd-rescue}"
export ETCD_RESCUE_CACHE

say() { printf '%s\n' "$*" >&2; }
die() { say "error: $*"; exit 1; }

repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
# shellcheck source=image/lib/host.sh
. "$repository/image/lib/host.sh"

# usage: the comment at the top of the calling script.
usage() { sed -n -e 1d -e '/^set/q' -e 's/^# \{0,1\}//p' "$0"; }

# help_if_asked ARGUMENT...
help_if_asked() {
  local word
  for word in "$@"; do
    case $word in -h | --help) usage; exit 0 ;; esac
  done
}

# in_workshop ARGUMENT...: the calling script goes on in the workshop. What its --help says needs none.
in_workshop() {
  help_if_asked "$@"
  is_in_workshop || exec "$repository/image/workshop" "$0" "$@"
}

# in_workshop_or_container demo|tests ARGUMENT...: like in_workshop, but in a Debian container that
# permits no mounts it installs the tools there, and returns.
in_workshop_or_container() {
  local purpose=$1
  shift
  help_if_asked "$@"
  if is_in_workshop; then return 0; fi
  require_supported_system "$0" "$@"
  if [ "$(id -u)" != 0 ] || can_mount || ! is_container || ! is_debian_12_or_13; then in_workshop "$@"; fi
  refuse_if_privileges_are_required
  forget_host_toolchains
  export PATH=/usr/lib/llvm-19/bin:/usr/sbin:/usr/bin:/sbin:/bin
  "$repository/image/lib/prepare-container" "$purpose"
}

# Settings for this machine's own compilers and interpreters do not suit Debian's.
forget_host_toolchains() {
  unset "${!PYTHON@}" "${!LD_@}" "${!LC_@}" "${!CMAKE_@}" "${!PKG_CONFIG@}" CC CXX CFLAGS CXXFLAGS LDFLAGS \
    CPATH C_INCLUDE_PATH CPLUS_INCLUDE_PATH LIBRARY_PATH CONDA_PREFIX VIRTUAL_ENV LANGUAGE
  export LANG=C.UTF-8 PYTHONNOUSERSITE=1
}

# require_writable DIRECTORY...: stops if a run as another user has left one of them behind.
require_writable() {
  local directory
  for directory in "$@"; do
    [ ! -e "$directory" ] || [ -w "$directory" ] ||
      die "cannot write to $directory: run this as its owner, or in a clone of your own"
  done
}

# discard_foreign_build DIRECTORY: removes a build directory that was configured for another place
# of the clone, or with another CMake or compiler. The workshop and a container cannot share one.
discard_foreign_build() {
  local version
  [ -e "$1/CMakeCache.txt" ] || return 0
  version=$(cmake --version | sed -n 's/^cmake version //p')
  if [ ! "$(sed -n 's/^CMAKE_HOME_DIRECTORY:INTERNAL=//p' "$1/CMakeCache.txt")" -ef "$repository" ] ||
    ! grep -qsF "CMAKE_CXX_COMPILER \"$(command -v clang++)\"" "$1/CMakeFiles/$version/CMakeCXXCompiler.cmake"; then
    say "$1 was configured elsewhere, and is built again"
    rm -rf "$1"
  fi
}

# build_preset PRESET TARGET...
build_preset() (
  require_writable "$repository/build/$1"
  cd "$repository" && discard_foreign_build "build/$1" && cmake --preset "$1" &&
    cmake --build --preset "$1" --target "${@:2}"
)

# stage WHAT USUALLY LOG COMMAND...: runs COMMAND with its output in LOG. Says what is under way and how long it USUALLY takes, with a dot every
# ten seconds, then how long it took. A failure ends the script, with the log's last lines and its name.
stage() {
  local what=$1 usually=$2 log=$3 start=$SECONDS status=0 life child
  shift 3
  printf '%s (about %s) ... ' "$what" "$usually" >&2
  # The pipe only signals the end, because `wait` has no timeout. It cannot carry the status: a read
  # that times out may have consumed it. COMMAND is in no condition, where bash would ignore set -e.
  exec {life}< <(set +e; (set -e; "$@") > "$log" 2>&1 < /dev/null; status=$?; echo; exit "$status")
  child=$!
  until read -r -t 10 -u "$life" _; do
    [ $? -gt 128 ] || break
    printf . >&2
  done
  wait "$child" || status=$?
  exec {life}<&-
  if [ "$status" != 0 ]; then
    say "failed"
    tail -n 25 "$log" >&2
    die "$what: failed after $((SECONDS - start)) s; full log: $log"
  fi
  say "$((SECONDS - start)) s"
}
