"""The pieces of the disaster that image/demo and tests/suites/boot play: a killed cluster's survivor on a state disk in
Constellation's format, the job and the secret, and what to look for afterwards."""
import base64
import contextlib
import hashlib
import hmac
import json
import os
import re
import shutil
import stat
import subprocess
import threading
from typing import Any, NamedTuple, TypedDict

ROOT = os.path.realpath(os.path.join(os.path.dirname(__file__), "..", ".."))

# Constellation's etcd user (image/base/mkosi.skeleton, sysusers and tmpfiles of the node image).
ETCD_UID, ETCD_GID = 998, 997

STAGE = re.compile(rb"^(find|unlock|inspect|plan|rehearse|apply|verify|seal) +(ok|FAILED) +([0-9.]+) s +(.*)$",
                   re.MULTILINE)
FIRST_LINE = re.compile(rb"^(?:etcd-rescue |find )", re.MULTILINE)
KERNEL_DIED = re.compile(rb"\] Oops: ")  # and goes on in some way
# The frames of a Python traceback, without the error that follows them.
TRACEBACK_FRAMES = re.compile(r"^Traceback .*\n(?:  .*\n)+", re.MULTILINE)

MANIFEST = """apiVersion: v1
kind: Pod
metadata:
  labels:
    component: etcd
    tier: control-plane
  name: etcd
  namespace: kube-system
spec:
  containers:
  - command:
    - etcd
{flags}
    image: registry.k8s.io/etcd:{version}-0
    imagePullPolicy: IfNotPresent
    name: etcd
    volumeMounts:
    - mountPath: /var/lib/etcd
      name: etcd-data
    - mountPath: /etc/kubernetes/pki/etcd
      name: etcd-certs
  hostNetwork: true
  priorityClassName: system-node-critical
  volumes:
  - hostPath:
      path: /etc/kubernetes/pki/etcd
      type: DirectoryOrCreate
    name: etcd-certs
  - hostPath:
      path: /var/lib/etcd
      type: DirectoryOrCreate
    name: etcd-data
status: {{}}
"""


class Failure(Exception):
    """A step of the demonstration did not do what it promises."""


class Expected(TypedDict):
    """What tests/suites/peers/lose-quorum says of the cluster that it leaves behind."""
    etcd: str               # version
    old_flags: list[str]    # of the survivor's etcd
    survivor: dict[str, Any]
    members: list[dict[str, Any]]
    cluster_id: str
    acked_writes: int


class Entry(NamedTuple):
    """A file or folder as it was found."""
    mode: int       # and kind
    uid: int
    gid: int
    content: str    # SHA-256, or a link's target


def _stop(child: subprocess.Popen[str]) -> None:
    """Lets a program stop its own children before it is killed. Ctrl-C may already have reached it."""
    for seconds, escalate in ((1, child.terminate), (10, child.kill)):
        with contextlib.suppress(subprocess.TimeoutExpired):
            child.wait(seconds)
        escalate()


def run(command: list[str], cwd: str | None = None) -> str:
    """Runs a program to its end; its error output is part of the failure."""
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          text=True, cwd=cwd) as child:
        try:
            output, errors = child.communicate()
        finally:
            _stop(child)
    if child.returncode != 0:
        tail = "\n".join((TRACEBACK_FRAMES.sub("", errors) + output).strip().splitlines()[-15:])
        raise Failure(f"{os.path.basename(command[0])} failed with status {child.returncode}:\n{tail}")
    return output


def write(path: str, text: str, mode: int = 0o600) -> None:
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8", opener=lambda p, f: os.open(p, f, mode)) as file:
        file.write(text)
    os.chmod(path, mode)
    os.chown(path, 0, 0)


def new_secret(path: str) -> tuple[bytes, bytes]:
    """A random master secret, 0600; returns (key, salt)."""
    key, salt = os.urandom(32), os.urandom(32)
    write(path, json.dumps({"key": base64.b64encode(key).decode(), "salt": base64.b64encode(salt).decode()}))
    return key, salt


def make_tree(survivor: str, expected: Expected, tree: str) -> None:
    """Constellation's layout of a volume, around the survivor's data directory."""
    data = os.path.join(tree, "var/lib/etcd")
    os.makedirs(os.path.dirname(data))
    shutil.copytree(survivor, data)
    for folder, folders, files in os.walk(data):
        os.chown(folder, ETCD_UID, ETCD_GID)
        os.chmod(folder, 0o700)
        for name in files:
            os.chown(os.path.join(folder, name), ETCD_UID, ETCD_GID)
    flags = [flag.replace("{DATA_DIR}", "/var/lib/etcd") for flag in expected["old_flags"]]
    write(os.path.join(tree, "kubernetes/manifests/etcd.yaml"),
          MANIFEST.format(flags="\n".join("    - " + json.dumps(flag) for flag in flags), version=expected["etcd"]))
    for name in ("ca.crt", "ca.key", "server.crt", "server.key", "peer.crt", "peer.key"):
        write(os.path.join(tree, "kubernetes/pki/etcd", name), f"stands for the node's {name}\n",
              0o644 if name.endswith(".crt") else 0o600)
    add_boot_files(tree)


def add_boot_files(tree: str) -> None:
    """Adds what a node needs on its volume to boot: the sources of its bind mounts, and the state that its initrd reads."""
    for name in ("var", "kubernetes", "etccni", "opt"):
        os.makedirs(os.path.join(tree, name), exist_ok=True)
    write(os.path.join(tree, "constellation/node_state.json"),
          json.dumps({"Role": "ControlPlane", "MeasurementSalt": base64.b64encode(os.urandom(32)).decode()}))


def disk_mib(tree: str) -> int:
    """A size with space for the tree, etcd's next WAL segment, LUKS2's header, integrity tags and journal, and ext4's own."""
    size = sum(os.lstat(os.path.join(folder, name)).st_size
               for folder, _, files in os.walk(tree) for name in files)
    return max(256, int(size / (1 << 20) * 1.15) + 160)


def make_disk(image: str, secret: str, tree: str, log: str) -> str:
    """Returns the LUKS UUID."""
    return run([os.path.join(ROOT, "tests/uml/make-state-disk"), "--out", image, "--size", str(disk_mib(tree)),
                "--secret", secret, "--tree", tree, "--log", log]).split()[-1]


def make_job(path: str, uuid: str) -> None:
    write(path, json.dumps({"version": 1, "strategy": "force-new-cluster", "consent": {"luks-uuid": uuid},
                            "secret": {"from": "credential"}}))


# -- a backup on a disk of its own

def save_snapshot(backend: str, path: str) -> None:
    """What `etcdctl snapshot save` would have written of this backend: its bytes and their SHA-256."""
    digest = hashlib.sha256()
    with open(backend, "rb") as source, open(path, "wb") as copy:
        while piece := source.read(1 << 20):
            digest.update(piece)
            copy.write(piece)
        copy.write(digest.digest())


def make_backup_disk(image: str, folder: str) -> None:
    """An ext4 file system with label BACKUP that holds this folder's files."""
    size = sum(os.path.getsize(os.path.join(folder, name)) for name in os.listdir(folder))
    run(["mke2fs", "-q", "-F", "-t", "ext4", "-L", "BACKUP", "-d", folder, image, "%dM" % (size * 5 // 4 // (1 << 20) + 32)])


def make_restore_job(path: str, uuid: str, place: str) -> None:
    write(path, json.dumps({"version": 1, "strategy": "restore", "consent": {"luks-uuid": uuid},
                            "disk": {"luks-uuid": uuid}, "secret": {"from": "credential"},
                            "backup": {"from": place}}))


# -- checks from outside ---------------------------------------------------------------------------------


def header_digest(image: str) -> tuple[str, int]:
    """SHA-256 and size of everything before the first data segment: both headers, key slots, and what lies between."""
    with open(image, "rb") as file:
        binary = file.read(4096)
        if binary[:8] != b"LUKS\xba\xbe\x00\x02":
            raise Failure(f"{image} does not start with a LUKS2 header")
        area = file.read(int.from_bytes(binary[8:16], "big") - 4096)
        segments = json.loads(area[:area.index(b"\0")])["segments"]
        end = min(int(segment["offset"]) for segment in segments.values())
        file.seek(0)
        return hashlib.sha256(file.read(end)).hexdigest(), end


def file_digest(path: str) -> str:
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def inventory(tree: str) -> dict[str, Entry]:
    """Everything below this folder, by path."""
    found = {}
    for folder, folders, files in os.walk(tree):
        for name in folders + files + ([""] if folder == tree else []):
            path = os.path.join(folder, name) if name else folder
            status = os.lstat(path)
            content = ""
            if stat.S_ISREG(status.st_mode):
                content = file_digest(path)
            elif stat.S_ISLNK(status.st_mode):
                content = os.readlink(path)
            found[os.path.relpath(path, tree)] = Entry(status.st_mode, status.st_uid, status.st_gid, content)
    return found


def compare_trees(before: dict[str, Entry], after: dict[str, Entry]) -> tuple[list[str], list[str]]:
    """What the rescue changed: (changed paths, new paths); raises when it is too much."""
    missing = sorted(set(before) - set(after))
    if missing:
        raise Failure(f"files are missing from the volume: {missing[:5]}")
    for path, was in before.items():
        if path != "." and after[path]._replace(content=was.content) != was:
            raise Failure(f"{path}: mode and owner were {oct(was.mode)} {was.uid}:{was.gid}, now "
                          f"{oct(after[path].mode)} {after[path].uid}:{after[path].gid}")
    changed = sorted(path for path in before if before[path].content != after[path].content)
    strangers = [path for path in changed if not path.startswith("var/lib/etcd/member/")]
    if strangers:
        raise Failure(f"files outside member/ were changed: {strangers[:5]}")
    return changed, sorted(set(after) - set(before))


class Secrets:
    """Every form in which a secret could be printed, and who was seen printing it."""

    def __init__(self, key: bytes, salt: bytes, uuid: str, secret_file: str) -> None:
        derived = hmac.new(hmac.new(salt, key, hashlib.sha256).digest(), b"key-" + uuid.encode() + b"\x01",
                           hashlib.sha256).digest()
        self.forms = {}
        for name, value in (("master key", key), ("salt", salt), ("disk key", derived)):
            self.forms[name + ", raw"] = value
            self.forms[name + ", hex"] = value.hex().encode()
            self.forms[name + ", HEX"] = value.hex().upper().encode()
            self.forms[name + ", base64"] = base64.b64encode(value).rstrip(b"=")
            self.forms[name + ", base64url"] = base64.urlsafe_b64encode(value).rstrip(b"=")
        with open(secret_file, "rb") as file:
            # What a credential looks like on its way: base64 of the whole document.
            self.forms["document, base64"] = base64.b64encode(file.read()).rstrip(b"=")[:-4]
        # A search that finds nothing proves something only if it can find.
        if not self.search(b"x" + key.hex().encode()) or not self.search_file(secret_file):
            raise Failure("self-test failed: the search for leaked secrets missed a known secret")

    def search(self, content: bytes) -> list[str]:
        return [name for name, form in self.forms.items() if form in content]

    def search_file(self, path: str) -> list[str]:
        with open(path, "rb") as file:
            return self.search(file.read())


class ProcessWatch:
    """Looks at all processes' argument lists, again and again, as any user of the machine could."""

    def __init__(self, interval: float = 0.1) -> None:
        self.seen: set[bytes] = set()
        self.samples = 0
        self._interval = interval
        self._end = threading.Event()
        self._thread = threading.Thread(target=self._watch, daemon=True)

    def __enter__(self) -> "ProcessWatch":
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._end.set()
        self._thread.join()

    def _watch(self) -> None:
        while not self._end.wait(self._interval):
            self.samples += 1
            for pid in filter(str.isdigit, os.listdir("/proc")):
                try:
                    with open(f"/proc/{pid}/cmdline", "rb") as file:
                        self.seen.add(file.read())
                except OSError:
                    continue  # it has ended
