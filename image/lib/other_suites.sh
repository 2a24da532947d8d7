#!/bin/bash
# What the workshop takes from elsewhere than Debian 13; called by image/workshop inside the new tree, with the URI of a Debian mirror.
#
# One etcd of each series that clusters run, /usr/lib/etcd/VERSION/{etcd,etcdctl,etcdutl}: Debian's suites have 3.4 and 3.5; those after
# them are built from their published modules, with forky's Go, of which nothing stays. What was built is kept beside the downloaded packages.
# Where modules can't be had the tree is made without these, and tests/run counts them as skipped.
#
# A User-Mode Linux that runs on processors with AMX, which trixie's does not, and twice as fast: its package in /var/tmp, for image/workshop.
#
# Usage: other_suites.sh URI KEPT [TREE]. KEPT is the directory for the etcds that are built. If it is '',
# only Debian 13's etcd is installed, which is enough for the demo. prepare-container passes TREE, into
# which User-Mode Linux and its C library are unpacked.
set -euo pipefail

uri=$1 kept=$2 uml_tree=${3-}
keyring=/usr/share/keyrings/debian-archive-keyring.gpg
modules=(go.etcd.io/etcd/server/v3 go.etcd.io/etcd/etcdctl/v3 go.etcd.io/etcd/etcdutl/v3)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
cd "$scratch"
mkdir -p lists/partial
apt=(-q -o Acquire::Check-Valid-Until=false -o Dir::Etc::SourceList="$PWD/sources.list" -o Dir::Etc::SourceParts=/dev/null
  -o Dir::State::Lists="$PWD/lists" -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= -o Dir::State::Status=/dev/null
  -o Dir::Etc::Preferences=/dev/null -o Dir::Etc::PreferencesParts=/dev/null -o APT::Default-Release= -o APT::Sandbox::User=root)

use_suite() {
  echo "deb [arch=amd64 signed-by=$keyring] $uri $1 main" > sources.list
  apt-get "${apt[@]}" update
}

# unpack PACKAGE...: into this folder.
unpack() {
  local package
  apt-get "${apt[@]}" download "$@"
  for package in *.deb; do dpkg-deb -x "$package" .; done
  rm ./*.deb
}

install_programs() {
  mkdir -p "/usr/lib/etcd/$1"
  cp --remove-destination "$2"/* "/usr/lib/etcd/$1"
}

# released: the newest release of each series that Debian lacks. (3.8.0-alpha.0 is a 3.7.)
released() {
  timeout 60 go list -m -versions "${modules[0]}" | tr ' ' '\n' | sort -V |
    awk -F. '/^v3\.[0-9]+\.[0-9]+$/ && $2 > 5 { newest[$2] = substr($0, 2) } END { for (series in newest) print newest[series] }' | sort -V
}

# build VERSION: as whoever requires these modules gets them; their own `replace` lines don't count.
build() (
  new=$kept/$1.new
  mkdir "$1" && cd "$1" && rm -rf "$new" && mkdir -p "$new" &&
    go mod init workshop && go get "${modules[@]/%/@v$1}" && go build -gcflags=all=-dwarf=false -ldflags='-s -w' -o "$new/" "${modules[@]}" &&
    mv "$new/server" "$new/etcd" && mv "$new" "$kept/$1"
)

for suite in bookworm trixie forky; do
  use_suite "$suite"
  unpack debian-archive-keyring
  # Each suite has the keys of the next one, which an old container may lack.
  if [ "$suite" != forky ]; then
    keyring=$PWD/$suite.gpg
    cp -L usr/share/keyrings/debian-archive-keyring.gpg "$keyring"
  fi
  if [ -n "$kept" ] || [ "$suite" = trixie ]; then
    unpack etcd-server etcd-client
    install_programs "$(usr/bin/etcd --version | sed -n 's/^etcd Version: //p')" usr/bin
  fi
  rm -r usr
done
if [ -n "$uml_tree" ]; then
  (mkdir "$uml_tree" && cd "$uml_tree" && unpack user-mode-linux libc6)
else
  apt-get "${apt[@]}" download user-mode-linux
  mv ./*.deb /var/tmp/
fi
[ -n "$kept" ] || exit 0

go=$(apt-cache "${apt[@]}" depends golang-go | sed -n 's/^ *Depends: \(golang-[0-9.]*\)-go$/\1/p')
unpack "$go-go" "$go-src"
# Published modules only, never a repository.
export GOPATH=$PWD/go GOCACHE=$PWD/cache GOFLAGS='-modcacherw -trimpath -buildvcs=false' GOTOOLCHAIN=local GOVCS='*:off' CGO_ENABLED=0
PATH=$(echo "$PWD"/usr/lib/go-*/bin):$PATH
unset GOROOT
# Without the list, what was built before is still good.
versions=$(released) || versions=$(ls -I '*.new' "$kept") || true
for version in $versions; do
  if [ -e "$kept/$version" ] || build "$version"; then install_programs "$version" "$kept/$version"; fi
done
