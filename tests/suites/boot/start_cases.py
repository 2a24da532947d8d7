"""The boot tier's cases of the start: the first screen, and what happens when KVM fails or a kernel panics."""
import contextlib
import io
import os
import pty
import re
import shlex
import subprocess
import time
from functools import partial

from etcdlab import check
from etcdlab.tier import REPOSITORY

import boot
import disaster
import image_cases
import serial_console
import vm
from cases import BOOT_PATIENCE, OFF_PATIENCE, copy_disk
from wizard_cases import FIRST_SCREEN

BARE_READY = b"BARE READY"
BARE_INIT = "#!/bin/sh\necho BARE READY\nexec /bin/sleep 1000000\n"
# Its shell is the first process: the kernel panics when it ends.
MORTAL_INIT = "#!/bin/sh\necho BARE READY\nread word\necho heard $word\n"

# In front of the real QEMU: fails when it is asked for KVM, and leaves a process that does nothing.
QEMU_WITHOUT_KVM = """#!/bin/sh
case "$*" in *"-accel kvm"*) {complaint}; exec sleep 1000 ;; esac
exec {qemu} "$@"
"""
COMPLAINTS = {"internal error": "echo 'KVM internal error. Suberror: 1' >&2", "silence": "true",
              "no SMM": "echo 'System Management Mode not supported by this hypervisor.' >&2; exit 1"}
# In place of QEMU: a guest that is silent at each stage until a line is typed.
SLOW_GUEST = r"""#!/bin/sh
read -r _
printf '\033[2J\033[01;01HBdsDxe: loading Boot0001\r\nBdsDxe: star'; read -r _
printf 'ting Boot0001\r\n\033[!p\033]104\007'; read -r _
printf 'find      ok\r\nunlock '; read -r _
printf '   ok\r\n\r─\033[6n'; sleep 1
printf 'first screen'
"""


def bare_initrd(directory, init=BARE_INIT):
    """busybox and three lines of shell: the least that this kernel can come up with."""
    tree, out = os.path.join(directory, "bare"), os.path.join(directory, "bare.initrd")
    os.makedirs(os.path.join(tree, "bin"))
    disaster.run(["cp", "/bin/busybox", os.path.join(tree, "bin/busybox")])
    for name in ("sh", "sleep"):
        os.symlink("busybox", os.path.join(tree, "bin", name))
    disaster.write(os.path.join(tree, "init"), init, 0o755)
    disaster.run(["sh", "-c", "cd \"$1\" && find . | cpio --quiet -o -H newc | zstd -q -10 > \"$2\"", "sh", tree, out])
    return out


def the_power_button_works_at_the_first_screen(bench):
    with vm.Vm(bench.machine(direct=True)) as running:
        running.wait_for(FIRST_SCREEN.encode(), BOOT_PATIENCE)
        running.command("system_powerdown")
        check(running.wait_off(OFF_PATIENCE), "the power button does nothing when the first screen has just come")
    return "powered off"


def an_export_reaches_the_first_screen(bench, name, bios, disk_format=""):
    """With a BIOS the screen is in text mode, so it can be read too."""
    path = copy_disk(os.path.join(image_cases.exports(bench), name), bench.path(name))
    source = {"boot_disk": path, "boot_format": disk_format} if disk_format else {"boot_cd": path}
    with vm.Vm(bench.machine(bios=bios, **source)) as running:
        running.wait_for(FIRST_SCREEN.encode(), BOOT_PATIENCE)
        while bios and not re.search(FIRST_SCREEN, "\n".join(running.screen())):
            check(running.seconds() < BOOT_PATIENCE and running.read(1.0) is not None, "the screen does not show the wizard")
    return f"{name} with {'a BIOS' if bios else 'UEFI'}"


def kvm_that_fails_leads_to_emulation(bench):
    """By itself, and with one line that says so."""
    machine = bench.machine(direct=True, initrd=bare_initrd(bench.work))
    before = dict(os.environ)
    words = []
    for kind, complaint in COMPLAINTS.items():
        qemu = disaster.run(["sh", "-c", "command -v qemu-system-x86_64"]).strip()
        disaster.write(bench.path("bin/qemu-system-x86_64"), QEMU_WITHOUT_KVM.format(complaint=complaint, qemu=qemu), 0o755)
        os.environ.pop(vm.ACCELERATOR, None)
        os.environ["PATH"] = bench.path("bin") + ":" + before["PATH"]
        started, said = time.monotonic(), io.StringIO()
        try:
            with contextlib.redirect_stderr(said), vm.Vm(machine) as running:
                lost = running.started - started
                running.wait_for(BARE_READY, BOOT_PATIENCE)
        finally:
            os.environ["PATH"] = before["PATH"]
        check(running.accelerator == "tcg" and os.environ[vm.ACCELERATOR] == "tcg", "the machine is not emulated")
        check(said.getvalue().count("\n") == 1 and "KVM does not work here" in said.getvalue(), f"it said: {said.getvalue()!r}")
        words.append(f"{kind}: {lost:.1f} s lost")
    return "; ".join(words)


def at_a_terminal(machine, *answers):
    """What image/boot shows there, and its exit status. An answer is typed when its text was shown since the last one."""
    child, terminal = pty.fork()
    if child == 0:
        # The child must not run the parent's exit handlers, which remove the case's directory.
        try:
            os._exit(boot.boot(machine, job_given=False, timeout=BOOT_PATIENCE))
        except SystemExit as ending:
            os._exit(ending.code)
    shown, since = b"", 0
    while True:
        try:
            shown += os.read(terminal, 65536)
        except OSError:  # the child has ended
            os.close(terminal)
            return shown.decode(errors="replace"), os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
        if answers and answers[0][0] in shown[since:]:
            since = len(shown)
            os.write(terminal, answers[0][1])
            answers = answers[1:]


def a_panic_starts_the_machine_again(bench):
    """By itself, said on the console, and not for ever. The console takes keys: Ctrl-C shows the wizard's menu, and Ctrl-] leaves."""
    vm.MOST_PANICS = 2  # each takes seconds
    machine = bench.machine(direct=True, initrd=bare_initrd(bench.work, MORTAL_INIT))
    shown, status = at_a_terminal(machine, *[(BARE_READY, b"word%d\r" % number) for number in range(vm.MOST_PANICS)])
    check(status == 1 and f"panicked {vm.MOST_PANICS} times: Attempted to kill init!" in shown, f"exit {status}:\n{shown}")
    check(shown.count("Restarting the VM") == vm.MOST_PANICS - 1, f"it was not started again, or this was not said:\n{shown}")
    check(all(f"heard word{number}" in shown for number in range(vm.MOST_PANICS)), f"keys are lost:\n{shown}")
    shown, status = at_a_terminal(bench.machine(), (b"Scan again", b"\x03"), (b"Return to the wizard", b"\x1d"))
    check(status == 130, f"the wizard, and Ctrl-]: exit {status}:\n{shown}")
    check("Ctrl-] stops the VM" in shown and "BdsDxe" not in shown, f"the key is missing, or the firmware is shown:\n{shown}")
    return f"{vm.MOST_PANICS} panics, and the wizard's menu"


def a_slow_boot_reports_progress(bench):
    """Only between whole lines, and never on the wizard's screen. The client passes it on, but not the key that stops the VM."""
    disaster.write(bench.path("bin/qemu-system-x86_64"), SLOW_GUEST, 0o755)
    os.environ.update({"PATH": bench.path("bin") + ":" + os.environ["PATH"], vm.ACCELERATOR: "tcg"})
    report = "image/boot: still waiting for the VM"
    check(serial_console.PROGRESS_SECONDS < 15, "image/boot may be silent for 15 seconds")
    serial_console.PROGRESS_SECONDS = 0.1
    # The first answer waits for the raw mode, which discards earlier input.
    shown, status = at_a_terminal(bench.machine(), (b"Ctrl-] stops the VM", b""), *[(report.encode(), b"\n")] * 4)
    check(status == 0 and shown.count(report) >= 4, f"exit {status}:\n{shown!r}")
    check("BdsDxe" not in shown and "\x1b[2J" not in shown, f"the firmware's output is shown:\n{shown!r}")
    check("unlock    ok\r\n" in shown and "─\x1b[6nfirst screen" in shown, f"a report is in the guest's output:\n{shown!r}")

    # The case ends before image/boot has removed its files.
    subprocess.run(["mount", "-t", "tmpfs", "shm", "/dev/shm"], check=True)
    address = "exec:" + shlex.quote(os.path.join(REPOSITORY, "image/boot"))
    command = [os.path.join(REPOSITORY, "image/rescue-client"), address, "watch", "--timeout", str(BOOT_PATIENCE)]
    said = ""
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as client:
        while report not in said and (line := client.stderr.readline()):
            said += line
        client.terminate()
    check(report in said and "Ctrl-" not in said, "the client printed:\n" + said)
    return "four silences, and one behind the client"


def scripts_say_what_is_wrong(bench):
    """Their help needs no workshop; a disk that is not there, or that QEMU does not take, is no success; long stages give a sign of life."""
    image = os.path.dirname(os.path.dirname(os.path.realpath(boot.__file__)))
    outside = ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs none /etc && exec "$0" --help']
    for name in ("boot", "build", "demo", "export", "fleet", "release"):
        done = subprocess.run([*outside, os.path.join(image, name)], env={**os.environ, "ETCD_RESCUE_CACHE": "/proc/none"}, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, check=False)
        check(done.returncode == 0 and "image/" + name in done.stdout, f"image/{name} --help: exit {done.returncode}: {done.stdout}")
        check(name != "boot" or "use a copy" in " ".join(done.stdout.split()), "nobody says that a disk is written to: " + done.stdout)
    until_a_dot = '. "$0"; work() { until grep -qF "... ." "$1"; do sleep 0.2; done; }; stage Waiting "11 s" /dev/null work "$1" 2> "$1"'
    subprocess.run(["bash", "-c", until_a_dot, os.path.join(image, "lib/stage.sh"), bench.path("stage")], check=True, timeout=BOOT_PATIENCE)
    done = subprocess.run([os.path.join(image, "boot"), "--disk", "/nosuch.img"], stderr=subprocess.PIPE, text=True, check=False)
    check(done.returncode == 2 and "/nosuch.img does not exist" in done.stderr, f"exit {done.returncode}: {done.stderr}")
    status = boot.boot(bench.machine(disks=["/proc"]), job_given=False, timeout=BOOT_PATIENCE)
    check(status == 1, f"a folder as a disk: exit {status}")
    return "6 helps, 2 disks"


CASES = {
    "panic-starts-again": a_panic_starts_the_machine_again,
    "power-button-at-first-screen": the_power_button_works_at_the_first_screen,
    "bios-qcow2": partial(an_export_reaches_the_first_screen, name="etcd-rescue.qcow2", bios=True, disk_format="qcow2"),
    "bios-iso": partial(an_export_reaches_the_first_screen, name="etcd-rescue.iso", bios=True),
    "uefi-iso": partial(an_export_reaches_the_first_screen, name="etcd-rescue.iso", bios=False),
    "kvm-that-fails": kvm_that_fails_leads_to_emulation,
    "slow-boot-reports-progress": a_slow_boot_reports_progress,
    "scripts-say-what-is-wrong": scripts_say_what_is_wrong,
}
