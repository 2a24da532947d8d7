"""A healthy cluster under full write load and CPU starvation is never diagnosed as anything else, or as slow."""

import collections
import concurrent.futures
import contextlib
import multiprocessing
import os
import statistics
import time

from etcdlab import check
from etcdlab.client import EtcdClient, EtcdError
from lab import Lab

RUNS = 500
RUNS_AT_ONCE = 4
WRITERS = 6
SPINNERS_PER_CPU = 2
COMPACT_EVERY = 500  # writes of one writer


def write_forever(url, number, count):
    client = EtcdClient(url)
    for written in range(1, 1 << 62):
        with contextlib.suppress(OSError, EtcdError):
            revision = client.put(b"/load/%d/%d" % (number, written % 200), os.urandom(256))
            with count.get_lock():
                count.value += 1
            if number == 0 and written % COMPACT_EVERY == 0:
                client.compact(revision)


def spin():
    while True:
        pass


def run(bench, version):
    lab = Lab(bench, version)
    members = lab.start(3)
    count = multiprocessing.Value("Q")
    load = [multiprocessing.Process(target=write_forever, args=(members[number % 3].url, number, count), daemon=True)
            for number in range(WRITERS)]
    load += [multiprocessing.Process(target=spin, daemon=True) for _ in range(SPINNERS_PER_CPU * os.cpu_count())]
    causes, seconds = collections.Counter(), []

    def diagnose(_):
        started = time.monotonic()
        diagnosis = lab.rescue.run("diagnose", members[0].data, "--json").json()["diagnosis"]
        return diagnosis, time.monotonic() - started

    try:
        for child in load:
            child.start()
        with concurrent.futures.ThreadPoolExecutor(RUNS_AT_ONCE) as pool:
            for diagnosis, took in pool.map(diagnose, range(RUNS)):
                seconds.append(took)
                causes["slow" if "slow" in diagnosis["causes"][0]["summary"] else diagnosis["cause"]] += 1
                if not diagnosis["healthy"]:
                    print(diagnosis, flush=True)
    finally:
        for child in load:
            child.kill()
            child.join()
    summary = "%s; %d writes meanwhile; median %.2f s, slowest %.2f s" % (
        dict(causes), count.value, statistics.median(seconds), max(seconds))
    check(causes == {"healthy": RUNS} and count.value > RUNS, summary)
    return summary
