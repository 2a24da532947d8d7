"""The survivor of an aged cluster is rescued on a Linux before 5.8."""

import promises
from bench import check, folder, versions
from etcdlab import old_linux


def old_kernel(bench, version):
    """Only the static binary works without openat2, which is from Linux 5.6."""
    is_static = "INTERP" not in bench.tool("readelf", "--program-headers", bench.program)
    linux = "4.18" if is_static else "5.7"
    program = [*old_linux.launcher(linux), bench.program]
    leader, expected = bench.lost_leader(version)
    data = bench.copy(leader, "survivor")
    before = folder.fingerprint(data)
    for strategy in (promises.KEEP_LOG, promises.RESTORE):
        bench.tool(*program, "apply", data, "--yes", "--strategy", strategy)
        bench.tool(*program, "undo", data, "--yes")
        changed = folder.differences(before, folder.fingerprint(data), ignore=("ctime",))
        check(not changed, "after undo, these differ: %s" % changed[:3])
    bench.tool(*program, "apply", data, "--yes")
    lost = bench.judge(data, expected, version)["lost_acknowledged"]
    check(lost == 0, "%d acknowledged writes were lost" % lost)
    return "with the system calls of Linux %s, etcd serves every write" % linux


def group():
    return versions.group("old-kernel", old_kernel)
