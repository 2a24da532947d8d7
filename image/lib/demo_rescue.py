"""The demo's rescue: an unattended job or the wizard, in the image or in User-Mode Linux."""
import contextlib
import os
import re
import sys
import termios
import time

import disaster
import serial_console
import vm
from demo_output import Story
from demo_scene import Files
from demo_uml import UmlGuest
from disaster import Failure

MEMORY_MIB = 1024  # the kernel clears all of it at boot
JOB_TIMEOUT_SECONDS = 1500  # from power-on to power-off, emulated on a busy machine
CONSOLE_LINES_ON_FAILURE = 40
REQUIRED_STAGES = ("unlock", "inspect", "apply", "verify", "seal")
# The story leaves out the IDs, the journal's path and the further clauses of a stage's line.
STAGE_DETAILS = re.compile(r";.*|( on| LUKS2) [0-9a-f-]{36}| with member ID \w+| in \S+ on the volume")

Guest = vm.Vm | UmlGuest


def _make_guest(files: Files, agent: str | None, credentials: dict[str, str]) -> Guest:
    credentials = {**credentials, vm.SECRET_CREDENTIAL: files.secret}
    if agent:
        return UmlGuest(agent, files, credentials)
    return vm.Vm(vm.Machine(disks=files.attached_disks(), memory=MEMORY_MIB, log=files.console,
                            credentials=credentials))


def _follow_job(guest: Guest, story: Story) -> None:
    """Prints each stage as it finishes, until the guest is off."""
    deadline = time.monotonic() + JOB_TIMEOUT_SECONDS
    stages: list[str] = []
    while guest.read(1.0) is not None:
        whole_lines = guest.console.rpartition(b"\n")[0]
        for stage in disaster.STAGE.findall(whole_lines)[len(stages):]:
            name, state, seconds, text = (part.decode(errors="replace") for part in stage)
            stages.append(name)
            summary = " ".join(STAGE_DETAILS.sub("", text).split()).replace(" :", ":")
            story.detail(summary, label=f"{name:<8} {state} {float(seconds):4.1f} s  ")
        result = vm.RESULT.search(guest.console)
        if result and int(result[1]) != 0:
            raise Failure(f"the job failed with exit code {int(result[1])}: {result[2].decode(errors='replace')}")
        if disaster.KERNEL_DIED.search(guest.console):
            raise Failure("the VM's kernel crashed")
        if time.monotonic() > deadline:
            raise Failure(f"timed out: the VM was still running after {JOB_TIMEOUT_SECONDS} s")
    if not vm.RESULT.search(guest.console):
        raise Failure("the VM stopped without reporting a result")
    if missing := [name for name in REQUIRED_STAGES if name not in stages]:
        raise Failure(f"stages missing from the console output: {', '.join(missing)}")
    if b"constellation recover" not in guest.console:
        raise Failure("the console output does not mention `constellation recover`")


def run_job(files: Files, agent: str | None, story: Story) -> None:
    with _make_guest(files, agent, {vm.JOB_CREDENTIAL: files.job}) as guest:
        try:
            _follow_job(guest, story)
        except (Failure, vm.MachineError) as error:
            lines = guest.console.decode(errors="replace").splitlines()[-CONSOLE_LINES_ON_FAILURE:]
            raise Failure("\n".join([str(error), *lines])) from error


def _brief_operator(files: Files, agent: str | None, story: Story) -> None:
    """Prints the instructions and waits, because the wizard will cover them."""
    first_choice = "Restore a backup" if os.path.exists(files.backup_disk) else "Continue"
    story.detail("The wizard will fill this terminal. It sees only the demo's disks.")
    story.detail(f'Choose "{first_choice}", and press Enter.', "Disks    ")
    story.detail('Just press Enter on "Use the secret that this machine was started with". You do not'
                 f" need the age command shown there. The demo passes the secret from {files.secret}",
                 "Secret   ")
    story.detail("The other two members are lost for good. Type the word that the wizard asks for.", "Confirm  ")
    story.detail(f'Skip the steps for a real node, and choose "{"Quit" if agent else "Power off"}".'
                 " The demo then checks the data.", "Finish   ")
    story.detail("Ctrl-C opens the wizard's menu, and Ctrl-] stops the VM at any time.")
    termios.tcflush(sys.stdin, termios.TCIFLUSH)
    story.line("\nPress Enter to start the wizard.")
    if not sys.stdin.buffer.readline():
        raise KeyboardInterrupt


def _follow_wizard(guest: Guest) -> None:
    while guest.read(1.0) is not None:
        pass
    if guest.has_failed():
        raise Failure("the VM stopped with an error")


def run_wizard(files: Files, agent: str | None, story: Story) -> None:
    """Returns when the operator has left the wizard or stopped the VM, with or without a rescue."""
    _brief_operator(files, agent, story)
    credentials = {}
    if os.environ.get("TERM") == "dumb":
        disaster.write(files.path("ui"), "line")
        credentials["etcd-rescue.ui"] = files.path("ui")
    story.line(f"Booting {serial_console.BOOT_TIME}.")
    with serial_console.Display("") as display, _make_guest(files, agent, credentials) as guest:
        with contextlib.suppress(KeyboardInterrupt), serial_console.attached(guest, display, serial_console.ESCAPE_KEY):
            _follow_wizard(guest)
