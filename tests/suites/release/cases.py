"""The release tier's cases. Each is a function of a Bench; it raises LabError and returns a summary line."""

import contextlib
import functools
import glob
import gzip
import json
import os
import re
import shutil
import subprocess
import sys

import publishing
import stubs
from etcdlab import check, folder, network, old_linux, tier
from terminals import Pty

REPOSITORY = tier.REPOSITORY
SURVIVOR = os.path.join(REPOSITORY, "tests/fixtures/survivors/3516-leader.tar.xz")
LARGEST = 20 * 10**6   # bytes of the static binary; 6 MB of it are OpenSSL, for other members and object stores
MACHINE = {"amd64": (), "arm64": ("/qemu-aarch64",)}
ARCHIVE = {"amd64": "etcd-rescue-x86_64.tar.gz", "arm64": "etcd-rescue-aarch64.tar.gz"}
PATIENCE = 60
CHROOT = "/usr/sbin/chroot"   # also where there is no PATH
# No file system but the initial one: no /proc, no /dev, and busybox for a shell.
INIT = """#!/bin/busybox sh
for words in "plan /etcd" "apply /etcd --yes" "verify /etcd" "undo /etcd --yes"; do
  /etcd-rescue $words && echo "DONE $words"
done
/etcd-rescue wizard /etcd && echo "DONE wizard"
/bin/busybox poweroff -f
"""


class Bench(tier.Bench):
    alone = False   # packages are fetched; whoever runs the program leaves the network first

    def run(self, words, accept=(0,), **more):
        done = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False, **more)
        sys.stderr.write("$ %s\n%s" % (" ".join(words), done.stdout))
        check(done.returncode in accept, "%s: exit %d: %s" % (" ".join(words), done.returncode, done.stdout[-500:]))
        return done.stdout

    def artefact(self, pattern):
        """Of a release that is made once."""
        def make(path):
            with open(os.path.join(REPOSITORY, "CMakeLists.txt"), encoding="utf-8") as text:
                version = re.search(r"project\(etcd-rescue VERSION (\S+)", text.read())[1]
            self.run([os.path.join(REPOSITORY, "image/release"), version])
            shutil.copytree(os.path.join(REPOSITORY, "mkosi.output/release"), path)
        found = glob.glob(os.path.join(self.once("release", make), pattern))
        check(len(found) == 1, "%s: %s" % (pattern, found))
        return found[0]

    def debian(self, suite):
        """A new, minimal tree of that Debian."""
        def make(path):
            with open("/etc/etcd-rescue-workshop-mirror", encoding="utf-8") as mirror:
                self.run(["debootstrap", "--variant=minbase", "--cache-dir=" + os.path.join(os.environ["ETCD_RESCUE_CACHE"], "packages"),
                          suite, path, mirror.read().strip()], env={**os.environ, "container": "lxc"})
        tree = self.path("root")
        folder.copy_folder(self.once(suite, make), tree)
        return tree

    def place(self, root, architecture):
        """The program, and a survivor, in a tree. Nothing is fetched any more."""
        self.run(["tar", "-xf", self.artefact(ARCHIVE[architecture]), "-C", self.path()])
        network.leave()
        program = self.path("bin/etcd-rescue")
        check(os.path.getsize(program) < LARGEST, "it has %d bytes" % os.path.getsize(program))
        shutil.copy(program, root)
        for name in MACHINE[architecture]:
            shutil.copy("/usr/bin" + name, root)
        self.run(["tar", "-xf", SURVIVOR, "-C", root])
        shutil.copy(os.path.join(root, "etcd/member/snap/db"), os.path.join(root, "backup.db"))


# -- the program as one file

def answer_wizard(terminal):
    """Enter, and the plan's word; on a screen where its type is known, line by line elsewhere."""
    for title in ("Which data directories", "switched off"):
        terminal.wait_picture(title, patience=PATIENCE)
        terminal.settle()
        terminal.send("\r")
    picture = terminal.wait_picture("to write", patience=PATIENCE)
    terminal.send(re.search(r"Type ([\w.-]+) to write", picture)[1] + "\r")
    terminal.wait_picture("written and verified", patience=PATIENCE)


def in_a_tree(bench, suite, architecture):
    """Nothing but the program and a data directory, or a Debian that is older or newer than its libraries."""
    root, machine = bench.debian(suite) if suite else bench.path("root"), MACHINE[architecture]
    os.makedirs(root, exist_ok=True)
    bench.place(root, architecture)
    before = folder.fingerprint(os.path.join(root, "etcd"))
    for environment in ({}, {"TERM": "xterm"}):
        for words in (["plan"], ["apply", "--yes"], ["verify"], ["undo", "--yes"],
                      ["apply", "--from", "/backup.db", "--yes"], ["undo", "--yes"]):
            bench.run([CHROOT, root, *machine, "/etcd-rescue", *words, "/etcd"], env=environment)
    # An emulator makes system calls of its own.
    for answer in () if machine else ("ENOSYS", "EPERM"):
        for words in (["apply", "--yes"], ["undo", "--yes"], ["apply", "--from", "/backup.db", "--yes"], ["undo", "--yes"]):
            bench.run([*old_linux.launcher(answer), CHROOT, root, "/etcd-rescue", *words, "/etcd"])
    after = folder.fingerprint(os.path.join(root, "etcd"))
    check(not folder.differences(before, after, ("ctime",)), "undo left differences: %s" % folder.differences(before, after, ("ctime",))[:3])
    for term in ("", "linux", "xterm-256color"):
        with Pty([CHROOT, root, *machine, "/etcd-rescue", "wizard", "/etcd"], environment={"TERM": term} if term else {}) as terminal:
            answer_wizard(terminal)
        bench.run([CHROOT, root, *machine, "/etcd-rescue", "undo", "--yes", "/etcd"], env={})
    # The root read-only, the data elsewhere.
    read_only = 'mount --bind "$0" "$0" && mkdir -p "$0/data" && mount -t tmpfs data "$0/data" && cp -a "$0/etcd" "$0/data" && ' \
                'mount -o remount,bind,ro "$0" && exec chroot "$0" "$@"'
    bench.run(["unshare", "--mount", "sh", "-c", read_only, root, *machine, "/etcd-rescue", "apply", "/data/etcd", "--yes"])
    for words in (["plan", "--disk", "/dev/vda"], ["seal-secret", "--remove-nv"]):
        refused = bench.run([CHROOT, root, *machine, "/etcd-rescue", *words], accept=(2,))
        check("static binary" in refused, "%s: %s" % (words[0], refused))
    return "%s, %s" % (suite or "an empty tree", bench.run([CHROOT, root, *machine, "/etcd-rescue", "--version"]).split("\n")[0])


def in_an_initramfs(bench):
    """The kernel of the rescue image, busybox, and the program."""
    root = bench.path("root")
    os.makedirs(os.path.join(root, "bin"))
    bench.place(root, "amd64")
    shutil.copy("/bin/busybox", os.path.join(root, "bin"))
    with open(os.path.join(root, "init"), "w", encoding="utf-8") as init:
        init.write(INIT)
    os.chmod(init.name, 0o755)
    # The log's preallocated end would need more memory than the machine has.
    archive = subprocess.run("find . | cpio --quiet -o -H newc", shell=True, cwd=root, check=True, stdout=subprocess.PIPE).stdout
    with gzip.open(bench.path("initrd"), "wb", compresslevel=1) as out:
        out.write(archive)
    with Pty(["qemu-system-x86_64", "-accel", "tcg", "-cpu", "max", "-m", "1024", "-nographic", "-no-reboot",
              "-kernel", os.path.join(REPOSITORY, "mkosi.output/etcd-rescue.vmlinuz"), "-initrd", bench.path("initrd"),
              "-append", "console=ttyS0 quiet rdinit=/init"], environment=os.environ) as terminal:
        terminal.wait("DONE undo", patience=PATIENCE)
        answer_wizard(terminal)
        terminal.settle()
        terminal.send("\r")
        terminal.wait("DONE wizard", patience=PATIENCE)
        done = re.findall(rb"DONE (\w+)", terminal.record)
    check(done == [b"plan", b"apply", b"verify", b"undo", b"wizard"], "only %s succeeded" % done)
    return "without /proc and /dev"


def object_store_on_arm64(bench):
    """The arm64 binary reads an S3 store over TLS. The suite stores does much more with the one for amd64.

    Under QEMU the program cannot start itself, so the reader waits at the pipes that the rescue image uses."""
    root, pipes = bench.path("root"), "/run/etcd-rescue-store"
    for directory in (pipes, "/etc/ssl/certs"):
        os.makedirs(root + directory)
    bench.place(root, "arm64")
    key, ca = stubs.certificate(bench, "store.test")
    shutil.copy(ca, root + "/etc/ssl/certs/ca-certificates.crt")
    with open(root + "/etc/hosts", "w", encoding="ascii") as hosts:
        hosts.write("127.0.0.1 store.test\n")
    for name in ("ask", "answer"):
        os.mkfifo(f"{root}{pipes}/{name}")
    program = [CHROOT, root, *MACHINE["arm64"], "/etcd-rescue"]
    with stubs.serve(stubs.S3(), key) as port, subprocess.Popen([*program, "read-store", "--pipes", pipes], env={}) as reader:
        try:
            listed = bench.run([*program, "backups", "--from", "s3://bucket", "--store-endpoint", f"https://store.test:{port}", "--json"],
                               env={"AWS_ACCESS_KEY_ID": "AKIDSTUB", "AWS_SECRET_ACCESS_KEY": "hush"}, timeout=10 * PATIENCE)
        finally:
            reader.kill()
    check(re.search(r'"reachable_revision": ?68\b', listed), "the backups were not read: " + listed)
    return "a full snapshot and a delta"


# -- packages

def package(bench):
    """Installed, used and removed on Debian 13."""
    deb, root = bench.artefact("*.deb"), bench.debian("trixie")
    bench.run(["lintian", "--no-cfg", "--fail-on", "error", deb])
    maintainer = bench.run(["dpkg-deb", "--field", deb, "Maintainer"]).strip()
    check(maintainer.startswith("etcd-rescue maintainers <"), "its maintainer is " + maintainer)
    shutil.copy(deb, os.path.join(root, "new.deb"))
    for name in ("etc/resolv.conf", "etc/hosts", "etc/apt/apt.conf.d/workshop"):
        with contextlib.suppress(FileNotFoundError):
            shutil.copy("/" + name, os.path.join(root, name))
    bench.run(["tar", "-xf", SURVIVOR, "-C", root])

    def inside(line):
        return bench.run(["unshare", "--mount", "sh", "-c", 'mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && exec chroot "$0" bash -c "$1"',
                          root, line], env={"PATH": "/usr/sbin:/usr/bin", "DEBIAN_FRONTEND": "noninteractive", "TERM": "dumb"})

    before = inside("apt-get -q update > /dev/null; apt-get -q install -y --no-install-recommends man-db bash-completion > /dev/null; find /usr /etc | sort")
    inside("apt-get -q install -y --no-install-recommends /new.deb")
    commit = bench.run(["git", "-C", REPOSITORY, "describe", "--always", "--dirty", "--exclude", "*"]).strip()
    check(commit in inside("etcd-rescue --version"), "the program is not built from " + commit)
    check("etcd-rescue apply" in inside("man etcd-rescue"), "no manual page")
    completed = inside(". /usr/share/bash-completion/bash_completion; _completion_loader etcd-rescue; COMP_WORDS=(etcd-rescue pla); COMP_CWORD=1; "
                       "_etcd_rescue; echo \"${COMPREPLY[@]}\"")
    check(completed.strip() == "plan", "completion of pla: " + completed)
    inside("unshare --net sh -c 'etcd-rescue apply /etcd --yes && etcd-rescue verify /etcd'")
    check(not inside("apt-get -q purge -y etcd-rescue > /dev/null; find /usr /etc -name '*etcd-rescue*'").strip(), "something stays")
    return "installed, used, removed; %d files before" % len(before.splitlines())


def container(bench):
    """Real containerd takes the archive and runs it, with the node's data as the guides say."""
    data, socket = bench.path("host"), bench.path("sock")
    os.makedirs(data)
    bench.run(["tar", "-xf", SURVIVOR, "-C", data])
    with open(bench.path("config.toml"), "w", encoding="utf-8") as config:
        config.write('version = 2\nroot = "%s"\nstate = "%s"\ndisabled_plugins = ["io.containerd.grpc.v1.cri"]\n[grpc]\naddress = "%s"\n'
                     % (bench.path("containers"), bench.path("state"), socket))
    archive = bench.artefact("*-amd64.oci.tar")
    network.leave()
    with open(bench.path("containerd.log"), "w", encoding="utf-8") as log:
        daemon = subprocess.Popen(["containerd", "--config", config.name], stdout=log, stderr=log)
    try:
        ctr = ["ctr", "--address", socket, "--connect-timeout", "30s"]
        name = re.search(r"unpacking (\S+)", bench.run([*ctr, "images", "import", "--snapshotter", "native", archive]))[1]
        for words in (["plan"], ["apply", "--yes"], ["verify"]):
            bench.run([*ctr, "run", "--rm", "--snapshotter", "native", "--privileged", "--net-host", "--with-ns", "pid:/proc/1/ns/pid", "--mount",
                       "type=bind,src=%s,dst=/host,options=rbind:rw" % data, name, "rescue", "/etcd-rescue", *words, "/host/etcd"])
    finally:
        daemon.terminate()
        daemon.wait()
    return name


def install(bench):
    """The README's commands install and verify the real static binary."""
    release = os.path.dirname(bench.artefact("SHA256SUMS"))
    network.leave()
    return bench.run([sys.executable, os.path.join(REPOSITORY, "tests/suites/release/install_test.py"), "--release", release]).strip()


def publish(bench):
    """image/publish pushes one image for both architectures, and attaches every file."""
    release = os.path.dirname(bench.artefact("SHA256SUMS"))
    network.leave()
    return publishing.check_publishing(release, bench.path())


def certificate(bench):
    """The released certificate is covered by the signed checksums, and verifies the released image."""
    with open(bench.artefact("SHA256SUMS"), encoding="utf-8") as file:
        check("etcd-rescue.cer" in file.read().split(), "SHA256SUMS does not list the certificate")
    bench.run(["openssl", "x509", "-inform", "der", "-in", bench.artefact("etcd-rescue.cer"), "-out", bench.path("image.crt")])
    bench.run(["mcopy", "-i", bench.artefact("etcd-rescue.raw") + "@@1M", "::/EFI/BOOT/BOOTX64.EFI", bench.path("image.efi")])
    return bench.run(["sbverify", "--cert", bench.path("image.crt"), bench.path("image.efi")]).splitlines()[-1]


def sums(bench):
    """Signature, sums, the list of what is in it; a second release has the same bytes."""
    release = os.path.dirname(bench.artefact("SHA256SUMS"))
    bench.run(["minisign", "-V", "-p", "etcd-rescue.pub", "-m", "SHA256SUMS"], cwd=release)
    check("rescue-client: OK" in bench.run(["sha256sum", "--check", "--strict", "SHA256SUMS"], cwd=release), "rescue-client has no checksum")
    bench.run([sys.executable, "rescue-client", "--help"], cwd=release)
    with open(bench.artefact("*.spdx.json"), encoding="utf-8") as file:
        document = json.load(file)
    names = {package["name"] for package in document["packages"]}
    check({"etcd-rescue", "libarchive-dev", "libarchive13t64", "libc-ares-dev", "libcares2", "libnghttp2-dev", "libyaml-cpp-dev", "nlohmann-json3-dev",
           "libcryptsetup12", "libmount-dev", "libmount1", "libpugixml-dev", "libpugixml1v5", "libutfcpp-dev", "grub-pc-bin"} <= names,
          "the list lacks libraries: %s" % sorted(names))
    licences = {package["name"]: package["licenseDeclared"] for package in document["packages"]}
    check(licences["nlohmann-json3-dev"] == "MIT" and licences["libmount1"] == "GPL-2.0-or-later", "licences: %s" % licences)
    check(licences["libpugixml-dev"] == "MIT" and licences["libutfcpp-dev"] == "BSL-1.0", "licences: %s" % licences)
    known = {package["SPDXID"] for package in document["packages"]} | {"SPDXRef-DOCUMENT"}
    check(all({relation["spdxElementId"], relation["relatedSpdxElement"]} <= known for relation in document["relationships"]), "a relation to nothing")
    with open(os.path.join(release, "SHA256SUMS"), encoding="utf-8") as file:
        first = file.read()
    version = re.search(r"etcd-rescue-(\S+)-amd64.oci.tar", first)[1]
    bench.run([os.path.join(REPOSITORY, "image/release"), version])
    with open(os.path.join(REPOSITORY, "mkosi.output/release/SHA256SUMS"), encoding="utf-8") as file:
        check(file.read() == first, "a second release differs")
    return "%d files, %d packages" % (len(first.splitlines()), len(names))


ALL = {
    "empty-amd64": functools.partial(in_a_tree, suite="", architecture="amd64"),
    "empty-arm64": functools.partial(in_a_tree, suite="", architecture="arm64"),
    "debian-11": functools.partial(in_a_tree, suite="bullseye", architecture="amd64"),
    "debian-13": functools.partial(in_a_tree, suite="trixie", architecture="amd64"),
    "initramfs": in_an_initramfs,
    "object-store-arm64": object_store_on_arm64,
    "package": package,
    "container": container,
    "install": install,
    "publish": publish,
    "sums": sums,
    "certificate": certificate,
}
