"""Which system calls a run makes, and a run in which one of them fails: Debian's strace does both."""

import collections
import os
import re
import signal
import subprocess
import time

# What each call can fail with on a disk that is bad or full, and for a process that may not do everything.
READS = ["EIO"]
ERRORS = {
    "openat2": ["EIO", "EACCES", "EMFILE"], "openat": ["EIO", "ENOMEM"], "pread64": READS, "read": READS, "getdents64": READS,
    "newfstatat": READS, "fstat": READS, "flistxattr": READS, "fgetxattr": READS, "readlink": READS, "ioctl": ["EIO"],
    "pwrite64": ["EIO", "ENOSPC", "EFBIG"], "write": ["EIO", "EPIPE"], "fsync": ["EIO", "ENOSPC"], "ftruncate": ["EIO", "ENOSPC"],
    "renameat2": ["EIO", "ENOSPC"], "mkdirat": ["EIO", "ENOSPC"], "mkdir": ["ENOSPC"], "unlinkat": ["EIO"], "fchmod": ["EPERM"],
    "fchown": ["EPERM"], "utimensat": ["EIO"], "fsetxattr": ["ENOSPC"], "flock": ["EAGAIN"],
    "renameat": ["EIO", "ENOSPC"], "fcntl": ["EAGAIN"], "fstatfs": READS, "mmap": ["ENOMEM"], "getrandom": ["EAGAIN"],
}
# Of calls that only look, asked the same each time, so many get a turn.
ALIKE = 2
# The loader's calls come before the first of these; what fails there has not begun.
FIRST_OF_OURS = "openat2"
CALL = re.compile(r"^(?:\d+ +)?(\w+)\(")

Point = collections.namedtuple("Point", "call number fault")


def _run(words, options, **more):
    return subprocess.run(["strace", "-f", "-qq", *options, *words], stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE, check=False, **more)


def _may_change(call, line):
    if call.startswith("openat"):
        return any(flag in line for flag in ("O_CREAT", "O_TRUNC", "O_TMPFILE"))
    return ERRORS[call] is not READS and call not in ("fcntl", "mmap", "getrandom")


def points(words, trace):
    """The ways in which this run can fail at one of its calls."""
    _run(words, ["-o", trace, "-e", "trace=" + ",".join(ERRORS), "-e", "signal=none"])
    counts, alike, found, ours = collections.Counter(), collections.Counter(), [], False
    changes = True
    with open(trace, errors="replace") as lines:
        for line in lines:
            match = CALL.match(line)
            if not match:
                continue
            call = match[1]
            counts[call] += 1
            ours = ours or call == FIRST_OF_OURS
            asked = line[match.start(1):].split(" = ")[0]
            alike[asked] += 1
            has_changed, changes = changes, _may_change(call, line)
            if ours and (ERRORS[call] is not READS or alike[asked] <= ALIKE):
                faults = [f"error={error}:when={{}}" for error in ERRORS[call]]
                faults.append(f"error={ERRORS[call][0]}:when={{}}+")
                # Between two calls that only look, a kill leaves what the kill before them leaves.
                faults += ["signal=KILL:when={}"] if changes or has_changed else []
                found += [Point(call, counts[call], fault) for fault in faults]
    return found


def fail_at(words, point):
    """(exit status, standard output, standard error); the status of a killed process is below 0."""
    fault = f"inject={point.call}:" + point.fault.format(point.number)
    # The quick way takes no notice of signals.
    quick = [] if "signal" in fault else ["--seccomp-bpf"]
    done = _run(words, [*quick, "-o", "/dev/null", "-e", "trace=" + point.call, "-e", fault, "-e", "signal=none"])
    return done.returncode, done.stdout.decode(errors="replace"), done.stderr.decode(errors="replace")


def stopped_in(trace, goes_on):
    """Waits while goes_on() for strace to note there that a process was stopped; gives its number, or None."""
    while goes_on():
        with open(trace, errors="replace") as lines:
            stopped = [line for line in lines if "stopped by SIGSTOP" in line]
        if stopped:
            return int(stopped[0].split()[0])
        time.sleep(0.005)
    return None


class StandsStill:
    """A run that stops before one of its calls, until go_on()."""

    def __init__(self, words, call, number, trace):
        with open(trace, "w"):  # nothing of an earlier run
            pass
        self.child = subprocess.Popen(["strace", "-f", "-o", trace, "-e", "trace=" + call, "-e", f"inject={call}:signal=STOP:when={number}",
                                       *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.pid = stopped_in(trace, lambda: self.child.poll() is None)

    def go_on(self):
        """(exit status, output)."""
        if self.pid is not None:
            os.kill(self.pid, signal.SIGCONT)
        said = self.child.communicate()[0]
        return self.child.returncode, said
