"""The kubernetes tier's cases. Each is a function of a Bench; it raises LabError and returns a summary line."""

import contextlib
import functools
import json
import re
import time

import alive as living
import api_server
import deleted
import etcdadm
import gardener
import hosts
import load
import unreadable
import people
from etcdlab import check, tier
from etcdlab.client import EtcdError
from etcdlab.waiting import wait_until

OBJECTS = 3000
ETCDCTL = ("etcdctl --endpoints=https://127.0.0.1:2379 --cacert=/etc/kubernetes/pki/etcd/ca.crt --cert=/etc/kubernetes/pki/etcd/server.crt "
           "--key=/etc/kubernetes/pki/etcd/server.key ")
DEPLOYMENT = "kubectl create deployment shop --image=none --replicas=%d"


def leads(host, etcdctl=ETCDCTL):
    status = json.loads(host.type(etcdctl + "endpoint status -w json"))[0]["Status"]
    return status["leader"] == status["header"]["member_id"]


def commands_of(said):
    """The lines below `next`."""
    return [line.strip() for line in said.splitlines() if re.match(" +(here|there):", line)]


def diagnose(host):
    """Runs the README's first command, which exits with 1 in an outage. Returns the `apply` that it recommends."""
    return people.next_command(host.type(people.first_command() + "; test $? = 1"), "apply")


def replicas(host, number):
    """Whether the controllers have made so many pods."""
    return host.type("kubectl get pods -l app=shop -o name").count("pod/") == number


def check_all(host, writers):
    acknowledged = {key: uid for writer in writers for key, uid in dict(writer.acknowledged).items()}
    there = load.stored(host)
    missing = [name for name, uid in acknowledged.items() if there.get(name) != uid]
    check(not missing, "%s: %d of %d acknowledged objects are lost, such as %s" % (host.name, len(missing), len(acknowledged), missing[:1]))
    return len(acknowledged)


def bring_back(survivor, printed, join):
    """Joins new machines with the commands that `next` prints, until three members vote. Returns all of them."""
    check("`etcd-rescue next` shows" in printed, "apply does not say how new machines join: " + printed)
    alive = [survivor]
    while len(alive) < 3:
        said = survivor.type("etcd-rescue next")
        check("%d of 3 voting members" % len(alive) in said, "next counts wrong: " + said)
        alive.append(join(int(re.search(r"bring cp-(\d) back", said)[1]), survivor, commands_of(said)))
    for host in alive:
        check("The cluster has 3 voting members: nothing is left to do." in host.type("etcd-rescue next"), "next does not see the end on " + host.name)
    return alive


def three_members_again(bench):
    """Two of three hosts are lost in full write. Their owner types the README's first screen on the third, then what is printed."""
    hosts.make_network()
    first = hosts.first_host(bench)
    alive = [first, *(hosts.join(bench, number, first, hosts.GROW) for number in (1, 2))]
    first.type("kubectl create namespace load; " + DEPLOYMENT % 2)
    wait_until("two pods", lambda: replicas(first, 2))
    survivor = next(host for host in alive if leads(host))   # a follower may lack the last moment
    writers = [load.Writer(host, "w%d" % number) for number, host in enumerate(alive * 2)]
    watcher = load.Watcher(survivor)
    wait_until("objects", lambda: sum(len(writer.acknowledged) for writer in writers) > OBJECTS, 300)
    ready = survivor.type("etcd-rescue check")
    check("could be recovered today." in ready, "a healthy control plane is said to be ill: " + ready)

    away_since = time.monotonic()
    for host in alive:
        if host is not survivor:
            host.lose()
    survivor.lead_to(survivor.address)   # as a load balancer does by itself
    # etcd takes some seconds to let go of the dead.
    wait_until("the loss", lambda: "has lost quorum" in survivor.type("etcd-rescue next"))
    apply = diagnose(survivor)
    applied_at = time.monotonic()
    printed = survivor.type_and_confirm(apply)
    hosts.wait_for_api(survivor, 600)
    back_at = time.monotonic()
    survivor.type("kubectl get nodes")
    written = check_all(survivor, writers)

    survivor.type("kubectl scale deployment shop --replicas=5")
    wait_until("the controllers", lambda: replicas(survivor, 5))
    alive = bring_back(survivor, printed, functools.partial(hosts.join, bench))
    for writer in writers:
        writer.stop()
    total = [check_all(host, writers) for host in alive][0]
    check(total > written, "nothing was written after the rescue")
    maps = {name: uid for writer in writers for (folder, name), uid in writer.acknowledged.items() if folder == load.MAPS}
    wait_until("the watcher", lambda: maps.items() <= watcher.known.items())
    watcher.stop()
    return "the API was away for %.0f s, %.0f of them after `apply`; %d acknowledged objects, none lost; three members vote again" % (
        back_at - away_since, back_at - applied_at, total)


def rejoined(bench):
    """Two of three hosts are down, and the third is rescued. Then they are back, one of them with
    an empty data directory, and each types the `rejoin` that `apply` has printed."""
    alive = living.three_hosts(bench)
    survivor = next(host for host in alive if leads(host))
    others = [host for host in alive if host is not survivor]
    survivor.lead_to(survivor.address)
    writers = [load.Writer(survivor, "w")]
    wait_until("objects", lambda: len(writers[0].acknowledged) > 300)
    for host in others:
        host.type(living.STOP)
    others[0].type("rm -r " + living.MEMBER)
    wait_until("the loss", lambda: "has lost quorum" in survivor.type("etcd-rescue next"))
    printed = survivor.type_and_confirm("etcd-rescue apply")
    hosts.wait_for_api(survivor, 600)
    written = check_all(survivor, writers)

    began = time.monotonic()
    for host in others:
        host.type(living.START)
        host.type_and_confirm(re.search(r"on %s: (etcd-rescue rejoin.*)" % host.name, printed)[1])
    took = time.monotonic() - began
    for host in alive:
        hosts.wait_for_api(host, 600)
    writers[0].stop()
    total = [check_all(host, writers) for host in alive][0]
    check(total > written, "nothing was written after the rescue")
    check("The cluster has 3 voting members" in survivor.type("etcd-rescue next"), "next does not see the end")
    return "both rejoined within %.0f s; %d acknowledged objects, none lost" % (took, total)


def check_written(members, writers):
    written = set().union(*(set(writer.acknowledged) for writer in writers))
    for host in members:
        missing = written - etcdadm.stored(host)
        check(not missing, "%s: %d of %d acknowledged writes are lost" % (host.name, len(missing), len(written)))
    return len(written)


def is_written(host):
    """Whether it takes a write now."""
    with contextlib.suppress(OSError, EtcdError):
        return host.client().put(b"/now", b"")
    return None


def three_members_of_etcdadm(bench):
    """The same on hosts without Kubernetes."""
    hosts.make_network()
    first = etcdadm.first_host(bench)
    alive = [first, *(etcdadm.join(bench, number, first) for number in (1, 2))]
    writers = [etcdadm.Writer(host, "w%d" % number) for number, host in enumerate(alive)]
    wait_until("writes", lambda: sum(len(writer.acknowledged) for writer in writers) > OBJECTS)
    survivor = next(host for host in alive if leads(host, etcdadm.ETCDCTL))

    for host in alive:
        if host is not survivor:
            host.lose()
    wait_until("the loss", lambda: "has lost quorum" in survivor.type("etcd-rescue next"))
    printed = survivor.type_and_confirm(diagnose(survivor))

    written = check_written([survivor], writers)
    alive = bring_back(survivor, printed, functools.partial(etcdadm.join, bench))
    for writer in writers:
        writer.stop()
    total = check_written(alive, writers)
    check(total > written, "nothing was written after the rescue")
    return "%d acknowledged writes, none lost; three members vote again" % total


def three_members_of_gardener(bench):
    """Two of three pods are lost with their volumes, and not number 0 is left."""
    hosts.make_network()
    seed = gardener.Seed(bench)
    *lost, name = gardener.NAMES
    survivor = seed.pods[name]
    wait_until("three members", lambda: is_written(survivor))
    for pod in seed.pods.values():
        if pod is not survivor and leads(pod, "etcdctl "):
            pod.type("etcdctl move-leader %x" % int(survivor.client().status()["header"]["member_id"]))
    writers = [etcdadm.Writer(pod, pod.name) for pod in seed.pods.values()]
    wait_until("writes", lambda: sum(len(writer.acknowledged) for writer in writers) > OBJECTS)
    for each in lost:
        seed.lose(each)

    data = seed.node.volume(name) + "/new.etcd"
    # The peer URLs are addresses, so nothing on the volume names the StatefulSet.
    values = {}

    def filled_in(command):
        return re.sub("|".join(values), lambda word: values[word[0]], command)

    refusal = seed.node.type("etcd-rescue plan %s 2>&1 || true" % data)
    stop, lookup = re.search(r"stop etcd: (.*?) \(find NAMESPACE and STATEFULSET: (.*?)\);", refusal).groups()
    values["NAMESPACE"], values["STATEFULSET"] = seed.node.type(lookup).splitlines()[1].split()[:2]
    seed.type(filled_in(stop))
    seed.type(filled_in(re.search("^first +(.*)", seed.node.type("etcd-rescue plan " + data), re.MULTILINE)[1]))
    applied = seed.node.type_and_confirm("etcd-rescue apply " + data)
    values["TEMPLATE"] = seed.node.type(filled_in(re.search(r"find TEMPLATE:\s+(.*)", applied)[1])).strip()
    start, delete, grow, release = map(filled_in, re.findall(
        "^ +(kubectl (?!.* get statefulset ).*)", applied, re.MULTILINE))

    def run(pod):
        pod.type("etcd-pod %s2379 > pod.log 2>&1 &" % gardener.URLS[name])

    seed.type(start, run)
    wait_until("the survivor", lambda: is_written(seed.pods[name]))
    written = check_written(seed.pods.values(), writers)
    check(seed.node.type("kubectl get pvc -o jsonpath={..phase}").split() == ["Bound"] * 3, "scaling has deleted a claim")
    seed.type(delete)
    seed.type(grow, run)
    wait_until("three members", lambda: [member["learner"] for member in seed.pods[name].client().members()[1]] == [False] * 3, 240)
    seed.type(release)
    check(seed.node.type("kubectl get pv -o name").count("/") == 3, "a lost member's volume was deleted with its claim")
    for writer in writers:
        writer.stop()
    total = check_written(seed.pods.values(), writers)
    check(total > written, "nothing was written after the rescue")
    return "%d acknowledged writes, none lost; three members vote again" % total


class Bench(tier.Bench):
    def run(self, case):
        try:
            return case(self)
        finally:
            hosts.lose_all()


CASES = {"three-members-again": three_members_again, "rejoined": rejoined,
         "etcdadm": three_members_of_etcdadm, "gardener": three_members_of_gardener,
         "api-never-restarted": api_server.never_restarted, "unreadable-objects": unreadable.unreadable_objects,
         **deleted.CASES, **living.CASES}
GROUPS = [{name: functools.partial(Bench.run, case=case)} for name, case in CASES.items()]
