"""A pod's user repairs a volume that root owns. Only the group of `fsGroup` may write to it."""

import functools

from bench import check, folder, versions
from etcdlab.cluster import Cluster

AS_POD_USER = ("setpriv", "--reuid=1001", "--regid=1001", "--clear-groups", "--pdeathsig=keep")
STRATEGIES = ("force-new-cluster", "restore")
APPLY_FS_GROUP = """chown -R 0:1001 "$1"; chmod -R g+rwX "$1"
find "$1" -type d -exec chmod g+s {} +"""


def fs_group(bench, version):
    """Both strategies are applied and undone. Then etcd serves the result of one, as that user."""
    cluster = Cluster(bench.work, versions.program(version, "etcd"))
    cluster.start(3)
    survivor = cluster.find_leader()
    cluster.write("first", 30, survivor)
    for member in cluster.members:
        member.kill()
    bench.tool("sh", "-ec", APPLY_FS_GROUP, "sh", survivor.root)

    def run(*words):
        bench.tool(*AS_POD_USER, bench.program, *words, survivor.data, "--yes")

    before = folder.fingerprint(survivor.data)
    for strategy in STRATEGIES:
        run("apply", "--strategy", strategy)
        run("undo")
        # Only its owner may set a file's time.
        changed = folder.differences(before, folder.fingerprint(survivor.data), ("ctime", "mtime"))
        check(not changed, "after the undo of %s: %s" % (strategy, changed[:3]))
    strategy = bench.random.choice(STRATEGIES)
    run("apply", "--strategy", strategy)
    cluster.members = [survivor]
    survivor.launch([*AS_POD_USER, cluster.binary, *survivor.arguments()])
    cluster.check_serves()
    return "both strategies are undone, and etcd serves every key after " + strategy


def group():
    return {"fs-group-" + version: functools.partial(fs_group, version=version)
            for version in versions.all_versions()}
