"""The boot tier's cases of whole rescues by a job. Each has its own firmware, boot disk, bus, TPM and way to its job and secret, so
that few boots cover them all."""
import base64
import json
import os
import shutil
import socket
import sys

from etcdlab import check, node_boot

import disaster
import image_cases
import memory
import screens
import sealing
import vm
from cases import BOOT_PATIENCE, REPOSITORY, copy_disk, digest, done

sys.path.append(os.path.join(REPOSITORY, "tests/suites/stores"))

import servers  # noqa: E402

PROMPT = rb"Enter the master secret, disk key or passphrase \(input is hidden\): "


def exported(bench, name):
    """A copy of an export of the image, because QEMU writes to the disk that it boots from."""
    return copy_disk(os.path.join(image_cases.exports(bench), name), bench.path(name))


def backup_disk(bench, secret):
    """A disk with /snapshot.db, a snapshot of the shared state disk's member."""
    os.mkdir(bench.path("backup"))
    shutil.copy(os.path.join(os.path.dirname(secret), "snapshot.db"), bench.path("backup/snapshot.db"))
    disaster.make_backup_disk(bench.path("backup.img"), bench.path("backup"))
    return bench.path("backup.img")


def with_secure_boot_from_a_vhd(bench):
    """Azure's disk format, Secure Boot that knows our key alone, the state disk behind NVMe; the secret comes from the TPM, into which
    an earlier boot has sealed it, and nothing of it stays in memory."""
    image, secret, uuid = bench.state_disk()
    needles = memory.Needles(bench, image, secret, uuid)
    job = bench.job(consent={"luks-uuid": uuid}, secret={"from": "tpm"})
    state = sealing.sealed(bench, secret, "tpm")
    with vm.Vm(bench.machine(secure_boot=sealing.certificate(), tpm_state=state, bus="nvme", disks=[image], stay=True,
                             boot_disk=exported(bench, "etcd-rescue.vhd"), boot_format="vpc",
                             credentials={vm.JOB_CREDENTIAL: job})) as running:
        words, found = memory.watched(running, bench, needles)
    memory.nothing_left(found)
    booted = bench.boot_node(image, secret)
    return f"{words}; while the volume was open memory held {', '.join(sorted(found['open']))}; afterwards nothing; {booted}"


def with_all_on_a_vmdk(bench):
    """VMware's disk format, SATA, Secure Boot, which the secret was sealed to; it lies on the boot disk, and so does the job."""
    image, secret, uuid = bench.state_disk()
    boot_disk = sealing.put_on_esp(sealing.sealed(bench, secret, "boot.img"), {
        sealing.JOB: bench.job(consent={"luks-uuid": uuid}, secret={"from": "tpm"})})
    disaster.run([os.path.join(REPOSITORY, "image/export"), "--image", boot_disk, "--out", bench.path("export"), "vmdk"])
    with vm.Vm(bench.machine(secure_boot=sealing.certificate(), tpm_state=sealing.sealed(bench, secret, "tpm-before"), bus="ahci",
                             disks=[image], boot_disk=bench.path("export/etcd-rescue.vmdk"), boot_format="vmdk")) as running:
        words = done(running)
        start = disaster.FIRST_LINE.search(running.console).start()
        screens.keep(bench, "job.txt", running.console[start:].decode(errors="replace"), screens.STAGES_END)
    return f"{words}; {bench.boot_node(image, secret)}"


def a_late_disk_is_waited_for(bench):
    """SCSI, two processors; the job comes on the kernel's command line, and the disk when the job is already looking for it. The same
    lines on hvc0. In memory only what the host gave is left: where the host put it, and where PID 1 keeps it."""
    image, secret, uuid = bench.state_disk()
    needles = memory.Needles(bench, image, secret, uuid)
    with open(bench.job(consent={"luks-uuid": uuid}), "rb") as file:
        job = base64.b64encode(file.read()).decode()
    with vm.Vm(bench.machine(direct=True, cpus=2, bus="virtio-scsi", hvc=True, stay=True, credentials={vm.SECRET_CREDENTIAL: secret},
                             cmdline=f"systemd.set_credential_binary={vm.JOB_CREDENTIAL}:{job}")) as running, \
            socket.socket(socket.AF_UNIX) as line:
        line.settimeout(BOOT_PATIENCE)
        line.connect(running.socket("hvc"))
        running.wait_for(rb"running an unattended job", BOOT_PATIENCE)
        running.hot_add(image)
        words, found = memory.watched(running, bench, needles)
        shown = b""
        while b"RESULT exit=0" not in shown:
            shown += line.recv(65536)
    for moment in memory.MOMENTS_AFTER:
        keys = [name for name in found[moment] if name in needles.disk]
        check(not keys, f"memory still holds, at {moment}: {keys}")
    return f"{words}; left of the credential: {', '.join(found['result']) or 'nothing'}; {bench.boot_node(image, secret)}"


def a_backup_on_a_second_disk_is_restored(bench):
    """The job comes by fw_cfg; somebody types the secret, which is neither shown nor left in memory."""
    image, secret, uuid = bench.state_disk()
    needles = memory.Needles(bench, image, secret, uuid)
    backup = backup_disk(bench, secret)
    before = digest(backup)
    job = bench.job(strategy="restore", consent={"luks-uuid": uuid}, disk={"luks-uuid": uuid}, secret={"from": "prompt"},
                    backup={"from": "LABEL=BACKUP:/snapshot.db"})
    with vm.Vm(bench.machine(direct=True, disks=[image, backup], via="fw_cfg", credentials={vm.JOB_CREDENTIAL: job},
                             stay=True)) as running:
        running.wait_for(PROMPT, BOOT_PATIENCE)
        running.type(needles.document + b"\n")
        words, found = memory.watched(running, bench, needles)
    memory.nothing_left(found)
    with open(bench.path("console.log"), "rb") as file:
        shown = needles.within(file.read())
    check(not shown, f"the console shows the {shown}")
    check(digest(backup) == before, "the backup's disk was changed")
    disaster.run([os.path.join(REPOSITORY, "tests/uml/read-state-disk"), "--image", image, "--secret", secret,
                  "--out", bench.path("after"), "--log", bench.path("uml-read.log")])
    for name in ("member/restored", "member/snap/db", "member.before-restore/snap/db"):
        check(os.path.isfile(bench.path("after/var/lib/etcd", name)), f"there is no {name} on the volume")
    served = node_boot.boot(image, secret, bench.path("node"))
    check(any(key.startswith(b"/registry/") for key in served), "the node's etcd has none of the backup's keys")
    return f"{words}; a node boots from the disk, and serves {len(served)} keys"


def a_snapshot_in_an_object_store_is_restored(bench):
    """The store's secret comes as a credential of its own; only because of it there is a network."""
    image, secret, uuid = bench.state_disk()
    os.mkdir(bench.path("bucket"))
    shutil.copy(os.path.join(os.path.dirname(secret), "snapshot.db"), bench.path("bucket"))
    with servers.google(bench, bench.path("bucket")) as (port, place, options):
        with open(os.path.join(options[-1], "serviceaccount.json"), encoding="utf-8") as file:
            account = json.load(file)
        with open(options[3], encoding="ascii") as file:
            account["trustedCaCert"] = file.read()
        account["endpoint"] = f"https://{servers.HOST_FOR_GUESTS}:{port}/storage/v1"
        disaster.write(bench.path("store.json"), json.dumps(account))
        job = bench.job(strategy="restore", consent={"luks-uuid": uuid}, backup={"from": place + "/snapshot.db"})
        credentials = {vm.JOB_CREDENTIAL: job, vm.SECRET_CREDENTIAL: secret, "etcd-rescue.store-secret": bench.path("store.json")}
        with vm.Vm(bench.machine(direct=True, disks=[image], network=True, credentials=credentials)) as running:
            words = done(running)
    with open(bench.path("console.log"), "rb") as file:
        shown = file.read()
    check(b"PRIVATE KEY" not in shown and b"Bearer" not in shown, "the console shows the store's secret")
    return words


CASES = {
    "secure-boot-vhd-nvme-tpm": with_secure_boot_from_a_vhd,
    "vmdk-ahci-job-on-boot-disk": with_all_on_a_vmdk,
    "late-scsi-disk-two-cpus-hvc": a_late_disk_is_waited_for,
    "restore-from-a-backup-disk": a_backup_on_a_second_disk_is_restored,
    "restore-from-an-object-store": a_snapshot_in_an_object_store_is_restored,
}
