"""A person, a script, a job, JSON-RPC and `initialize` restore one backup, and write the same."""

import hashlib
import json
import os
import shutil
import subprocess

from automation import MANIFEST, PLAIN_UUID, _call_record, _file_system, _uuid
from bench import check, sha256
from etcdlab import process, versions
from etcdlab.client import EtcdClient

FLAGS = "    - --name=cp-0\n    - --initial-advertise-peer-urls=http://127.0.0.1:2380\n"
INTERFACES = ("prompt", "yes", "json", "job", "call", "initialize")
STEPS = """
export APPLY="apply --disk /dev/ubda --from LABEL=BACKUP:/snapshot.db"
written() {
  rescue "$1-written" inspect --disk /dev/ubda --json
  rescue "$1-undo" undo --disk /dev/ubda --yes
}
rescue first $APPLY --dry-run --yes --json
step prompt sh -c '(sleep 2; echo cp-0) | script -qec "\\"$PROGRAM\\" $APPLY" /dev/null'; written prompt
rescue yes $APPLY --yes; written yes
rescue json $APPLY --yes --json; written json
rescue job run --job "$WORK/job.json" --json; written job
step call sh -c '"$PROGRAM" serve' <"$WORK/call"; written call
mkdir /run/node /run/backup && mount /dev/ubda /run/node && mount -o ro /dev/ubdb /run/backup || exit 1
rescue initialize initialize /run/node/var/lib/etcd --from /run/backup/snapshot.db --name cp-0 --peer-url http://127.0.0.1:2380 --yes
rescue initialize-written inspect /run/node/var/lib/etcd --json
rescue initialize-undo undo /run/node/var/lib/etcd --yes
umount /run/node /run/backup
rescue last $APPLY --dry-run --json
"""


def same_plan_everywhere(bench):
    # initialize restores only the backup of a single member.
    single = shutil.copytree(os.path.join(bench.tree(), "var/lib/etcd"), bench.path("single"))
    subprocess.run([bench.program, "apply", single, "--strategy=restore", "--bump-revision=0", "--yes"], check=True)
    with open(os.path.join(single, "member/snap/db"), "rb") as file:
        database = file.read()
    manifest = MANIFEST.replace("    - etcd\n", "    - etcd\n" + FLAGS).encode()
    node = _file_system(bench, "NODE", {"etc/kubernetes/manifests/etcd.yaml": manifest, "var/lib/etcd/.keep": b""})
    backup = _file_system(bench, "BACKUP", {"snapshot.db": database + hashlib.sha256(database).digest()})
    job = {"version": 1, "strategy": "restore", "backup": {"from": "LABEL=BACKUP:/snapshot.db"},
           "consent": {"uuid": PLAIN_UUID}}
    with open(bench.path("job.json"), "w") as file:
        json.dump(job, file)
    with open(bench.path("call"), "wb") as file:
        file.write(_call_record("run", job))
    steps = bench.guest(STEPS, node, backup)

    # The bump depends on the clock, which may pass one of its steps during this case.
    first, last = (steps[name].expect(0).json()["plan"] for name in ("first", "last"))
    check(first["revision_after"] > first["revision_before"] + 10**9, "the dry run shows no bump")
    for name in INTERFACES:
        steps[name].expect(0)
        steps[name + "-undo"].expect(0)
        written = steps[name + "-written"].expect(0).json()["survivor"]
        check(written["revision"] in (first["revision_after"], last["revision_after"]),
              "%s has written revision %d, but the dry run shows %d" % (name, written["revision"], first["revision_after"]))
    for name in ("json", "job"):
        plan = steps[name].json()["plan"]
        for field in ("strategy", "revision_before", "kept", "lost", "warnings"):
            check(plan[field] == first[field], "%s has the %s %s, and the dry run %s" % (name, field, plan[field], first[field]))
    return "%d interfaces write revision %d, as the dry run says" % (len(INTERFACES), first["revision_after"])


def archived_directory(bench):
    """A job restores another member's archived data directory from a backup disk onto an encrypted one."""
    state = bench.disk_for_etcd("state.img", integrity=False)
    survivor = os.path.join(bench.tree(), "var/lib/etcd")
    archive = subprocess.run(["tar", "-C", bench.tree(), "--zstd", "-cS", "var/lib/etcd"], stdout=subprocess.PIPE, check=True)
    backup = _file_system(bench, "BACKUP", {"etcd.tar.zst": archive.stdout})
    with open(bench.path("job.json"), "w") as file:
        json.dump({"version": 1, "strategy": "restore", "backup": {"from": "LABEL=BACKUP:/etcd.tar.zst"},
                   "consent": {"luks-uuid": _uuid(state)}, "name": "cp-0", "peer-urls": ["http://127.0.0.1:2380"]}, file)
    before = sha256(backup)
    steps = bench.guest('rescue job run --job "$WORK/job.json" --secret "$SECRET" --json\n', state, backup)
    plan = steps["job"].expect(0).json()["plan"]
    check(plan["survivor"]["name"] == "cp-0" and plan["revision_after"] > 10**9, "the job's plan is %s" % plan)
    check(sha256(backup) == before, "the backup's disk was changed")
    bench.read_disk(state, bench.path("after"))

    # A recovery in place keeps every write, as the peers suite shows.
    original = shutil.copytree(survivor, bench.path("original"))
    subprocess.run([bench.program, "apply", original, "--yes"], check=True)
    etcd = versions.program(versions.newest("3.5"), "etcd")
    expected = served_values(etcd, original)
    served = served_values(etcd, bench.path("after/var/lib/etcd"))
    wrong = sorted({key for key, _ in served.items() ^ expected.items()})
    check(not wrong, "%d keys are wrong, such as %s" % (len(wrong), wrong[:3]))
    return "etcd serves all %d keys" % len(served)


def served_values(etcd, data_dir):
    port = process.reserve_ports()
    url, peer_url = ("http://127.0.0.1:%d" % (port + step) for step in (0, 1))
    server = process.Etcd(etcd, ["--data-dir=" + data_dir, "--listen-client-urls=" + url, "--advertise-client-urls=" + url,
                                 "--listen-peer-urls=" + peer_url, *process.QUICK_ELECTIONS], data_dir + ".log")
    server.start()
    server.wait_ready(60)
    keys = EtcdClient(url).range_all()[1]
    server.kill()
    return {key: state["value"] for key, state in keys.items()}
