"""Data directories on a real NFS mount: the guest's kernel is both the server and the client."""

import os

from bench import check
from etcdlab import versions

MOUNT = """
modprobe --dirname /run/uml --all nfsd nfsv4
ip link set lo up
mkdir /run/export /run/nfs
mount -t tmpfs export /run/export && mount -t tmpfs state /var/lib && mount -t nfsd nfsd /proc/fs/nfsd
mkdir -p /var/lib/nfs/v4recovery && touch /var/lib/nfs/{etab,rmtab}
exportfs -o rw,fsid=0,no_root_squash,no_subtree_check,insecure 127.0.0.1:/run/export
rpc.mountd -N 3 && rpc.nfsd -N 3 -V 4 --grace-time 10 2
echo Y >/proc/fs/nfsd/v4_end_grace
mount -t nfs -o vers=4.1,retry=0 127.0.0.1:/ /run/nfs || exit
D=/run/nfs/etcd
cp -a "$TREE/var/lib/etcd" /run/export/etcd
cp $D/member/snap/db /run/backup.db
files() { (cd $D && find . -printf '%p %U:%G %m\\n' | sort && find . -type f -exec cksum {} + | sort); }
"""

CHANGES = {"repair": "", "restore": "--strategy restore", "compact": "--compact",
           "from": "--from /run/backup.db --accept-loss"}
APPLY_AND_UNDO = """
rescue {0} apply $D --yes {1}
rescue undo-{0} undo $D --yes
step after-{0} files
"""
# The second rename would put the new member in place, whose database is locked by then.
FAILED_RESTORE = """
step failed strace -f -o /dev/null --seccomp-bpf -e trace=renameat -e inject=renameat:error=EIO:when=2 \\
  "$PROGRAM" apply $D --yes --from /run/backup.db --accept-loss
step after-failed files
rescue save snapshot save $D --out /run/nfs/saved.db
"""
# To the client, a lock on the server's own file belongs to another machine.
FOREIGN_LOCK = """
step locked python3 -c 'import fcntl, subprocess, sys
fcntl.lockf(held := open("/run/export/etcd/member/snap/db", "r+"), fcntl.LOCK_EX)
sys.exit(subprocess.call(sys.argv[1:]))' "$PROGRAM" apply $D --yes
"""
# The second member begins as a cluster of its own, so rejoin has to kill etcd and move its files.
REJOIN = """
serve() {
  while true; do
    "$ETCD" --name "$1" --data-dir "$2" --listen-peer-urls "http://$3:2380" --listen-client-urls "http://$3:2379" \\
      --initial-advertise-peer-urls "http://$3:2380" --advertise-client-urls "http://$3:2379" --initial-cluster "$1=http://$3:2380"
    sleep 1
  done &>"$OUT/$1.log" &
  until "$ETCDCTL" --endpoints "$3:2379" endpoint health; do sleep 1; done
}
rescue last apply $D --yes --peer-url http://127.0.0.1:2380
serve first $D 127.0.0.1
serve second /run/nfs/second 127.0.0.2
rescue rejoin rejoin /run/nfs/second --endpoints http://127.0.0.1:2379 --yes --accept-loss
"""


def _run(bench, steps):
    version = versions.newest("3.5")
    programs = [f"{name.upper()}={versions.program(version, name)}" for name in ("etcd", "etcdctl")]
    return bench.guest(MOUNT + steps, memory="1500M", environment=["TREE=" + os.path.abspath(bench.tree()), *programs])


def repairs(bench):
    changes = "".join(APPLY_AND_UNDO.format(*change) for change in CHANGES.items())
    steps = _run(bench, "step before files\n" + changes + FAILED_RESTORE + FOREIGN_LOCK + REJOIN)
    steps["before"].expect(0, "member/snap/db")
    for name in CHANGES:
        steps[name].expect(0, "single-member cluster")
        steps["undo-" + name].expect(0)
    steps["failed"].expect(8, "all changes were rolled back")
    for name in (*CHANGES, "failed"):
        check(steps["after-" + name].out == steps["before"].out, f"{name} has left: {steps['after-' + name].out}")
    steps["save"].expect(0)
    steps["locked"].expect(7, "another machine")
    steps["last"].expect(0)
    steps["rejoin"].expect(0, "one of 2 voters")
    return "four changes were undone, one was rolled back, and a member has rejoined"


CASES = {"nfs": repairs}
