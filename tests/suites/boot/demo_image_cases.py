"""image/demo with the rescue image. The terminal suite has the cases without it."""
import contextlib
import glob
import json
import os
import re
import shutil
import subprocess
import sys

from etcdlab import check, versions
from etcdlab.tier import REPOSITORY
from etcdlab.waiting import wait_until

sys.path.append(os.path.join(REPOSITORY, "tests/suites/terminal"))

import demo_cases  # noqa: E402
import vm  # noqa: E402
from cases import BOOT_PATIENCE, copy_disk, digest  # noqa: E402
from terminals import Tmux  # noqa: E402

PRACTICE = os.path.join(REPOSITORY, "build/demo")


def readme_commands():
    with open(os.path.join(REPOSITORY, "README.md")) as readme:
        first_table = re.search(r"(^\|.*\n)+", readme.read(), re.MULTILINE)[0]
    commands = re.findall(r"`([^`]+)` \|$", first_table, re.MULTILINE)
    check(len(commands) == 3, "the README's first table does not have three commands:\n" + first_table)
    return commands


def check_command():
    with open(os.path.join(REPOSITORY, "image/README.md")) as readme:
        return demo_cases.printed_commands(readme.read().partition("## Rehearse a rescue")[2])[0]


def file_of(option, command):
    return os.path.join(REPOSITORY, re.search(option + r' ([^ "]+)', command)[1])


@contextlib.contextmanager
def finished_demo(bench):
    """Runs image/demo --keep, and yields its output and the directory that it has kept."""
    # The mount protects the clone's own practice files, and those of other cases.
    os.makedirs(PRACTICE, 0o700, exist_ok=True)
    os.mkdir(bench.path("practice"))
    subprocess.run(["mount", "--bind", bench.path("practice"), PRACTICE], check=True)
    done = subprocess.run([demo_cases.DEMO, "--keep"], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)
    kept = re.search(r"/var/tmp/etcd-rescue-demo-\w+", done.stdout)
    check(kept, done.stdout)
    try:
        check(done.returncode == 0, done.stdout)
        yield done.stdout, kept[0]
    finally:
        shutil.rmtree(kept[0])


def check_disk_is_broken(command, kept):
    check(digest(file_of("--disk", command)) == digest(os.path.join(kept, "broken.img")),
          "this command does not get the broken disk: " + command)


def run_check(disk, status, verdict):
    """Runs the documented check on this disk, which must stay as it is. Returns the output."""
    before = digest(disk)
    done = subprocess.run([*check_command().split()[:-1], disk], cwd=REPOSITORY, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)
    check(done.returncode == status and verdict in done.stdout.splitlines()[-1], f"exit {done.returncode}:\n{done.stdout}")
    check(digest(disk) == before, "the check has changed " + disk)
    return done.stdout


def only_a_rescued_disk_passes_the_check(bench, kept):
    disk, logs = file_of("--check", check_command()), "/var/tmp/etcd-rescue-demo-*/etcd.log"
    logs_before = set(glob.glob(logs))
    run_check(disk, 1, "has no quorum")
    run_check(os.path.join(kept, "job.json"), 1, "is not a practice disk")
    copy_disk(os.path.join(kept, "state.img"), disk)
    with vm.Vm(bench.machine(boot_disk=os.devnull, disks=[disk])) as running:
        check(running.is_running(), "the VM has not started")
        run_check(disk, 1, "is in use")
    with open(os.path.join(kept, "facts.json")) as facts:
        output = run_check(disk, 0, f"etcd serves {json.load(facts)['keys']} keys")
    check(output.count("/registry/") > 1 and "done: OK" in output, "the keys or the write are not shown:\n" + output)
    # Another case may be in the middle of its own check.
    wait_until("the removal of the check's files", lambda: set(glob.glob(logs)) <= logs_before, BOOT_PATIENCE)


def the_demonstration_passes(bench):
    """It is short even with --keep, and prints the documented commands before its verdict."""
    with finished_demo(bench) as (output, kept):
        verdict = output.splitlines()[-1]
        check(verdict.startswith("VERDICT: rescued: ") and demo_cases.NO_IMAGE not in verdict, output)
        demo_cases.check_story_is_short(output)
        with open(os.path.join(kept, "console.log"), "rb") as console:
            check(b"free up space" not in console.read(), "the demonstration's disk is too small")
        check(digest(os.path.join(kept, "broken.img")) != digest(os.path.join(kept, "state.img")), "broken.img is the rescued disk")
        check(demo_cases.printed_commands(output) == [*readme_commands(), check_command()],
              "the READMEs have other commands:\n" + output)
        for command in readme_commands():
            check_disk_is_broken(command, kept)
            check(os.stat(file_of("--secret", command)).st_mode & 0o077 == 0, "other users can read the secret")
        only_a_rescued_disk_passes_the_check(bench, kept)
    return verdict


def use_wizard(screen):
    screen.wait("Which disks", patience=BOOT_PATIENCE)
    demo_cases.rescue_and_leave(screen)


def judge_disk(bench, command, kept):
    """Real etcd must serve every acknowledged write from the command's disk."""
    volume, facts = bench.path("volume"), bench.path("facts.json")
    subprocess.run([os.path.join(REPOSITORY, "tests/uml/read-state-disk"), "--image", file_of("--disk", command),
                    "--secret", file_of("--secret", command), "--out", volume], check=True)
    expected = os.path.join(kept, "cluster/expected.json")
    with open(expected) as file:
        version = json.load(file)["etcd"]
    subprocess.run([os.path.join(REPOSITORY, "tests/suites/peers/check-survivor"), os.path.join(volume, "var/lib/etcd"),
                    expected, "--etcd", versions.program(version, "etcd"), "--etcdctl", versions.program(version, "etcdctl"),
                    "--copy", "--json", facts], check=True)
    with open(facts) as file:
        found = json.load(file)
    check(found["passed"] and found["lost_acknowledged"] == 0, f"{command}: {found}")
    shutil.rmtree(volume)


def the_readme_commands_work_after_the_demonstration(bench):
    """They are pasted into a terminal, one after the other."""
    subprocess.run(["mount", "-t", "tmpfs", "shm", "/dev/shm"], check=True)
    with finished_demo(bench) as (_, kept):
        for command in readme_commands():
            check_disk_is_broken(command, kept)
            with Tmux(["bash", "-c", command], bench.work, directory=REPOSITORY) as screen:
                if "job" not in command:
                    use_wizard(screen)
                check(screen.ended(BOOT_PATIENCE) == 0, f"{command} failed:\n{screen.history()}")
            check(not os.listdir("/dev/shm"), "the VM's files were left behind by " + command)
            run_check(file_of("--disk", command), 0, "rescued: ")
            judge_disk(bench, command, kept)
    return "three commands, and no write lost"


def the_demonstration_passes_with_the_wizard(bench):
    return demo_cases.play_wizard(bench, [], use_wizard, 0, "rescued: ")


CASES = {
    "demonstration": the_demonstration_passes,
    "demonstration-readme-uses": the_readme_commands_work_after_the_demonstration,
    "demonstration-wizard": the_demonstration_passes_with_the_wizard,
}
