"""image/demo with the rescue image. The terminal suite has the cases without it."""
import os
import re
import shlex
import shutil
import subprocess
import sys

from etcdlab import check
from etcdlab.tier import REPOSITORY

sys.path.append(os.path.join(REPOSITORY, "tests/suites/terminal"))

import demo_cases  # noqa: E402
from cases import BOOT_PATIENCE, digest  # noqa: E402


def check_kept_files(directory, output):
    with open(os.path.join(directory, "console.log"), "rb") as console:
        check(b"free up space" not in console.read(), "the demonstration's disk is too small")
    program, _, disk, _, secret = shlex.split(re.search(r"^.*image/boot.*$", output, re.MULTILINE)[0])
    check(os.path.exists(program) and os.path.exists(secret), "the printed command names a missing file:\n" + output)
    check(digest(disk) != digest(os.path.join(directory, "state.img")), "the printed command names the rescued disk")


def the_demonstration_passes(_bench):
    """It is short even with --keep, which keeps the broken disk."""
    done = subprocess.run([demo_cases.DEMO, "--keep"], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)
    kept = re.search(r"/var/tmp/etcd-rescue-demo-\w+", done.stdout)
    check(kept, done.stdout)
    try:
        verdict = done.stdout.splitlines()[-1]
        check(done.returncode == 0 and verdict.startswith("VERDICT: rescued: "), done.stdout)
        check(demo_cases.NO_IMAGE not in verdict, verdict)
        demo_cases.check_story_is_short(done.stdout)
        check_kept_files(kept[0], done.stdout)
    finally:
        shutil.rmtree(kept[0])
    return verdict


def the_demonstration_passes_with_the_wizard(bench):
    def operate(screen):
        screen.wait("Which disks", patience=BOOT_PATIENCE)
        demo_cases.rescue_and_leave(screen)

    return demo_cases.play_wizard(bench, [], operate, 0, "rescued: ")


CASES = {
    "demonstration": the_demonstration_passes,
    "demonstration-wizard": the_demonstration_passes_with_the_wizard,
}
