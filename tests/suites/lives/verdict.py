"""What real etcd says of a rescued survivor, and what it would have made of the same directory by itself."""

import concurrent.futures
import contextlib
import functools
import os
import re
import subprocess
import time

import promises
from bench import check, folder, versions
from etcdlab import LabError
from etcdlab import epilogue, model
from etcdlab.client import EtcdClient, EtcdError
from etcdlab.join import repeat
from etcdlab.judge import Judge
from etcdlab.stated_loss import StatedLoss
from etcdlab.wal import Log
from past import Node

# How a refusal names the way that works.
WAYS = (re.compile(r"etcd-rescue (?:apply|plan) \S+((?: --[\w-]+(?: [^-\s]\S*)?)+)"),
        re.compile(r"\buse((?: --[\w-]+(?: (?!instead\b|with\b)[^-(\s]\S*)?)+) (?:instead|with --name)"))


def judge_of(bench, survivor, expected, acks, data_dir, *flags):
    judge = Judge(data_dir, expected, acks, versions.program(survivor.version, "etcd"), versions.program(survivor.version, "etcdctl"),
                  bench.work, flags, log_of=survivor.data_dir)
    judge.serves = EtcdClient.reads
    return judge


def losses(judge):
    """Acknowledged writes that were on this disk, and are not served or not as they were."""
    return judge.facts["wrong_keys"] + judge.facts.get("lost_although_logged", 0)


def accept_disabled_authentication(client, past):
    """Lets the clients go on without a user if etcd no longer asks for one."""
    try:
        client.call("/v3/auth/authenticate", dict(zip(("name", "password"), EtcdClient.user)))
    except EtcdError as error:
        check("not enabled" in error.message, str(error))
        EtcdClient.user = None
        for node in past.nodes:
            node.client.token = None


def rescue(bench, survivor, expected, acks):
    """Holds the program to what it promises; returns the summary of a life that ended well."""
    ours = bench.copy(survivor.data_dir, "ours")
    before = folder.fingerprint(ours)
    wishes, refusal = [], ""
    while (done := bench.rescue.run("apply", ours, "--yes", "--json", *wishes)).status:
        check(0 < done.status < 100, "crashed: " + done.describe())
        way = next((match[1].split() for match in (way.search(done.stderr) for way in WAYS) if match), None)
        refusal = done.stderr.strip().splitlines()[0]
        if not way or way == wishes:
            best, how = own_ways(bench, survivor, expected, acks)
            check(best is None, "%s; but after %s only %s values are gone" % (done.describe(), how, best))
            check(not log_has_everything(survivor, expected), "%s; but the log has every write since its first entry" % done.describe())
            return "refused, and etcd does not start either: " + refusal
        wishes = way
    if not done.json()["plan"]["nothing_to_do"]:
        promises.undo_gives_everything_back(bench, ours, before)
        done = bench.rescue.run("apply", ours, "--yes", "--json", *wishes)
        check(done.status == 0, done.describe())
    answer = done.json()
    plan = answer["plan"]

    judge = judge_of(bench, survivor, expected, acks, ours)
    judge.cluster_id, judge.member_id = plan["cluster_id"].lstrip("0"), plan["survivor"]["id"].lstrip("0")
    judge.is_made_anew = plan["strategy"] == "rebuild"
    wrong, warnings = [], "\n".join(plan["warnings"])

    is_full = bool(expected["alarms"])

    def examine():
        judge.start()
        if EtcdClient.user and "authentication may be disabled" in warnings:
            accept_disabled_authentication(judge.client, survivor.past)
            survivor.client.token = None
        # The end of a WAL may have had the entry that set an alarm.
        if survivor.damaged == "log cut" or "An alarm may be missing" in warnings:
            judge.expected["alarms"] = judge.client.alarms()
        # Each member raises its own NOSPACE alarm in the background, perhaps after the list was read.
        alarms, listed = judge.client.alarms(), expected["alarms"]
        if set(alarms) == set(listed) and len(listed) < len(alarms) <= len(expected["members"]):
            judge.expected["alarms"] = alarms
        revision = judge.check_keys(losses_allowed=True)
        wrong.extend(judge.problems)  # to be weighed against what was said, and what etcd can do
        judge.problems.clear()
        judge.check_membership()
        if "Leases without keys may be missing" not in warnings:
            judge.check_leases()
        if not is_full:
            judge.check_work(revision)
        # After an upgrade etcd may list a member that has moved at its former address.
        listed = {url for member in expected["members"] for url in member["peerURLs"]}
        new = follow(bench.program, survivor, answer.get("next_steps", []), listed | {node.peer for node in survivor.past.nodes})
        # A full database has no free space to write every key again.
        if "--accept-loss" in wishes and not survivor.past.full:
            epilogue.run([judge.server, *([new.server] if new else [])], bench.work)
        elif new:
            new.kill()

    judge.guard(examine)
    check(not judge.problems, "; ".join([*judge.problems, judge.facts.get("complaint", "")]))
    said = "; ".join(text for text in plan["lost"] if not text.startswith("nothing") or "acknowledged writes are missing" in text)
    if "--accept-loss" in wishes:
        StatedLoss(plan).check_covers(judge.keys_lost_here)
    lost, missing = losses(judge), judge.facts["lost_acknowledged"]
    if lost or wrong:
        check(said, "%d writes are lost, and nothing said so: %s" % (lost, "; ".join(wrong)))
        check(not any("loses nothing" in stage["text"] for stage in answer["stages"]),
              "the stages say that nothing is lost, but %d writes are (%s); the plan says: %s" % (lost, "; ".join(wrong), said))
        best, how = own_ways(bench, survivor, expected, acks)
        gone = judge.facts["values_gone"]
        check(best is None or best >= gone, "%d values are gone, after %s only %s: %s" % (gone, how, best, "; ".join(wrong)))
    claims = [text for text in plan["lost"] if text.startswith(("nothing:", "nothing since"))]
    check(not missing or not claims or survivor.damaged == "log cut", "%d acknowledged writes never reached this disk, but the plan says: %s" % (missing, claims))
    reset = survivor.past.reset_at
    check(not reset or not claims or "since" in claims[0] or next(iter(Log(survivor.place()).entries), 0) > reset,
          "it was behind when it was made to lead alone at entry %d, but the plan says: %s" % (reset, claims))
    return "%s%d writes, %d lost, %d never on this disk" % ("at first refused, " * bool(refusal), len(acks), lost, missing)


def log_has_everything(survivor, expected):
    log = Log(survivor.place())
    # A snapshot below the first request is a restore: the log goes on from a backend, and what its transactions did hangs on that.
    if any(at and all(kind == 1 for index, (_, kind, _) in log.entries.items() if index <= at) for at in log.snapshot_records):
        return False
    known = {(model.unb64(key["key_b64"]), key["value_sha256"]) for key in expected["keys"] if not key.get("maybe")}
    return next(iter(log.entries), 0) == 1 and known <= log.puts()


def own_ways(bench, survivor, expected, acks):
    """(the fewest values that are gone after one of etcd's ways, and which that is); None where it starts in no way."""
    found = []
    backend = survivor.place("snap", "db")
    for way in ("etcd --force-new-cluster", "the same without its db", "etcdutl snapshot restore"):
        data_dir = bench.path(way.replace(" ", "-"))
        if "restore" in way:
            try:
                bench.snapshot_restore(backend, survivor.version, data_dir, survivor.name, survivor.peer, "--skip-hash-check")
            except LabError:
                continue
        else:
            folder.copy_folder(survivor.data_dir, data_dir)
        if "without" in way:
            with contextlib.suppress(FileNotFoundError):
                os.remove(os.path.join(data_dir, "member", "snap", "db"))
        judge = judge_of(bench, survivor, expected, acks, data_dir, *(("--force-new-cluster",) if "restore" not in way else ()))
        judge.count_losses()
        if "wrong_keys" in judge.facts:
            found.append((judge.facts["values_gone"], way))
        folder.remove_folder(data_dir)
    return min(found, default=(None, ""))


def rejoin(program, survivor, peer_url):
    """Returns a new member that has joined with `etcd-rescue rejoin`."""
    new = Node(survivor.past, "rejoined")
    # A new member writes all of it once more, and may be full before it comes to the compaction.
    new.more = {"quota-backend-bytes": 0}
    new.peer, new.cluster, new.version = peer_url, "rejoined=" + peer_url, survivor.version
    user, password = (["--user", EtcdClient.user[0]], EtcdClient.user[1]) if EtcdClient.user else ([], "")
    words = [program, "rejoin", new.data_dir, "--peer-url", peer_url, "--endpoints", survivor.url, "--yes",
             "--timeout=60", *user]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        run = pool.submit(subprocess.run, words, input=password, capture_output=True, text=True, check=False)
        while not run.done() and not os.path.exists(new.place("wal", "%016x-%016x.wal" % (0, 0))):
            time.sleep(0.02)
        new.start()
    check(run.result().returncode == 0, "rejoin: %s %s" % (run.result().stderr[-400:], new.server.complaint()))
    return new


def follow(program, survivor, steps, known):
    """Does what was printed, until the first new member has all keys. Returns that member, if any."""
    if survivor.past.full and not any("alarm disarm" in step for step in steps):
        return None  # a restore has forgotten the alarm, and nobody has written since: nothing in the data says that it is full
    new = None
    for line in "\n".join(steps).splitlines():
        place, _, command = line.partition(":")
        if pause := re.match(r"wait (\d+) seconds", line):
            time.sleep(int(pause[1]))  # whether this is long enough is what is tested
        elif place == "here":
            repeat(command, functools.partial(survivor.shell, command))
        elif (url := re.search(r"etcd-rescue rejoin .*--peer-url=(\S+)", line)) and not new:
            check(url[1] == "URL" or url[1] in known, "%r leads to a member where none was" % line)
            new = rejoin(program, survivor, survivor.past.new_url() if url[1] == "URL" else url[1])
    revision = survivor.client.put(b"/the/end", b"it takes writes")
    if new:
        new.ready()
        keys = survivor.client.range_all(revision)[1]
        check(new.client.range_all(revision)[1] == keys, "the new member has other keys than the survivor")
    return new
