"""What is checked in every scene."""

import collections
import functools
import glob
import os
import pathlib
import re
import shlex
import subprocess
import time

from etcdlab import check, folder, recording, tier, versions
from lab import Lab

PAGE = os.path.join(tier.REPOSITORY, "rescue", "manual", "troubleshooting.md")
CURE_SECONDS = 180
REFUSED = 7  # an exit status
# The error codes with which each cure says that it is the wrong one.
REFUSALS = {"apply": ("members-answer", "in-use"),
            "rejoin": ("no-cluster", "no-leader", "no-quorum", "only-member")}

Scene = collections.namedtuple("Scene", "name play codes versions")


def scene(*codes, only=lambda version: True):
    """Declares a scene that shows these causes, with the etcd versions that `only` accepts."""
    def declare(play):
        return Scene(play.__name__.replace("_", "-"), play, codes, list(filter(only, versions.all_versions())))
    return declare


def since(series):
    return lambda version: int(version.split(".")[1]) >= int(series.split(".")[1])


def run_scene(bench, scene, version):  # pylint: disable=redefined-outer-name
    read_table()  # The node hides /var/lib, where the clone may be.
    # A scene has a recording of the causes that it shows with its newest etcd.
    has_recording = bool(scene.codes) and version == scene.versions[-1]
    check(has_recording or not bench.records, "only the newest version of a scene with causes is recorded")
    file = None
    if has_recording and (bench.records or bench.is_long):
        file = recording.Recording(bench, "symptoms", scene.name)
        bench.program = file.program
    lab = Lab(bench, version)
    scene.play(lab)
    check(lab.shown >= set(scene.codes), "declared, but not shown: %s" % sorted(set(scene.codes) - lab.shown))
    if bench.records:
        file.write("Real etcd %s shows %s." % (version, ", ".join(scene.codes)), [lab.recorded])
    elif file:
        file.check_same_advice(lab.recorded)
    return ", ".join(sorted(lab.shown))


def diagnose(lab, directory, *options):
    """Runs the command, and keeps what it has observed if the program is the recorder."""
    observations = pathlib.Path(lab.path("observations.json"))
    done = lab.rescue.run("diagnose", directory, *options, variables={recording.VARIABLE: str(observations)})
    lab.recorded.add_diagnosis("m1", observations, None if "--json" in options else done.stdout)
    return done


@functools.cache
def read_table():
    """Returns {code: [a regular expression for each message]} from the generated page."""
    with open(PAGE, encoding="utf-8") as file:
        sections = file.read().split("\n## ")
    table = {}
    for section in sections:
        if code := re.search(r"^Code `([a-z0-9-]+)`", section, re.MULTILINE):
            table[code[1]] = [".*".join(map(re.escape, re.split(r"\.\.\.|\b[NM]\b", message)))
                              for message in re.findall(r"^- `(.*)`$", section, re.MULTILINE)]
    return table


def _wizard(lab, directory):
    """Returns the wizard's screens in line mode, up to its first result."""
    done = subprocess.run([lab.program, "wizard", directory, "--ui", "line"], input="\n\n", text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120, check=False)
    print("$ etcd-rescue wizard\n" + done.stdout)
    return done.stdout


def _check_text(done, is_healthy):
    lines = (done.stdout + done.stderr).splitlines()
    check(done.status == (0 if is_healthy else 1), done.describe())
    check(len([line for line in lines if not line.startswith(" ")]) <= 10, "more than ten entries: " + done.stdout)
    check(len(lines) < 24, "more than one screen: " + done.stdout)
    check([line for line in lines if not line.startswith(" ")][-1].startswith("next "), "no next line: " + done.stdout)
    check(not re.search(r"[\x00-\x09\x0b-\x1f\x7f]", done.stdout), "control characters: %r" % done.stdout)


def _check_refuses(lab, command, directory, has_nothing_to_do=False):
    """The command refuses for safety, and changes no file, member list or process."""
    def state():
        local = lab.members[0]
        is_at_rest = os.path.isdir(directory) and not local.runs()
        return (is_at_rest and folder.fingerprint(directory), [each.runs() for each in lab.members],
                [lab.wait("the member list", each.client.members)
                 for each in lab.members[:2] if each.runs()])  # m3 may be frozen

    before = state()
    done = lab.rescue.run(command, directory, "--yes", "--json")
    if has_nothing_to_do:
        check(done.status == 0 and done.json()["plan"]["nothing_to_do"], done.describe())
    else:
        check(done.status == REFUSED, "the wrong cure is not refused: " + done.describe())
        code = done.json()["error"]["code"]
        print("%s refuses: %s" % (command, code))
        check(code in REFUSALS[command], "refused for another reason: " + done.describe())
    check(state() == before, "%s has changed something" % command)


def expect(lab, code, cure="manual", *, names="", directory=None, others_lead=False, is_silent=False, renew=lambda: None):
    """Checks that all commands name this cause, and returns it as --json has it.

    `apply` must refuse while the others lead, and `rejoin` when there is no cluster to join.
    `names` must appear in the text. `is_silent` is for a state in which etcd has printed nothing.
    `renew` is called between the commands, for a state that would end by itself.
    """
    messages = read_table()[code]
    if messages and not is_silent:
        print("%s: etcd printed: %s" % (code, lab.wait_for_output("|".join(messages))[:200]))
    directory = directory or lab.members[0].data
    is_at_rest = os.path.isdir(directory) and not any(member.runs() for member in lab.members[:1])
    before = is_at_rest and folder.fingerprint(directory)
    text = diagnose(lab, directory)
    print(text.stdout + text.stderr)
    check(not is_at_rest or before == folder.fingerprint(directory), "diagnose has changed files")
    _check_text(text, code == "healthy")
    check(names in " ".join(text.stdout.split()), "%r is not named: %s" % (names, text.stdout))

    cause = None
    for command in ("diagnose", "inspect", "plan", "next", "check"):
        renew()
        done = lab.rescue.run(command, directory, "--json")
        diagnosis = done.json().get("diagnosis", {})
        check(diagnosis.get("cause") == code, "%s names %s, not %s: %s" % (command, diagnosis.get("cause"), code, diagnosis or done.stdout))
        cause = cause or diagnosis["causes"][0]
        check(diagnosis["causes"][0]["cure"] == cure, "%s: the cure is not %s: %s" % (command, cure, diagnosis))
    renew()
    check(cause["summary"] in " ".join(_wizard(lab, directory).split()), "the wizard does not say: " + cause["summary"])
    for command in ("diagnose", "inspect", "plan", "next", "check") if others_lead else ():
        done = lab.rescue.run(command, directory)
        check("etcd-rescue apply" not in done.stdout + done.stderr, "the others have a leader: " + done.describe())
        check(cause["summary"] in " ".join((done.stdout + done.stderr).split()), "the cause is not shown: " + done.describe())
    if others_lead:
        # A cluster splits through an earlier `apply`, whose result needs no further change.
        _check_refuses(lab, "apply", directory, has_nothing_to_do=code == "cluster-split")
    if cure == "apply" or code in ("no-leader", "quorum-lost"):
        _check_refuses(lab, "rejoin", directory)
    lab.shown.add(code)
    lab.forget_output()
    return cause


def follow(lab, cause, is_stopped=False):
    """Runs the cure as printed, restarts m1 as a supervisor would, and checks the cluster.

    With `is_stopped`, nothing starts etcd until `rejoin` has moved the old data.
    """
    program, *words = shlex.split(cause["next"])
    check(program == "etcd-rescue", "not a command: " + cause["next"])
    local = lab.members[0]
    is_supervised = words[0] == "rejoin" or local.runs()
    old_data = os.path.join(local.data, "before-rejoin-*", "member", "snap")
    moved_before = glob.glob(old_data)
    deadline = time.monotonic() + CURE_SECONDS
    with subprocess.Popen([lab.program, *words, "--yes"], stdin=subprocess.DEVNULL) as cure:
        while cure.poll() is None:
            try:
                cure.wait(1)
            except subprocess.TimeoutExpired:
                is_stopped = is_stopped and glob.glob(old_data) == moved_before
                if time.monotonic() > deadline:
                    cure.kill()
                elif is_supervised and not is_stopped and not local.runs():
                    local.start()
    check(cure.returncode == 0, "%s exited with %d" % (cause["next"], cure.returncode))
    if not local.runs():
        local.start()
    lab.check_serves()
    lab.forget_output()


def paste(lab, cause, text=""):
    """Pastes the whole printed block into one shell."""
    done = lab.shell(cause["next"], text)
    check(done.returncode == 0, "the printed commands fail: " + done.stdout)
    lab.forget_output()
