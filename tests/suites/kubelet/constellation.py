"""A control plane loses quorum, the image rescues the survivor's state disk, and a node boots from it.

Before the outage, etcd and kube-apiserver run outside a guest, where they need much less CPU time.
Afterwards the node's kubelet starts both from the manifests on the disk."""

import base64
import contextlib
import http.client
import json
import os
import re
import shutil
import ssl
import subprocess

from etcdlab import Skipped, check, node_boot, process, versions
from etcdlab.tier import REPOSITORY
from etcdlab.waiting import wait_until

import disaster
import vm
from cases import done

HERE = os.path.dirname(os.path.realpath(__file__))
KUBE = os.path.join(os.environ.get("ETCD_RESCUE_CACHE", os.path.expanduser("~/.cache/etcd-rescue")), "packages/kubelet/bin")
ADDRESS = "10.77.0.11"
PEER_PORTS = {"cp-0": 2380, "cp-1": 2480, "cp-2": 2580}  # cp-0 survives
KINDS = "configmaps,secrets,deployments"  # the guest's script reads the same
DISK_MIB = 768
PATIENCE = 1200


def kube(name):
    return os.path.join(KUBE, name)


def require_programs():
    missing = [name for name in ("kubeadm", "kubectl", "kubelet", "kube-apiserver") if not os.path.exists(kube(name))]
    missing += [name for name in ("containerd", "runc") if not shutil.which(name)]
    if missing:
        raise Skipped(f"{', '.join(missing)}: not installed; tests/run kubelet installs them, and needs micromamba for that")


def configure_node(root):
    """Has kubeadm write its certificates, manifests and kubelet's configuration below `root`."""
    members = ",".join(f"{name}=https://{ADDRESS}:{port}" for name, port in PEER_PORTS.items())
    documents = [
        {"kind": "InitConfiguration", "localAPIEndpoint": {"advertiseAddress": ADDRESS},
         "timeouts": {"controlPlaneComponentHealthCheck": f"{PATIENCE}s"},
         "nodeRegistration": {"name": "cp-0", "criSocket": "unix:///run/containerd/containerd.sock",
                              "kubeletExtraArgs": [{"name": "node-ip", "value": ADDRESS}]}},
        {"kind": "ClusterConfiguration", "encryptionAlgorithm": "ECDSA-P256",
         "kubernetesVersion": disaster.run([kube("kubeadm"), "version", "-o", "short"]).strip(),
         "etcd": {"local": {"imageTag": versions.newest("3.6") + "-0",
                            "extraArgs": [{"name": "initial-cluster", "value": members}]}}}]
    disaster.write(root + "/kubeadm.yaml", "\n---\n".join(json.dumps({"apiVersion": "kubeadm.k8s.io/v1beta4", **document})
                                                          for document in documents))
    for phase in ("certs all", "kubeconfig all", "etcd local", "control-plane apiserver", "kubelet-start"):
        disaster.run([kube("kubeadm"), "--rootfs", root, "init", "phase", *phase.split(), "--config", "/kubeadm.yaml"])


def read_manifest(root, name):
    """Returns a static pod's image, and its flags with their paths moved below `root`."""
    with open(f"{root}/etc/kubernetes/manifests/{name}.yaml", encoding="utf-8") as file:
        text = file.read()
    flags = {flag: root + value if value.startswith("/") else value for flag, value in re.findall(r"- --([\w-]+)=(.*)", text)}
    return re.search(r"image: (\S+)", text)[1], flags


def start_control_plane(bench, root):
    """Starts three members of etcd and kube-apiserver, and returns their processes."""
    def start(name, program, flags):
        with open(bench.path(name + ".log"), "wb") as log:
            return subprocess.Popen([program, *(f"--{flag}={value}" for flag, value in flags.items())],
                                    stdout=log, stderr=log, env=process.environment())

    etcd, survivor = versions.program(versions.newest("3.6"), "etcd"), read_manifest(root, "etcd")[1]
    started = [start("cp-0", etcd, survivor)]
    for name, port in list(PEER_PORTS.items())[1:]:
        peer, client = (f"https://{ADDRESS}:{number}" for number in (port, port - 1))
        started.append(start(name, etcd, {
            **survivor, "name": name, "data-dir": bench.path(name), "listen-metrics-urls": f"http://127.0.0.1:{port + 1}",
            "listen-peer-urls": peer, "initial-advertise-peer-urls": peer,
            "listen-client-urls": client, "advertise-client-urls": client}))
    return [*started, start("kube-apiserver", kube("kube-apiserver"), read_manifest(root, "kube-apiserver")[1])]


def is_ready(trust):
    with contextlib.closing(http.client.HTTPSConnection(ADDRESS, 6443, timeout=30, context=trust)) as connection:
        connection.request("GET", "/readyz")
        return connection.getresponse().status == 200


def contents(listing):
    """Returns what must be the same after the rescue, for each object of `kubectl get -o json`."""
    return {(item["kind"], item["metadata"]["name"]): (item["metadata"]["uid"], item.get("data"), item.get("spec"))
            for item in json.loads(listing)["items"]}


def write_objects_and_lose_quorum(bench, root):
    """Returns the objects that the API had acknowledged when every process was killed."""
    kubectl = [kube("kubectl"), "--kubeconfig", root + "/etc/kubernetes/super-admin.conf", "--cache-dir", bench.path("cache")]
    trust = ssl.create_default_context(cafile=root + "/etc/kubernetes/pki/ca.crt")
    started = start_control_plane(bench, root)
    try:
        wait_until("the API", lambda: is_ready(trust), PATIENCE)
        disaster.run([*kubectl, "create", "namespace", "shop"])
        kubectl += ["--namespace", "shop"]
        disaster.write(bench.path("objects.json"), json.dumps({"apiVersion": "v1", "kind": "List", "items": [
            {"apiVersion": "v1", "kind": kind, "metadata": {"name": f"item-{number}"},
             "data": {"value": base64.b64encode(os.urandom(300)).decode()}}
            for number in range(25) for kind in ("ConfigMap", "Secret")]}))
        disaster.run([*kubectl, "create", "--validate=false", "-f", bench.path("objects.json")])
        disaster.run([*kubectl, "create", "deployment", "web", "--image", "localhost/web"])
        return contents(disaster.run([*kubectl, "get", KINDS, "-o", "json"]))
    finally:
        for child in started:
            child.kill()
        for child in started:
            child.wait()


def make_state_disk(bench, root, secret):
    """Moves the node's files into Constellation's layout. Returns the disk's image and UUID."""
    tree, image = bench.path("tree"), bench.path("state.img")
    os.makedirs(tree + "/bin")
    os.rename(root + "/etc/kubernetes", tree + "/kubernetes")
    os.rename(root + "/var", tree + "/var")
    shutil.copy(kube("kubelet"), tree + "/bin")
    disaster.add_boot_files(tree)
    uuid = disaster.run([os.path.join(REPOSITORY, "tests/uml/make-state-disk"), "--out", image, "--size", str(DISK_MIB),
                         "--secret", secret, "--tree", tree, "--argon2-memory", "1024"]).strip()
    shutil.rmtree(tree)
    return image, uuid


def make_node_files(bench, root):
    """Returns what the node's root file system needs for Kubernetes: units, kubectl and container images."""
    files = bench.path("node-files")
    shutil.copytree(os.path.join(HERE, "constellation"), files)
    for directory in ("images", "etc/ssl/certs", "etc/containerd"):
        os.makedirs(os.path.join(files, directory))
    shutil.copy(kube("kubectl"), files + "/libexec")
    shutil.copy(os.path.join(HERE, "node/etc/systemd/system/cpuinfo.service"), files + "/etc/systemd/system")
    with open(os.path.join(HERE, "node/etc/containerd/config.toml"), encoding="utf-8") as file:
        disaster.write(files + "/etc/containerd/config.toml", file.read().replace("@PAUSE@", "localhost/pause:test"))
    for image in (("localhost/pause:test", '["busybox", "sleep", "infinity"]', shutil.which("busybox")),
                  (read_manifest(root, "etcd")[0], "null", versions.program(versions.newest("3.6"), "etcd")),
                  (read_manifest(root, "kube-apiserver")[0], "null", kube("kube-apiserver"))):
        disaster.run([os.path.join(HERE, "make-image"), files + "/images", *image])
    return files


def the_api_returns(bench):
    """`kubectl get` on the booted node returns the objects from before the outage."""
    require_programs()
    root, secret = bench.path("root"), bench.path("secret.json")
    disaster.run(["ip", "address", "add", ADDRESS + "/32", "dev", "lo"])
    configure_node(root)
    written = write_objects_and_lose_quorum(bench, root)
    check(len(written) > 50, f"the API lists only {len(written)} objects before the outage")
    files = make_node_files(bench, root)
    disaster.new_secret(secret)
    image, uuid = make_state_disk(bench, root, secret)

    credentials = {vm.JOB_CREDENTIAL: bench.job(consent={"luks-uuid": uuid}), vm.SECRET_CREDENTIAL: secret}
    with vm.Vm(bench.machine(direct=True, disks=[image], credentials=credentials)) as running:
        done(running)
        check(b"safe to boot: yes" in running.console, "the job does not call the disk safe to boot")

    node_boot.boot(image, secret, bench.path("node"), more_files=files, memory="2500M", patience=PATIENCE)
    with open(bench.path("node", "objects.json"), encoding="utf-8") as file:
        served = contents(file.read())
    wrong = sorted(name for name in written.keys() | served.keys() if written.get(name) != served.get(name))
    check(not wrong, f"{len(wrong)} objects differ after the rescue, such as {wrong[:3]}")
    return f"kubelet starts etcd and kube-apiserver, and registers; kubectl gets all {len(written)} objects, and creates one"
