"""Alarms and rejected requests of a real etcd: what `compare` and the replay of the WAL make of them."""

import contextlib
import functools

from bench import check, versions
from etcdlab.client import EtcdClient, EtcdError, b64
from take_over import SECONDS, start_cluster


def set_alarm(client, member_id, alarm, action="ACTIVATE"):
    client.call("/v3/maintenance/alarm", {"action": action, "memberID": str(member_id), "alarm": alarm})


def is_rejected(request):
    with contextlib.suppress(EtcdError):
        request()
        return False
    return True


def corrupt_alarm_case(bench, version):
    """The member with a CORRUPT alarm is never recommended, whether it is compared as a directory or as `inspect --json`."""
    servers = start_cluster(bench, version, 3)
    client = EtcdClient(servers[0].endpoint)
    client.put(b"/key", b"value")
    set_alarm(client, client.status()["header"]["member_id"], "CORRUPT")
    servers[1].wait_ready(SECONDS, EtcdClient.alarms)
    for server in servers:
        server.kill()
    for name in ("m0", "m1"):
        with open(bench.path(name + ".json"), "w") as file:
            file.write(bench.rescue.run("inspect", bench.path(name), "--json").stdout)
    for names in (("m0", "m1"), ("m1", "m0"), ("m0.json", "m1.json")):
        done = bench.rescue.run("compare", *map(bench.path, names))
        choice = "m1 has the best copy" if names[0].endswith(".json") else "recommended m1"
        check(" ".join(done.stdout.split()).startswith(choice) and "CORRUPT" in done.stdout, "%s: %s" % (names, done.stdout))
    return "the other member is recommended"


def rejected_case(bench, version):
    """An intact member is not reported as corrupt after requests whose outcome only etcd's rules explain."""
    servers = start_cluster(bench, version, 3)
    client = EtcdClient(servers[0].endpoint)

    def put(key):
        return {"requestPut": {"key": b64(key), "value": b64(b"1")}}

    client.put(b"/z", b"1")
    client.txn([], [put(b"/y"), {"requestDeleteRange": {"key": b64(b"/x"), "rangeEnd": b64(b"\0")}}])
    check(is_rejected(lambda: client.lease_grant(7, 9_000_000_001)), "etcd granted too long a TTL")
    check(is_rejected(lambda: client.put(b"/leased", b"1", lease=7)), "etcd used a lease that it had rejected")
    for member in (1, 2):
        set_alarm(client, member, "NOSPACE")
    nested = is_rejected(lambda: client.txn([], [{"requestTxn": {"success": [put(b"/nested")]}}]))
    set_alarm(client, 1, "NOSPACE", "DEACTIVATE")
    check(is_rejected(lambda: client.put(b"/full", b"1")), "etcd wrote while one NOSPACE alarm was left")
    set_alarm(client, 2, "NOSPACE", "DEACTIVATE")
    client.put(b"/last", b"1")
    before = client.range_all()[1]
    client.snapshot()  # commits the database
    for server in servers:
        server.kill()
    done = bench.rescue.run("apply", bench.path("m0"), "--yes")
    check(done.status == 0, done.describe())
    servers[0].start()
    servers[0].wait_ready(SECONDS)
    check(EtcdClient(servers[0].endpoint).range_all()[1] == before, "the rescued member has other keys")
    return "the nested put was " + ("rejected" if nested else "applied")


def cleared_case(bench, version):
    """--clear-alarms ends every alarm, and what an alarm had rejected stays rejected."""
    servers = start_cluster(bench, version, 1)
    server, data = servers[0], bench.path("m0")
    server.flags.append("--backend-batch-interval=1h")  # keeps the rejected requests unapplied
    ways = [("NOSPACE", []), ("NOSPACE", ["--strategy", "restore"]), ("CORRUPT", []),
            ("CORRUPT", ["--strategy", "restore"]), ("CORRUPT", ["--compact"])]
    for number, (alarm, options) in enumerate(ways):
        client = EtcdClient(server.endpoint)
        client.put(b"/kept/%d" % number, b"1")
        before = client.range_all()[1]
        set_alarm(client, 7, alarm)
        if bench.random.random() < 0.5:
            client.snapshot()  # commits the alarm to the database
        check(is_rejected(lambda: client.put(b"/rejected", b"1")), "etcd wrote under " + alarm)
        if alarm == "CORRUPT":
            check(is_rejected(lambda: client.delete(b"/kept/0")), "etcd deleted under CORRUPT")
        server.kill()
        done = bench.rescue.run("apply", data, "--yes", "--clear-alarms", *options)
        check(done.status == 0, done.describe())
        server.start()
        server.wait_ready(SECONDS)
        client = EtcdClient(server.endpoint)
        check(not client.alarms(), "%s %s: an alarm is left" % (alarm, options))
        check(client.range_all()[1] == before, "%s %s: the keys have changed" % (alarm, options))
    return "%d ways" % len(ways)


def groups():
    return [{"%s-%s" % (name, version): functools.partial(case, version=version) for version in versions.all_versions()}
            for name, case in (("corrupt-alarm", corrupt_alarm_case), ("rejected-requests", rejected_case),
                               ("cleared-alarms", cleared_case))]
