"""`rejoin` beside a start script that empties the data directory, as Bitnami's does."""

import os
import pathlib
import shlex
import shutil

from bench import check, versions
from rejoin_lab import RejoinCluster, corrupt


def start_script(bench, version):
    with RejoinCluster(bench, version) as cluster:
        leader, _, member = cluster.members
        cluster.make_leader(leader)
        corrupt(cluster, member)
        data, record = pathlib.Path(member.data), pathlib.Path(member.root, "member_removal.log")
        record.write_text("Member removed\n")
        shutil.rmtree(member.root + "/etc/systemd")  # Only the data names the member and its cluster.
        first_segment = data / "member/wal" / ("0" * 16 + "-" + "0" * 16 + ".wal")

        def is_prepared():
            return any(data.glob("before-rejoin-*")) and first_segment.exists() and first_segment.stat().st_size < 4096

        def delete_everything():
            if is_prepared():
                shutil.rmtree(data)
                data.mkdir()
            return False

        member.before_start = delete_everything
        member.start()
        done = member.rejoin("--yes", "--endpoints", leader.url, status=10)
        check("start script" in done.said, done.said)
        check(len(leader.client.members()[1]) == 2, "the learner would block the script's own `member add`")
        kept = member.data + ".rejoin/before-rejoin-1/"
        check(os.path.exists(kept + "member/snap/db") and os.path.exists(kept + record.name), "the old files are gone")

        member.before_start = lambda: first_segment.exists() and (data / "member/snap").exists() and not record.exists()
        retry = (done.stdout + done.stderr).rpartition("etcd-rescue rejoin")[2]
        member.run("rejoin", *shlex.split(retry.splitlines()[0]))
        return cluster.check_whole(member, freeze=True)


def group():
    return versions.group("rejoin-undone-by-a-script", start_script)
