"""The boot tier's cases of what the appliance must not do: open a disk with a wrong secret or in a changed image, start without its
signature, run out of memory. The disk stays as it is."""
import json
import re

from etcdlab import age, check

import disaster
import sealing
import vm
from cases import BOOT_PATIENCE, copy_disk, digest, done, result_of

STAYS_UP_SECONDS = 6   # a power-off takes under 2 s; longer than this is "stays up"
SMALL_MACHINE_MIB = 512
KEYS_OF_BOOT_LOADERS = b"\x1b\tec \r" * 8   # each opens a menu or a prompt in some loader


def a_wrong_secret_stays_on_the_screen(bench):
    image, _, uuid = bench.state_disk()
    disaster.new_secret(bench.path("wrong.json"))
    before = digest(image)
    credentials = {vm.JOB_CREDENTIAL: bench.job(consent={"luks-uuid": uuid}), vm.SECRET_CREDENTIAL: bench.path("wrong.json")}
    with vm.Vm(bench.machine(disks=[image], credentials=credentials, direct=True)) as running:
        reason = result_of(running, 4)
        check(not running.wait_off(STAYS_UP_SECONDS), "the machine went off before anybody could read the reason")
        check(running.is_running(), "QEMU says that the machine is not running")
        # A console that connects late gets the result, too.
        running.wait_for(rb"^RESULT exit=4 [\s\S]*Not rescued[\s\S]*^RESULT exit=4 .*\n\Z", BOOT_PATIENCE)
        # Wrapped lines are joined: the screen has 80 columns.
        screen = "".join(line.ljust(vm.SCREEN_COLUMNS) for line in running.screen())
    check(re.sub(r"\s+", "", f"RESULT exit=4 {reason}") in re.sub(r"\s+", "", screen), f"the screen does not show {reason!r}")
    check(uuid in reason, f"the reason does not name the disk: {reason}")
    check(digest(image) == before, "the disk was changed")
    return reason


def too_little_memory_is_said(bench):
    """A header that asks for 1 GiB, as Constellation's nodes have it, on a machine with half of it, and with a PC BIOS.

    The job is on the boot disk, and bytes arrive on the serial line while the boot loader runs."""
    image, secret, uuid = bench.state_disk()
    with bench.disk_key(secret, uuid) as key:
        disaster.run(["cryptsetup", "luksConvertKey", "--batch-mode", "--key-file", key, "--pbkdf", "argon2id", "--pbkdf-memory",
                      str(1 << 20), "--pbkdf-parallel", "4", "--pbkdf-force-iterations", "4", image])
    before = digest(image)
    boot_disk = sealing.image_with(bench, "with-job.raw", {sealing.JOB: bench.job(consent={"luks-uuid": uuid})})
    with vm.Vm(bench.machine(disks=[image], memory=SMALL_MACHINE_MIB, credentials={vm.SECRET_CREDENTIAL: secret}, bios=True,
                             boot_disk=boot_disk)) as running:
        running.type(KEYS_OF_BOOT_LOADERS)
        running.wait_for(rb"Loading etcd-rescue", BOOT_PATIENCE)
        running.type(KEYS_OF_BOOT_LOADERS)
        reason = result_of(running, 4)
    check(re.search(r"needs 1\d{3} MiB of memory", reason), f"the reason does not say how much memory is needed: {reason}")
    check(digest(image) == before, "the disk was changed")
    return reason


def the_bios_loader_offers_no_prompt(bench):
    """Not even when it cannot load the kernel."""
    disaster.write(bench.path("empty.efi"), "")
    boot_disk = sealing.image_with(bench, "broken.raw", {"EFI/BOOT/BOOTX64.EFI": bench.path("empty.efi")})
    with vm.Vm(bench.machine(bios=True, boot_disk=boot_disk)) as running:
        running.wait_for(rb"Cannot start etcd-rescue", BOOT_PATIENCE)
        running.type(KEYS_OF_BOOT_LOADERS)
        for key in ("esc", "c", "ret"):
            running.press(key)
        check(not running.wait_off(STAYS_UP_SECONDS), "the machine went off before anybody could read the reason")
        shown = "\n".join(running.screen())
        check("Cannot start etcd-rescue" in shown and not re.search(r"grub.*>", shown + running.console.decode(errors="replace")), shown)
    return "the reason is on the screen and the serial line"


def unsigned_is_refused(bench):
    """Firmware that knows our key alone does not start the image without its signature."""
    unsigned = copy_disk(sealing.part("efi"), bench.path("unsigned.efi"))
    disaster.run(["sbattach", "--remove", unsigned])
    image = sealing.image_with(bench, "unsigned.raw", {"EFI/BOOT/BOOTX64.EFI": unsigned})
    with vm.Vm(bench.machine(boot_disk=image, secure_boot=sealing.certificate())) as running:
        words = running.wait_for(rb"BdsDxe: failed to (?:load|start)[^\r\n]*Access Denied", BOOT_PATIENCE)
    return words[0].decode(errors="replace")


# -- a TPM keeps the secret from what is not the image -----------------------------------------------------------


def unseal_refused(bench, disk, words, look=lambda running: "", **parts):
    """A boot that must not get the secret: exit 4 with these words, disk unchanged. `look` gets the machine then."""
    image, secret, _ = disk
    before = digest(image)
    with vm.Vm(bench.machine(tpm_state=sealing.sealed(bench, secret, "tpm"), disks=[image], **parts)) as running:
        reason = result_of(running, 4)
        seen = look(running)
    for word in words:
        check(word in reason, f"the reason does not say {word!r}: {reason}")
    check(digest(image) == before, "the disk was changed")
    return reason + seen


def tpm_job(bench, disk):
    return bench.job(consent={"luks-uuid": disk[2]}, secret={"from": "tpm"})


def another_builders_image_cannot_unseal(bench):
    """Its job lies on the boot disk."""
    disk = bench.state_disk()
    boot_disk = sealing.image_of_another_builder(bench, {sealing.JOB: tpm_job(bench, disk)})
    return unseal_refused(bench, disk, ["signed with key", "sealed for key"], boot_disk=boot_disk)


def an_addon_on_the_esp_cannot_unseal(bench):
    disk = bench.state_disk()
    boot_disk = sealing.image_with_addon(bench, {sealing.JOB: tpm_job(bench, disk)})
    return unseal_refused(bench, disk, ["PCR 12", "add-ons on the ESP", "0" * 64], boot_disk=boot_disk)


def a_new_pin_is_typed_twice(bench):
    """By a job that seals; nothing of it is shown. The second time it is encrypted, and must still match."""
    job = bench.path("seal.json")
    disaster.write(job, json.dumps({"version": 1, "seal": {"to": "nv", "pin": True}, "secret": {"from": "credential"}}))
    secret = bench.path("secret.json")
    disaster.new_secret(secret)
    with vm.Vm(bench.machine(tpm=True, credentials={vm.JOB_CREDENTIAL: job, vm.SECRET_CREDENTIAL: secret})) as running:
        running.wait_for(rb"New PIN: ", BOOT_PATIENCE)
        running.type(sealing.PIN.encode() + b"\r")
        running.wait_for(rb"Repeat the PIN: ", BOOT_PATIENCE)
        disaster.write(bench.path("pin"), sealing.PIN + "\r\n")
        running.type(age.encrypt_as_shown(running.console.decode(errors="replace"), bench.path("pin")).encode())
        words = done(running)
    check(sealing.PIN.encode() not in running.console, "the console shows the PIN")
    return words


# Who may unseal: each run looks at it from another side.
CASES = {
    "tpm-other-builders-image": another_builders_image_cannot_unseal,
    "tpm-addon-on-esp": an_addon_on_the_esp_cannot_unseal,
    "tpm-new-pin": a_new_pin_is_typed_twice,
    "wrong-secret-stays-on-screen": a_wrong_secret_stays_on_the_screen,
    "too-little-memory-bios": too_little_memory_is_said,
    "bios-without-prompt": the_bios_loader_offers_no_prompt,
    "secure-boot-refuses-unsigned": unsigned_is_refused,
}
