"""The etcdctl that is printed for each kind of node reaches an etcd that takes nobody without a certificate, and is not where etcdctl
looks by itself."""

import contextlib
import functools
import json
import os
import re
import shutil
import subprocess

from bench import check, process, versions
from etcdlab.client import EtcdClient, EtcdError

PKI = "/etc/odd/pki"
FILES = {"trusted-ca-file": PKI + "/ca.crt", "cert-file": PKI + "/own.crt", "key-file": PKI + "/own.key"}
# Calls what it is told to call in a container; there is none.
RUNTIME = """#!/bin/sh
case "$*" in *" etcdctl "*) ;; *) echo x etcd-io; exit ;; esac
while case "$*" in *" etcdctl "*) ;; *) false ;; esac; do shift; done
exec env -i PATH="$PATH" "$@"
"""
# An operator's profile.
OTHER_CLUSTER = "export ETCDCTL_API=2 ETCDCTL_ENDPOINTS=https://127.0.0.9:1 ETCDCTL_CACERT=/ca ETCDCTL_CERT=/cert ETCDCTL_KEY=/key\n"
SNAP = "#!/bin/sh\nexec etcdctl \"$@\"\n"
MAKE = """set -e
cd "$1"; export OPENSSL_CONF=/dev/null
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=ca -addext basicConstraints=critical,CA:true -keyout ca.key -out ca.crt
openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=own -keyout own.key -out own.csr
echo 'subjectAltName=IP:127.0.0.1,IP:127.0.0.2' > names
openssl x509 -req -in own.csr -CA ca.crt -CAkey ca.key -CAcreateserial -extfile names -out own.crt
"""
OWN_FOLDERS = "for own in etc var root; do mount --rbind $0/$own /$own || exit; done; cd /root; exec bash -c \"$1\""


def pod(flags):
    return json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "etcd"}, "spec": {"containers": [
        {"name": "etcd", "command": ["etcd", *("--%s=%s" % flag for flag in flags.items())]}]}})


def variables(flags):
    return "".join("ETCD_%s=%s\n" % (name.upper().replace("-", "_"), value) for name, value in flags.items())


def arguments(flags):
    return "".join("--%s=%s\n" % flag for flag in flags.items())


def unit(flags):
    return "[Service]\nExecStart=/opt/etcd %s\n" % arguments(flags).replace("\n", " ")


def configured(flags):
    """etcd's own configuration file."""
    inside = {name: flags[name] for name in FILES}
    return json.dumps({**{name: value for name, value in flags.items() if name not in FILES}, "client-transport-security": inside})


def container(flags):
    return json.dumps({"State": {"Running": True}, "Name": "/kv", "Path": "etcd", "Args": arguments(flags).split(), "Config": {"Env": []}, "MountPoints": {
        place: {"Source": place, "Destination": place} for place in (flags["data-dir"], PKI)}})


# By its name in rescue/advice/node/kinds.cc: where the data lie, what says how etcd is started, and what else makes it that kind.
KINDS = {
    "kubeadm": ("var/lib/etcd", {"etc/kubernetes/manifests/etcd.yaml": pod}),
    "minikube": ("var/lib/minikube/etcd", {"etc/kubernetes/manifests/etcd.yaml": pod, "var/lib/minikube/certs/x": None}),
    "eks-anywhere": ("var/lib/etcd/data", {"etc/kubernetes/manifests/etcd": pod}),
    "debian": ("var/lib/etcd/default", {"etc/default/etcd": variables}),
    "rpm": ("var/lib/etcd/default.etcd", {"etc/etcd/etcd.conf": variables}),
    "service": ("var/lib/etcd", {"etc/systemd/system/etcd.service": unit}),
    "container": ("var/lib/etcd-kv", {"var/lib/docker/containers/1/config.v2.json": container}),
    "k3s": ("var/lib/rancher/k3s/server/db/etcd", {"var/lib/rancher/k3s/server/db/etcd/config": configured}),
    "rke2": ("var/lib/rancher/rke2/server/db/etcd", {"var/lib/rancher/rke2/server/db/etcd/config": configured}),
    "k0s": ("var/lib/k0s/etcd", {}),
    "canonical-kubernetes": ("var/snap/k8s/common/var/lib/etcd/data", {"var/snap/k8s/common/args/etcd": arguments}),
    "charmed-kubernetes": ("var/snap/etcd/current", {"var/snap/etcd/common/etcd.conf.yml": configured}),
}


# Their certificates are where the distribution puts them, and nobody can move them.
BY_ROW = {"eks-anywhere", "k3s", "rke2", "k0s", "charmed-kubernetes"}


def write(path, text, mode=0o644):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w") as file:
        file.write(text)
    os.chmod(path, mode)


def made_node(bench, kind, flags):
    """A root with the kind's files, and stand-ins for what runs containers."""
    root, (data, files) = bench.path(kind), KINDS[kind]
    shutil.copytree("/etc", root + "/etc", symlinks=True, ignore=shutil.ignore_patterns("etcd*", "kubernetes"))
    shutil.copytree(bench.path("pki"), root + PKI)
    os.makedirs(os.path.dirname(os.path.join(root, data)))
    for name, text in files.items():
        if not name.startswith(data):
            write(os.path.join(root, name), text({**flags, "data-dir": "/" + data}) if text else "")
    for name in ("crictl", "docker", "ctr", "etcd.etcdctl"):
        write(root + "/root/bin/" + name, SNAP if "." in name else RUNTIME, 0o755)
    write(root + "/var/lib/rancher/rke2/bin/crictl", RUNTIME, 0o755)
    shutil.copy(bench.program, root + "/root/bin/etcd-rescue")
    return root


def every_kind(bench, version):
    """Its database is full, so that every kind of node needs an etcdctl."""
    port = process.reserve_ports()
    plain, peer, own = "http://127.0.0.1:%d" % port, "http://127.0.0.1:%d" % (port + 1), "https://127.0.0.2:%d" % (port + 2)
    os.makedirs(bench.path("pki"))
    bench.tool("bash", "-c", MAKE, "make", bench.path("pki"))
    data = bench.path("data")
    # Rows that only know the usual address find it there; the others are told of another one.
    etcd = process.Etcd(versions.program(version, "etcd"), [
        "--data-dir=" + data, "--listen-client-urls=%s,%s,https://127.0.0.1:2379" % (plain, own), "--advertise-client-urls=" + own, "--client-cert-auth",
        "--listen-peer-urls=" + peer, "--initial-advertise-peer-urls=" + peer, "--initial-cluster=default=" + peer, "--quota-backend-bytes=%d" % (4 << 20),
        # Its data directory is moved, so etcd would exit when it looks for files to purge, after 30 seconds.
        "--max-snapshots=0", "--max-wals=0",
        *("--%s=%s" % (flag, bench.path("pki", os.path.basename(file))) for flag, file in FILES.items()), *process.QUICK_ELECTIONS], data + ".log")
    etcd.start()
    etcd.wait_ready(60)
    client = EtcdClient(plain)
    with contextlib.suppress(EtcdError):
        while True:
            client.put(b"/large", b"x" * (256 << 10))
    check(client.alarms(), "the database is not full")
    environment = {**process.environment(), "PATH": "/root/bin:%s:%s" % (os.path.dirname(etcd.binary), os.environ["PATH"])}
    for kind, (place, files) in KINDS.items():
        root = made_node(bench, kind, {"listen-client-urls": own, **FILES})
        os.rename(data, os.path.join(root, place))   # it goes on there
        data = os.path.join(root, place)
        for name, text in files.items():
            if name.startswith(place):
                write(os.path.join(root, name), text({"data-dir": "/" + place, "listen-client-urls": own, **FILES}))

        def on_node(line, root=root):
            done = subprocess.run(["unshare", "--mount", "sh", "-c", OWN_FOLDERS, root, line], env=environment, stdin=subprocess.DEVNULL, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
            print("%s# %s\n%s" % (os.path.basename(root), line, done.stdout))
            return done.stdout
        said = on_node("etcd-rescue next /%s" % place)
        disarm = re.search(r"^ +(\S.*) alarm disarm$", said, re.MULTILINE)
        check(disarm, "%s: no etcdctl is printed: %s" % (kind, said))
        for flag, file in re.findall(r"--(cacert|cert|key)=(\S+)", disarm[1] if kind in BY_ROW else ""):
            os.makedirs(os.path.dirname(root + file), exist_ok=True)
            shutil.copy(bench.path("pki", {"cacert": "ca.crt", "cert": "own.crt", "key": "own.key"}[flag]), root + file)
        listed = on_node(OTHER_CLUSTER + disarm[1] + " alarm list")
        check("NOSPACE" in listed, "%s: %s: %s" % (kind, disarm[1], listed))
    return "%d kinds of nodes" % len(KINDS)


def group():
    return {"etcdctl-" + version: functools.partial(every_kind, version=version) for version in versions.all_versions()}
