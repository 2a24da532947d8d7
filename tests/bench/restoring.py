"""Runs and times the two programs that restore a backup."""

import hashlib
import os
import shutil
import subprocess
import tempfile
import time

from etcdlab import process

NAME, PEER = "cp-0", "http://127.0.0.1:2380"
MOST_MEMORY = 256  # MiB


class Ran:
    """One process: wall seconds, user + system seconds, peak MiB, standard output."""

    def __init__(self, command):
        started = time.monotonic()
        with tempfile.TemporaryFile() as out, tempfile.TemporaryFile() as err:
            child = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out, stderr=err, env=process.environment())
            _, status, usage = os.wait4(child.pid, 0)
            child.returncode = os.waitstatus_to_exitcode(status)
            self.seconds = time.monotonic() - started
            self.cpu = usage.ru_utime + usage.ru_stime
            self.peak = usage.ru_maxrss >> 10
            out.seek(0)
            err.seek(0)
            self.out = out.read().decode()
            if child.returncode:
                raise process.LabError("%s: exit %d: %s" % (" ".join(command), child.returncode,
                                                            (err.read().decode() or self.out)[-400:]))


def with_digest(path, target):
    """What snapshot save writes of this backend."""
    digest = hashlib.sha256()
    with open(path, "rb") as source, open(target, "wb") as copy:
        while piece := source.read(1 << 20):
            digest.update(piece)
            copy.write(piece)
        copy.write(digest.digest())


def our_command(options, source, target, words=("apply", "--yes")):
    return [options.etcd_rescue, *words, "--data-dir", target, "--strategy", "restore", "--from", source,
            "--name", NAME, "--peer-url", PEER, "--json"]


def their_command(options, snapshot, target):
    return [options.etcdutl, "snapshot", "restore", snapshot, "--name", NAME, "--data-dir", target,
            "--initial-cluster", "%s=%s" % (NAME, PEER), "--initial-advertise-peer-urls", PEER]


class Place:
    """A new folder for each run, on the disk of --work."""

    def __init__(self, options):
        self.path = os.path.join(options.work, "restore-bench")

    def fresh(self, source=None):
        shutil.rmtree(self.path, ignore_errors=True)
        os.makedirs(self.path)
        os.sync()
        if source:
            with open(source, "rb") as file:  # into the page cache
                while file.read(1 << 20):
                    pass
        return os.path.join(self.path, "target")

    def remove(self):
        shutil.rmtree(self.path, ignore_errors=True)
