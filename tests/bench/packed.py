"""The part of `restore` for compressed snapshots and archived data directories. README.md has the method."""

import collections
import concurrent.futures
import glob
import json
import os
import random
import shutil
import subprocess

from backend import LARGEST, MIB, PUTS, SEED, SMALLEST
from etcdlab import check, process
from etcdlab.client import EtcdClient, b64
from etcdlab.waiting import wait_until
from restoring import MOST_MEMORY, NAME, Place, Ran, our_command, their_command, with_digest

MOST_OF_BY_HAND, MOST_UNPACKINGS = 0.5, 2
LINE, RANDOM_DIGITS = 64, 23  # this share of hexadecimal noise makes gzip compress about five to one
WAL_FILES = 5                 # as many as etcd keeps
BUMP = ["--bump-revision", "1000000000", "--mark-compacted"]

# `pack` and `unpack` are shell commands for the file $0, and `plain` is what it contains.
Packing = collections.namedtuple("Packing", "name plain pack unpack")
PACKINGS = (
    Packing("snapshot.db.gz", "snapshot.db", 'gzip -c snapshot.db > "$0"', 'gzip -dc "$0" > snapshot.db'),
    Packing("snapshot.zip", "snapshot.db", 'zip -q "$0" snapshot.db', 'python3 -m zipfile -e "$0" .'),
    Packing("snapshot.db.zst", "snapshot.db", 'zstd -q snapshot.db -o "$0"', 'zstd -qd "$0" -o snapshot.db'),
    Packing("etcd.tar.gz", "etcd", 'tar -czf "$0" etcd', 'tar -xf "$0"'),
    Packing("etcd.tar.zst", "etcd", 'tar --zstd -cf "$0" etcd', 'tar -xf "$0"'))
Round = collections.namedtuple("Round", "apply plan plain_plan unpack restore")


def draw_values(draw):
    """Returns the values for one transaction: lines that recur, and that end in random digits."""
    lines = b"".join((b"    example.com/field-%d-of-object:" % draw.randrange(40)).ljust(LINE - 1) + b"\n" for _ in range(64))
    text = bytearray(lines * (PUTS * LARGEST // len(lines)))
    for column in range(LINE - 1 - RANDOM_DIGITS, LINE - 1):
        text[column::LINE] = draw.randbytes(len(text) // LINE // 2).hex().encode()
    return [text[start:start + draw.randint(SMALLEST, LARGEST)] for start in range(0, len(text), LARGEST)]


def write_member(etcd, directory, mib):
    """Leaves the data directory of a killed member, whose last writes are only in its WAL."""
    data_dir, port = os.path.join(directory, "etcd"), process.reserve_ports()
    url, peer_url = (f"http://127.0.0.1:{port + step}" for step in (0, 1))
    server = process.Etcd(etcd, [
        "--name=" + NAME, "--data-dir=" + data_dir, "--listen-peer-urls=" + peer_url, "--listen-client-urls=" + url,
        "--initial-advertise-peer-urls=" + peer_url, "--advertise-client-urls=" + url, f"--initial-cluster={NAME}={peer_url}",
        f"--quota-backend-bytes={max(2 * mib, 64) * MIB}", "--snapshot-count=100"], os.path.join(directory, "etcd.log"))
    server.start()
    server.wait_ready(60)
    client, draw, count = EtcdClient(url, timeout=600), random.Random(SEED), 0
    while int(client.status()["dbSize"]) < mib * MIB:
        client.txn([], [{"requestPut": {"key": b64(b"/objects/ns-%d/object-%08d" % (number % 16, number)), "value": b64(value)}}
                        for number, value in enumerate(draw_values(draw), count)])
        count += PUTS
    wait_until("etcd to purge its WAL", lambda: len(glob.glob(data_dir + "/member/wal/*.wal")) <= WAL_FILES)
    with open(os.path.join(directory, "snapshot.part"), "wb") as copy, open(data_dir + "/member/snap/db", "rb") as database:
        client.call("/v3/maintenance/hash", {})  # commits the database
        shutil.copyfileobj(database, copy)
        copy.truncate(int(client.status()["dbSize"]))
    for number in range(10):
        client.put(b"/last/%d" % number, b"value")
    server.kill()
    with_digest(copy.name, os.path.join(directory, "snapshot.db"))
    os.remove(copy.name)


def provide(work, etcd, mib):
    """Returns the directory with all inputs, which are made unless an earlier run left them."""
    directory = os.path.abspath(os.path.join(work, f"packed-{mib}"))
    if not os.path.exists(os.path.join(directory, "complete")):
        shutil.rmtree(directory, ignore_errors=True)
        os.makedirs(directory)
        write_member(etcd, directory, mib)
        for packing in PACKINGS:
            subprocess.run(["sh", "-c", packing.pack, packing.name], cwd=directory, check=True)
        open(os.path.join(directory, "complete"), "w").close()
    return directory


def files_of(path):
    return [os.path.join(root, name) for root, _, names in os.walk(path) for name in names] or [path]


def run_round(options, directory, packing):
    place, source, plain = Place(options), os.path.join(directory, packing.name), os.path.join(directory, packing.plain)

    def run_ours(path, *words):
        for file in files_of(path):
            target = place.fresh(file)
        return Ran(["env", "TMPDIR=" + place.path, *our_command(options, path, target, words)])

    applied = run_ours(source, "apply", "--yes")
    check(json.loads(applied.out)["plan"]["revision_after"] > 10**9, "apply has not bumped the revision")
    plans = run_ours(source, "plan"), run_ours(plain, "plan")
    target = place.fresh(source)
    unpacked = Ran(["env", "--chdir", place.path, "sh", "-c", packing.unpack, source])
    is_directory = os.path.isdir(plain)
    database = os.path.join(place.path, packing.plain + "/member/snap/db" * is_directory)
    restored = Ran(their_command(options, database, target) + BUMP + ["--skip-hash-check"] * is_directory)
    place.remove()
    return Round(applied, *plans, unpacked, restored)


def measure_packing(options, directory, packing):
    """Returns (sentence, whether it is met) for each target."""
    size = os.path.getsize(os.path.join(directory, packing.name))
    plain_size = sum(map(os.path.getsize, files_of(os.path.join(directory, packing.plain))))
    print(f"{packing.name}: {size / MIB:.0f} MiB of {plain_size / MIB:.0f} MiB, {plain_size / size:.1f} to 1")
    rounds = []
    for number in range(options.rounds):
        rounds.append(run_round(options, directory, packing))
        print(f"  round {number + 1}")
        for name, ran in zip(("apply", "plan", "plan, unpacked", "unpacking", "etcdutl"), rounds[-1]):
            print(f"    {name:15} {ran.seconds:.3f} s, user + system {ran.cpu:.3f} s, {ran.peak} MiB", flush=True)
    best = Round(*(min(ran.seconds for ran in runs) for runs in zip(*rounds)))
    by_hand = min(each.unpack.seconds + each.restore.seconds for each in rounds)
    unpackings = (best.plan - best.plain_plan) / best.unpack
    peak = max(ran.peak for each in rounds for ran in (each.apply, each.plan))
    return [(f"{packing.name}: apply takes {best.apply:.1f} s, {best.apply / by_hand:.2f} times the {by_hand:.1f} s by hand "
             f"(target: at most {MOST_OF_BY_HAND})", best.apply <= MOST_OF_BY_HAND * by_hand),
            (f"{packing.name}: plan takes {best.plan:.1f} s, {unpackings:.2f} unpackings more than for {packing.plain} "
             f"(target: at most {MOST_UNPACKINGS})", unpackings <= MOST_UNPACKINGS),
            (f"{packing.name}: {peak} MiB of memory at the peak (target: less than {MOST_MEMORY})", peak < MOST_MEMORY)]


def measure(options, etcd):
    # In a separate process, because a child inherits its parent's peak memory.
    with concurrent.futures.ProcessPoolExecutor(1) as pool:
        directory = pool.submit(provide, options.work, etcd, options.mib).result()
    return [verdict for packing in PACKINGS for verdict in measure_packing(options, directory, packing)]
