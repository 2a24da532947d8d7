"""`compare`, `plan`, a job, the wizard and `rescue-client rescue` get the same disks, and must agree on the copy, the way, the loss and
the consent. The last two must show the same words. The client then applies the plan, and a node boots from the result."""

import functools
import json
import os
import re
import socket
import subprocess
from typing import NamedTuple

from guided_cases import PROMPT, WIZARD, converse, type_on_console

import aged_scenes  # guided_cases has put the image's library on the path
import in_guest
import tpm
from client_cases import CLIENT
from etcdlab import node_boot
from etcdlab.tier import REPOSITORY
from terminals import PATIENCE, check

RECOVERS = "Recover control-plane000001 "
NEEDS_NOTHING = "there is nothing to repair"
SUCCESS = "written and verified"  # the guides' test


class Scene(NamedTuple):
    disks: list[str]  # The first one is /dev/ubda, and is the only one that may change.
    says: str
    word: str = ""    # empty if no repair is proposed
    keeps: str = ""   # as aged_scenes.writes takes it; empty if the plan is declined
    status: int = 7
    way: str = ""     # the first of the ranking, if there is a backup to weigh


RESTORES = "Restore the backup /dev/ubdb:/new.db"
SCENES = {
    "intact": Scene(["intact"], RECOVERS + "as the only member", "rescue"),
    "intact-and-backup": Scene(["intact", "old-backup"], RECOVERS + "as the only member", "rescue", way="repair"),
    "stale": Scene(["stale"], "Recover control-plane000000 as the only member", "rescue"),
    "stale-and-backup": Scene(["stale", "new-backup"], RESTORES, "rescue", "new", 0, "restore"),
    "stale-and-bad-backup": Scene(["stale", "bad-backup"], "/new.db cannot be restored: the snapshot does not match", "rescue"),
    "stale-and-mixed-backup": Scene(["stale", "mixed-backup"], RESTORES, "rescue", way="restore"),
    "corrupt": Scene(["corrupt"], "even an old backup may reduce this loss", "accept"),
    "corrupt-and-backup": Scene(["corrupt", "old-backup"], RECOVERS + "with records from /dev/ubdb:/old.db", "accept", way="merge"),
    "corrupt-and-stale": Scene(["corrupt", "stale", "old-backup"], RECOVERS + "with the intact database of /dev/ubdb", "rescue", "new", 0),
    "corrupt-and-intact": Scene(["third", "corrupt"], "Recover control-plane000002 as the only member", "rescue"),
    "without-wal-and-stale": Scene(["without-wal", "stale"], RECOVERS + "with new IDs", "accept"),
    "old-majority-and-newer": Scene(["third", "stale", "stale-copy"], "Too few members are up to date", "rescue"),
    "old-majority-and-backup": Scene(["stale-copy", "new-backup", "stale"], "but a backup has more", "rescue", "new", 0, "restore"),
    "backup-on-other-member": Scene(["third", "emptied-with-backup"], "the backup /dev/ubdb:/var/backups/new.db was not compared", "rescue"),
    "emptied": Scene(["emptied"], "/dev/ubda has no etcd data", status=6),
    "emptied-and-backup": Scene(["emptied", "new-backup"], RESTORES, "accept", "new", 0),
    "emptied-and-bad-backup": Scene(["emptied", "bad-backup"], "Restore the backup /dev/ubdb:/old.db", "accept"),
    "emptied-and-archive": Scene(["emptied", "archived-backup"], "Restore the backup /dev/ubdb:/etcd.tar.zst", "accept", "new", 0),
    "emptied-with-copy": Scene(["emptied-with-copy"], f"Restore the backup /{aged_scenes.KUBEADM_COPY}/member", "accept", "new", 0),
    "wiped-and-backup": Scene(["wiped", "new-backup"], "but a backup has more", "accept", "new", 0, "restore"),
    "wiped-and-later-backups": Scene(["wiped", "later-backups"], "has lost data: it started over", "accept", "new", 0, "restore"),
    "restored-and-backup": Scene(["restored", "new-backup"], "/new.db has that history, and is not used", status=0),
    "rescued-and-removed": Scene(["third", "rescued"], NEEDS_NOTHING, status=0),
    "rescued-and-majority": Scene(["third", "rescued", "intact"], NEEDS_NOTHING, status=0),
    "rescued-and-backup": Scene(["rescued", "new-backup"], NEEDS_NOTHING, status=0, way="repair"),
    "rescued-behind-and-backup": Scene(["stale-rescued", "new-backup"], "but a backup has more", "rescue", way="restore"),
}


def member_disks(scene):
    """Returns {device: name} for the disks with a member's data."""
    return {"/dev/ubd" + "abc"[number]: name for number, name in enumerate(scene.disks) if name in aged_scenes.MEMBERS and not name.startswith("emptied")}


def command_lines(scene):
    lines = ""
    if len(disks := member_disks(scene)) > 1:
        lines += f'rescue compare compare {" ".join("--disk " + disk for disk in disks)} --secret "$SECRET" --json\n'
    if scene.way:
        backup = "/dev/ubdb:/" + aged_scenes.BACKUPS[scene.disks[1]][0]
        plan = f'plan --disk /dev/ubda --secret "$SECRET" --from {backup}'
        lines += f"rescue ways {plan} --json\nrescue plan {plan}\n"
    return lines


def check_compare(scene, step, chosen, refusals):
    """`chosen` is the wizard's disk, and `refusals` has the error code of a job on each disk."""
    compared = step.expect(0).json()["compare"]
    check(compared["recommended"] == chosen, f"compare recommends {compared['recommended']}, and the wizard {chosen}")
    for choice in compared["choices"]:
        needs_consent = any(loss["needs_consent"] for loss in choice["loses"])
        check(needs_consent == (refusals[choice["keep"]] == "better-copy"), f"a job ends with {refusals}, but compare says {choice}")
        check(needs_consent == member_disks(scene)[choice["keep"]].startswith("stale") or scene.way, f"compare says {choice}")


def check_plan(scene, steps):
    first = steps["ways"].expect(0).json()["plan"]["ways_out"][0]["kind"]
    command = "".join(re.findall(r"^next +(.*)", steps["plan"].expect(0).out, re.M))
    advised = "merge" if "--merge" in command else "restore" if "--from" in command else "repair"
    is_tie = scene.disks == ["rescued", "new-backup"]  # Both have the same data.
    check(first == scene.way and (advised == first or is_tie), f"plan ranks the {first} first, and its next step is: {command}")


def ask(address, bench, method, params):
    done = subprocess.run([*CLIENT, address, "call", method, json.dumps(params), "--json", "--secret", bench.secret], stdout=subprocess.PIPE, check=False)
    return json.loads(done.stdout)


def follow_defaults(address):
    """Presses Enter until the wizard asks for a word or would power off. Returns its screens by title."""
    screens = {}
    with socket.socket(socket.AF_UNIX) as console:
        console.settimeout(PATIENCE)
        console.connect(address)
        while True:
            text = ""
            while not re.search(r"\[\d/\d\] [\s\S]*(\]|go back|\)): $", text):
                check(more := console.recv(65536), "the console was closed after:\n" + text)
                text += re.sub("[\r\x02\x06\x1f]", "", more.decode())
            title, _, screen = re.split(r"\[\d/\d\] ", text)[-1].partition("\n")
            check(title not in screens, "Enter leads nowhere:\n" + text)
            screens[title] = screen
            if title == "Confirm" or "1  Power off" in screen:
                return screens
            console.sendall(b"\r")


def statements(screen):
    """Returns the paragraphs before the question, each as one line."""
    text = re.split(r"\n(?:Are |What do you want|Type \w+ to write)", screen)[0]
    return [" ".join(part.split()).replace(" (details: F3)", "") for part in text.split("\n\n") if part.strip()]


def modified(images):
    return [os.stat(image).st_mtime_ns for image in images]


def play(scene, bench):
    images = [aged_scenes.disk(bench, name) for name in scene.disks]
    before = modified(images)
    rescue = ["rescue", "--secret", bench.secret]
    chosen, refusals = [], {}

    def talk(address):
        screens = follow_defaults(address)
        type_on_console(address, ("\x03", "Start over"), ("\x03", "to mark"))
        if len(member_disks(scene)) > 1:
            chosen.append(re.search(r"State\n\S+ +(/dev/ubd.)", screens["What happened"])[1])
            for disk in member_disks(scene):
                refusals[disk] = ask(address, bench, "plan", {"disk": {"path": disk}}).get("data", {}).get("code")
        check(re.findall(r"Type (\w+) to write", screens.get("Confirm", "")) == scene.word.split(), f"the wizard shows {screens}")
        dialogue = [(f"Type {scene.word} to write to /dev/ubda, {PROMPT}", (scene.word if scene.keeps else "yes") + "\r")]
        is_rescued = scene.status == 0 and not scene.word
        text = converse(address, rescue + ["--power-off"] * is_rescued, scene.status, *dialogue[:bool(scene.word)])
        for statement in [scene.says, *statements(screens["What happened"]), *statements(screens.get("Confirm", ""))]:
            check(statement in text, f"the client does not say {statement!r}:\n{text}")
        check((SUCCESS in text) == (scene.status == 0 and scene.disks[0] != "restored"), "the guides' test of success is wrong:\n" + text)
        check(not re.search(r"[ (]-v\b|--from|--merge|--accept", text), "the client names an option that it lacks:\n" + text)
        if scene.keeps:
            check("was rescued on /dev/ubda" in text, "the result does not name the disk:\n" + text)
            again = converse(address, [*rescue, "--power-off"], 0)
            check(NEEDS_NOTHING in again and SUCCESS in again, "the second run says:\n" + again)
        elif not is_rescued:
            power_off(address)

    script = command_lines(scene) + WIZARD.replace("--appliance", "--appliance --secret $SECRET")
    steps = bench.guest_with_line(script, talk, *images, seconds=in_guest.PLAY_SECONDS)
    if chosen:
        check_compare(scene, steps["compare"], chosen[0], refusals)
    if scene.way:
        check_plan(scene, steps)
    unchanged = slice(bool(scene.keeps), None)
    check(modified(images)[unchanged] == before[unchanged], "a disk was changed without consent")
    if not scene.keeps:
        return "all say: " + scene.says
    return node_boot.judge(images[0], bench.secret, bench.path("node"), aged_scenes.writes(bench, scene.keeps))


def power_off(address):
    converse(address, ["call", "power", '{"action": "power-off"}'], 0)


def serve_with_sealed_secret(bench):
    key = tpm.image_key(bench, "image")
    return f"""PIN= WRONG_PIN=\n{tpm.FUNCTIONS}
        power_on /run/state
        rescue seal seal-secret --secret "$SECRET" {key} $KEEP --any-system --to nv
        stty -F /dev/ttyS0 raw -echo
        rescue serve serve --appliance --port /dev/ttyS0 $KEEP {key}
        power_off\n"""


def sealed_is_enough(bench):
    """Neither an older backup nor a corrupt member is a reason to ask for the master secret."""
    images = [aged_scenes.disk(bench, name) for name in ("third", "corrupt", "old-backup")]

    def talk(address):
        text = converse(address, ["rescue", "--tpm", "--power-off"], 0, (PROMPT, "rescue\r"))
        check("was rescued on /dev/ubda" in text and "PIN" not in text, text)

    bench.guest_with_line(serve_with_sealed_secret(bench), talk, *images, seconds=in_guest.PLAY_SECONDS)
    return "rescued with --tpm"


def sealed_without_a_pin(names, bench):
    """The better way is named but not taken, whether the sealed secret has unlocked its target or only its source."""
    images = [aged_scenes.disk(bench, name) for name in names]
    before = modified(images)

    def talk(address):
        text = converse(address, ["rescue", "--tpm"], 7)
        check("More data can be recovered with /dev/ubdb" in text and "with --secret FILE" in text, text)
        text = converse(address, ["rescue", "--secret", bench.secret], 7, (PROMPT, "no\r"))
        check("without a PIN" not in text and re.search(r"(of|backup) /dev/ubdb[^,]*, on /dev/ubda", text), text)
        power_off(address)

    bench.guest_with_line(serve_with_sealed_secret(bench), talk, *images, seconds=in_guest.PLAY_SECONDS)
    check(modified(images) == before, "a disk was changed")
    return "refused with --tpm, and offered with the master secret"


def released_client(bench):
    """The client of the newest release rescues with this image."""
    images = [aged_scenes.disk(bench, name) for name in ("corrupt", "old-backup")]
    subprocess.run(["tar", "-xf", os.path.join(REPOSITORY, "tests/released/newest"), "-C", bench.work, "rescue-client"], check=True)
    client = bench.path("rescue-client")

    def talk(address):
        text = converse(address, ["rescue", "--secret", bench.secret, "--power-off"], 0, (PROMPT, "accept\r"), script=client)
        check(SUCCESS in text, text)

    bench.guest_with_line(WIZARD, talk, *images, seconds=in_guest.PLAY_SECONDS)
    return "rescued"


def by_a_program(bench):
    """A proposal outlasts a damaged request, but no job. It needs the secret again, and the consent for its own disk."""
    images = [aged_scenes.disk(bench, name) for name in ("corrupt", "old-backup")]

    def talk(address):
        def call(method, params, secret=("--secret", bench.secret)):
            done = subprocess.run([*CLIENT, address, "call", method, json.dumps(params), "--json", *secret], stdout=subprocess.PIPE, check=False)
            return json.loads(done.stdout)

        def refuses(code, *arguments):
            answer = call("run", *arguments)
            check(answer.get("data", {}).get("code") == code, f"expected {code}, but got {answer}")

        job = call("examine", {})["proposal"]["job"]
        refuses("no-secret", job, ())
        refuses("plan-stale", job)
        refuses("no-consent", {**call("examine", {})["proposal"]["job"], "consent": {"uuid": "0" * 32}})
        job = call("examine", {})["proposal"]["job"]
        refuses("backend-damaged", {"consent": job["consent"]})  # an ordinary job, which must not get the proposal
        proposal = call("examine", {})["proposal"]
        refuses("bad-job", {"propsal": proposal["job"]["proposal"]})
        check(call("run", proposal["job"]).get("exit") == 0 and proposal["source"] == "merge", f"not applied: {proposal}")
        applied = call("status", {}, ())["final"]["report"]["plan"]
        check(applied["fingerprint"] == proposal["plan"]["fingerprint"], "another plan was applied")
        # A person at the console sees the steps, with their commands indented.
        type_on_console(address, ("", "Press Enter"), ("\r", "\n       constellation recover"), ("n\r", "Nothing is running"))
        power_off(address)

    bench.guest_with_line(WIZARD, talk, *images, seconds=in_guest.PLAY_SECONDS)
    return node_boot.judge(images[0], bench.secret, bench.path("node"), aged_scenes.writes(bench, "new"))


ALL = {
    **{"same-answer-" + name: functools.partial(play, scene) for name, scene in SCENES.items()},
    "guided-by-a-program": by_a_program,
    "guided-sealed-is-enough": sealed_is_enough,
    "guided-sealed-target": functools.partial(sealed_without_a_pin, ["stale", "new-backup"]),
    "guided-sealed-source": functools.partial(sealed_without_a_pin, ["corrupt-unencrypted", "stale"]),
    "guided-released-client": released_client,
}
