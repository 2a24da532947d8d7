"""`etcd-rescue rejoin` must learn as much through TLS and from a container as it does without them."""

import json
import pathlib
import shlex
import urllib.request

from bench import check
from etcdlab import LabError
from etcdlab.machines import make_root
from rejoin_diverged import compact
from rejoin_lab import IN_A_POD, RejoinCluster

LAG_ATTEMPTS = 3

# Runs a command in the root "$0", with the node's files below /host and the node's processes.
DEBUG_CONTAINER = """cd "$0"
mount --rbind / host
for name in usr dev proc; do mount --rbind "/$name" "$name"; done
exec chroot . "$@"
"""


def raft_status(member):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(member.plain_url + "/debug/vars", timeout=10) as page:
        return json.load(page)["raft.status"]


def plan_for_lagging_member(cluster, pod):
    """The cluster deletes the pod and compacts while one member is off. Returns rejoin's plan for
    that member, or None if an election has erased the leader's record of its progress."""
    leader, _, member = cluster.members
    cluster.make_leader(leader)
    term, own = raft_status(leader)["term"], "%x" % int(member.id())

    def is_acknowledged():
        status = raft_status(leader)
        return status["term"] != term or status["progress"][own]["match"] == status["commit"]

    cluster.write(pod, 1, leader)
    member.wait_ready()
    member.commit()
    cluster.wait("the member's acknowledgement", is_acknowledged)
    member.power_off()
    cluster.wait("the deletion", lambda: leader.client.delete(b"/%s/0" % pod.encode()))
    cluster.write("later", 3, leader)
    compact(leader)
    plan = json.loads(member.rejoin("--dry-run", "--json").stdout)["rejoin"]["plan"]
    status = raft_status(leader)
    return plan if status["term"] == term and status["raftState"] == "StateLeader" else None


def lag_behind_tls(bench, version):
    """Only the leader's /debug/vars proves that the member merely lags. That page needs HTTP/1.1,
    on the port at which gRPC needs HTTP/2."""
    with RejoinCluster(bench, version, tls=True, is_aged=False) as cluster:
        for attempt in range(LAG_ATTEMPTS):
            plan = plan_for_lagging_member(cluster, "registry/pods/shop-%d" % attempt)
            if plan:
                check("registry/pods" not in str(plan), "the deleted pod is named: %s" % plan)
                return "the leader proves the lag through TLS"
            cluster.members[2].start()
            cluster.members[2].wait_ready()
    raise LabError("there was an election in every attempt")


def names_below_host(bench, version):
    """etcd is stopped, and only the node's /etc/hosts has the other members' names."""
    with RejoinCluster(bench, version, hosts="dns", is_aged=False) as cluster:
        first, _, member = cluster.members
        cluster.make_leader(first)
        member.power_off()
        root = pathlib.Path(bench.path("container"))
        make_root(root)
        (root / "host").mkdir()
        # The first shell stays, as the node's init process.
        container = shlex.join(["unshare", "--mount", "sh", "-ec", DEBUG_CONTAINER, str(root)])
        cluster.launcher = ("sh", "-c", container + ' "/host$0" "$@"; exit $?')
        data = "/host" + member.data
        said = member.run("plan", data, status=7, **IN_A_POD).said
        check("are running" in said, said)
        member.run("rejoin", data, "--dry-run", **IN_A_POD)
    return "plan and rejoin reach the other members"
