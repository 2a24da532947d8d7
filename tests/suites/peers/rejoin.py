"""`etcd-rescue rejoin` on real clusters: each kind of broken member, each refusal, two machines at
once, and a kill at every step."""

import collections
import concurrent.futures
import contextlib
import functools
import glob
import json
import os
import re
import shutil
import subprocess

import rejoin_access
import rejoin_checks
import rejoin_diverged
import rejoin_loss
import rejoin_meanwhile
from alarms import set_alarm
from bench import check, folder, versions
from etcdlab import LabError
from etcdlab.client import b64
from etcdlab.waiting import wait_until
from rejoin_lab import IN_A_POD, PASSWORD, RejoinCluster, corrupt, empty

# The calls that change the data directory, and the one that begins each request to the cluster.
STEPS = "connect,mkdirat,renameat2,unlinkat,pwrite64,ftruncate,fsync,kill"
KILL_PARTS = 16
ROLLBACK_ATTEMPTS = 4


# Ways to break a member. Each leaves it powered off.

def remove(cluster, member):
    own = member.id()
    member.power_off()
    wait_until("the removal", lambda: cluster.members[0].client.call("/v3/cluster/member/remove", {"ID": own}))


def roll_back(cluster, member):
    member.power_off()
    folder.copy_folder(member.data, member.root + "/before")
    member.start()
    cluster.write("rolled-back", 3, member)
    member.power_off()
    shutil.rmtree(member.data)
    os.rename(member.root + "/before", member.data)
    # After appends have failed, the leader sends only heartbeats. An append would repair the member.
    cluster.write("without-it", 10)


def change_a_record(_cluster, member):
    """etcd starts on this database and serves it. Only the name of one key differs."""
    member.client.snapshot()   # commits the database
    member.power_off()
    with open(member.data + "/member/snap/db", "r+b") as database:
        content = database.read()
        check(b"/first/17" in content, "the record is not in the database")
        database.seek(0)
        database.write(content.replace(b"/first/17", b"/first/1?"))


def found_own_cluster(cluster, member, key=b"/first/0"):
    empty(cluster, member)
    member.start("--initial-cluster=%s=%s" % (member.name, member.peer_url))
    wait_until("a write", lambda: member.client.put(key, key))
    member.power_off()


def break_and_rejoin(cluster, member, breakage):
    """Returns the result of rejoin."""
    for _ in range(ROLLBACK_ATTEMPTS):
        breakage(cluster, member)
        member.start()
        consent = []
        if breakage is change_a_record:
            member.wait_ready()
            lost = member.check_refused("would-lose-writes")["rejoin"]["plan"]["lost_keys"]
            check(lost == ["/first/1?"], "the lost keys are %s" % lost)
            consent = ["--accept-loss"]
        done = member.rejoin("--yes", "--json", *consent, status=(0, 7) if breakage is roll_back else 0)
        document = json.loads(done.stdout)
        if document["ok"]:
            return document["rejoin"]
        # Only a leader that remembers the lost entries makes a rolled-back member exit. After an
        # election the member catches up like any other, and then the refusal is right.
        check(document["error"]["code"] == "member-healthy", done.said)
        cluster.write("caught-up", 1, member)
    raise LabError("the rolled-back member has caught up every time")


def broken_members(bench, version, breakages, **setup):
    with RejoinCluster(bench, version, **setup) as cluster:
        cluster.make_leader(cluster.members[0])
        cluster.keep_writing(cluster.members[0])
        member = None
        for breakage in breakages:
            # The WAL of a member that has rejoined lacks the record, and so cannot show it to be corrupt.
            if breakage is not change_a_record:
                member = bench.random.choice(cluster.members[1:])
            result = break_and_rejoin(cluster, member, breakage)
            check(result["verified"] and result["voters"] == len(cluster.members), str(result))
            kept = [glob.glob(path + "/member/snap/db") for path in result["old_data"]]
            check(breakage is empty or any(kept), "the old database is gone: %s" % result)
            cluster.check_votes(member, freeze=True)
        return cluster.check_whole(member)


def many_keys(bench, version):
    """The cluster's keys are read in pages, which grow to several thousand keys."""
    with RejoinCluster(bench, version) as cluster:
        first, _, member = cluster.members
        for batch in range(50):
            first.client.txn([], [{"requestPut": {"key": b64(b"/many/%d/%d" % (batch, number))}}
                                  for number in range(100)])
        member.wait_ready()
        member.power_off()
        cluster.write("later", 1, first)
        done = member.rejoin("--dry-run", "--json")
        plan = json.loads(done.stdout)["rejoin"]["plan"]
        check(plan["cluster_has_all_writes"], done.said)
    return "5000 keys were compared"


def addresses_for_names(bench, version):
    """The member list has host names, and the emptied member's configuration has their addresses."""
    with RejoinCluster(bench, version, hosts="dns", is_aged=False) as cluster:
        member = cluster.members[2]
        empty(cluster, member)
        member.set_flag("initial-advertise-peer-urls", member.flags["listen-peer-urls"])
        member.set_flag("initial-cluster", re.sub(r"//[^:]+", "//127.0.0.1", member.flags["initial-cluster"]))
        planned = member.rejoin("--dry-run", "--json")
        check(json.loads(planned.stdout)["rejoin"]["plan"]["peer_urls"] == [member.peer_url], planned.said)
        member.start()
        member.rejoin("--yes")
        return cluster.check_whole(member, freeze=True)


def wrong_advertised_url(bench, version, **setup):
    """The leader tells a new member to reply to a URL at which nothing listens. The leader has joined
    late, so without a Raft snapshot its real URL is not among the first entries that it sends."""
    with RejoinCluster(bench, version, **setup) as cluster:
        first, leader, member = cluster.members
        cluster.make_leader(first)
        for _ in range(4):
            first.client.put(b"/large", os.urandom(700_000))
        empty(cluster, leader)
        leader.set_flag("initial-cluster-state", "existing")
        leader.start()
        leader.rejoin("--yes")
        leader.power_off()
        leader.set_flag("initial-advertise-peer-urls", "http://localhost:1")
        leader.start()
        leader.wait_ready()
        cluster.make_leader(leader)
        cluster.keep_writing(leader)
        corrupt(cluster, member)
        member.start()
        member.rejoin("--yes")
        with open(member.log, errors="replace") as log:
            check(version.startswith("3.4") or "localhost:1" in log.read(), "the member never got the wrong URL")
        return cluster.check_whole(member, freeze=True)


def better_copy_behind_a_login(bench, version):
    """diagnose cannot read the cluster's keys, so rejoin itself has to lead to compare."""
    with RejoinCluster(bench, version, auth=True, is_aged=False) as cluster:
        survivor, better, lost = cluster.members
        cluster.make_leader(better)
        survivor.wait_ready()
        survivor.power_off()
        cluster.write("missed", 5, better)
        better.power_off()
        lost.power_off()
        survivor.run("apply", survivor.data, "--yes")
        survivor.start()
        survivor.wait_ready()
        said = better.run("diagnose", better.data, status=1).said
        check("keys were not compared" in said or "etcd-rescue compare" in said, said)
        said = better.rejoin("--yes", status=7).said
        check("etcd-rescue compare m0.json m1.json" in said, said)
    return "the refusal leads to compare"


def refusals(bench, version):
    with RejoinCluster(bench, version) as cluster:
        first, second, member = cluster.members
        cluster.make_leader(first)
        member.check_refused("member-healthy")
        first.check_refused("member-healthy")

        member.power_off()
        before = folder.fingerprint(member.data)
        planned = member.rejoin("--dry-run")
        check("remove the old member" in planned.said and "next etcd-rescue rejoin" in planned.said, planned.said)
        check("--yes" in member.rejoin(status=7).said, "it does not say how to confirm")
        terminal = os.openpty()
        piped = subprocess.run(member.command(bench.program, "rejoin", member.data), stdin=terminal[1], capture_output=True, text=True, check=False)
        check(piped.returncode == 7 and "the pipe" in piped.stderr and "--yes" not in piped.stdout + piped.stderr, piped.stderr)
        for url in (member.url, first.url.replace("http:", "https:")):
            error = member.check_refused("no-cluster", "--endpoints", url)["error"]
            check("no member answered at " + url in error["message"] and "start" not in error["hint"], str(error))
            for data in (bench.path("no-data"), member.data):
                said = member.run("diagnose", data, "--endpoints", url, status=1).said
                check("no member answered there" in said, said)
        said = member.run("diagnose", member.data, "--endpoints", first.url, status=1).said
        check("warning" not in said, said)
        member.check_refused("password-in-arguments", "--user=root:x", status=2)
        member.write_unit("--force-new-cluster")
        member.check_refused("force-new-cluster")
        member.write_unit()
        set_alarm(first.client, first.id(), "NOSPACE")
        member.check_refused("cluster-alarm")
        set_alarm(first.client, first.id(), "NOSPACE", "DEACTIVATE")

        second.power_off()
        wait_until("the loss of quorum", lambda: not first.client.status().get("leader"))
        member.check_refused("no-leader")
        check(not folder.differences(before, folder.fingerprint(member.data)), "a refusal changed the data")

        # With this member the cluster has its quorum again, but not without it.
        member.start()
        member.wait_ready()
        set_alarm(first.client, member.id(), "CORRUPT")
        member.check_refused("no-quorum")
    return "no refusal has changed anything"


def only_member(bench, version):
    with RejoinCluster(bench, version, size=1) as cluster:
        member = cluster.members[0]
        member.check_refused("only-member")
        member.check_refused("only-member", "--endpoints", member.url)
        member.power_off()
        k3s = "/var/lib/rancher/k3s/server/db/etcd"
        setup = "mount -t tmpfs lib /var/lib && mkdir -p {0} && cp -a {1}/member {0} &&".format(k3s, member.data)
        said = member.run("rejoin", k3s, "--yes", status=7, setup=setup).said
        check("k3s kubectl delete node m0" in said, "K3s's own way is not printed: " + said)
    return "refused on the only member, and on K3s"


def corrupt_leader(bench, version):
    """The leader has a CORRUPT alarm, which blocks all writes. It needs a password too."""
    with RejoinCluster(bench, version, tls=True, auth=True) as cluster:
        member = cluster.members[1]
        cluster.make_leader(member)
        set_alarm(member.client, member.id(), "CORRUPT")
        error = member.check_refused("access-denied")["error"]
        check("--cert and --key" in error["hint"] and error["steps"][0]["command"].endswith(" --user root"), str(error))
        error = member.check_refused("access-denied", "--dry-run")["error"]
        check("--dry-run" in error["steps"][0]["command"].split(), "a refused dry run recommends the real run: %s" % error)
        member.check_refused("access-denied", "--user=root", stdin="wrong\n")
        with open(bench.path("password"), "w") as file:
            file.write(PASSWORD)
        member.run("rejoin", "--yes", "--user=root", "--password-file", file.name)
        return cluster.check_whole(member)


def removed_on_purpose(bench, version):
    """A member that came back after a rescue, and was then removed, is not missing. One that only tried to join is."""
    with RejoinCluster(bench, version) as cluster:
        survivor, retired, absent = cluster.members

        def check_missing(*members):
            missing = json.loads(survivor.run("next", survivor.data, "--json").stdout)["next"]["missing"]
            names = [each["name"] for each in missing if each["name"]]
            check(names == [member.name for member in members], "missing are %s" % missing)

        def remove(member):
            listed = survivor.client.call("/v3/cluster/member/list", {})["members"]
            own, = (each["ID"] for each in listed if each["peerURLs"] == [member.peer_url])
            cluster.wait("the removal", lambda: survivor.client.call("/v3/cluster/member/remove", {"ID": own}))

        def rescue(*options):
            survivor.power_off()
            survivor.run("apply", survivor.data, "--yes", *options)
            survivor.start()
            survivor.wait_ready()

        for member in (retired, absent):
            member.power_off()
        rescue()
        survivor.client.member_add(absent.peer_url, learner=True)
        remove(absent)
        check_missing(retired, absent)
        retired.start()
        retired.rejoin("--yes", "--accept-loss")
        check_missing(absent)
        remove(retired)
        retired.power_off()
        check_missing(absent)
        rescue("--strategy", "restore", "--compact")
        check_missing(absent)
    return "only the member that never came back is missing"


def after_a_rescue(bench, version, strategy):
    """The survivor missed the last writes. Then both other machines run `rejoin` at once."""
    with RejoinCluster(bench, version) as cluster:
        survivor, *others = cluster.members
        cluster.make_leader(others[0])
        survivor.wait_ready()
        survivor.power_off()
        cluster.write("missed", 3, others[0])
        for member in others:
            member.power_off()
        cluster.written = {key: value for key, value in cluster.written.items() if b"missed" not in key}
        printed = survivor.run("apply", survivor.data, "--yes", "--strategy", strategy).stdout
        survivor.start()
        survivor.wait_ready()
        cluster.keep_writing(survivor)

        commands = {member: re.search(r"on %s: etcd-rescue (rejoin.*)" % member.name, printed)[1].split()
                    for member in others}
        old_files = {member: member.file_hashes() for member in others}
        for member in others:
            lost = member.check_refused("would-lose-writes")["rejoin"]["plan"]["lost_keys"]
            check(lost == ["/missed/2", "/missed/1", "/missed/0"], "the lost keys are %s" % lost)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            runs = [pool.submit(member.run, *commands[member], "--yes", "--accept-loss") for member in others]
            # An etcd that ran before the move would change the old files.
            waiting = list(others)
            while waiting:
                member = wait_until("the old data to be moved", lambda: next((
                    each for each in waiting if os.path.exists(each.data + "/before-rejoin-1/member/snap")), None))
                waiting.remove(member)
                member.start()
            for run in runs:
                run.result()
        for member in others:
            check(old_files[member] <= member.file_hashes(), member.name + ": old files were changed or deleted")
        return cluster.check_whole(*others)


def in_a_pod(bench, version):
    """rejoin sees the volume, but neither etcd's configuration nor its process."""
    with RejoinCluster(bench, version, tls=True, hosts="dns") as cluster:
        first, _, member = cluster.members
        cluster.make_leader(first)
        cluster.keep_writing(first)
        os.remove(member.root + "/etc/systemd/system/etcd.service")
        options = ["--name", member.name, "--endpoints", first.url, "--cacert", bench.path("pki/ca.crt"),
                   "--cert", bench.path("pki/node.crt"), "--key", bench.path("pki/node.key")]
        hint = member.check_refused("access-denied", *options[:4], **IN_A_POD)["error"]["hint"]
        check("--cacert" in hint and "--insecure-skip-tls-verify" in hint, hint)
        found_own_cluster(cluster, member, b"/only-here")
        with open(member.data + "/member_id", "w") as file:
            file.write("1234\n")
        member.start()
        member.wait_ready()
        lost = member.check_refused("would-lose-writes", *options, **IN_A_POD)["rejoin"]["plan"]["lost_keys"]
        check(lost == ["/only-here"], "the lost keys are %s" % lost)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            run = pool.submit(member.rejoin, "--yes", "--accept-loss", *options, **IN_A_POD)
            wait_until("the guard", lambda: run.done() or glob.glob(member.data + "/member/wal/ffff*.wal"))
            member.kill()   # kubectl delete pod
            run.result()
        with open(member.data + "/member_id") as file:
            check(int(file.read(), 16) == int(member.id()), "member_id has the old ID")
        check(os.path.exists(member.data + ".rejoin/before-rejoin-1/member/snap/db"),
              "the old data is where the start script may delete it")
        return cluster.check_whole(member)


def under_systemd(bench, version):
    """The unit has hit its start limit, and the WAL is on its own disk."""
    with RejoinCluster(bench, version, has_wal_dir=True) as cluster:
        member = cluster.members[2]
        cluster.make_leader(cluster.members[0])
        corrupt(cluster, member)
        old_files = member.file_hashes()
        os.makedirs(bench.path("bin"))
        calls = bench.path("calls")
        with open(bench.path("bin", "systemctl"), "w") as script:
            script.write('#!/bin/sh\necho "$*" >> %s\n' % calls)
        os.chmod(script.name, 0o755)
        setup = "mount -t tmpfs run /run && mkdir -p /run/systemd/system && PATH=%s:$PATH" % bench.path("bin")

        def read_calls():
            with open(calls) as file:
                return file.read().splitlines()

        with concurrent.futures.ThreadPoolExecutor() as pool:
            run = pool.submit(member.rejoin, "--yes", setup=setup)
            wait_until("systemctl", lambda: run.done() or len(read_calls()) == 2)
            concurrent.futures.wait([run], timeout=3.5)  # rejoin reports what it waits for after 3 s.
            member.start(restart=False)
            said = run.result().said
        check("systemctl start etcd" not in said, "rejoin asks for a start after its own: " + said)
        check(read_calls() == ["reset-failed -- etcd", "start --no-block -- etcd"], str(read_calls()))
        check(old_files <= member.file_hashes(), "old files were changed or deleted")
        return cluster.check_whole(member)


def two_of_five(bench, version):
    """Old releases add no member while a voter is down, so neither run may wait for the other."""
    with RejoinCluster(bench, version, size=5, hosts="ipv6") as cluster:
        cluster.make_leader(cluster.members[0])
        cluster.keep_writing(cluster.members[0])
        broken = cluster.members[3:]
        empty(cluster, broken[0])
        corrupt(cluster, broken[1])
        for member in broken:
            member.start()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            for run in [pool.submit(member.rejoin, "--yes") for member in broken]:
                run.result()
        return cluster.check_whole(*broken)


def killed(bench, version, part):
    """rejoin is killed at a system call and run again. All parts together cover every call."""
    with RejoinCluster(bench, version) as cluster:
        first, _, member = cluster.members
        cluster.make_leader(first)
        trace = bench.path("trace")

        def traced_rejoin(*options):
            """The member runs as a cluster of its own, so that rejoin has to kill it."""
            found_own_cluster(cluster, member)
            member.start()
            member.wait_ready()
            cluster.keep_writing(first)
            words = member.command("strace", "-qq", "-o", trace, "-e", "trace=" + STEPS, *options,
                                   bench.program, "rejoin", member.data, "--yes")
            return subprocess.run(words, stdin=subprocess.DEVNULL, check=False).returncode

        check(traced_rejoin() == 0, "rejoin fails under strace")
        cluster.check_whole(member, freeze=True)
        with open(trace) as lines:
            calls = [match[1] for line in lines if (match := re.match(r"(\w+)\(", line))]
        counts = collections.Counter()
        points = []
        for call in calls:
            counts[call] += 1
            points.append((call, counts[call]))
        # The number of requests varies between runs. With them last, every part numbers the
        # other calls alike.
        points.sort(key=lambda point: point[0] == "connect")
        kills = 0
        for call, number in points[part::KILL_PARTS]:
            print("kill at %s %d" % (call, number), flush=True)
            was_killed = traced_rejoin("-e", "inject=%s:signal=KILL:when=%d" % (call, number)) != 0
            kills += was_killed
            cluster.write("between", 1, first)
            # A run that was killed after it removed its marker has nothing left to do.
            is_done = not glob.glob(member.data + "/before-rejoin-*/unfinished") and is_member(member, first)
            member.rejoin("--yes", status=7 if is_done else 0)
            cluster.check_whole(member, freeze=True)
            check(glob.glob(member.data + "/before-rejoin-*/member/snap/db"), "the old database is gone")
        check(kills > 0, "no run was killed")
        return "%d kills of %d possible, each followed by three voters with equal hashes" % (kills, len(points))


def is_member(member, healthy):
    with contextlib.suppress(OSError):
        return member.client.members() == healthy.client.members()
    return False


def groups():
    def group(name, case, **arguments):
        return versions.group("rejoin-" + name, case, **arguments)

    everything = (empty, remove, roll_back, corrupt, change_a_record, found_own_cluster)
    kills = {}
    for part in range(KILL_PARTS):
        version = versions.all_versions()[part % len(versions.all_versions())]
        kills["rejoin-killed-%s-%d" % (version, part)] = functools.partial(killed, version=version, part=part)
    return [
        kills,
        group("plain", broken_members, breakages=everything),
        group("tls-auth-dns", broken_members, breakages=everything[:4], tls=True, auth=True,
              hosts="dns", flags={"snapshot-count": 10}),
        group("five-ipv6", two_of_five),
        group("after-apply", after_a_rescue, strategy="force-new-cluster"),
        group("after-restore", after_a_rescue, strategy="restore"),
        group("pod", in_a_pod),
        group("systemd", under_systemd),
        group("corrupt-leader", corrupt_leader),
        group("wrong-url-log", wrong_advertised_url, is_aged=False),
        group("wrong-url-snapshot", wrong_advertised_url, tls=True, flags={"snapshot-count": 10}),
        group("behind-login", better_copy_behind_a_login),
        group("many-keys", many_keys),
        group("refusals", refusals),
        group("only-member", only_member),
        group("removed-on-purpose", removed_on_purpose),
        group("wrong-data", rejoin_checks.wrong_data),
        group("obstacles", rejoin_checks.obstacles),
        group("only-copy", rejoin_checks.only_copy),
        group("first-node", rejoin_checks.first_node_emptied),
        group("others-lost", rejoin_checks.others_lost),
        group("member-update", rejoin_checks.member_update),
        group("closed-client-port", rejoin_checks.closed_client_port),
        group("learners", rejoin_checks.learners),
        group("unknown-quota", rejoin_checks.unknown_quota),
        group("late-alarm", rejoin_checks.late_alarm),
        group("as-diagnosed", rejoin_meanwhile.as_diagnosed),
        group("writes-at-prompt", rejoin_meanwhile.writes_at_prompt),
        group("writes-before-stop", rejoin_meanwhile.writes_before_stop),
        group("leftover-marker", rejoin_meanwhile.leftover_marker),
        group("diverged-follower", rejoin_diverged.lacks_writes),
        group("diverged-leader", rejoin_diverged.lacks_writes, is_leader=True),
        group("wrong-value-on-leader", rejoin_diverged.wrong_value_on_leader),
        group("wrong-value-after-compaction", rejoin_diverged.wrong_value_after_compaction),
        group("own-key-on-leader", rejoin_diverged.own_key_on_leader),
        group("other-compaction", rejoin_diverged.lacks_only_a_compaction),
        group("late-without-database", rejoin_loss.late_without_database),
        group("diverged-and-stopped", rejoin_loss.diverged_and_stopped),
        group("same-snapshot", rejoin_loss.same_snapshot),
        group("lag-behind-tls", rejoin_access.lag_behind_tls),
        group("names-below-host", rejoin_access.names_below_host),
        group("addresses-for-names", addresses_for_names)]
