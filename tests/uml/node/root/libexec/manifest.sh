# shellcheck shell=bash
# Reads etcd's manifest on the state disk. Sets `flags` to etcd's arguments, and `programs` to the
# directory with the newest etcd of the manifest's series.

flags=() programs=''
while read -r line; do
  if [[ $line =~ ^-\ \"?(--[^\"]*) ]]; then
    flags+=("${BASH_REMATCH[1]}")
  elif [[ $line =~ image:\ .*etcd:v?([0-9]+\.[0-9]+)\. ]]; then
    programs=$(printf '%s\n' "/usr/lib/etcd/${BASH_REMATCH[1]}".* | sort -V | tail -n 1)
  fi
done < /etc/kubernetes/manifests/etcd.yaml

# flag NAME: prints the value of one of etcd's flags, or nothing.
flag() {
  local word
  for word in "${flags[@]}"; do
    [[ $word != --$1=* ]] || echo "${word#*=}"
  done
}

# etcdctl ARGUMENT...: connects to the manifest's first client URL, with the member's certificate.
etcdctl() {
  local urls tls=()
  urls=$(flag listen-client-urls)
  if [[ $urls == https:* ]]; then
    tls=(--cacert="$(flag trusted-ca-file)" --cert="$(flag cert-file)" --key="$(flag key-file)")
  fi
  "$programs/etcdctl" --endpoints="${urls%%,*}" "${tls[@]}" --dial-timeout=5m --command-timeout=5m "$@"
}
