"""Somebody who took over from a colleague has `etcd-rescue next`, and nothing else, until three members vote."""

import functools
import re
import time

import people
from bench import check, versions


def only_next(bench, version):
    cluster = people.three_nodes(bench, version, people.PLAIN_NODE)
    survivor = cluster.leader
    nodes = {node.name: node for node in cluster.others(survivor)}
    cluster.lose(survivor)
    survivor.kill()
    survivor.type("etcd-rescue apply " + cluster.data)
    said, end = "", time.monotonic() + 120
    while "The cluster has 3 voting members: nothing is left to do." not in said:
        check(time.monotonic() < end, "no end to it: " + said)
        said = survivor.type("etcd-rescue next " + cluster.data)
        check(not survivor.runs() or "has lost quorum" not in said, "it serves: " + said)
        step = said.partition("\nnext ")[2]
        if not survivor.runs():
            check("start etcd with its usual flags" in step, "nothing says to start etcd: " + said)
            survivor.start()
            survivor.etcd.wait_ready(60)
            for look_back in ("verify", "undo --yes"):
                late = survivor.type("etcd-rescue %s %s" % (look_back, cluster.data), status=7)
                check("too late to %s: etcd has already started" % look_back.split()[0] in late, "the only etcd that works is to be stopped: " + late)
        elif command := re.search(r"on (\S+): (etcd-rescue rejoin .*)", step):
            nodes[command[1]].rejoin(command[2])
    for node in nodes.values():
        check("The cluster has 3 voting members" in node.type("etcd-rescue next " + cluster.data), "%s does not know that it is over" % node.name)
    late = survivor.type("etcd-rescue undo " + cluster.data, status=7)
    check("too late to undo: etcd has already started" in late, "the cluster that works is to be stopped: " + late)
    return "three members vote, and nothing else was read"


def group():
    return {"only-next-" + version: functools.partial(only_next, version=version) for version in versions.all_versions()}
