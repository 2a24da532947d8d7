"""The quorum is lost while the cluster changes its version. The etcd that the node starts next has to accept the result."""

import re
import urllib.request

import people
from bench import check, versions
from etcdlab import aging
from etcdlab.client import EtcdClient
from etcdlab.join import repeat


def set_image(node, version):
    node.write(people.MANIFEST, node.arguments())
    with open(node.path(people.MANIFEST), "a") as manifest:
        manifest.write("    image: etcd:%s-0\n" % version)
    node.etcd_program = versions.program(version, "etcd")


def rescue_as_planned(cluster, survivor, is_refused=False):
    """Types the command that `plan` prints, without a kubelet that starts etcd meanwhile. Returns the plan."""
    survivor.kill()
    survivor.data = None
    plan = survivor.type("etcd-rescue plan", status=6 if is_refused else 0)
    if again := re.search(r"^(?:next|override) +(etcd-rescue plan.*)$", plan, re.MULTILINE):
        plan = survivor.type(again[1])
    survivor.type(re.search(r"^(?:next|override) +(etcd-rescue apply.*)$", plan, re.MULTILINE)[1] + " --yes")
    survivor.data = cluster.data
    return " ".join(plan.split())


def check_serves(cluster, survivor):
    survivor.kubelet()
    survivor.etcd.wait_ready(60)
    cluster.check_has_writes(survivor)


def v2_data_case(bench, version, snapshot_count):
    """A key of the v2 API is in a snapshot or only in the WAL, and the node is set to start etcd 3.6."""
    cluster = people.three_nodes(bench, version, people.KUBEADM_NODE,
                                 {"enable-v2": "true", "snapshot-count": snapshot_count})
    survivor = cluster.leader
    with urllib.request.urlopen(urllib.request.Request(survivor.url + "/v2/keys/old", b"value=1", method="PUT"), timeout=10):
        cluster.fill("later")
    cluster.lose(survivor)
    del cluster.flags["enable-v2"]
    set_image(survivor, versions.newest("3.6"))
    plan = rescue_as_planned(cluster, survivor, is_refused=True)
    check("keys of the v2 API: this node is configured to run etcd 3.6" in plan, "the v2 data is not stated as a loss: " + plan)
    check_serves(cluster, survivor)
    return "etcd 3.6 serves every v3 key"


def v2_in_new_snap_case(bench, version):
    """In a young cluster, the default strategy writes a first .snap file, and states that it has no v2 keys."""
    cluster = people.three_nodes(bench, version, people.KUBEADM_NODE, {"enable-v2": "true"}, is_aged=False)
    survivor = cluster.leader
    put = urllib.request.Request(survivor.url + "/v2/keys/old", b"value=1", method="PUT")
    with urllib.request.urlopen(put, timeout=10):
        cluster.fill("later")
    survivor.client.snapshot()  # commits the database
    cluster.lose(survivor)
    plan = rescue_as_planned(cluster, survivor, is_refused=True)
    check("v2 API" in plan and "--accept-loss" in plan, "the loss is not stated: " + plan)
    check_serves(cluster, survivor)
    return "the loss is stated"


def downgrade_case(bench, version):
    """The node restarts etcd 3.6 after the rescue, and is switched to 3.5 later."""
    cluster = people.three_nodes(bench, version, people.KUBEADM_NODE)
    survivor = cluster.leader
    repeat("enable the downgrade", lambda: survivor.client.call("/v3/maintenance/downgrade", {"action": "ENABLE", "version": "3.5"}))

    def wait_for_downgrade():
        survivor.etcd.wait_ready(60, lambda client: client.status().get("storageVersion") == "3.5.0")

    wait_for_downgrade()
    cluster.lose(survivor)
    set_image(survivor, version)
    plan = rescue_as_planned(cluster, survivor)
    check("downgrade to etcd 3.5 is still in progress" in plan, plan)
    check_serves(cluster, survivor)
    wait_for_downgrade()
    survivor.client.snapshot()  # commits the database
    survivor.kill()
    set_image(survivor, versions.newest("3.5"))
    check_serves(cluster, survivor)
    survivor.etcd.wait_ready(60, EtcdClient.knows_version)
    return "etcd 3.6 and then 3.5 serve every key"


def groups():
    if "3.6" in versions.missing_series():
        return []
    older = versions.of("3.5")
    return [versions.group("v2-data-in-snapshot", v2_data_case, older, snapshot_count=20),
            versions.group("v2-data-in-wal", v2_data_case, older, snapshot_count=aging.SNAPSHOT_COUNT),
            versions.group("v2-data-in-new-snap", v2_in_new_snap_case, older),
            versions.group("downgrade", downgrade_case, versions.of("3.6"))]
