"""The program behind image/boot: arguments, the live console, and the job's exit status."""
import argparse
import contextlib
import os
import signal
import sys
from collections.abc import Iterator

import vm
from serial_console import BOOT_TIME, ESCAPE_KEY, Display, attached, show

TIMED_OUT = 124
STOP_SIGNALS = (signal.SIGHUP, signal.SIGTERM)


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="image/boot", description="Boot the rescue image in QEMU, with this terminal as the VM's console.",
                                     epilog="The exit status is that of the job (RESULT exit=N), 124 after a timeout, "
                                            "or 1 if the VM stopped without a result.")
    parser.add_argument("--disk", action="append", default=[], metavar="IMG",
                        help="attach this raw disk image (can be repeated); the rescue modifies the file, so use a copy")
    parser.add_argument("--job", metavar="FILE", help="pass this job file as the systemd credential " + vm.JOB_CREDENTIAL)
    parser.add_argument("--secret", metavar="FILE", help="pass this master secret as the systemd credential " + vm.SECRET_CREDENTIAL)
    parser.add_argument("--via", choices=["smbios", "fw_cfg"], default="smbios",
                        help="how to pass the credentials to the VM (default: smbios)")
    parser.add_argument("--memory", type=int, default=2048, metavar="MIB", help="memory of the VM (default: 2048)")
    parser.add_argument("--tpm", action="store_true", help="attach a software TPM 2.0, which is empty at every start")
    parser.add_argument("--tpm-state", default="", metavar="DIR",
                        help="attach a software TPM 2.0 that keeps its state in DIR between boots; DIR is created on first use")
    parser.add_argument("--secure-boot", action="store_true", help="boot with Secure Boot, with only the image's certificate enrolled")
    parser.add_argument("--rpc", metavar="SOCKET", help="serve JSON-RPC for image/rescue-client on this Unix socket instead of showing the wizard")
    parser.add_argument("--direct", action="store_true", help="boot the kernel and initrd without firmware, which is faster")
    parser.add_argument("--accel", choices=["kvm", "tcg"], help="QEMU accelerator (default: KVM, or emulation if KVM fails)")
    parser.add_argument("--log", default="", metavar="FILE", help="also write the raw serial console output to FILE")
    parser.add_argument("--timeout", type=float, metavar="S", help="stop the VM after this many seconds")
    options = parser.parse_args()
    for path in (*options.disk, options.job, options.secret):
        if path and not os.path.exists(path):
            parser.error(f"{path} does not exist")
    if options.direct and (options.secure_boot or options.tpm_state):
        parser.error("--secure-boot and --tpm-state need the firmware, which --direct leaves out")
    return options


def follow(machine: vm.Vm, display: Display, job_given: bool, timeout: float | None) -> tuple[int, str]:
    """The console to its end: the exit status, and what is to be said of it."""
    while timeout is None or machine.seconds() < timeout:
        text = machine.read(1.0)
        if text and not machine.tap:
            display.show(text.replace(b"\r\n", b"\n"))
        result = machine.result()
        if text is None:
            if result:
                return result[0], ""
            if machine.has_failed():
                return 1, "QEMU exited with an error"
            if not job_given:
                return 0, ""
            return 1, "the VM stopped without reporting a result"
        # A failed job leaves the machine up for a person to read; a script has read it by now.
        if result and result[0] != 0 and not sys.stdout.isatty():
            return result[0], ""
    result = machine.result()
    return result[0] if result and result[0] != 0 else TIMED_OUT, f"timed out after {timeout:.0f} s"


@contextlib.contextmanager
def socket_at(path: str, machine: vm.Vm) -> Iterator[None]:
    """The machine's port has this name as long as the machine runs."""
    os.symlink(machine.socket("rpc"), path)
    try:
        yield
    finally:
        os.remove(path)


def boot(machine: vm.Machine, job_given: bool, timeout: float | None, rpc: str = "") -> int:
    end_key, its_name = (b"\x03", "Ctrl-C") if job_given else (ESCAPE_KEY, "Ctrl-]")
    at_terminal = sys.stdin.isatty() and sys.stdout.isatty()
    print(f"image/boot: booting {BOOT_TIME}", file=sys.stderr)
    if machine.disks:
        print(f"image/boot: a rescue modifies {', '.join(machine.disks)}; to keep the original, stop now and use a copy",
              file=sys.stderr)
    try:
        with Display("image/boot: ") as display, vm.Vm(machine) as running:
            port = socket_at(rpc, running) if rpc else contextlib.nullcontext()
            with port, attached(running, display, end_key) if at_terminal else contextlib.nullcontext():
                # Not on standard error, which rescue-client passes on to a user who cannot press the key.
                if at_terminal:
                    show(f"image/boot: {its_name} stops the VM\r\n".encode())
                status, said = follow(running, display, job_given, timeout)
    except (vm.MachineError, OSError) as error:
        status, said = 1, str(error)
    except KeyboardInterrupt:
        return 130
    if said:
        print(f"image/boot: {said}", file=sys.stderr)
    return status


def stop(received: int, _frame: object) -> None:
    """Exits so that the VM's files are removed. A hangup causes further signals, which must not interrupt that."""
    for number in (*STOP_SIGNALS, signal.SIGINT):
        signal.signal(number, lambda *_: None)
    sys.exit(128 + received)


def main() -> int:
    options = arguments()
    for number in STOP_SIGNALS:
        if signal.getsignal(number) != signal.SIG_IGN:  # as under nohup
            signal.signal(number, stop)
    if options.accel:
        os.environ[vm.ACCELERATOR] = options.accel
    credentials = {}
    if options.job:
        credentials[vm.JOB_CREDENTIAL] = options.job
    if options.secret:
        credentials[vm.SECRET_CREDENTIAL] = options.secret
    machine = vm.Machine(disks=options.disk, credentials=credentials, via=options.via, memory=options.memory,
                         direct=options.direct, tpm=options.tpm, log=options.log, rpc=bool(options.rpc),
                         tpm_state=options.tpm_state and os.path.abspath(options.tpm_state),
                         secure_boot=os.path.join(vm.IMAGE_DIR, "etcd-rescue.cer") if options.secure_boot else "")
    return boot(machine, bool(options.job), options.timeout, options.rpc or "")


if __name__ == "__main__":
    sys.exit(main())
