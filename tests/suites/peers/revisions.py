"""After a rescue, the revision and the Raft term are above everything that clients have seen."""

import functools
import json
import shutil

from bench import check, versions
from etcdlab import model
from etcdlab.client import EtcdClient
from take_over import SECONDS, start_cluster


def revision_and_term(server):
    status = EtcdClient(server.endpoint).status()
    return int(status["header"]["revision"]), int(status["raftTerm"])


def save_snapshot(server, path):
    with open(path, "wb") as file:
        file.write(EtcdClient(server.endpoint).snapshot())


def lose_quorum(bench, version):
    """Returns the survivor, whose database has every write, and what its clients saw."""
    servers = start_cluster(bench, version, 3)
    EtcdClient(servers[0].endpoint).put(b"/key", b"value")
    save_snapshot(servers[0], bench.path("old.db"))
    seen = revision_and_term(servers[0])
    for server in servers:
        server.kill()
    return servers[0], seen


def plan(bench, *arguments):
    """Writes plan.json, and returns the plan's text."""
    done = bench.rescue.run("plan", bench.path("m0"), "--out", bench.path("plan.json"), "-v", *arguments)
    check(done.status == 0, done.describe())
    return done.stdout


def apply_and_start(bench, survivor, announced, seen, hours_later=0):
    bench.tool("env", "ASAN_OPTIONS=verify_asan_link_order=0", "faketime", "-f", "+%dh" % hours_later,
               bench.program, "apply", bench.path("plan.json"), "--yes")
    survivor.start()
    survivor.wait_ready(SECONDS)
    revision, term = revision_and_term(survivor)
    check(revision > seen[0] and term > seen[1], "revision %d and term %d after %s" % (revision, term, seen))
    check(revision < 10 ** 14, "revision %d is too high for floating-point numbers" % revision)
    check("is bumped to %d " % revision in " ".join(announced.split()), "revision %d was not announced: %s" % (revision, announced))


def write_and_stop(survivor):
    for number in range(3):
        EtcdClient(survivor.endpoint).put(b"/later", b"%d" % number)
    save_snapshot(survivor, "/dev/null")  # commits the database
    seen = revision_and_term(survivor)
    survivor.kill()
    return seen


def revisions_case(bench, version):
    survivor, seen = lose_quorum(bench, version)
    peer_url = json.loads(bench.rescue.run("plan", bench.path("m0"), "--json").stdout)["plan"]["survivor"]["peer_urls"][0]
    apply_and_start(bench, survivor, plan(bench), seen)
    save_snapshot(survivor, bench.path("right-after.db"))
    seen = write_and_stop(survivor)

    # The disk is lost, with everything that the first rescue left on it.
    shutil.rmtree(bench.path("m0"))
    shutil.rmtree(bench.path("m0.etcd-rescue"))
    member = ("--name", "m0", "--peer-url", peer_url)
    apply_and_start(bench, survivor, plan(bench, "--from", bench.path("right-after.db"), *member), seen)
    seen = write_and_stop(survivor)

    loss = json.loads(plan(bench, "--from", bench.path("old.db"), *member, "--json"))["plan"]["loss"]
    # The compactions have left no proof that the member has had the backup's only write.
    check(loss["writes"] in (3, 4) and not loss["unknown"], "the loss is not the three writes: %s" % loss)
    announced = plan(bench, "--from", bench.path("old.db"), *member)
    check("another cluster" not in announced, "the member's own backup is called foreign: " + announced)
    apply_and_start(bench, survivor, announced, seen)
    revision = revision_and_term(survivor)[0]
    check(revision % model.RAISED_BY == 2, "the bumps are not multiples of 10^9: %d" % revision)
    return "revision %d after three rescues" % revision


def approved_plan_case(bench, version):
    survivor, seen = lose_quorum(bench, version)
    apply_and_start(bench, survivor, plan(bench), seen, hours_later=30)
    return "applied 30 hours later"


def wrong_clock_case(bench, version):
    """A new machine's clock is years behind, and nothing of the first rescue is left on it."""
    survivor, seen = lose_quorum(bench, version)
    peer_url = json.loads(bench.rescue.run("plan", bench.path("m0"), "--json").stdout)["plan"]["survivor"]["peer_urls"][0]
    check("the clock says" not in " ".join(plan(bench).split()), "a right clock is doubted")
    apply_and_start(bench, survivor, plan(bench), seen)
    seen = write_and_stop(survivor)
    shutil.rmtree(bench.path("m0"))
    shutil.rmtree(bench.path("m0.etcd-rescue"))
    in_2020 = ("env", "ASAN_OPTIONS=verify_asan_link_order=0", "NO_FAKE_STAT=1", "faketime", "2020-01-01",
               bench.program)
    printed = bench.tool(*in_2020, "plan", bench.path("m0"), "--from", bench.path("old.db"), "--name", "m0",
                         "--peer-url", peer_url, "--out", bench.path("plan.json"))
    printed += bench.tool(*in_2020, "apply", bench.path("plan.json"), "--yes")
    printed = " ".join(printed.split())
    check("the clock says 2020-01-01" in printed and "restart all programs that watch etcd" in printed, printed)
    survivor.start()
    survivor.wait_ready(SECONDS)
    revision = revision_and_term(survivor)[0]
    check(revision > seen[0], "revision %d after %d" % (revision, seen[0]))
    return "revision %d" % revision


def groups():
    return [{"%s-%s" % (name, version): functools.partial(case, version=version) for version in versions.all_versions()}
            for name, case in (("revisions", revisions_case), ("approved-plan", approved_plan_case),
                               ("wrong-clock", wrong_clock_case))]
