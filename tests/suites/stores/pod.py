"""The release's container image restores from S3 in a container with the restrictions of Gardener's etcd pods."""

from __future__ import annotations

import contextlib
import os
import re
import socketserver
import struct
import subprocess
import sys
import threading
from collections.abc import Iterator
from typing import Any

import backups
import servers
import stubs
from etcdlab import check, process, tier
from member import NAME, Member

USER = 65532
IMAGE = "localhost/etcd-rescue:0.1.0"
# The pod knows the store by its short name, which only the search list completes.
STORE, DOMAIN = "s3.storage", "svc.cluster.local"
KEY = {"accessKeyID": "test:tester", "secretAccessKey": "testing", "region": "us-east-1", "bucketName": servers.BUCKET}


class NameServer(socketserver.BaseRequestHandler):
    """Knows the IPv4 address of the store, and no other name."""

    def handle(self) -> None:
        query, connection = self.request
        name = query[12:query.index(0, 12) + 1]
        question = query[12:12 + len(name) + 4]
        is_known = name == b"".join(bytes([len(label)]) + label.encode() for label in f"{STORE}.{DOMAIN}.".split("."))
        has_answer = is_known and question.endswith(b"\0\1\0\1")
        answer = struct.pack(">HHHIH4B", 0xC00C, 1, 1, 30, 4, 127, 0, 0, 1) if has_answer else b""
        header = query[:2] + struct.pack(">5H", 0x8180 if is_known else 0x8183, 1, has_answer, 0, 0)
        connection.sendto(header + question + answer, self.client_address)


@contextlib.contextmanager
def cluster_dns(bench: Any) -> Iterator[None]:
    with open(bench.path("resolv.conf"), "w", encoding="ascii") as file:
        file.write(f"search shoot--a.{DOMAIN} {DOMAIN} cluster.local\nnameserver 127.0.0.1\noptions ndots:5\n")
    with socketserver.UDPServer(("127.0.0.1", 53), NameServer) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


def mount_secret(bench: Any, name: str, fields: dict[str, str]) -> str:
    """Lays out a Secret as kubelet does, with mode 0640 and the pod's fsGroup."""
    version = "..2026_12_18_05_00_00.123456789"
    files = servers.secret(bench, os.path.join(name, version), fields)
    os.symlink(version, bench.path(name, "..data"))
    for field in fields:
        os.chown(os.path.join(files, field), 0, USER)
        os.chmod(os.path.join(files, field), 0o640)
        os.symlink("..data/" + field, bench.path(name, field))
    return str(bench.path(name))


@contextlib.contextmanager
def containerd(bench: Any) -> Iterator[list[str]]:
    """Starts a containerd that has the image, and yields the start of a ctr command for it."""
    archive = bench.path("image.oci.tar")
    subprocess.run([os.path.join(tier.REPOSITORY, "image/lib/release.py"), "oci", "0.1.0", archive, "amd64=" + bench.program],
                   check=True, env={"SOURCE_DATE_EPOCH": "0", **os.environ})
    # containerd and runc keep their sockets and state in /run. The case has its own mount namespace.
    subprocess.run(["mount", "-t", "tmpfs", "run", "/run"], check=True)
    with open(bench.path("containerd.toml"), "w", encoding="utf-8") as config:
        config.write(f'version = 2\nroot = "{bench.path("containers")}"\n'
                     'disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]\n'
                     '[grpc]\naddress = "/run/test.sock"\n')
    ctr = ["ctr", "--address", "/run/test.sock", "--connect-timeout", "60s"]
    with servers.running(bench, "containerd", ["containerd", "--config", config.name], []):
        bench.tool(*ctr, "images", "import", "--snapshotter", "native", archive)
        yield ctr


def run_in_pod(bench: Any, ctr: list[str], secret: str, *arguments: str) -> tuple[int, str]:
    """Returns the exit code and the output. Only the volume is writable, and there is no /tmp or /etc/passwd."""
    mounts = ((bench.path("volume"), "/var/etcd/data", "rw"), (secret, "/var/etcd-backup", "ro"),
              (bench.path("resolv.conf"), "/etc/resolv.conf", "ro"))
    done = subprocess.run(
        [*ctr, "run", "--rm", "--snapshotter", "native", "--cgroup", "", "--user", f"{USER}:{USER}", "--read-only", "--seccomp",
         "--with-ns", f"network:/proc/{os.getpid()}/ns/net",
         *(f"--mount=type=bind,src={source},dst={target},options=rbind:{mode}" for source, target, mode in mounts),
         "--env", "AWS_APPLICATION_CREDENTIALS=/var/etcd-backup", "--env", "STORAGE_CONTAINER=" + servers.BUCKET,
         IMAGE, "rescue", "/etcd-rescue", *arguments],
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    sys.stderr.write(done.stdout)
    check(KEY["secretAccessKey"] not in done.stdout, "the secret key is in the output")
    return done.returncode, re.sub(r"\s+", " ", done.stdout)


def restore_with_gardeners_flags(bench: Any) -> str:
    expected = backups.make(bench, bench.path("backups"))
    member = Member(bench, backups.VERSION, "volume")
    volume = bench.path("volume")
    os.chown(volume, 0, USER)
    os.chmod(volume, 0o2775)
    key, ca = stubs.certificate(bench, STORE)
    with open(ca, encoding="ascii") as file:
        with_ca = mount_secret(bench, "secret", {**KEY, "trustedCaCert": file.read()})
    port = process.reserve_ports()
    command = ["initialize", "--data-dir=/var/etcd/data/new.etcd", "--storage-provider=S3", "--store-prefix=" + servers.PREFIX,
               f"--store-endpoint-override=https://{STORE}:{port}", "--embedded-etcd-quota-bytes=8589934592",
               "--snapstore-temp-directory=/var/etcd/data/temp", "--name=" + NAME,
               "--initial-advertise-peer-urls=" + member.peer_url, "--yes"]
    with servers.swift(bench, bench.path("backups"), segments=1, tls=(port, key)), cluster_dns(bench), containerd(bench) as ctr:
        # The image has public CAs, and none of them has signed the store's certificate.
        status, printed = run_in_pod(bench, ctr, mount_secret(bench, "secret-without-ca", KEY), *command)
        check(status != 0 and "certificate was rejected" in printed, f"without the store's CA: exit {status}: {printed}")
        # A prefix without backups is a new installation, but a bucket that does not exist is a mistake.
        others = [argument for argument in command if not argument.startswith("--store-prefix")]
        status, printed = run_in_pod(bench, ctr, with_ca, *others, "--store-prefix=shoot--new/etcd-main")
        check(status == 0, f"an empty prefix: exit {status}: {printed}")
        status, printed = run_in_pod(bench, ctr, with_ca, *command, "--store-container=missing")
        check(status != 0 and "NoSuchBucket" in printed, f"a missing bucket: exit {status}: {printed}")
        check(not os.listdir(volume), f"the runs without a backup left {os.listdir(volume)}")
        for attempt in ("the restore", "the next start"):
            status, printed = run_in_pod(bench, ctr, with_ca, *command)
            check(status == 0, f"{attempt}: exit {status}: {printed}")
    owners = {os.stat(os.path.join(directory, name)).st_uid
              for directory, directories, files in os.walk(volume) for name in directories + files}
    check(owners == {USER}, f"the restored files belong to {owners}")
    os.symlink("new.etcd", member.data_dir)
    member.start()
    _, served = member.client.range_all()
    member.stop()
    check(served == expected, f"etcd serves {len(served)} keys that differ from the original {len(expected)}")
    return f"etcd serves all {len(served)} keys of a full snapshot and {backups.DELTAS} deltas"
