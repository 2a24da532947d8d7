# shellcheck shell=bash
# How our scripts speak: what is under way and how long it takes, and on failure why. Sourced by image/* and tests/*.

# The workshop and downloaded packages; override to keep them elsewhere.
: "${ETCD_RESCUE_CACHE:=${XDG_CACHE_HOME:-$HOME/.cache}/etcd-rescue}"
export ETCD_RESCUE_CACHE

say() { printf '%s\n' "$*" >&2; }
die() { say "error: $*"; exit 1; }

# usage: the comment at the top of the calling script.
usage() { sed -n '2,/^set/{/^set/d;s/^# \{0,1\}//p}' "$0"; }

# in_workshop ARGUMENT...: the calling script goes on in the workshop. What its --help says needs none.
in_workshop() {
  case " $* " in *' --help '* | *' -h '*) usage; exit 0 ;; esac
  [ -e /etc/etcd-rescue-workshop ] || exec "${BASH_SOURCE[0]%/lib/*}/workshop" "$0" "$@"
}

# stage WHAT USUALLY LOG COMMAND...: runs COMMAND with its output in LOG. Says what is under way and how long it USUALLY takes, with a dot every
# ten seconds, then how long it took. A failure ends the script, with the log's last lines and its name.
stage() {
  local what=$1 usually=$2 log=$3 start=$SECONDS status life said
  shift 3
  printf '%s (about %s) ... ' "$what" "$usually" >&2
  # Its status comes through a pipe, because bash can wait for nothing else with a limit. Not in a condition: there, bash would go on after a
  # failed command of a function.
  exec {life}< <(set +e; (set -e; "$@") > "$log" 2>&1 < /dev/null; echo $?)
  until read -r -t 10 -u "$life" status; do
    said=$?
    [ "$said" -gt 128 ] || { status=1; break; }
    printf . >&2
  done
  exec {life}<&-
  if [ "$status" != 0 ]; then
    say "failed"
    tail -n 25 "$log" >&2
    die "$what: failed after $((SECONDS - start)) s; full log: $log"
  fi
  say "$((SECONDS - start)) s"
}
