"""The wizard's scenes in the booted image, on Constellation's disks, with an operator who only presses Enter. Real etcd
judges each disk afterwards. Pictures of the graphical screens are kept beside the logs."""
import functools
import json
import os
import re
import shutil
import time
from typing import NamedTuple

from etcdlab import check, node_boot, versions
from etcdlab.tier import REPOSITORY

import disaster
import pixels
import vm
from cases import BOOT_PATIENCE, OFF_PATIENCE, copy_disk, digest
from wizard_cases import FIRST_SCREEN, STEP_PATIENCE, SerialLine, VgaScreen, nowhere_in, the_wizard_on_the_screen

import wizard_scenes  # wizard_cases has put its directory on the path
from picture import Picture
from terminals import SITUATION

RUNBOOK = os.path.join(REPOSITORY, "rescue/manual/runbook-image.md")


class Scene(NamedTuple):
    disks: list[str]    # names of wizard_scenes.MEMBERS or of STAND_INS, "backup", or "backups" of two clusters
    written: list[str]
    sources: list[str]  # whose acknowledged writes etcd must have afterwards
    screens: int
    says: str
    first_key: str = ""  # the first secret is only this disk's key
    late: str = ""       # this disk is attached when the others have been compared


# Disks that have, or had, the data of a member.
STAND_INS = {"emptied": "newer", "interrupted": "newer"}
SCENES = {
    "main": Scene(["newer"], ["newer"], ["newer"], 5, "safe to boot: yes"),
    "two-survivors": Scene(["older", "newer"], [], ["older", "newer"], 3, "No rescue is needed"),
    "backup": Scene(["emptied", "backup"], ["emptied"], ["backup"], 6, "backup /etcd-snapshot.db"),
    "quota": Scene(["full"], ["full"], ["full"], 5, "and compact it"),
    "locked-disk": Scene(["older", "newer"], [], ["older", "newer"], 5, "> Enter another secret", first_key="older"),
    "late-disk": Scene(["older", "newer"], [], ["older", "newer"], 6, "control-plane000001 (LUN 0 of target 1", late="newer"),
    "backups-of-two-clusters": Scene(["emptied", "backups"], [], [], 4, "> Power off, and restore nothing"),
    "reset-during-write": Scene(["interrupted"], ["interrupted"], ["newer"], 7, "has to be repeated"),
}


def make_disk(bench, data, secret, name, image):
    work = image + ".tree"
    if name.startswith("backup"):
        os.makedirs(os.path.join(work, "staging"))
        shutil.copy(os.path.join(data, "etcd-snapshot.db"), work)
        if name == "backups":
            shutil.copy(os.path.join(data, "other-cluster.db"), os.path.join(work, "staging/etcd-snapshot.db"))
        disaster.make_backup_disk(image, work)
    else:
        member = STAND_INS.get(name, name)
        flags = wizard_scenes.flags_of(*wizard_scenes.MEMBERS[member], "{DATA_DIR}")
        disaster.make_tree(os.path.join(data, member), {"old_flags": flags, "etcd": versions.newest("3.5")}, work)
        size = disaster.disk_mib(work)
        if name == "emptied":
            shutil.rmtree(os.path.join(work, "var/lib/etcd/member"))
        if name == "interrupted":
            wizard_scenes.interrupt_rescue(bench.program, os.path.join(work, "var/lib/etcd"))
        disaster.run([os.path.join(REPOSITORY, "tests/uml/make-state-disk"), "--out", image, "--size", str(size + 64), "--secret",
                      secret, "--tree", work, "--argon2-memory", "1024", "--no-integrity"])
    shutil.rmtree(work)


def prepare(bench, disks):
    """Returns the scenes' data, the master secret's file, and this case's own image of each disk."""
    data, secret = bench.once("wizard-scenes", wizard_scenes.make_data), bench.once("wizard-secret.json", disaster.new_secret)
    shared = {disk: bench.once(f"wizard-{disk}.img", functools.partial(make_disk, bench, data, secret, disk)) for disk in disks}
    return data, secret, {disk: copy_disk(image, bench.path(disk + ".img")) for disk, image in shared.items()}


def luks_uuid(image):
    return disaster.run(["blkid", "-p", "-s", "UUID", "-o", "value", image]).strip()


def read_data_directory(bench, secret, name):
    out = bench.path(name + ".read")
    disaster.run([os.path.join(REPOSITORY, "tests/uml/read-state-disk"), "--image", bench.path(name + ".img"), "--secret", secret,
                  "--out", out])
    return os.path.join(out, "var/lib/etcd")


def inside_the_box(screen):
    """The words of a screen, without what differs between machines."""
    rows = [row.strip()[1:-1] for row in screen.splitlines() if row.strip()[:1] in ("|", "│")]
    return re.sub(r"/dev/vd\w(\s+\([^)]+\))?", "DISK", " ".join(rows)).split()


def check_runbook(walk):
    """The runbook's screens are drawn by tui's tests. The last three do not depend on the hardware."""
    with open(RUNBOOK, encoding="utf-8") as file:
        blocks = dict(re.findall(r"<!-- screen: ([\w-]+) -->\n```text\n(.*?)```", file.read(), re.DOTALL))
    for name, screen in zip(("situation", "confirm", "done"), walk.screens[2:], strict=True):
        check(inside_the_box(screen) == inside_the_box(blocks[name]), f"the runbook's screen '{name}' is not the image's:\n{screen}")


class Operator:
    """At one console of a running machine."""

    def __init__(self, bench, running, label, is_graphical, secrets, late_disk):
        self.bench, self.running, self.label, self.count = bench, running, label, 0
        self.secrets, self.late_disk = secrets, late_disk
        self.line = SerialLine(running, bench.path("console.log"))
        self.screen = VgaScreen(running) if is_graphical else None
        self.console = self.screen or self.line

    def attach(self):
        """Late, as in a cloud: whatever the serial line has carried so far is lost."""
        self.line.wait(FIRST_SCREEN, "Which disks", patience=BOOT_PATIENCE)
        self.line.picture = Picture()

    def next_screen(self, last):
        title = functools.partial(re.findall, r"[-─] ([A-Z][a-z ]+) [-─]")
        end = time.monotonic() + STEP_PATIENCE
        while not wizard_scenes.waits_for_input(shown := self.console.wait()) or title(shown) == title(last):
            check(time.monotonic() < end, f"no further screen within {STEP_PATIENCE} s:\n{shown}")
        if self.late_disk and SITUATION in " ".join(re.sub("[|│]", "", shown).split()):
            self.running.hot_add(self.late_disk)
            self.late_disk, shown = None, self.console.wait("> Compare the new disk")
        check("more lines" not in shown, "the screen does not fit:\n" + shown)
        self.count += 1
        if self.screen:
            self.screen.keep(os.path.join(self.bench.lasting, f"{self.label}-{self.count}.ppm"))
        return shown

    def enter_secret(self):
        """The last secret is entered as often as it is asked for."""
        self.console.type(self.secrets.pop(0) if len(self.secrets) > 1 else self.secrets[0])
        self.console.wait("received. Press Enter")


def play(name, is_graphical, bench):
    scene = SCENES[name]
    data, secret, images = prepare(bench, scene.disks)
    before = {disk: digest(image) for disk, image in images.items()}
    with open(secret, encoding="utf-8") as file:
        document = file.read()
    secrets = [document]
    if scene.first_key:
        with bench.disk_key(secret, luks_uuid(images[scene.first_key])) as key, open(key, "rb") as file:
            secrets.insert(0, file.read().hex())
    attached = [image for disk, image in images.items() if disk != scene.late]
    with vm.Vm(bench.machine(disks=attached, bus="virtio-scsi" if scene.late else "virtio-blk", direct=True)) as running:
        operator = Operator(bench, running, f"{name}-{'vga' if is_graphical else 'serial'}", is_graphical, secrets, images.get(scene.late))
        operator.attach()
        walk = wizard_scenes.press_only_enter(operator.next_screen, operator.console.type, operator.enter_secret)
        check(running.wait_off(OFF_PATIENCE), "the machine did not power off")
    seen = "\n".join(walk.screens)
    print(seen)
    check(len(walk.screens) == scene.screens and scene.says in walk.text(), f"not {scene.screens} screens with {scene.says!r}:\n{seen}")
    check(not re.search(r"\s--[a-z]", seen), "a screen names an option:\n" + seen)
    nowhere_in(bench.path("console.log"), re.findall(r'": "([^"=]+)', document))
    written = [disk for disk, image in images.items() if digest(image) != before[disk]]
    check(written == scene.written, f"the wizard wrote to {written}")
    if not scene.sources:
        return f"{walk.summary()} and the secret; nothing was written"
    if written:
        with open(os.path.join(data, "keys.json"), encoding="utf-8") as file:
            node_boot.judge(images[written[0]], secret, bench.path("node"), json.load(file)[scene.sources[0]])
    else:
        directories = {disk: read_data_directory(bench, secret, disk) for disk in scene.disks}
        missing = wizard_scenes.count_missing(data, scene.sources, directories)
        check(missing == 0, f"etcd lacks {missing} acknowledged writes")
    if name == "main":
        check_runbook(walk)
    if name == "main" and is_graphical:
        pixels.check_readme_picture(walk.screens[2], os.path.join(bench.lasting, f"{operator.label}-3.ppm"))
    return f"{walk.summary()} and the secret; etcd has every write, and accepts a new one"


CASES = {
    "wizard-on-vga": the_wizard_on_the_screen,
    **{f"wizard-{name}-{console}": functools.partial(play, name, console == "vga") for name in SCENES for console in ("serial", "vga")},
}
