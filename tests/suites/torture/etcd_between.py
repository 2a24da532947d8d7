"""apply or undo is killed, a real etcd runs on what is left, and then the operator runs undo."""

import collections
import functools
import os

from commands import TOKEN, Scene, differences
from etcdlab import LabError, check, process, syscalls, versions
from etcdlab.client import EtcdClient

PARTS = 3
WRITES = ("mkdirat", "pwrite64", "renameat", "renameat2", "ftruncate", "unlinkat", "fsync")
MOST_POINTS = 60  # a long WAL is written in many pieces
SECONDS = 60
RESTORE = ["--strategy", "restore", *TOKEN]
# This makes a plan for a single member append to the WAL, as one after quorum loss does.
NEW_URL = ["--peer-url", "http://127.0.0.1:12380"]
CHANGES = {
    "force-new-cluster": ["--bump-revision", "1000", *NEW_URL],
    "restore": RESTORE,
    "keep-ids": ["--strategy", "restore", "--keep-ids", *NEW_URL],
    "restore-long-wal": RESTORE,
    "rebuild": ["--strategy", "rebuild", *NEW_URL],
    "compact": ["--compact", *NEW_URL],
    "compact-restore": ["--compact", *RESTORE],
    "from": ["--from", "BACKUP", "--accept-loss", *TOKEN],
}


class LiveScene(Scene):
    """The data of a single member, on which etcd serves both before and after the change."""

    def __init__(self, bench, version, change):
        super().__init__(bench)
        port = process.reserve_ports()
        client, peer = ("http://127.0.0.1:%d" % (port + step) for step in (0, 1))
        self.binary, self.log = versions.program(version, "etcd"), bench.path("etcd.log")
        self.flags = [
            "--name=m0", "--data-dir=" + self.data, "--initial-cluster=m0=" + peer,
            "--listen-client-urls=" + client, "--advertise-client-urls=" + client,
            "--listen-peer-urls=" + peer, "--initial-advertise-peer-urls=" + peer,
            *process.QUICK_ELECTIONS]
        os.makedirs(self.root)
        # The WAL must outgrow the part that the undo journal has a checksum of.
        check(self.serve(put=[(b"/old", os.urandom(10000))] * 20, stop=True), "etcd does not start")
        if change == "restore-long-wal":
            check(self.serve(put=[(b"/old", os.urandom(1 << 20))] * 17,
                             flags=["--backend-batch-interval=1h"]), "etcd does not restart")
        self.keep_as_former()
        if change == "rebuild":
            os.truncate(os.path.join(self.former, "etcd/member/snap/db"), 0)

    def serve(self, put=(), flags=(), stop=False):
        """Runs etcd, and returns the keys that it had at its start. None if it exits instead."""
        server = process.Etcd(self.binary, [*self.flags, *flags], self.log)
        server.start()
        try:
            try:
                server.wait_ready(SECONDS)
            except LabError:
                if server.process.poll() is None:
                    raise
                return None
            client = EtcdClient(server.endpoint)
            found = {key: bool(client.get(key)) for key in (b"/old", b"/later")}
            for key, value in put:
                client.put(key, value)
            client.close()
            if stop:
                server.stop()
            return found
        finally:
            server.kill()


def judge(scene, apply):
    has_served = scene.serve(put=[(b"/later", b"acknowledged")], stop=True) is not None
    used = scene.tree(with_times=False)
    status, said = scene.run("undo", "--yes")
    if has_served:
        now = scene.tree(with_times=False)
        # It may remove a directory that was built beside etcd's own, and nothing else.
        removable = ("member.new", "member/wal.new") if status == 0 else ()
        in_use = [path for path in used if not path.startswith(removable)]
        changed = differences({path: now.get(path) for path in in_use},
                              {path: used[path] for path in in_use})
        check(not changed, f"undo exited with {status} and changed {changed}: {said}")
    elif status != 0:
        again, text = scene.run(*apply)
        check(again == 0, f"neither undo nor apply works: {said}{text}")
    found = scene.serve()
    check(found == {b"/old": True, b"/later": has_served}, f"etcd has {found} after: {said}")
    return "etcd %s, undo %s" % ("served" if has_served else "exited", status)


def etcd_runs_before_undo(change, killed, version, part, bench):
    """Whatever etcd has acknowledged is still there after the undo."""
    scene = LiveScene(bench, version, change)
    apply = ["apply", "--yes", *(scene.backup if w == "BACKUP" else w for w in CHANGES[change])]
    words = scene.words(*(apply if killed == "apply" else ["undo", "--yes"]))

    def prepare():
        scene.start_anew()
        if killed == "undo":
            status, said = scene.run(*apply)
            check(status == 0, "without a failure: " + said)

    prepare()
    points = [point for point in syscalls.points(words, scene.trace)
              if point.call in WRITES and "KILL" in point.fault]
    check(len(points) > PARTS, "the command writes nothing")
    if len(points) > MOST_POINTS:
        points = points[:MOST_POINTS // 3] + points[-2 * MOST_POINTS // 3:]
    ends = collections.Counter()
    for point in points[part::PARTS]:
        prepare()
        syscalls.fail_at(words, point)
        try:
            ends[judge(scene, apply)] += 1
        except LabError as error:
            raise LabError(f"{killed} killed at {point.call} {point.number}: {error}") from error
    return "; ".join("%s: %dx" % end for end in ends.most_common())


def groups():
    return [{f"etcd-between-{killed}-{change}-{version}-{part}":
             functools.partial(etcd_runs_before_undo, change, killed, version, part)
             for version in versions.newest_of_each_series() for part in range(PARTS)}
            for change in CHANGES for killed in ("apply", "undo")]
