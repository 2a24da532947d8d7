"""Leaves the files with which the README's three commands rehearse a rescue, and checks their results."""
import fcntl
import json
import os
import re
import shutil
import subprocess
import time
from pathlib import Path

import disaster
import vm
from demo_checks import DATA
from demo_output import INDENT, Story
from demo_scene import Files, Scene
from disaster import Failure

DIRECTORY = "build/demo"  # in the clone
JOB, SECRET = f"{DIRECTORY}/job.json", f"{DIRECTORY}/secret.json"
# A rescue repairs its disk, so each command has a copy of its own.
DISKS = [f"{DIRECTORY}/{number}.raw" for number in (1, 2, 3)]
USES = {
    "Boot the image beside a disk, with a job:":
        f"image/boot --disk {DISKS[0]} --secret {SECRET} --job {JOB}",
    "Use the wizard:":
        f"image/boot --disk {DISKS[1]} --secret {SECRET}",
    # The client needs Python and age, which the workshop has.
    "Automate it over the serial console:":
        f'image/workshop image/rescue-client "exec:image/boot --disk {DISKS[2]}" job {JOB} --secret {SECRET} --power-off',
    "Then start a real etcd on a rescued disk, and see its keys:":
        f"image/demo --check {DISKS[0]}",
}
# A Unix socket in the working directory. etcd requires its name to look like HOST:PORT.
ENDPOINT = "unix://client:0"
LUKS_UUID_OFFSET = 168
START_SECONDS = 120
SHOWN_KEYS = 5


def leave_files(scene: Scene) -> None:
    """Copies the disk before its rescue, and replaces the files of an earlier run."""
    clone = Path(disaster.ROOT)
    (clone / DIRECTORY).mkdir(mode=0o700, exist_ok=True)
    # An old disk must not outlast its secret, and a running VM keeps the file that it has open.
    for name in (*DISKS, JOB, SECRET):
        (clone / name).unlink(missing_ok=True)
    shutil.copy(scene.files.secret, clone / SECRET)
    disaster.make_job(str(clone / JOB), scene.uuid)
    for name in DISKS:
        disaster.run(["cp", "--reflink=auto", "--sparse=always", scene.files.disk, str(clone / name)])


def describe_uses(story: Story) -> None:
    story.line("\nNow rescue a copy of the broken disk yourself, in the clone and as this user.")
    for title, command in USES.items():
        story.line(f"  {title}\n{INDENT}{command}")


def describe_uses_without_image(story: Story) -> None:
    story.line("\nThe README's three commands boot the image, which cannot be built here."
               f"\nOf their uses, only the wizard works here, with this command:\n{INDENT}image/demo --wizard")


def _extract_volume(disk: str, files: Files) -> None:
    job, secret = (Path(disaster.ROOT, name) for name in (JOB, SECRET))
    if not job.exists():
        raise Failure(f"{JOB} is missing: run image/demo first")
    uuid = json.loads(job.read_bytes())["consent"]["luks-uuid"].encode()
    # An exclusive lock needs write access. It conflicts with the locks that QEMU holds.
    with open(disk, "r+b") as file:
        if os.pread(file.fileno(), len(uuid), LUKS_UUID_OFFSET) != uuid:
            raise Failure(f"{disk} is not a practice disk from the last run of image/demo")
        try:
            fcntl.lockf(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise Failure(f"{disk} is in use: power off its VM first") from None
        disaster.run([os.path.join(disaster.ROOT, "tests/uml/read-state-disk"), "--image", disk,
                      "--secret", str(secret), "--out", files.extracted])


def _wait_for_quorum(server: subprocess.Popen[bytes], log: Path) -> None:
    deadline = time.monotonic() + START_SECONDS
    while "ready to serve client requests" not in (output := log.read_text(errors="replace")):
        if re.search(r"sent Msg(Pre)?Vote request", output):
            raise Failure("not rescued: etcd has no quorum, and asks the lost members for their votes")
        if server.poll() is not None or time.monotonic() > deadline:
            raise Failure("\n".join(["etcd did not start on this disk:", *output.splitlines()[-5:]]))
        time.sleep(0.1)


def check_disk(disk: str, files: Files, etcd: str, etcdctl: str, story: Story) -> str:
    """Starts etcd without a network on a copy of the disk's data, and returns the verdict."""
    def ask(*words: str) -> str:
        return disaster.run([*clean, etcdctl, f"--endpoints={ENDPOINT}", "--command-timeout=60s", *words],
                            cwd=files.directory)

    # The user's ETCD_* variables must not apply. Debian's builds of etcd panic without this one.
    clean = ["env", "-i", "GOLANG_PROTOBUF_REGISTRATION_CONFLICT=ignore"]
    story.step(f"unlock a copy of {disk}")
    _extract_volume(disk, files)

    story.step("start a real etcd on its data")
    log = Path(files.path("etcd.log"))
    command = ["unshare", "--net", *clean, etcd, f"--data-dir={os.path.join(files.extracted, DATA)}",
               f"--listen-client-urls={ENDPOINT}", f"--advertise-client-urls={ENDPOINT}", "--listen-peer-urls=unix://peer:0"]
    with log.open("wb") as output, subprocess.Popen(command, cwd=files.directory, stdout=output, stderr=output) as server:
        try:
            _wait_for_quorum(server, log)
            keys = ask("get", "", "--prefix", "--keys-only").split()
            story.detail(f"it serves {len(keys)} keys, such as:")
            for key in keys[::len(keys) // SHOWN_KEYS + 1]:
                story.line(f"{INDENT}  {key}")
            story.detail("etcdctl put /rehearsal done: " + ask("put", "/rehearsal", "done").strip())
        finally:
            vm.end(server)
    return f"rescued: etcd serves {len(keys)} keys and accepts writes; {disk} is unchanged"
