"""image/demo as it runs in a container, with the agent in User-Mode Linux.

The boot suite has the cases with the image.
"""

import os
import re
import subprocess
import sys

from etcdlab import check, versions
from etcdlab.tier import REPOSITORY
from terminals import SITUATION, Tmux, choose, word_of

DEMO = os.path.join(REPOSITORY, "image/demo")
NO_IMAGE = "the image itself was not built or booted"
# A first run prints up to ten more lines while it installs packages and builds.
MAX_STORY_LINES = 40
# Runs a command, and records the terminal's settings before and after it.
RECORD_STTY = 'stty -g > stty-before; trap : INT; "$@"; status=$?; stty -g > stty-after; exit $status'


def demo_command(*options):
    """Returns the command that image/demo runs, with a small cluster."""
    version = versions.newest("3.5")
    return [sys.executable, os.path.join(REPOSITORY, "image/lib/demo.py"), "--young", "--keys", "100",
            "--etcd", versions.program(version, "etcd"), "--etcdctl", versions.program(version, "etcdctl"), *options]


def without_image(bench):
    return ["--agent", bench.helper("etcd-rescue-agent")]


def check_story_is_short(output):
    story = output[output.index("[1] "):].splitlines()
    check(len(story) <= MAX_STORY_LINES, f"the story has {len(story)} lines:\n{output}")


def printed_commands(output):
    return re.findall(r"^ +(image/.*)$", output, re.MULTILINE)


def play_wizard(bench, options, operate, status, verdict, size=(80, 24)):
    """Runs the demo in tmux, lets operate(screen) use the wizard, and checks how the demo ends."""
    command = ["sh", "-c", RECORD_STTY, "sh", *demo_command("--wizard", *options)]
    with Tmux(command, bench.work, size=size) as screen:
        screen.wait("Press Enter to start")
        secret = re.search(r"/var/tmp/\S+\.json", screen.history().replace("\n", ""))[0]
        check(os.path.exists(secret), "the secret is not where the demo says")
        screen.press("Enter")
        operate(screen)
        shown = screen.wait("VERDICT: ")
        check(screen.ended() == status and "VERDICT: " + verdict in shown, "wrong verdict or exit status:\n" + shown)
    with open(bench.path("stty-before")) as before, open(bench.path("stty-after")) as after:
        check(before.read() == after.read(), "the terminal's settings were not restored")
    check(not os.path.exists(os.path.dirname(secret)), "the demo left its files behind")
    return shown[shown.index("VERDICT: "):].replace("\n", "")


def give_secret(screen):
    screen.wait("> Use the secret that this machine was started with")
    screen.press("Enter")


def confirm(screen):
    screen.type(word_of(screen.wait(" to write")))
    screen.press("Enter")


def rescue(screen):
    choose(screen, "Continue")
    give_secret(screen)
    screen.wait(SITUATION)
    screen.press("Enter")
    confirm(screen)
    screen.wait("written and verified")


def rescue_and_leave(screen):
    rescue(screen)
    screen.press("Enter")


def wizard_rescues(bench):
    """An operator who follows the demo's instructions loses no write."""
    verdict = play_wizard(bench, without_image(bench), rescue_and_leave, 0, "rescued: ")
    check(NO_IMAGE.replace(" ", "") in verdict.replace(" ", ""), "the verdict does not mention the image: " + verdict)
    return verdict


def wizard_restores(bench):
    """With --from-backup, the wizard finds the snapshot on the second disk."""
    def operate(screen):
        choose(screen, "Restore a backup")
        give_secret(screen)
        screen.wait("Which backup")
        choose(screen, "/snapshot.db")
        confirm(screen)
        screen.wait("written and verified")
        screen.press("Enter")

    return play_wizard(bench, [*without_image(bench), "--from-backup"], operate, 0, "restored from the backup")


def wizard_undoes(bench):
    """A rescue that was undone is no rescue, although its report is on the disk."""
    def operate(screen):
        rescue(screen)
        choose(screen, "More")
        choose(screen, "Undo the rescue")
        screen.wait("Type undo")
        screen.type("undo")
        screen.press("Enter")
        give_secret(screen)
        screen.wait("Undone: ")
        screen.press("Enter")

    return play_wizard(bench, without_image(bench), operate, 1, "not rescued")


def wizard_is_stopped(bench):
    """A small terminal gets line mode. After Ctrl-], the verdict says that nothing was rescued."""
    def operate(screen):
        screen.wait("[1/5] Disks")
        screen.press("C-]")

    return play_wizard(bench, without_image(bench), operate, 1, "not rescued", size=(50, 30))


def job_rescues(bench):
    """The plain demo is short, and its verdict says that the image was not tested."""
    done = subprocess.run(demo_command(*without_image(bench)), stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, check=False)
    verdict = done.stdout.splitlines()[-1]
    check(done.returncode == 0 and verdict.startswith("VERDICT: rescued: ") and NO_IMAGE in verdict, done.stdout)
    check_story_is_short(done.stdout)
    check(printed_commands(done.stdout) == ["image/demo --wizard"], "only the wizard works without the image:\n" + done.stdout)
    return verdict


def mistakes_are_refused(_bench):
    """A wrong option is refused before the build, and a failed step ends in a verdict."""
    mistakes = {"--wizzard": "unknown option '--wizzard'", "--keys": "needs a number", "--keys=many": "not 'many'",
                "--keep --accel xen": "kvm or tcg", "--wizard": "needs a terminal", "--check": "needs one disk",
                "--check /nonexistent": "is not a file", "--keep --check /nonexistent": "no other option"}
    for options, message in mistakes.items():
        done = subprocess.run([DEMO, *options.split()], capture_output=True, text=True, check=False)
        check(done.returncode == 2 and message in done.stderr.splitlines()[0], f"{options}: {done}")
    done = subprocess.run(demo_command("--etcd", "/nonexistent"), capture_output=True, text=True, check=False)
    check(done.returncode == 1 and done.stdout.splitlines()[-1].startswith("VERDICT: FAILED: "), str(done))
    check("/nonexistent" in done.stdout and "Traceback" not in done.stdout + done.stderr, str(done))
    return f"{len(mistakes)} refusals and a failure"


def failures_beside_the_build(bench):
    """A failed step stops the build, and a failed build stops the demo before it boots an older image."""
    endless = bench.path("endless-build")
    with open(endless, "w") as script:
        script.write("#!/bin/sh\nsleep 600\n")
    os.chmod(endless, 0o700)
    # A build that survived would keep the pipes open until the timeout.
    done = subprocess.run(demo_command("--build", endless, "--etcd", "/nonexistent"), capture_output=True, text=True,
                          timeout=300, check=False)
    check(done.returncode == 1 and "/nonexistent" in done.stdout, str(done))
    done = subprocess.run(demo_command("--build", "/bin/false"), capture_output=True, text=True, check=False)
    check(done.returncode == 1 and done.stdout.endswith("VERDICT: FAILED: the image could not be built\n"), str(done))
    check("[3]" not in done.stdout, str(done))
    return "a failed step and a failed build"


CASES = {
    "demo-mistakes": mistakes_are_refused,
    "demo-build-failures": failures_beside_the_build,
    "demo-wizard": wizard_rescues,
    "demo-job": job_rescues,
    "demo-wizard-restores": wizard_restores,
    "demo-wizard-stopped": wizard_is_stopped,
    "demo-wizard-undoes": wizard_undoes,
}
