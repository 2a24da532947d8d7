# shellcheck shell=bash
# Packs and signs the static binaries of a release. Sourced by image/release and by its tests.
#
# A MACHINE is what `uname -m` prints: x86_64 or aarch64. File names contain it and no version, so
# that the README's install command works for every release.

# pack_archive ROOT MACHINE OUT: packs the files below ROOT, reproducibly. The archive has no entries
# for directories, because tar would apply their owner and mode to /usr/local and /usr/local/bin.
pack_archive() {
  find "$1" ! -type d -printf '%P\0' | LC_ALL=C sort -z |
    tar -C "$1" --null --files-from - --format=ustar --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX \
      --mtime="@$SOURCE_DATE_EPOCH" -cf - | gzip -9n > "$3/etcd-rescue-$2.tar.gz"
}

# sign_release KEYDIR VERSION OUT: signs the binary in each archive, so that it can be verified after
# installation, and then the checksums of all files. Creates the key if KEYDIR has none.
sign_release() {
  local keys=$1 version=$2 out=$3 archive machine
  local sign=(minisign -S -s "$keys/release.key" -c "etcd-rescue $version")
  [ -s "$keys/release.key" ] || (umask 077 && minisign -G -W -p "$keys/release.pub" -s "$keys/release.key")
  install -m 0644 "$keys/release.pub" "$out/etcd-rescue.pub"
  for machine in x86_64 aarch64; do
    archive=$out/etcd-rescue-$machine
    tar -xzOf "$archive.tar.gz" bin/etcd-rescue > "$archive"
    "${sign[@]}" -m "$archive" -t "etcd-rescue $version $machine"
    rm "$archive"
  done
  (cd "$out" && find . -maxdepth 1 -type f ! -name 'SHA256SUMS*' -printf '%P\0' | LC_ALL=C sort -z | xargs -0 sha256sum > SHA256SUMS)
  "${sign[@]}" -m "$out/SHA256SUMS" -t "etcd-rescue $version"
  # Fails if release.pub does not belong to release.key.
  minisign -V -p "$out/etcd-rescue.pub" -m "$out/SHA256SUMS"
}
