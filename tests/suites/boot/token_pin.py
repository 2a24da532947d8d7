"""The boot tier's case of a systemd-tpm2 token with a PIN. Only the command line takes such a PIN, so the full program runs on
the image's kernel and libraries, with a real TPM driver."""
import os
import re
import shutil

from etcdlab import check, disks

import disaster
import sealing
import vm
from cases import BOOT_PATIENCE

# The TPM locks after the second wrong PIN. The first right one gets as far as the loop driver, which is not loaded.
ATTEMPTS = [("wrong", "the PIN is wrong; 1 attempt is left"), ("right", "as a loop device"),
            ("wrong", "the PIN is wrong, and the TPM is now locked"), ("right", "the TPM is locked after 2 failed attempts")]
INIT = """#!/test/busybox sh
/test/busybox mount -t proc proc /proc
/test/busybox mount -t sysfs sysfs /sys
/test/busybox mount -t devtmpfs devtmpfs /dev
for pin in %s; do
  LD_LIBRARY_PATH=/test /test/etcd-rescue inspect --disk /test/disk --token --passphrase-file /test/$pin
  echo ATTEMPT ENDED
done
echo ALL ENDED
exec /test/busybox sleep 1000000
""" % " ".join(pin for pin, _ in ATTEMPTS)


def a_wrong_pin_and_a_lockout_are_named(bench):
    files, state, socket = bench.path("tree/test"), bench.path("tpm-state"), bench.path("enrolling")
    for name, text in {"right": sealing.PIN, "wrong": "not-the-pin", "init": INIT}.items():
        disaster.write(os.path.join(files, name), text, 0o700)
    disk, key = disks.empty(files + "/disk", 3), bench.path("key")
    disaster.write(key, "passphrase")
    disaster.run(["cryptsetup", "luksFormat", "-q", "--offset", "4096", "--pbkdf", "pbkdf2", "--pbkdf-force-iterations", "1000", disk, key])
    with sealing.tpm_of_the_host(state, socket):
        disaster.run(["env", "NEWPIN=" + sealing.PIN, "systemd-cryptenroll", f"--unlock-key-file={key}", f"--tpm2-device=swtpm:path={socket}",
                      "--tpm2-pcrs=", "--tpm2-with-pin=yes", disk])
        for words in (["--setup-parameters", "--max-tries=2", "--recovery-time=7200", "--lockout-recovery-time=7200"], ["--clear-lockout"]):
            disaster.run(["tpm2_dictionarylockout", f"--tcti=swtpm:path={socket}", *words])
        # A TPM counts a power cut as a failed attempt.
        disaster.run(["tpm2_shutdown", f"--tcti=swtpm:path={socket}", "--clear"])
    for path in ["/bin/busybox", *re.findall(r"=> (/\S+)", disaster.run(["ldd", bench.program]))]:
        shutil.copy(path, files)
    disaster.run(["strip", "-o", files + "/etcd-rescue", bench.program])
    initrd = shutil.copy(sealing.part("initrd"), bench.path("initrd"))
    disaster.run(["sh", "-c", 'cd "$1" && find test | cpio --quiet -o -H newc | zstd -q -1 >> "$2"', "sh", bench.path("tree"), initrd])
    with vm.Vm(bench.machine(direct=True, initrd=initrd, cmdline="rdinit=/test/init", tpm_state=state)) as running:
        running.wait_for(rb"ALL ENDED", BOOT_PATIENCE)
    outputs = " ".join(running.console.decode(errors="replace").split()).split("ATTEMPT ENDED")
    for (pin, words), output in zip(ATTEMPTS, outputs):
        check(words in output, f"the {pin} PIN: expected {words!r} in: {output}")
    return f"{len(ATTEMPTS)} attempts"
