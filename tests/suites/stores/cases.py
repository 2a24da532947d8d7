"""The stores tier's cases."""

import concurrent.futures
import filecmp
import functools
import os
import re
import shutil
import sys
import time

import backups
import credential_cases
import machine_cases
import pod
import servers
import service_cases
import weather
from etcdlab import bolt, check
from program import Run

MEMBER = ["--name", "one", "--peer-url", "http://10.0.0.1:2380", "--initial-cluster-token", "stores"]
# The cases whose names begin with this run the static binary.
STATIC = "static-"


def content(data_dir):
    return bolt.Backend(os.path.join(data_dir, "member/snap/db")).buckets()


def restore(bench, name, place, *options):
    data_dir = bench.path(name)
    return data_dir, Run(bench, ["apply", data_dir, "--strategy", "restore", "--yes", "--from", place], *MEMBER, *options)


def from_folder(bench):
    """(a folder with backups, what is restored from it)"""
    folder = bench.once("backups", functools.partial(backups.make, bench))
    data_dir, run = restore(bench, "from-folder", folder)
    check(run.status == 0, "no restore from a folder: " + run.printed)
    return folder, content(data_dir)


def secrets_in(options):
    """Of the files and folders behind --store-secret."""
    path = options[options.index("--store-secret") + 1]
    files = [os.path.join(path, name) for name in os.listdir(path)] if os.path.isdir(path) else [path]
    for file in files:
        with open(file) as text:
            yield from (secret for secret in re.findall(r"[\w+/=-]{12,}", text.read()) if "Key" not in secret and "http" not in secret)


def same_as_from_a_folder(bench, server):
    folder, expected = from_folder(bench)
    with server(bench, folder) as (_, place, options):
        listed = Run(bench, ["backups", "--from", place], *options)
        check(listed.status == 0 and len(listed.answer["backups"]["store"]["objects"]) == 1 + backups.DELTAS, "backups: " + listed.printed)
        data_dir, run = restore(bench, "from-store", place, *options)
        check(run.status == 0, "no restore: " + run.printed)
        check(content(data_dir) == expected, "another key space than from a folder")
        for each in (listed, run):
            each.tells_no(list(secrets_in(options)))
        full, = (name for name in os.listdir(os.path.join(folder, "v2")) if name.startswith("Full-"))
        _, run = restore(bench, "rolled-back", "%s/v2/%s" % (place, full), *options)
        check(run.status == 0 and run.answer["plan"]["revision_after"] > 10**9, "the rollback is not bumped: " + run.printed)
        denied = Run(bench, ["backups", "--from", place + "-not-there"], *options)
        check(denied.status != 0 and denied.code(), "a prefix without backups is no error")
    return "a full and %d deltas, restored as from a folder" % backups.DELTAS


def deleted_and_overwritten(bench):
    """On a bucket that keeps versions, somebody deleted the last delta and put something else in the full's place."""
    folder, expected = from_folder(bench)
    with servers.moto(bench, folder) as (port, place, options):
        names = [key for key, _ in servers.objects_in(folder)]
        # This one was excluded before it was deleted.
        excluded = "/%s/%s/v2/Full-00000000-99999999-1999999999" % (servers.BUCKET, servers.PREFIX)
        anybody = {"Authorization": "AWS4-HMAC-SHA256 Credential=x/20260101/eu-central-1/s3/aws4_request, SignedHeaders=host, Signature=x"}
        servers.ask(port, "DELETE", "/%s/%s" % (servers.BUCKET, names[-1]), headers=anybody)
        servers.ask(port, "PUT", "/%s/%s" % (servers.BUCKET, names[0]), b"encrypted by somebody", headers=anybody)
        servers.ask(port, "PUT", excluded, b"damaged", {**anybody, "x-amz-tagging": "x-etcd-snapshot-exclude=true"})
        servers.ask(port, "DELETE", excluded, headers=anybody)
        data_dir, run = restore(bench, "from-store", place, *options)
        check(run.status == 0 and content(data_dir) == expected, "no restore: " + run.printed)
        check("1 object was deleted" in run.printed and "1 object was overwritten" in run.printed, "nobody says so: " + run.printed)
    return "both are used as they were"


def through_a_proxy(bench):
    folder, _ = from_folder(bench)
    with servers.moto(bench, folder) as (port, place, options), weather.between(port, 0, good=True) as (proxy, happened):
        run = Run(bench, ["backups", "--from", place], *options, HTTP_PROXY="http://127.0.0.1:%d" % proxy)
        check(run.status == 0 and happened.get("", 0) > backups.DELTAS, "%s, %s" % (happened, run.printed))
        asked = dict(happened)
        run = Run(bench, ["backups", "--from", place], *options, HTTP_PROXY="http://127.0.0.1:%d" % proxy, NO_PROXY="127.0.0.1")
        check(run.status == 0 and happened == asked, "NO_PROXY is not obeyed: %s, %s" % (happened, run.printed))
    return "%d requests went through it" % asked[""]


def in_bad_weather(bench, schedules):
    folder, expected = from_folder(bench)
    ended = {}
    with servers.moto(bench, folder) as (port, place, options):
        def once(number):
            seed = bench.random.randrange(1 << 31)
            with weather.between(port, seed) as (own, happened):
                name = "restored-%d" % number
                data_dir, run = restore(bench, name, place, *options[2:], "--store-endpoint", "http://127.0.0.1:%d" % own)
                said = "schedule %d (%s): %s" % (seed, happened, run.printed[-600:])
                if run.status == 0:
                    check(content(data_dir) == expected, "another key space, " + said)
                else:
                    check(run.code() and "flip" in happened, "refused without wrong bytes, " + said)
                    check(not os.path.exists(os.path.join(data_dir, "member")), "refused, but something was changed, " + said)
                shutil.rmtree(data_dir, ignore_errors=True)
                shutil.rmtree(data_dir + ".etcd-rescue", ignore_errors=True)
            print("schedule %d: %s, %s" % (seed, run.code() or "restored", happened), file=sys.stderr)
            return run.code() or "restored"

        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            for result in pool.map(once, range(schedules)):
                ended[result] = ended.get(result, 0) + 1
    check(ended.get("restored", 0) > schedules / 3, "hardly anything was restored: %s" % ended)
    return "%d schedules: %s" % (schedules, ", ".join("%s %d" % item for item in sorted(ended.items())))


def a_gibibyte(bench):
    """Restored from Swift's S3 interface: no slower than a restore from a folder and a download one after the other."""
    folder = bench.path("large")
    backups.make_large(bench, folder)

    def timed(action):
        started = time.monotonic()
        result = action()
        return time.monotonic() - started, result

    with servers.swift(bench, folder, segments=1) as (port, token):
        _, place, options = servers.s3_way_to_swift(bench, port)
        (key, _), = servers.objects_in(folder)
        url = "http://127.0.0.1:%d/v1/AUTH_test/%s/%s" % (port, servers.BUCKET, key)
        local, (local_dir, run) = timed(lambda: restore(bench, "from-folder", folder))
        check(run.status == 0, "no restore from a folder: " + run.printed)
        download, _ = timed(lambda: bench.tool("curl", "-sSf", "-H", "X-Auth-Token: " + token, "-o", bench.path("download"), url))
        remote, (data_dir, run) = timed(lambda: restore(bench, "from-store", place, *options))
        check(run.status == 0, "no restore from the store: " + run.printed)
    backends = [os.path.join(folder, "member/snap/db") for folder in (local_dir, data_dir)]
    check(filecmp.cmp(*backends, shallow=False), "another backend than from a folder")
    check(0 < run.mib < 256, "%d MiB of memory" % run.mib)
    check(remote < 1.2 * (local + download), "%.1f s; from a folder %.1f s, a download %.1f s" % (remote, local, download))
    return "%.1f s; from a folder %.1f s, a download %.1f s; %d MiB of memory" % (remote, local, download, run.mib)


def case(function, *arguments, **more):
    return lambda bench: function(bench, *arguments, **more)


CASES = {
    "bad-weather": case(in_bad_weather, 1000),
    "swift-as-s3": case(same_as_from_a_folder, servers.swift_as_s3),
    "swift": case(same_as_from_a_folder, servers.swift_with_keystone),
    "clock-an-hour-ahead": case(same_as_from_a_folder, functools.partial(servers.swift_as_s3, seconds_behind=3600)),
    "azure": case(same_as_from_a_folder, servers.azurite),
    "google": case(same_as_from_a_folder, servers.google),
    "s3-with-versions": case(same_as_from_a_folder, servers.moto),
    "deleted-and-overwritten": deleted_and_overwritten,
    "through-a-proxy": through_a_proxy,
    "a-gibibyte": a_gibibyte,
    **service_cases.CASES,
    **credential_cases.CASES,
    **machine_cases.CASES,
}
STATIC_CASES = {
    **CASES,
    "bad-weather": case(in_bad_weather, 100),
    "other-distributions": machine_cases.other_distributions,
    "pod": pod.restore_with_gardeners_flags,
}
GROUPS = [{name: function} for name, function in CASES.items()] + [{STATIC + name: function} for name, function in STATIC_CASES.items()]
