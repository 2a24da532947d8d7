"""Cases of the disk tier: an apply on a disk whose system calls fail, whose power is cut, or that takes no more writes. Whatever
was reached, `undo` gives back every byte. (What fails on a data directory is the torture tier's.)"""

import collections
import re
import struct

from bench import check, differences, fingerprints, read_fingerprints
from etcdlab.syscalls import CALL

MOMENTS = 3  # of each kind in a run; the seed is in the case's name
CALLS = ["openat2", "pwrite64", "fsync", "ioctl", "mount", "fsopen", "fsconfig", "fsmount", "move_mount", "umount2", "pread64"]
FAULTS = ["error=EIO:when={}", "error=EIO:when={}+", "signal=KILL:when={}"]
FLUSH, FUA, DISCARD, MARK = 1, 2, 4, 8  # what the kernel's log-writes target calls its entries (Documentation: dm-log-writes)
LOG_MAGIC = 0x6A736677736872

APPLY = '"$PROGRAM" apply --yes --disk %s --secret "$SECRET"\n'
# What a killed run leaves open is closed by hand, as the next run asks for; "again" says that nothing is left to undo.
TAKE_BACK = """
for place in /run/etcd-rescue/*; do umount "$place"; rmdir "$place"; done
dmsetup remove_all
for again in 1 2; do step undo%s-$again "$PROGRAM" undo --yes --disk %s --secret "$SECRET"; done
"""
# strace stops apply at one of its writes, and the disk's table is replaced before it continues.
FAIL_FROM_WRITE = """
table="0 $(blockdev --getsz /dev/ubda) flakey /dev/ubda 0"
dmsetup create flakey --table "$table 1 0" || exit 1
step at{number} strace -f -y -s 0 -o /run/trace{number} -e trace=pwrite64,fsync \\
  -e inject=pwrite64:signal=STOP:when={number} \\
  "$PROGRAM" apply --yes --disk /dev/mapper/flakey --secret "$SECRET" &
until stopped=$(grep -sm 1 'stopped by SIGSTOP' /run/trace{number}); do
  kill -0 $! || exit 1
  sleep 0.2
done
dmsetup load flakey --table "$table 0 1 1 error_writes" && dmsetup resume --nolockfs flakey || exit 1
kill -CONT "${{stopped%% *}}"
wait
cp /run/trace{number} "$WORK"
"""


def _is_as_before(bench, name, steps, what):
    """The last undo found nothing more to do, and the volume is what it was."""
    last = steps["undo%s-2" % name]
    check("nothing-to-undo" in last.out + last.err or "no undo journal" in last.out + last.err
          or "had not modified any data" in last.out,
          "%s: undo ends with %s" % (what, last.describe()))
    left = differences(read_fingerprints(bench, "before"), read_fingerprints(bench, "after%s" % name))
    # Killed right after it was made, the journals' folder stays, empty.
    left = [line for line in left if line != "var/lib/etcd.etcd-rescue is new"]
    check(not left, "%s: after undo these differ: %s" % (what, left[:3]))


def failing_calls(bench):
    """Everything is closed, or it is said that the disk may still be open."""
    image = bench.disk("disk.img", integrity=False)
    apply = 'strace -f -qq -e signal=none -o %s -e trace=%s %s ' + APPLY % "/dev/ubda"
    bench.guest(fingerprints("before", "/dev/ubda") + "step whole " + apply % ('"$OUT/trace"', ",".join(CALLS), "")
                + TAKE_BACK % ("", "/dev/ubda"), image)
    counts = collections.Counter()
    with open(bench.path("guest-1/trace"), errors="replace") as lines:
        counts.update(match[1] for match in map(CALL.match, lines) if match)
    points = [(call, fault.format(number)) for call, count in counts.items() for number in range(1, count + 1) for fault in FAULTS]
    chosen = bench.random.sample(points, MOMENTS)
    steps = bench.guest("".join(
        f"step at{at} " + apply % ("/dev/null", call, f"-e inject={call}:{fault}") + TAKE_BACK % (at, "/dev/ubda")
        + fingerprints(f"after{at}", "/dev/ubda") for at, (call, fault) in enumerate(chosen)), image)
    for at, point in enumerate(chosen):
        step, what = steps[f"at{at}"], " ".join(point)
        check(not step.left or step.status > 128 or "may still be open" in step.out + step.err,
              "%s: left open without a word: %s; %s" % (what, step.left, step.describe()))
        _is_as_before(bench, at, steps, what)
    return "%d moments of %d" % (MOMENTS, len(points))


def _recorded_writes(path):
    """(first byte, flags, data) of everything that was written, in the order in which it was completed."""
    with open(path, "rb") as log:
        magic, _, count, sector = struct.unpack("<QQQI", log.read(28))
        check(magic == LOG_MAGIC, "the log of writes is none")
        at = sector
        for _ in range(count):
            log.seek(at)
            first, sectors, flags, _ = struct.unpack("<4Q", log.read(32))
            at += sector
            log.seek(at)
            data = b"" if flags & (DISCARD | MARK) else log.read(sectors * sector)
            at += len(data)
            yield first * sector, flags, data


def power_cuts(bench):
    """The power goes at any write: what was not flushed is there or not, as chance has it."""
    image, log = bench.disk("disk.img", integrity=False), bench.path("writes.log")
    cuts = [bench.copy(image, "cut%d.img" % number) for number in range(MOMENTS)]
    with open(log, "wb") as file:
        file.truncate(1 << 30)
    steps = bench.guest(fingerprints("before", "/dev/ubdc") + """
modprobe --dirname /run/uml dm-log-writes
dmsetup create logged --table "0 $(blockdev --getsz /dev/ubda) log-writes /dev/ubda /dev/ubdb" || exit 1
step whole """ + APPLY % "/dev/mapper/logged" + "dmsetup remove logged || exit 1\n", image, log, bench.copy(image, "before.img"))
    steps["whole"].expect(0)
    writes = list(_recorded_writes(log))
    for cut in cuts:
        end = bench.random.randrange(len(writes) + 1)
        flushed = max((number for number in range(end) if writes[number][1] & FLUSH), default=0)
        with open(cut, "r+b") as disk:
            for number, (first, flags, data) in enumerate(writes[:end]):
                if number < flushed or flags & FUA or bench.random.random() < 0.5:
                    disk.seek(first)
                    disk.write(data)
    devices = ["/dev/ubd" + "abcdefgh"[at] for at in range(MOMENTS)]
    steps = bench.guest("".join(TAKE_BACK % (at, device) + fingerprints(f"after{at}", device)
                                for at, device in enumerate(devices)), *cuts)
    for at in range(MOMENTS):
        _is_as_before(bench, at, steps, "cut %d" % at)
    return "%d cuts in %d writes" % (MOMENTS, len(writes))


def _numbered_writes(trace):
    """Returns {number: file name} of the writes to the disk itself, which is mounted after the rehearsal."""
    writes, number = {}, 0
    for line in trace.splitlines():
        if re.match(r"\d+ +(move_)?mount\(", line):
            writes.clear()
        elif written := re.match(r"\d+ +pwrite64\(\d+<[^>]*/([^>]*)>", line):
            number += 1
            writes[number] = written[1]
    return writes


def failing_writes(bench):
    """The disk rejects all writes from one of apply's on: in the undo journal, in etcd's files, or at the journal's end."""
    def read(name):
        with open(bench.path(name), errors="replace") as file:
            return file.read()

    image = bench.disk("disk.img", integrity=False)
    bench.guest(fingerprints("before", "/dev/ubda")
                + 'step whole strace -f -y -s 0 -o "$WORK/trace" -e trace=pwrite64,mount,move_mount ' + APPLY % "/dev/ubda",
                bench.copy(image, "counted.img"))["whole"].expect(0)
    writes = _numbered_writes(read("trace"))
    in_journal = [number for number, name in writes.items() if name.endswith(".journal")]
    in_data = [number for number, name in writes.items() if name == "db" or name.endswith(".wal")]
    chosen = [bench.random.choice(in_journal[:-1]), bench.random.choice(in_data), in_journal[-1]]
    steps = bench.guest("modprobe --dirname /run/uml dm-flakey\n" + "".join(
        FAIL_FROM_WRITE.format(number=number) + TAKE_BACK % (number, "/dev/ubda") + fingerprints(f"after{number}", "/dev/ubda")
        for number in chosen), image)
    for number in chosen:
        step, what = steps[f"at{number}"], f"failing from write {number}, to {writes[number]}"
        check(re.search(r"/%s>.* = -1 E(IO|ROFS)" % re.escape(writes[number]), read(f"trace{number}")),
              f"{what}: that write was not interrupted")
        check(step.status != 0, f"{what}: {step.describe()}")
        check("no file system" not in step.out + step.err, "the disk's ext4 is whole: " + step.describe())
        check(not step.left or "may still be open" in step.out + step.err, "left open without a word: " + step.describe())
        _is_as_before(bench, number, steps, what)
    return "of %d writes: " % len(writes) + ", ".join(
        f"exit {steps[f'at{number}'].status} at {writes[number]}" for number in chosen)
