"""Where and how etcd's files may lie: the log elsewhere, behind a link, in other pages, on a file system without a free block.
Both strategies, judged by real etcd."""

import functools
import json
import os

import promises
from bench import HERE, check, folder, versions

STRATEGIES = (promises.KEEP_LOG, promises.RESTORE)
FAR = (4 << 30) + (64 << 20)
FULL_DISK_MIB = 256


def groups():
    """Each in every run, with another version each time: it is the judge only."""
    return [{"%s-%s" % (name, version): functools.partial(case, version=version) for version in versions.all_versions()}
            for name, case in (("full-disk", full_disk_case), ("page-sizes", page_sizes_case),
                               ("log-elsewhere", log_elsewhere_case))]


def lost_survivor(bench, version):
    """An old leader, with .snap files, as on a node: (data directory, path of what is expected)."""
    leader, expected = bench.lost_leader(version)
    survivor = bench.copy(leader, "survivor")
    promises.dress_like_a_node(survivor)
    return survivor, expected


def run(bench, command, data_dir, *arguments):
    done = bench.rescue.run(command, "--data-dir", data_dir, "--json", *arguments)
    check(done.status == 0, done.describe())
    return done.json()


def same(before, after, what, ignore=("ctime",)):
    changed = folder.differences(before, after, ignore=ignore)
    check(not changed, "%s: %s" % (what, "; ".join(changed[:5])))


def judge(bench, data_dir, expected, version, *arguments):
    """A leader had every acknowledged write in its log: nothing may be lost."""
    lost = bench.judge(data_dir, expected, version, *arguments)["lost_acknowledged"]
    check(lost == 0, "%d acknowledged writes are lost" % lost)


def restored(plan):
    """How a restored member must be judged."""
    return ("--restored", plan["cluster_id"], plan["survivor"]["id"]) if plan["strategy"] == promises.RESTORE else ()


# -- the log elsewhere

def log_elsewhere_case(bench, version):
    survivor, expected = lost_survivor(bench, version)
    places = (("named", None), ("absolute", "{LOG}"), ("relative", "../../log"))
    for number, (kind, link) in enumerate(places):
        for strategy in STRATEGIES if number == 0 else STRATEGIES[number % 2:][:1]:
            one_place(bench, survivor, expected, version, "%s-%s" % (kind, strategy), link, strategy)
    return "named (both strategies), behind an absolute and a relative link; etcd starts, nothing lost"


def one_place(bench, survivor, expected, version, name, link, strategy):
    data_dir = bench.copy(survivor, name)
    beside = os.path.dirname(data_dir)
    log, usual = os.path.join(beside, "log"), os.path.join(data_dir, "member", "wal")
    os.rename(usual, log)
    if link:
        os.symlink(link.replace("{LOG}", log), usual)
    named = () if link else ("--wal-dir", log)
    before = folder.fingerprint(beside)
    wishes = ("--strategy", strategy, *named)
    check(run(bench, "plan", data_dir, *wishes)["log"] == log, "the plan is about another log")
    same(before, folder.fingerprint(beside), "plan changed something", ignore=())
    run(bench, "apply", data_dir, "--yes", *wishes)
    run(bench, "undo", data_dir, "--yes", *named)
    same(folder.without_directory_times(before), folder.without_directory_times(folder.fingerprint(beside)),
         "undo did not give everything back")
    plan = run(bench, "apply", data_dir, "--yes", *wishes)["plan"]
    run(bench, "verify", data_dir, *named)
    after = folder.fingerprint(beside)
    if link:
        check(os.readlink(usual) == link.replace("{LOG}", log), "the link changed")
    else:
        check(not os.path.lexists(usual), "there is a log at the usual place, too")
    for path, entry in after.items():
        if path.startswith(("etcd/member", "log")):
            check(entry["owner"] == after["etcd/member/snap/db"]["owner"], "%s belongs to %s" % (path, entry["owner"]))
    judge(bench, data_dir, expected, version, *restored(plan), *(() if link else ("--flag=--wal-dir=" + log,)))
    folder.remove_folder(beside)


# -- other shapes of the backend

def page_sizes_case(bench, version):
    survivor, expected = lost_survivor(bench, version)
    for page_size, first in ((16384, 0), (65536, 0), (16384, FAR)):
        for strategy in STRATEGIES:
            one_shape(bench, survivor, expected, version, page_size, first, strategy)
    return "pages of 16 and 64 KiB, and more than 4 GiB, both strategies, undone and done: etcd starts, nothing lost"


def one_shape(bench, survivor, expected, version, page_size, first, strategy):
    data_dir = bench.copy(survivor, "%d-%d-%s" % (page_size, first, strategy))
    bench.tool(bench.helper("reshape-backend"), data_dir, str(page_size),
               str(first))
    backend = os.path.join(data_dir, "member", "snap", "db")
    check(os.path.getsize(backend) > first, "the backend has %d bytes" % os.path.getsize(backend))
    before = folder.fingerprint(data_dir)
    run(bench, "apply", data_dir, "--yes", "--strategy", strategy)
    run(bench, "undo", data_dir, "--yes")
    same(folder.without_directory_times(before), folder.without_directory_times(folder.fingerprint(data_dir)),
         "undo did not give everything back")
    plan = run(bench, "apply", data_dir, "--yes", "--strategy", strategy)["plan"]
    run(bench, "verify", data_dir)
    check(os.stat(backend).st_blocks * 512 < 1 << 30, "the backend's hole was filled")
    # More than etcd's default quota of 2 GiB.
    judge(bench, data_dir, expected, version, *restored(plan), "--flag=--quota-backend-bytes=%d" % (8 << 30))
    folder.remove_folder(os.path.dirname(data_dir))


# -- a full disk

def full_disk_case(bench, version):
    """The disk is a file, its file system is mounted in User-Mode Linux, where ./full-disk does what is promised there."""
    survivor, expected = lost_survivor(bench, version)
    image, out = bench.path("disk.img"), bench.path("rescued")
    os.mkdir(out)
    with open(image, "wb") as file:
        file.truncate(FULL_DISK_MIB << 20)
    bench.tool(os.path.join(HERE, "..", "..", "uml", "run"), "--disk", image, os.path.join(HERE, "full-disk"),
               "PROGRAM=" + bench.program, "SURVIVOR=" + survivor, "OUT=" + out)
    for strategy in STRATEGIES:
        data_dir = os.path.join(out, strategy)
        with open(data_dir + ".plan") as text:
            judge(bench, data_dir, expected, version, *restored(json.load(text)))
    return ("a full ext4: both strategies with the journal elsewhere, undone and done, etcd starts, nothing lost; with the "
            "journal on it, refused before the first write")
