"""A copied data directory as the source of `--from`: another member's, one that was set aside, one
beside other backups, and a damaged one."""

import os
import pathlib
import re
import shlex

import promises
from bench import check, folder, versions
from etcdlab import page_faults
from etcdlab.cluster import QUICK_ELECTIONS, Cluster
from etcdlab.stated_loss import StatedLoss
from kept_lab import Node, read_state, shell, wrong_keys


def check_unchanged(path, before):
    changed = folder.differences(before, folder.fingerprint(path))
    check(not changed, f"the copy has changed: {changed[:3]}")


def other_members_copy(bench, version):
    cluster = Cluster(bench.work, versions.program(version, "etcd"))
    own, leader, third = cluster.start(3)
    node = Node(bench, version, member=own)
    cluster.make_leader(leader)
    cluster.write("early", 20)
    early = read_state(own)
    own.kill()
    own.flags |= QUICK_ELECTIONS
    cluster.write("late", 20, leader)
    late = read_state(leader)
    third.kill()
    running = bench.rescue.run("plan", bench.path("new"), "--from", leader.data, *node.identity(), "--json")
    check(running.json().get("error", {}).get("code") == "in-use", "a running member is a source: " + running.describe())
    leader.kill()
    Node(bench, version, member=leader).copy("backup/var/lib/etcd")
    shell("tar -C backup -c var | gzip -1 > other.tgz")

    old, copy = folder.fingerprint(own.data), folder.fingerprint("backup")
    for source in ("other.tgz", "backup", "backup/var/lib/etcd", "backup/var/lib/etcd/member"):
        done = node.run("apply", source, "--yes", "--json")
        check(done.status == 0, done.describe())
        restored = done.json()["plan"]["survivor"]
        check((restored["name"], restored["peer_urls"]) == (own.name, [own.peer_url]), f"{source} gives {restored}")
        promises.undo_gives_everything_back(bench, own.data, old)
    check_unchanged("backup", copy)
    first = node.check_restored("other.tgz", node.run("apply", "other.tgz", "--yes"), late)

    aside = own.data + "/member.before-restore"
    copy = folder.fingerprint(aside)
    done = node.run("apply", aside, "--yes", "--json")
    second = node.check_restored(aside, done, early)
    StatedLoss(done.json()["plan"]).check_covers([*wrong_keys(first, second), b"/after-the-restore"])
    check(second.revision > first.revision + 1, f"revision {first.revision + 1} became {second.revision}")
    check_unchanged(aside, copy)

    aside = own.data + "/before-rejoin-1"
    folder.copy_folder("backup/var/lib/etcd", aside)
    copy = folder.fingerprint(aside)
    node.check_restored(aside, node.run("apply", aside, "--yes"), late)
    check_unchanged(aside, copy)
    return "another member's copy and data that was set aside each become this node's member"


def beside_snapshots(bench, version):
    """The older snapshot has all that the copy's database has, so only the WAL makes the copy better."""
    node = Node(bench, version)
    in_copy = node.kill_with_writes_in_wal(snapshot="older/snapshot.db")
    node.copy("older/etcd")
    node.copy("newer/etcd")
    node.start()
    node.write(b"newest", 2)
    in_snapshot = node.save_snapshot("newer/snapshot.db")
    node.member.kill()
    shell("tar -c older | gzip -1 > older.tgz; tar -c newer | gzip -1 > newer.tgz; zip -qr1 older.zip older")
    for source in ("older", "older.tgz", "older.zip", "newer/etcd", "newer.tgz/newer/etcd"):
        node.check_restores(source, in_copy)
    for source in ("newer", "newer.tgz"):
        node.check_restores(source, in_snapshot)
    named = node.apply_to_empty("older.tgz/older/snapshot.db")
    check(named.status == 0 and b"/leased" not in node.serve().keys, "the named entry is not used: " + named.describe())
    return "the backup with the most writes is restored, unless another one is named"


def two_clusters(bench, version):
    states = {}
    for name in ("staging", "production"):
        node = Node(bench, version, name, is_aged=False)
        node.write(name.encode(), len(name))
        states[name] = node.kill_with_writes_in_wal()
        node.copy(f"all clusters/{name}/etcd")
    shell("tar -c 'all clusters' | gzip -1 > both.tgz")
    for source in ("both.tgz", "all clusters"):
        node.lose_data()
        refused = node.run("apply", source, *node.identity(), "--yes")
        check(refused.status != 0 and not os.path.exists(node.data + "/member"), "one is chosen: " + refused.describe())
        commands = re.findall(r"(?m)^ +etcd-rescue (.*)", refused.stdout + refused.stderr)
        check(len(commands) == len(states), f"{source}: the commands are {commands}")
        for name, state in states.items():
            command, = (each for each in commands if f"all clusters/{name}" in each)
            node.lose_data()
            node.check_restored(command, bench.rescue.run(*shlex.split(command)), state)
    return "the refusal has a command for each cluster, and each restores that cluster"


def destroyed_page(bench, version):
    """The WAL of an aged member no longer has the oldest keys."""
    node = Node(bench, version)
    keys = node.member.client.range_all()[1]
    oldest = min(keys, key=lambda key: keys[key]["mod_revision"])
    state = node.kill_with_writes_in_wal(snapshot="both/older.db")
    database = node.copy("copy") + "/member/snap/db"
    intact = node.apply_to_empty(node.copy("whole")).json()["plan"]
    current = page_faults.Pages(database).current
    on_page = {key for key, record in current.items() if record.page == current[oldest].page}
    # A free page may still have an earlier copy of the record, from which it would be recovered.
    content, size = pathlib.Path(database).read_bytes(), page_faults.PAGE
    for start in range(0, len(content), size):
        if oldest in content[start:start + size] and keys[oldest]["value"] in content[start:start + size]:
            page_faults.overwrite(database, start, bytes(size))
    shell("tar -c copy | zstd -q > copy.tar.zst")
    before = folder.fingerprint("copy")
    for source in ("copy", "copy.tar.zst"):
        done = node.apply_to_empty(source)
        check(done.status == 0, done.describe())
        plan, wrong = done.json()["plan"], wrong_keys(node.serve(), state)
        check(oldest in wrong, "the page was not needed")
        check(on_page.issuperset(wrong), f"{source}: keys of other pages are wrong: {sorted(set(wrong) - on_page)[:3]}")
        check(plan["lost"] != intact["lost"], f"{source}: the loss is that of an intact copy: {plan['lost']}")
        StatedLoss(plan).check_covers(wrong)
    check_unchanged("copy", before)

    # Each of the two has keys that the other lacks.
    shell("cp -a copy both/etcd")
    node.lose_data()
    refused = node.run("apply", "both", *node.identity(), "--yes")
    offered = re.findall(r"(?m)^ +etcd-rescue .*--from (\S+)", refused.stdout + refused.stderr)
    check(refused.status != 0 and sorted(offered) == ["both/etcd/member", "both/older.db"], refused.describe())
    listed = bench.rescue.run("backups", "--from", "both")
    check("only be restored with a loss" in " ".join(listed.stdout.split()), listed.describe())
    shell("mv both/older.db .; cp -a whole both/intact; touch both/etcd/member/snap/db")
    node.check_restores("both", state)
    return f"{len(wrong)} keys of one page are lost, and the plan says so"


def without_database(bench, version):
    node = Node(bench, version, is_aged=False)
    state = node.kill_with_writes_in_wal()
    os.remove(node.copy("copy") + "/member/snap/db")
    shell("zip -qr copy.zip copy")
    before = folder.fingerprint("copy")
    for source in ("copy", "copy.zip"):
        node.check_restores(source, state)
    check_unchanged("copy", before)
    return "a whole WAL gives every acknowledged write"


def listed_and_checked(bench, version):
    node = Node(bench, version)
    state = node.kill_with_writes_in_wal()
    node.copy("copy/etcd")
    shell("mkdir nightly; tar -C copy -c etcd | gzip -1 > nightly/etcd.tgz")
    sources = ("copy/etcd", "copy", "nightly/etcd.tgz", "nightly")
    node.start()
    node.member.commit()
    for source in sources:
        found = node.run("check", source, "--json").json().get("check", {})
        check(found.get("backup_revision") == state.revision, f"{source} has revision {state.revision}, but check says {found}")
        concerns = [concern for concern in found["concerns"] if concern["topic"] == "backup"]
        check(not concerns, f"{source}: {concerns}")
    node.write(b"newer", 3)
    node.member.kill()
    for source in sources:
        done = node.run("backups", source, "--json")
        check(done.status == 0, done.describe())
        found = done.json()["backups"]
        check((found["reachable_revision"], found["more_has"]) == (state.revision, "survivor"), f"{source}: {found}")

    size = os.path.getsize("nightly/etcd.tgz")
    os.truncate("nightly/etcd.tgz", size - 4)
    node.start()
    for source in ("nightly/etcd.tgz", "nightly"):
        done = node.run("check", source, "--json")
        concerns = done.json().get("check", {}).get("concerns", [])
        check(any(concern["topic"] == "backup" for concern in concerns), "a truncated archive passes: " + done.describe())
    return "backups and check count the writes in the copy's WAL"


def groups():
    return [versions.group("backup-copy-of-other-member", other_members_copy),
            versions.group("backup-copy-beside-snapshots", beside_snapshots),
            versions.group("backup-copies-of-two-clusters", two_clusters),
            versions.group("backup-copy-with-destroyed-page", destroyed_page),
            versions.group("backup-copy-without-database", without_database),
            versions.group("backup-copy-listed-and-checked", listed_and_checked)]
