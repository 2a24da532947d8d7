"""A whole recovery with only what Linux 3.10 and NFS offer, as etcdlab/old_linux.py lists it."""

import os
import signal
import subprocess

from bench import check, folder, versions
from etcdlab import old_linux
from rejoin_lab import RejoinCluster


def _check_unlisted_call_kills(launcher):
    """stat(1) calls statx, which is from Linux 4.11."""
    status = subprocess.run([*launcher, "stat", "/"], capture_output=True, check=False).returncode
    check(status == -signal.SIGSYS, "an unlisted call ends with %d" % status)


def old_kernel(bench, version):
    # Only the static binary can start a thread if clone3 fails with EPERM.
    is_static = "INTERP" not in bench.tool("readelf", "--program-headers", bench.program)
    with RejoinCluster(bench, version, tls=True) as cluster:
        cluster.launcher = old_linux.launcher("EPERM" if is_static else "ENOSYS")
        _check_unlisted_call_kills(cluster.launcher)
        survivor, *others = cluster.members
        data, backup = survivor.data, bench.path("backup.db")
        cluster.make_leader(survivor)
        for command in ("diagnose", "check", "deleted", "next"):
            said = survivor.run(command, data, status=(0, 1)).said
            check("error:" not in said, said)
        for member in (*others, survivor):
            member.power_off()

        os.setxattr(data + "/member/snap/db", "trusted.cannot-be-copied", b"1")
        before = folder.fingerprint(data)
        for command in ("inspect", "plan", "members", "status", "hash"):
            survivor.run(command, data)
        for options in ([], ["--strategy", "restore"], ["--compact"]):
            survivor.run("apply", data, "--yes", *options)
            survivor.run("undo", data, "--yes")
            changed = folder.differences(before, folder.fingerprint(data), ignore=("ctime",))
            check(not changed, "after undo, these differ: %s" % changed[:3])

        # This apply has to kill the etcd that waits for the others.
        survivor.start()
        cluster.wait("etcd to start", survivor.runs)
        survivor.run("apply", data, "--yes")
        survivor.wait_ready()
        cluster.check_has_writes(survivor)
        survivor.commit()
        survivor.power_off()

        survivor.run("snapshot", "save", data, "--out", backup)
        survivor.run("apply", data, "--from", backup, "--yes")
        survivor.start()
        survivor.wait_ready()
        for member in others:
            # The two would form their old cluster again if they ran together.
            member.start()
            member.rejoin("--yes", "--accept-loss", "--endpoints", survivor.url)
        return cluster.check_whole(*others, freeze=True)


def group():
    return versions.group("old-kernel", old_kernel)
