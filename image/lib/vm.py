"""A virtual machine that boots the appliance: QEMU, its firmware, a software TPM, and the guest's console.

Used by image/boot (people), image/demo and tests/suites/boot. Secrets reach the guest as systemd credentials through
files in a private directory on tmpfs, never through an argument list. Every process that is started here is
ended here, by its own handle.
"""
import base64
import contextlib
import ctypes
import json
import os
import re
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from io import BufferedRWPair
from typing import IO, Any

IMAGE_DIR = os.path.join(os.path.dirname(__file__), "..", "..", "mkosi.output")
FIRMWARE_CODE = "/usr/share/OVMF/OVMF_CODE_4M.fd"
FIRMWARE_CODE_SECURE = "/usr/share/OVMF/OVMF_CODE_4M.secboot.fd"
FIRMWARE_VARS = "/usr/share/OVMF/OVMF_VARS_4M.fd"
# Whoever enrols a key names itself by a UUID; this one is made up.
KEY_OWNER = "7f1f4d0c-6c3b-4f0e-9d5c-2f6b5a1e8c44"

JOB_CREDENTIAL = "etcd-rescue.job"
SECRET_CREDENTIAL = "etcd-rescue.master-secret"
TPM_CREDENTIAL = "etcd-rescue.tpm-secret"

# The last line of `etcd-rescue run`; serial lines end with CR LF.
RESULT = re.compile(rb"^RESULT exit=(\d+) ([^\r\n]*)\r?\n", re.MULTILINE)
# What firmware and systemd send to set up a terminal; of no use in a log and harmful on the caller's own.
ESCAPES = re.compile(rb"\x1b(?:\][^\x07\x1b]*(?:\x07|\x1b\\)|\[[0-9;?=!>]*[A-Za-z]|[()][A-Z0-9]|[=>c78]"
                     rb"|P[^\x1b]*\x1b\\)")
# An escape sequence that the next bytes will complete.
UNFINISHED_ESCAPE = re.compile(rb"\x1b[^A-Za-z\x07]{0,40}$")

# The last line of a kernel that has given up: nothing comes after it. Emulated on a busy machine, some do in their first second.
PANIC = re.compile(rb"---\[ end Kernel panic - not syncing: (.*?) \]---")
MOST_PANICS = 3
RESTARTING = "Restarting the VM."
# VGA text mode: a character and an attribute byte for each cell.
TEXT_SCREEN, SCREEN_COLUMNS, SCREEN_ROWS = 0xB8000, 80, 25

PR_SET_PDEATHSIG = 1
# Environment, for people who know: "kvm", or "tcg", which emulates. Else KVM is tried, and emulation follows where it fails.
ACCELERATOR = "ETCD_RESCUE_ACCEL"
# To the console's first bytes: firmware clears the screen after 1 s; without firmware PID 1 does, 2 to 3 s later.
KVM_PATIENCE_SECONDS = 12
# Without the features that are slow to emulate: string instructions that go byte by byte, registers that are saved at each
# task switch, five-level paging and additional access checks. That saves about a third of the boot time.
EMULATED_CPU = "max,erms=off,fsrm=off,xsave=off,avx=off,la57=off,smap=off,pku=off,pks=off"
# What QEMU says when KVM is absent, shut, or gives up on a guest. After that it may stay up and do nothing.
# A nested KVM may also lack System Management Mode, which Secure Boot needs.
KVM_FAILED = re.compile(r"^.*(?:kvm|not supported by this hypervisor).*$", re.MULTILINE | re.IGNORECASE)
MONITOR_PATIENCE_SECONDS = 60


class MachineError(Exception):
    """The machine could not be started, or did not do what was waited for."""


def die_with_parent() -> None:
    """In the child: be killed when the parent dies, so that a killed script leaves no QEMU behind."""
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


def private_directory() -> str:
    """A directory that only this user may enter, in memory where the machine has a tmpfs."""
    memory = "/dev/shm" if os.path.isdir("/dev/shm") else None
    return tempfile.mkdtemp(prefix="etcd-rescue-vm-", dir=memory)


def make_tpm(state: str) -> None:
    """A new software TPM's state. One bank of PCRs: firmware measures the image into each, which takes seconds under emulation."""
    os.makedirs(state, mode=0o700, exist_ok=True)
    subprocess.run(["swtpm_setup", "--tpm2", "--tpm-state", state, "--pcr-banks", "sha256"], stdin=subprocess.DEVNULL,
                   stdout=subprocess.DEVNULL, check=True)


def end(child: subprocess.Popen[bytes]) -> None:
    """As a child is asked to; and if it does not end, as it is not."""
    if child.poll() is None:
        child.terminate()
        try:
            child.wait(10)
        except subprocess.TimeoutExpired:
            child.kill()


@dataclass
class Machine:
    """What the machine is made of. Paths; memory in MiB."""
    disks: list[str] = field(default_factory=list)
    bus: str = "virtio-blk"                          # of the disks: or virtio-scsi, nvme, ahci
    credentials: dict[str, str] = field(default_factory=dict)  # name -> file
    via: str = "smbios"                              # or "fw_cfg": how credentials travel
    memory: int = 2048
    cpus: int = 0                                    # 0: two with KVM, else one
    cpu: str = ""                                    # QEMU's model; by default the most capable one
    image: str = "etcd-rescue"                       # or "etcd-rescue-debug"
    direct: bool = False                             # kernel and initrd without firmware
    initrd: str = ""                                 # direct: instead of the image's
    secure_boot: str = ""                            # certificate: the firmware starts what it has signed, and nothing else
    network: bool = False                            # a card; the host is 10.0.2.2
    hvc: bool = False                                # a virtio console (hvc0), on socket("hvc")
    second_serial: bool = False                      # ttyS1, on socket("serial1")
    tpm: bool = False
    tpm_state: str = ""                              # directory that outlives the machine, made if absent; else a new TPM
    smbios: list[str] = field(default_factory=list)       # further OEM strings (type 11), in plain sight
    boot_disk: str = ""                              # instead of image_dir's; writable then
    rpc: bool = False                                # virtio-serial port org.etcd-rescue.0, on socket("rpc")
    cmdline: str = ""                                # direct: more words for the kernel
    boot_format: str = "raw"                         # of boot_disk, as QEMU names it
    bios: bool = False                               # SeaBIOS instead of UEFI
    boot_cd: str = ""                                # an ISO image to boot instead of a disk
    stay: bool = False                               # after power-off memory stays, to be looked at
    image_dir: str = IMAGE_DIR
    log: str = ""                                    # raw console bytes


Show = Callable[[bytes], None]


class Vm:
    """A running machine; use as a context manager."""
    accelerator: str                    # of QEMU: "kvm" or "tcg"
    started: float                      # by time.monotonic()
    console: bytes                      # everything so far, escape sequences removed
    tap: Show | None = None             # hears the serial line's bytes as they come
    _undecoded: bytes                   # the beginning of an escape sequence
    _begin: int                         # of what the running kernel has said, in `console`
    _panics: int
    _scratch: str                       # directory for QEMU's sockets and files
    _log: IO[bytes] | None
    _qemu: subprocess.Popen[bytes]
    _input: IO[bytes]                   # the serial line
    _output: IO[bytes]
    _monitor: BufferedRWPair | None     # QMP; from the first command on

    def __init__(self, machine: Machine) -> None:
        self.machine = machine
        self._ends = contextlib.ExitStack()  # of all that _start() starts and makes

    def __enter__(self) -> "Vm":
        wanted = os.environ.get(ACCELERATOR)
        try:
            self._start(wanted or "kvm")
            if not wanted and (trouble := self._trouble_with_kvm()):
                self._qemu.kill()  # its monitor may be as dead as the machine
                self._qemu.wait()
                self._ends.close()
                if ACCELERATOR not in os.environ:  # else another thread has said it meanwhile
                    print(f"KVM does not work here ({trouble}); falling back to emulation, which is slower", file=sys.stderr,
                          flush=True)
                # This program's further machines, and those of programs that it starts, do not try again.
                os.environ[ACCELERATOR] = "tcg"
                self._start("tcg")
        except BaseException:
            self._ends.close()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self._ends.close()

    # -- watching the console ------------------------------------------------------------------------

    def seconds(self) -> float:
        """Since power-on."""
        return time.monotonic() - self.started

    def work(self) -> float:
        """Seconds of processor time that the machine has used so far: what other programs do at the same time does not count."""
        with open(f"/proc/{self._qemu.pid}/stat", encoding="ascii") as file:
            fields = file.read().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def read(self, timeout: float) -> bytes | None:
        """The next cleaned console bytes; b"" on timeout, None when the machine is off."""
        ready, _, _ = select.select([self._output], [], [], max(timeout, 0))
        if not ready:
            if self.accelerator == "kvm" and (trouble := KVM_FAILED.search(self._complaints())):
                raise MachineError(f"KVM failed ({trouble[0]}); set {ACCELERATOR}=tcg to use emulation")
            return b""
        raw = os.read(self._output.fileno(), 65536)
        if not raw:
            self._qemu.wait()
            sys.stderr.write(self._complaints())
            return None
        silent = not self.console[self._begin:].strip()
        clean = self._hear(raw)
        # Started again, and past its firmware's own resets; the end of the panic's last line may come late.
        if self._panics and silent and self.console[self._begin:].strip():
            self.command("set-action", reboot="shutdown")
        if panic := PANIC.search(self.console, self._begin):
            clean += self._start_again(panic[1].decode(errors="replace"))
        return clean

    def _hear(self, raw: bytes) -> bytes:
        """The same without escape sequences."""
        if self._log:
            self._log.write(raw)
        if self.tap:
            self.tap(raw)
        text = self._undecoded + raw
        unfinished = UNFINISHED_ESCAPE.search(text)
        cut = unfinished.start() if unfinished else len(text)
        self._undecoded = text[cut:]
        clean = ESCAPES.sub(b"", text[:cut])
        self.console += clean
        return clean

    def _start_again(self, reason: str) -> bytes:
        """After a panic: as somebody would who sees it. What that says is part of the console."""
        self._panics += 1
        if self._panics == MOST_PANICS:
            raise MachineError(f"the VM's kernel panicked {MOST_PANICS} times: {reason}")
        clean = self._hear(f"\r\nThe VM's kernel panicked ({reason}). {RESTARTING}\r\n".encode())
        self._begin = len(self.console)
        self.command("set-action", reboot="reset")  # -no-reboot would end the machine instead
        self.command("system_reset")
        return clean

    def wait_for(self, pattern: bytes | re.Pattern[bytes], timeout: float, show: Show | None = None) -> re.Match[bytes]:
        """Reads until the regular expression matches the whole console so far; returns the match."""
        compiled = re.compile(pattern, re.MULTILINE) if isinstance(pattern, bytes) else pattern
        deadline = time.monotonic() + timeout
        while True:
            match = compiled.search(self.console)
            if match:
                return match
            left = deadline - time.monotonic()
            if left <= 0:
                raise MachineError(f"timed out after {timeout:.0f} s waiting for {compiled.pattern!r} on the console")
            clean = self.read(min(left, 1.0))
            if clean is None:
                match = compiled.search(self.console)
                if match:
                    return match
                raise MachineError(f"the VM stopped before its console showed {compiled.pattern!r}")
            if show and clean:
                show(clean)

    def wait_off(self, timeout: float, show: Show | None = None) -> bool:
        """True when the machine powers itself off in time."""
        deadline = time.monotonic() + timeout
        while (left := deadline - time.monotonic()) > 0:
            clean = self.read(min(left, 1.0))
            if clean is None:
                return True
            if show and clean:
                show(clean)
        return False

    def result(self) -> tuple[int, str] | None:
        """(exit, words) of the job's last line, or None."""
        match = RESULT.search(self.console)
        return (int(match[1]), match[2].decode(errors="replace").strip()) if match else None

    def has_failed(self) -> bool:
        """It has ended, and not because the machine was switched off: QEMU has said why."""
        return self._qemu.poll() not in (None, 0)

    def wait_shut_down(self, timeout: float) -> bool:
        """With Machine.stay: True when the machine has shut itself down in time; its memory is still there."""
        deadline = time.monotonic() + timeout
        while time.monotonic() < deadline:
            if self.command("query-status")["status"] == "shutdown":
                return True
            self.read(1.0)
        return False

    def socket(self, name: str) -> str:
        """Of the port "rpc" or the console "hvc" or "serial1": it is there once QEMU's monitor answers."""
        self.command("query-status")
        return os.path.join(self._scratch, name)

    def press(self, *codes: str) -> None:
        """Keys of the machine's keyboard, all together (QEMU's names)."""
        self.command("send-key", keys=[{"type": "qcode", "data": code} for code in codes], **{"hold-time": 20})

    def hot_add(self, path: str, name: str = "late", read_only: bool = False, **device: str) -> None:
        """Attaches a further disk to the running machine (bus virtio-scsi). `name` is its ID in QEMU, and `device` has further properties."""
        self.command("blockdev-add", **{"driver": "raw", "node-name": name + "-file", "read-only": read_only,
                                        "file": {"driver": "file", "filename": path}})
        self.command("device_add", **{"driver": "scsi-hd", "bus": "scsi0.0", "drive": name + "-file", "id": name, **device})

    def type(self, text: bytes) -> None:
        """Bytes to the serial line."""
        self._input.write(text)
        self._input.flush()

    def save_memory(self, path: str) -> None:
        """All of the machine's memory, as it is now: pause the machine first (command "stop")."""
        self.command("pmemsave", val=0, size=self.machine.memory << 20, filename=path)

    def is_running(self) -> bool:
        """What QEMU says, not what the console looks like."""
        return self._qemu.poll() is None and self.command("query-status")["running"]

    def screen(self) -> list[str]:
        """The lines on the machine's screen while it is in text mode (direct boot: no firmware framebuffer)."""
        cells = os.path.join(self._scratch, "screen")
        self.command("pmemsave", val=TEXT_SCREEN, size=SCREEN_COLUMNS * SCREEN_ROWS * 2, filename=cells)
        with open(cells, "rb") as file:
            text = file.read()[::2].decode("cp437")
        return [text[start:start + SCREEN_COLUMNS].rstrip() for start in range(0, len(text), SCREEN_COLUMNS)]

    def command(self, name: str, **arguments: Any) -> Any:
        """A QMP command's return value."""
        if self._monitor is None:
            self._monitor = self._connect()
            json.loads(self._monitor.readline())  # greeting
            self.command("qmp_capabilities")
        self._monitor.write(json.dumps({"execute": name, "arguments": arguments}).encode() + b"\n")
        self._monitor.flush()
        while True:
            answer = json.loads(self._monitor.readline())
            if "return" in answer:
                return answer["return"]
            if "error" in answer:
                raise MachineError(f"QEMU refused {name}: {answer['error']['desc']}")

    def _connect(self) -> BufferedRWPair:
        """To the monitor. QEMU makes its socket a moment after it was started, and says nothing then."""
        deadline = time.monotonic() + MONITOR_PATIENCE_SECONDS
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(300)  # writing all memory to a slow disk
            while True:
                try:
                    connection.connect(os.path.join(self._scratch, "monitor"))
                    return connection.makefile("rwb")
                except (FileNotFoundError, ConnectionRefusedError) as error:
                    if self._qemu.poll() is not None or time.monotonic() > deadline:
                        raise MachineError("cannot connect to QEMU's monitor") from error
                time.sleep(0.05)

    # -- starting and ending -------------------------------------------------------------------------

    def _file(self, name: str) -> str:
        path = os.path.normpath(os.path.join(self.machine.image_dir, name))
        if not os.path.exists(path):
            raise MachineError(f"{path} is missing: run image/build first")
        return path

    def _trouble_with_kvm(self) -> str:
        """Why KVM does not run this machine; "" once the console shows anything. /dev/kvm proves nothing: in nested machines it
        can exist, run a few instructions, and fail in the firmware, or for ever do nothing."""
        while self.seconds() < KVM_PATIENCE_SECONDS:
            ready, _, _ = select.select([self._output], [], [], 0.1)
            if said := KVM_FAILED.search(self._complaints()):
                return said[0]
            if ready and self.read(0) is None and self._qemu.returncode == 0:
                return "the VM reset immediately"
            if ready:
                return ""
        return f"no console output for {KVM_PATIENCE_SECONDS} s"

    def _complaints(self) -> str:
        """What QEMU has written to its standard error."""
        with open(os.path.join(self._scratch, "errors"), encoding="utf-8", errors="replace") as file:
            return file.read()

    def _start(self, accelerator: str) -> None:
        self.accelerator = accelerator
        self.console = self._undecoded = b""
        self._begin = self._panics = 0
        self._monitor = None
        self._scratch = private_directory()
        self._ends.callback(shutil.rmtree, self._scratch, ignore_errors=True)
        self._log = self._ends.enter_context(open(self.machine.log, "wb", buffering=0)) if self.machine.log else None
        arguments = self._platform() + self._boot_source() + self._disks() + self._credentials()
        if self.machine.tpm or self.machine.tpm_state:
            arguments += self._tpm()
        if self.machine.rpc:
            arguments += ["-device", "virtio-serial-pci,id=rpc", "-chardev", f"socket,id=rpc,path={self._scratch}/rpc,server=on,wait=off",
                          "-device", "virtserialport,bus=rpc.0,chardev=rpc,name=org.etcd-rescue.0"]
        if self.machine.network:
            arguments += ["-nic", "user,model=virtio-net-pci"]
        if self.machine.stay:
            arguments.append("-no-shutdown")
        self.started = time.monotonic()
        with open(os.path.join(self._scratch, "errors"), "wb") as errors:
            self._qemu = self._spawn(["qemu-system-x86_64", *arguments], subprocess.PIPE, errors)
        assert self._qemu.stdin and self._qemu.stdout
        self._input, self._output = self._qemu.stdin, self._qemu.stdout
        self._ends.callback(self._quit)

    def _spawn(self, command: list[str], lines: int = subprocess.DEVNULL, errors: IO[bytes] | None = None) -> subprocess.Popen[bytes]:
        """`lines`: its standard input and output."""
        try:
            child = subprocess.Popen(command, stdin=lines, stdout=lines, stderr=errors, preexec_fn=die_with_parent)
        except FileNotFoundError as error:
            raise MachineError(f"{command[0]} is not installed") from error
        self._ends.enter_context(child)  # waits, and closes its pipes
        self._ends.callback(end, child)
        return child

    def _quit(self) -> None:
        """QEMU flushes the disks; what it does not do by itself is done by signal, as with all others."""
        if self._qemu.poll() is None:
            with contextlib.suppress(MachineError, OSError, ValueError, subprocess.TimeoutExpired):
                self.command("quit")
                self._qemu.wait(10)

    def _platform(self) -> list[str]:
        kvm = self.accelerator == "kvm"
        machine = "q35,smm=on" if self.machine.secure_boot else "q35"
        arguments = ["-nodefaults", "-no-user-config", "-machine", machine, "-accel", self.accelerator,
                     "-cpu", self.machine.cpu or ("max" if kvm else EMULATED_CPU),
                     "-smp", str(self.machine.cpus or (2 if kvm else 1)),
                     "-m", str(self.machine.memory), "-device", "VGA", "-device", "virtio-rng-pci", "-no-reboot",
                     "-display", "none",
                     "-chardev", "stdio,id=serial,signal=off", "-serial", "chardev:serial",
                     "-qmp", f"unix:{self._scratch}/monitor,server=on,wait=off"]
        if self.machine.second_serial:
            arguments += ["-chardev", f"socket,id=serial1,path={self._scratch}/serial1,server=on,wait=off",
                          "-serial", "chardev:serial1"]
        if self.machine.hvc:
            arguments += ["-device", "virtio-serial-pci", "-device", "virtconsole,chardev=hvc",
                          "-chardev", f"socket,id=hvc,path={self._scratch}/hvc,server=on,wait=off"]
        return arguments

    def _boot_source(self) -> list[str]:
        if self.machine.direct:
            with open(self._file(f"{self.machine.image}.cmdline"), encoding="ascii") as file:
                cmdline = f"{file.read().strip()} {self.machine.cmdline}".strip()
            return ["-kernel", self._file("etcd-rescue.vmlinuz"), "-append", cmdline,
                    "-initrd", self.machine.initrd or self._file(f"{self.machine.image}.initrd")]
        boot = ["-drive", self._boot_drive(), "-device", "virtio-blk-pci,drive=boot,bootindex=0"]
        if self.machine.boot_cd:
            boot = ["-drive", f"if=none,id=boot,media=cdrom,format=raw,file={self.machine.boot_cd}",
                    "-device", "ide-cd,drive=boot,bus=ide.5,bootindex=0"]
        if self.machine.bios:
            return boot
        variables = os.path.join(self._scratch, "vars.fd")
        code, secure = FIRMWARE_CODE, []
        if self.machine.secure_boot:
            # Only the firmware, in system management mode, may write its variables.
            code = FIRMWARE_CODE_SECURE
            secure = ["-global", "driver=cfi.pflash01,property=secure,value=on", "-global", "ICH9-LPC.disable_s3=1"]
            self._enrol(variables)
        else:
            shutil.copyfile(FIRMWARE_VARS, variables)
        return secure + ["-drive", f"if=pflash,unit=0,format=raw,readonly=on,file={code}",
                         "-drive", f"if=pflash,unit=1,format=raw,file={variables}", *boot]

    def _enrol(self, variables: str) -> None:
        """Firmware variables that know this certificate alone, as platform key, exchange key and signer of images."""
        owner = [KEY_OWNER, self.machine.secure_boot]
        command = ["virt-fw-vars", "--input", FIRMWARE_VARS, "--output", variables, "--set-pk", *owner, "--add-kek", *owner,
                   "--add-db", *owner, "--secure-boot"]
        try:
            done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                  check=False)
        except FileNotFoundError as error:
            raise MachineError("virt-fw-vars is not installed") from error
        if done.returncode != 0:
            raise MachineError(f"cannot enroll the Secure Boot certificate {self.machine.secure_boot}: {done.stdout}")

    def _boot_drive(self) -> str:
        if self.machine.boot_disk:
            return (f"if=none,id=boot,format={self.machine.boot_format},cache=writeback,snapshot=off,"
                    f"file={self.machine.boot_disk}")
        return f"if=none,id=boot,format=raw,readonly=on,file={self._file(self.machine.image + '.raw')}"

    def _disks(self) -> list[str]:
        device = {"virtio-blk": "virtio-blk-pci", "virtio-scsi": "scsi-hd,bus=scsi0.0", "nvme": "nvme",
                  "ahci": "ide-hd"}[self.machine.bus]
        arguments = ["-device", "virtio-scsi-pci,id=scsi0"] if self.machine.bus == "virtio-scsi" else []
        for number, path in enumerate(self.machine.disks):
            more = {"nvme": f",serial=disk{number}", "ahci": f",bus=ide.{number}"}.get(self.machine.bus, "")
            # Writeback keeps the guest's flushes, and unlike cache=none works on every file system.
            arguments += ["-drive", f"if=none,id=disk{number},format=raw,cache=writeback,file={path}",
                          "-device", f"{device},drive=disk{number}{more}"]
        return arguments

    def _credentials(self) -> list[str]:
        arguments = [word for text in self.machine.smbios for word in ("-smbios", f"type=11,value={text}")]
        for number, (name, path) in enumerate(self.machine.credentials.items()):
            if self.machine.via == "fw_cfg":
                arguments += ["-fw_cfg", f"name=opt/io.systemd.credentials/{name},file={path}"]
                continue
            with open(path, "rb") as file:
                content = base64.b64encode(file.read()).decode()
            text = os.path.join(self._scratch, f"smbios{number}")
            with open(text, "w", encoding="ascii", opener=lambda p, f: os.open(p, f, 0o600)) as file:
                file.write(f"io.systemd.credential.binary:{name}={content}")
            arguments += ["-smbios", f"type=11,path={text}"]
        return arguments

    def _tpm(self) -> list[str]:
        control, log = os.path.join(self._scratch, "tpm"), os.path.join(self._scratch, "tpm.log")
        state = self.machine.tpm_state or os.path.join(self._scratch, "tpm-state")
        if not os.path.isdir(state) or not os.listdir(state):
            make_tpm(state)
        swtpm = self._spawn(["swtpm", "socket", "--tpm2", "--tpmstate", f"dir={state}",
                             "--ctrl", f"type=unixio,path={control}", "--log", f"file={log}"])
        deadline = time.monotonic() + 10
        while not os.path.exists(control):
            if time.monotonic() > deadline or swtpm.poll() is not None:
                with open(log, encoding="utf-8", errors="replace") as file:
                    raise MachineError(f"swtpm did not start: {file.read()}")
            time.sleep(0.02)
        return ["-chardev", f"socket,id=tpm,path={control}", "-tpmdev", "emulator,id=tpm0,chardev=tpm",
                "-device", "tpm-crb,tpmdev=tpm0"]
