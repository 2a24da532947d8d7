"""Leaves the files with which the README's three commands rehearse a rescue, and prints those commands."""
import shutil
from pathlib import Path

import disaster
from demo_output import INDENT, Story
from demo_scene import Scene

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
}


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
