"""The wizard's scenes: data of real etcd clusters with Constellation's names, an operator who only
presses Enter, and real etcd as the judge. The boot tests use them too."""

import itertools
import json
import os
import re
import shutil
import subprocess
from typing import NamedTuple

from etcdlab import check, folder, process, syscalls, versions
from etcdlab.client import EtcdClient, EtcdError
from terminals import word_of

QUOTA = 1 << 20
CLUSTERS = {"main": ("f2332c74", 23800), "full": ("9a01be55", 23810)}
# For each data directory: its cluster, and its member's number.
MEMBERS = {"older": ("main", 0), "newer": ("main", 1), "newer-copy": ("main", 1), "full": ("full", 1)}
IN_BACKUP, ON_OLDER, ON_NEWER = 200, 250, 330  # keys
MOST_SCREENS = 9


def name_of(cluster, number):
    return "constell-%s-control-plane%06d" % (CLUSTERS[cluster][0], number)


def flags_of(cluster, number, data):
    def url(member, offset):
        return "http://127.0.0.1:%d" % (CLUSTERS[cluster][1] + 2 * member + offset)

    members = ",".join("%s=%s" % (name_of(cluster, member), url(member, 1)) for member in range(3))
    return ["--name=" + name_of(cluster, number), "--data-dir=" + data, "--initial-cluster=" + members,
            "--listen-client-urls=" + url(number, 0), "--advertise-client-urls=" + url(number, 0),
            "--listen-peer-urls=" + url(number, 1), "--initial-advertise-peer-urls=" + url(number, 1),
            *(["--quota-backend-bytes=%d" % QUOTA] if cluster == "full" else [])]


def start_members(cluster, directories, more=()):
    """`directories` maps member numbers to data directories. Returns the members, once they serve."""
    program = versions.program(versions.newest("3.5"), "etcd")
    members = [process.Etcd(program, [*flags_of(cluster, number, data), *more], data + ".log")
               for number, data in directories.items()]
    for member in members:
        member.start()
    for member in members:
        member.wait_ready(120, EtcdClient.reads)
    return members


def _make_main(out, work):
    """One member stops after 250 writes, and the other two acknowledge 80 more."""
    directories = {number: os.path.join(work, "main-%d" % number) for number in range(3)}
    members = start_members("main", directories)
    client, written = EtcdClient(members[1].endpoint), {}

    def write_up_to(count):
        while len(written) < count:
            key = "/registry/configmaps/default/key-%03d" % len(written)
            client.put(key.encode(), key.encode())
            written[key] = key
        return dict(written)

    keys = {"backup": write_up_to(IN_BACKUP)}
    with open(os.path.join(out, "etcd-snapshot.db"), "wb") as file:
        file.write(client.snapshot())
    keys["older"] = keys["newer-copy"] = write_up_to(ON_OLDER)
    for member in members:
        member.wait_ready(120, EtcdClient.reads)
    members[0].stop()
    members[1].wait_ready(120, EtcdClient.reads)
    folder.copy_folder(directories[1], os.path.join(out, "newer-copy"))
    keys["newer"] = write_up_to(ON_NEWER)
    client.snapshot()  # It commits the database, so that a scene can remove the WAL without losing a write.
    for member in members:
        member.kill()
    folder.copy_folder(directories[0], os.path.join(out, "older"))
    folder.copy_folder(directories[1], os.path.join(out, "newer"))
    return keys


def _make_full(out, work):
    """Eight keys are overwritten until etcd refuses."""
    directories = {number: os.path.join(work, "full-%d" % number) for number in range(3)}
    members = start_members("full", directories, ["--backend-batch-limit=1"])
    client, written = EtcdClient(members[1].endpoint), {}
    for number in range(1000):
        key, value = "/registry/events/default/key-%d" % (number % 8), "%08d" % number * 2048
        try:
            client.put(key.encode(), value.encode())
        except EtcdError as error:
            check("database space exceeded" in str(error), str(error))
            written.pop(key)  # etcd may have applied the write that it refused
            break
        written[key] = value
    members[1].wait_ready(120, lambda _: client.alarms())
    with open(os.path.join(out, "other-cluster.db"), "wb") as file:
        file.write(client.snapshot())
    for member in members:
        member.kill()
    folder.copy_folder(directories[1], os.path.join(out, "full"))
    return {"full": written}


def make_data(out):
    """Creates the directories of MEMBERS, a snapshot of each cluster, and keys.json with the acknowledged writes on each."""
    work = os.path.join(out, "work")
    os.makedirs(work)
    keys = {**_make_main(out, work), **_make_full(out, work)}
    shutil.rmtree(work)
    with open(os.path.join(out, "keys.json"), "w", encoding="utf-8") as file:
        json.dump(keys, file)


def interrupt_rescue(program, path):
    """Leaves a data directory half written: apply is killed at the first write that follows one to the data."""
    before = folder.fingerprint(path)
    for number in itertools.count(1):
        shutil.rmtree(path + ".etcd-rescue", ignore_errors=True)
        status, _, _ = syscalls.fail_at([program, "apply", path, "--yes"], syscalls.Point("pwrite64", number, "signal=KILL:when={}"))
        check(status < 0, "apply was not interrupted")
        if folder.differences(before, folder.fingerprint(path), ignore=("mtime", "ctime")):
            break
    planned = subprocess.run([program, "plan", path], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    check(planned.returncode == 9, "the rescue does not count as interrupted after %d writes:\n%s" % (number, planned.stdout))


def count_missing(data, sources, directories):
    """Starts etcd on `directories`, which maps names of MEMBERS to their paths, and writes a key. Returns how many
    of the acknowledged writes on `sources` it lacks."""
    with open(os.path.join(data, "keys.json"), encoding="utf-8") as file:
        keys = json.load(file)
    cluster = MEMBERS[next(iter(directories))][0]
    wanted = {key: value for source in sources for key, value in keys[source].items()}
    members = start_members(cluster, {MEMBERS[name][1]: path for name, path in directories.items()},
                            process.QUICK_ELECTIONS if len(directories) == 1 else ())
    try:
        client = EtcdClient(members[0].endpoint)
        client.put(b"/after-the-rescue", b"written")
        _, served = client.range_all()
    finally:
        for member in members:
            member.kill()
    return sum(served.get(key.encode(), {}).get("value") != value.encode() for key, value in wanted.items())


class Walk(NamedTuple):
    screens: list[str]  # that waited for input
    keys: int           # without the secret

    def text(self):
        """All screens as one line, without their boxes."""
        return " ".join(re.sub(r"[│|]", " ", "\n".join(self.screens)).split())

    def summary(self):
        return "%d screens, %d keys" % (len(self.screens), self.keys)


def press_only_enter(next_screen, send, enter_secret=None):
    """Takes every default, up to the one that leaves the wizard. next_screen(last) returns the next screen that
    waits for input, and enter_secret() enters the next secret."""
    screens, keys = [""], 0
    while not re.search(r"> (Power off|Quit|Yes: power off|Yes: quit)", screens[-1]):
        screen = next_screen(screens[-1])
        screens.append(screen)
        check(len(screens) <= MOST_SCREENS + 1, "Enter leads nowhere:\n" + "\n".join(screens))
        if "What is the secret?" in screen:
            enter_secret()
        answer = (word_of(screen) if " to write " in screen else "") + "\r"
        send(answer)
        keys += len(answer)
    return Walk(screens[1:], keys)


def waits_for_input(screen):
    return "Enter Continue" in screen and "> " in screen
