# shellcheck shell=bash
# Finds Debian's packages. Sourced after stage.sh.

# packages_in LIST...: prints the names in files such as workshop.list, one per line.
packages_in() { sed 's/#.*//' "$@" | tr -s ' ' '\n' | sed '/^$/d'; }

# A broken third-party source makes apt-get fail although Debian's lists have arrived. If those are
# missing, the installation says so.
update_package_lists() { apt-get -q update || true; }

# listed_mirror: prints the URI of this machine's Debian suite, or nothing if apt has no such list.
listed_mirror() {
  # shellcheck disable=SC2016  # apt expands these
  apt-get indextargets --format '$(ORIGIN) $(COMPONENT) $(REPO_URI) $(LABEL)' 'Created-By: Packages' |
    awk '/^Debian main (https?|ftp|file):/ && $4 != "Debian-Security" && !found++ { print $3 }'
}

# debootstrap_script: prints that program, without installing it.
debootstrap_script() (
  if [ -r /usr/sbin/debootstrap ]; then exec cat /usr/sbin/debootstrap; fi
  scratch=$(mktemp -d)
  trap 'rm -r "$scratch"' EXIT
  update_package_lists >&2
  env -C "$scratch" apt-get -q download debootstrap >&2 &&
    dpkg-deb --fsys-tarfile "$scratch"/*.deb | tar -xO ./usr/sbin/debootstrap
)

mirror() {
  local uri=${ETCD_RESCUE_MIRROR:-$(listed_mirror)}
  if [ -z "$uri" ] && [ "$(os_release ID)" = debian ]; then
    update_package_lists >&2
    uri=$(listed_mirror)
  fi
  # Ubuntu's apt lists no Debian mirror, but debootstrap has a default one.
  [ -n "$uri" ] || uri=$(debootstrap_script | sed -n 's/^DEF_MIRROR="\(.*\)"$/\1/p') || true
  [ -n "$uri" ] || die "apt lists no Debian mirror: check the network, or set ETCD_RESCUE_MIRROR to the URI of one"
  printf '%s\n' "${uri%/}"
}

# unpack_from_debian URI SUITE DIRECTORY KEYRING PACKAGE...: unpacks packages into a new directory.
# A package comes with its dependencies, unless it is named unpack:NAME. apt checks the signatures, and
# this machine's sources and lists stay as they are.
unpack_from_debian() (
  mkdir -p "$3/lists/partial" "$3/archives/partial"
  cp "$4" "$3/"
  cd "$3" || exit
  echo "deb [arch=amd64 signed-by=$PWD/${4##*/}] $1 $2 main" > sources.list
  options=(-q -o Dir::Etc::SourceList="$PWD/sources.list" -o Dir::Etc::SourceParts=/dev/null
    -o Dir::Etc::Preferences=/dev/null -o Dir::Etc::PreferencesParts=/dev/null -o APT::Default-Release=
    -o Dir::State::Lists="$PWD/lists" -o Dir::State::Status=/dev/null -o Dir::Cache::pkgcache=
    -o Dir::Cache::srcpkgcache= -o Acquire::Check-Valid-Until=false -o APT::Sandbox::User=root)
  # Hooks of this machine's apt may fail. Without a verified list, the download fails.
  apt-get "${options[@]}" update || true
  mapfile -t alone < <(printf '%s\n' "${@:5}" | sed -n 's/^unpack://p')
  mapfile -t whole < <(printf '%s\n' "${@:5}" | sed '/^unpack:/d')
  [ ${#whole[@]} = 0 ] || apt-get "${options[@]}" -o Dir::Cache::archives="$PWD/archives" -o Debug::NoLocking=1 \
    -o Dir::State::extended_states=/dev/null install --download-only --no-install-recommends -y "${whole[@]}"
  env -C archives apt-get "${options[@]}" download "${alone[@]}"
  printf '%s\0' archives/*.deb | xargs -0 -P "$(nproc)" -I PACKAGE dpkg-deb -x PACKAGE .
  rm -r lists sources.list archives
)
