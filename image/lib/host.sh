# shellcheck shell=bash
# Finds out what this machine is and permits, and stops with advice where the scripts cannot work.
# Sourced by stage.sh. It must also run with the bash 3.2 and the BSD tools of macOS.

# os_release NAME: prints a field of /etc/os-release, or nothing.
os_release() {
  [ ! -r /etc/os-release ] || sed -n "s/^$1=//p" /etc/os-release | tr -d "\"'"
}

is_in_workshop() { [ -e /etc/etcd-rescue-workshop ]; }

# In a chroot whose / is not a mount point, unshare cannot make the mounts private. They are private
# anyway unless one of them is shared.
is_chroot_that_can_mount() {
  ! unshare --mount true && ! grep -q ' shared:' /proc/self/mountinfo &&
    unshare --mount --propagation unchanged mount --rbind / /tmp
} 2> /dev/null

can_mount() { unshare --mount --pid --fork --mount-proc true 2> /dev/null || is_chroot_that_can_mount; }

# The same test as in tests/lib/etcdlab/namespaces.py.
has_namespaces() { unshare --mount --net --pid --fork --mount-proc true 2> /dev/null; }

can_build_image() { is_in_workshop && can_mount; }

# Not every runtime leaves a marker, but each one withholds CAP_SYS_ADMIN or filters system calls.
# So does systemd for a confined service on a real machine.
is_container() {
  local capabilities sys_admin=21
  if [ -e /.dockerenv ] || [ -e /run/.containerenv ] || [ -e /run/systemd/container ]; then return 0; fi
  if [ -d /run/systemd/system ] || [ ! -r /proc/self/status ]; then return 1; fi
  capabilities=$(sed -n 's/^CapEff:[[:space:]]*//p' /proc/self/status)
  [ $((0x$capabilities >> sys_admin & 1)) = 0 ] || grep -q '^Seccomp:[[:space:]]*2' /proc/self/status
}

is_debian_12_or_13() {
  case $(os_release ID)-$(os_release VERSION_ID) in
    debian-12 | debian-13) return 0 ;;
    *) return 1 ;;
  esac
}

# docker_line COMMAND...: prints the command line that runs a script of this clone in Debian 13.
docker_line() {
  local script=$1 command options='--rm -it --platform linux/amd64'
  shift
  [ ! -f "$script" ] || script=$(cd "$(dirname "$script")" && pwd)/${script##*/}
  command=$(printf '%q ' "${script#"$repository/"}" "${@#"$repository/"}")
  command=${command% }
  case $script in
    "$repository/image/demo" | "$repository/tests/run")
      # They work on a copy, because a directory that macOS shares does not keep the owners of files.
      command=$(printf '%s' "$command" | sed "s/'/'\\\\''/g")
      printf "docker run %s -v %q:/src:ro,z -w /clone debian:13 bash -c 'cp -r /src/. . && %s'\n" \
        "$options" "$repository" "$command" ;;
    "$repository/image/static")
      printf 'docker run %s -v %q:/src:z -w /src debian:13 %s\n' "$options" "$repository" "$command" ;;
    *)
      printf 'docker run %s --privileged -v %q:/src -w /src debian:13 image/workshop %s\n' \
        "$options" "$repository" "$command" ;;
  esac
}

# refer_to_docker REASON COMMAND...
refer_to_docker() {
  say "error: $1"
  shift
  say "  $(docker_line "$@")"
  exit 1
}

# require_supported_system COMMAND...: stops unless this is Debian, Ubuntu or a derivative on x86-64.
require_supported_system() {
  local system machine family='' name=''
  system=$(uname -s) machine=$(uname -m)
  if [ "$system" = Linux ]; then
    family="$(os_release ID) $(os_release ID_LIKE)" name=$(os_release NAME)
  fi
  local reason="the scripts need Debian or Ubuntu on x86-64, and this is ${name:-$system} on $machine."
  case $machine in
    x86_64 | amd64) ;;
    *) refer_to_docker "$reason
Use Docker, on an x86-64 machine if you have one: under emulation, User-Mode Linux and the
sanitizers may not run." "$@" ;;
  esac
  case " $family " in
    *' debian '* | *' ubuntu '*) ;;
    *) refer_to_docker "$reason Use Docker:" "$@" ;;
  esac
}

# require_user_namespace: stops unless an ordinary user can become root in a user namespace.
require_user_namespace() {
  local missing='' restriction=/proc/sys/kernel/apparmor_restrict_unprivileged_userns
  if ! unshare --user --map-root-user --mount true 2> /dev/null; then
    [ "$(cat $restriction 2> /dev/null)" != 1 ] ||
      die "AppArmor restricts the user namespaces of ordinary users here: run this as root (sudo)"
    die "ordinary users cannot create namespaces here: run this as root (sudo, or docker run --user root)"
  fi
  command -v debootstrap > /dev/null || missing="$missing debootstrap"
  command -v newuidmap > /dev/null || missing="$missing uidmap"
  [ -z "$missing" ] || die "run this as root, or first run: sudo apt-get install$missing"
  unshare --user --map-root-user --map-auto true 2> /dev/null ||
    die "an ordinary user needs util-linux 2.38 and ranges in /etc/subuid and /etc/subgid: run this as root (sudo)"
}

# CI sets the variable, so that it cannot pass by skipping tests.
refuse_if_privileges_are_required() {
  [ -z "${ETCD_RESCUE_REQUIRE_PRIVILEGES-}" ] ||
    die "mounts and namespaces are not permitted here, and ETCD_RESCUE_REQUIRE_PRIVILEGES is set"
}
