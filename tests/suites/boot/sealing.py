"""The secret in a TPM: what one boot of the image has sealed for others, and images with something added."""
import contextlib
import json
import os
import re
import shutil
import subprocess

from etcdlab import check
from etcdlab.tier import REPOSITORY

import disaster
import vm
from cases import OFF_PATIENCE, copy_disk
from rpc import client, ended

PIN = "correct-horse-8151623"
JOB = "etcd-rescue/job.json"   # on the ESP
STUBS = "/usr/lib/systemd/boot/efi"


# -- images besides the usual one --------------------------------------------------------------------------------


def part(ending):
    return os.path.join(vm.IMAGE_DIR, "etcd-rescue." + ending)


def certificate():
    """What the image is signed with."""
    return os.path.join(os.environ.get("ETCD_RESCUE_IMAGE_KEYS") or os.path.join(REPOSITORY, "image/keys"), "image.crt")


def esp_offset(image):
    table = disaster.run(["sfdisk", "--dump", image])
    return int(re.search(r"start= *(\d+),", table)[1]) * 512


def image_with(bench, name, files):
    """A copy of the image, with these further files ({path on the ESP: file}); a path that exists is replaced."""
    return put_on_esp(copy_disk(part("raw"), bench.path(name)), files)


def put_on_esp(image, files):
    esp = f"{image}@@{esp_offset(image)}"
    for path, file in files.items():
        folders = path.split("/")[:-1]
        for depth in range(1, len(folders) + 1):
            disaster.run(["sh", "-c", "mdir -b -i \"$1\" \"$2\" > /dev/null 2>&1 || mmd -i \"$1\" \"$2\"", "sh", esp,
                          "::/" + "/".join(folders[:depth])])
        disaster.run(["mcopy", "-o", "-i", esp, file, "::/" + path])
    return image


def image_of_another_builder(bench, files):
    """The same kernel, initrd and command line, signed with a key of its own."""
    key, public, kernel = bench.path("other.key"), bench.path("other.pem"), bench.path("other.efi")
    disaster.run(["openssl", "genrsa", "-out", key, "2048"])
    disaster.run(["openssl", "rsa", "-in", key, "-pubout", "-out", public])
    with open(part("cmdline"), encoding="utf-8") as file:
        cmdline = file.read().strip()
    disaster.run(["ukify", "build", "--linux", part("vmlinuz"), "--initrd", part("initrd"), "--stub", f"{STUBS}/linuxx64.efi.stub",
                  "--cmdline", cmdline, "--os-release", "ID=debian\nVERSION_ID=13\n", "--uname", "6.12", "--pcr-private-key", key,
                  "--pcr-public-key", public, "--pcr-banks", "sha256", "--output", kernel])
    return image_with(bench, "other.raw", {"EFI/BOOT/BOOTX64.EFI": kernel, **files})


def image_with_addon(bench, files):
    """The image itself, with a kernel command line add-on beside it."""
    addon = bench.path("more.addon.efi")
    disaster.run(["ukify", "build", "--cmdline", "etcd-rescue.addon=1", "--stub", f"{STUBS}/addonx64.efi.stub", "--output", addon])
    return image_with(bench, "addon.raw", {"EFI/BOOT/BOOTX64.EFI.extra.d/more.addon.efi": addon, **files})


# -- sealing -----------------------------------------------------------------------------------------------------


@contextlib.contextmanager
def tpm_of_the_host(state, socket):
    """A software TPM with this state while somebody on the host uses it, through this socket."""
    vm.make_tpm(state)
    os.mkfifo(socket + ".pid")  # swtpm writes its process ID when it listens
    process = subprocess.Popen(
        ["swtpm", "socket", "--tpm2", "--tpmstate", f"dir={state}", "--server", f"type=unixio,path={socket}", "--ctrl",
         f"type=unixio,path={socket}.ctrl", "--flags", "not-need-init,startup-clear", "--pid", f"file={socket}.pid"],
        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        with open(socket + ".pid", encoding="utf-8") as listens:
            listens.read()
        yield
    finally:
        process.terminate()
        process.wait()


def sealed(bench, secret, name):
    """This case's own copy of what the secret was sealed into, once a run:
    tpm         a TPM's state, with the secret in its NV index
    boot.img    the disk that was booted, with the secret on its ESP; opens with tpm-before, the same TPM without an NV index
    text        sealed outside, for this image, with the PIN; opens with both
    """
    source = os.path.join(bench.once("sealed", lambda folder: seal_everywhere(bench, secret, folder)), name)
    disaster.run(["cp", "-r", "--sparse=always", source, bench.path(name)])
    return bench.path(name)


def seal_everywhere(bench, secret, folder):
    state, key, pin, socket = os.path.join(folder, "tpm"), bench.path("image.pem"), bench.path("pin"), bench.path("sealing")
    disaster.write(key, disaster.run(["openssl", "x509", "-in", certificate(), "-noout", "-pubkey"]))
    disaster.write(pin, PIN)
    with tpm_of_the_host(state, socket):
        text = disaster.run([bench.program, "seal-secret", "--secret", secret, "--tpm", socket, "--image-key", key, "--with-pin",
                             "--pin", pin, "--to", "console"])
    disaster.write(os.path.join(folder, "text"), text)
    boot_disk = copy_disk(part("raw"), os.path.join(folder, "boot.img"))
    with vm.Vm(bench.machine(secure_boot=certificate(), tpm_state=state, boot_disk=boot_disk, rpc=True,
                             credentials={vm.SECRET_CREDENTIAL: secret})) as running:

        def seal(words, to, *options, any_system=False):
            job = bench.path("seal.json")
            disaster.write(job, json.dumps({"version": 1, "seal": {"to": to, "any-system": any_system},
                                            "secret": {"from": "credential"}}))
            ended(running, client(running.socket("rpc"), "job", job, *options), 0, words)

        job = bench.path("report.json")
        disaster.write(job, json.dumps({"version": 1, "consent": {"luks-uuid": "00000000-0000-4000-8000-000000000000"}, "report": {"disk": {"path": "/dev/vda1"}}}))
        ended(running, client(running.socket("rpc"), "job", job), 2, "this system was booted from that disk")
        # Opens with Secure Boot only.
        seal("PCR 12 and 7", "esp")
        shutil.copytree(state, os.path.join(folder, "tpm-before"))
        seal("NV index", "nv", "--power-off", any_system=True)
        check(running.wait_off(OFF_PATIENCE), "the machine did not power off")
