#!/usr/bin/env python3
"""Runs the commands for installing and verifying in the manual's releases.md against a web server on loopback.

usage: install_test.py                 packs and signs two small scripts with the code of image/release
       install_test.py --release DIR   uses the files that image/release has built

The commands run as written, except that a temporary directory replaces /usr/local, and sudo and uname are shell functions.
"""
import argparse
import contextlib
import functools
import hashlib
import http.server
import os
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import threading
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[3]
sys.path.insert(0, str(REPOSITORY / "tests/lib"))

from etcdlab import check, requirements  # noqa: E402

PAGE = "rescue/manual/releases.md"
MACHINES = ("x86_64", "aarch64")
PACK = """set -euo pipefail
. image/lib/pack.sh
for machine in x86_64 aarch64; do pack_archive "$1/$machine" "$machine" "$1/release"; done
sign_release "$1" 0.0.0 "$1/release"
"""


def find_block(page, word):
    """Returns the page's only block of commands that contains `word`."""
    blocks = re.findall(r"(?:^    .*\n)+", (REPOSITORY / page).read_text(), re.MULTILINE)
    found = [block for block in blocks if word in block]
    check(len(found) == 1, f"{page} has {len(found)} blocks with {word!r}")
    return found[0]


def make_release(work):
    """A release with its own new key. Each program prints its path, so no two are the same."""
    (work / "release").mkdir(parents=True)
    for machine in MACHINES:
        program = work / machine / "bin/etcd-rescue"
        program.parent.mkdir(parents=True)
        program.write_text(f"#!/bin/sh\necho etcd-rescue {program}\n")
        program.chmod(0o700)
        program.with_name("unsigned").write_text("The install command must not extract this file.\n")
    subprocess.run(["bash", "-c", PACK, "bash", work], cwd=REPOSITORY, env={**os.environ, "SOURCE_DATE_EPOCH": "0"},
                   stdout=subprocess.DEVNULL, check=True)
    return work / "release"


class RedirectingHandler(http.server.SimpleHTTPRequestHandler):
    """Redirects every download once, as GitHub does."""

    def do_GET(self):
        if self.path.startswith("/download/"):
            self.send_response(302)
            self.send_header("Location", self.path.removeprefix("/download"))
            self.end_headers()
        else:
            super().do_GET()

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def serve(release):
    """Yields the value for $RELEASE."""
    with http.server.HTTPServer(("127.0.0.1", 0), functools.partial(RedirectingHandler, directory=release)) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/download"
        finally:
            server.shutdown()


class Node:
    """A machine on which an operator types the page's commands."""

    def __init__(self, home, machine):
        self.home, self.machine, self.prefix = home, machine, home / "local"
        self.program = self.prefix / "bin/etcd-rescue"
        self.program.parent.mkdir(parents=True)

    def run(self, block, address):
        functions = f'sudo() {{ "$@"; }}\nuname() {{ [ "$*" = -m ] && echo {self.machine}; }}\n'
        # No -e and no pipefail: the operator's shell has neither.
        return subprocess.run(["sh", "-c", functions + block.replace("/usr/local", str(self.prefix))], cwd=self.home,
                              env={"PATH": os.environ["PATH"], "RELEASE": address}, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)

    def install(self, address):
        return self.run(find_block(PAGE, "sudo tar "), address)

    def verify(self, address):
        return self.run(find_block(PAGE, "-m /usr/local/bin/etcd-rescue"), address)


def expect(done, success, what):
    check((done.returncode == 0) == success, f"{what}: exit {done.returncode}: {done.stdout}")


def check_forgeries(node, release, other):
    """An archive that the signed checksums do not cover is never unpacked."""
    name = f"etcd-rescue-{node.machine}.tar.gz"
    forged = node.home / "forged"
    forged.mkdir()
    for file in ("etcd-rescue.pub", "SHA256SUMS", "SHA256SUMS.minisig"):
        shutil.copy(release / file, forged)
    shutil.copy(other / name, forged)
    with serve(forged) as address:
        expect(node.install(address), False, "installing another archive")
        (forged / "SHA256SUMS").write_text(f"{hashlib.sha256((forged / name).read_bytes()).hexdigest()}  {name}\n")
        expect(node.install(address), False, "installing another archive with its own checksum")
    check(not node.program.exists(), "a forged archive was unpacked")


def check_machine(node, release, address, other_address):
    expect(node.install(address + "/missing"), False, "installing from a wrong address")
    check(not node.program.exists(), "a wrong address installed a file")

    expect(node.install(address), True, "installing")
    with tarfile.open(release / f"etcd-rescue-{node.machine}.tar.gz") as archive:
        packed = archive.extractfile("bin/etcd-rescue").read()
        check(not any(entry.isdir() for entry in archive), "the archive would change the mode of existing directories")
    check(node.program.read_bytes() == packed, "the installed program differs from the packed one")
    check(node.program.stat().st_mode & 0o100, "the installed program is not executable")
    installed = [path for path in node.prefix.rglob("*") if not path.is_dir()]
    check(installed == [node.program], f"files were installed that the signature does not cover: {installed}")
    if node.machine == os.uname().machine:
        version = subprocess.run([node.program, "--version"], stdout=subprocess.PIPE, text=True, check=True).stdout
        check(version.startswith("etcd-rescue "), f"--version printed {version!r}")

    done = node.verify(address)
    expect(done, True, "verifying")
    check("Signature and comment signature verified" in done.stdout and node.machine in done.stdout, done.stdout)

    node.program.write_bytes(packed + b"\n")
    expect(node.verify(address), False, "verifying a modified program")

    node.program.unlink()
    expect(node.install(other_address), False, "installing a release that has another key")
    check(not node.program.exists(), "a release that has another key was unpacked")


def main():
    requirements.programs("curl", "minisign")
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--release", type=Path, metavar="DIR")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as name:
        work = Path(name)
        release = options.release or make_release(work / "ours")
        other = make_release(work / "other")
        with serve(release) as address, serve(other) as other_address:
            for machine in MACHINES:
                node = Node(work / machine, machine)
                check_forgeries(node, release, other)
                check_machine(node, release, address, other_address)
    print(f"installed and verified for {' and '.join(MACHINES)}")


if __name__ == "__main__":
    main()
