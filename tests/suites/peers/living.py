"""Members that are alive are never removed: a member that cannot start is told to rejoin them."""

import functools
import glob
import os
import re
import shutil
import signal

import people
import take_over
from bench import HERE, check, folder, versions


def rolled_back(bench, version):
    """The disk of one member has an older state: its etcd ends at every start, and the two others serve."""
    cluster = people.three_nodes(bench, version, people.PLAIN_NODE)
    ill = cluster.others(cluster.leader)[0]
    data = ill.path(cluster.data)
    ill.kill()
    folder.copy_folder(data, bench.path("before"))
    ill.start()
    ill.etcd.wait_ready(60)
    cluster.fill("later")
    ill.kill()
    shutil.rmtree(data)
    folder.copy_folder(bench.path("before"), data)
    refused = ill.type("etcd-rescue apply --yes " + cluster.data, status=7)
    cure = "etcd-rescue rejoin " + cluster.data
    check("the cluster is running" in refused and cure in refused, "it is not said who answers: " + refused)
    check(cure in ill.type("etcd-rescue next " + cluster.data), "next does not name rejoin")
    return "refused, with rejoin as the cure"


def two_hang(bench, version):
    """Two machines are paused: their kernels go on taking connections."""
    cluster = people.three_nodes(bench, version, people.PLAIN_NODE)
    survivor = cluster.leader
    check("nothing is left to do" in survivor.type("etcd-rescue next " + cluster.data), "a cluster that serves has something left to do")
    for node in cluster.others(survivor):
        node.etcd.process.send_signal(signal.SIGSTOP)
    said = survivor.type("etcd-rescue next " + cluster.data)
    check("lost quorum" in said and said.count("(hangs)") == 2, "two that hang are taken for members: " + said)
    survivor.kill()
    refused = survivor.type("etcd-rescue plan " + cluster.data, status=7)
    check("do not respond" in refused, "nothing is said of two that hang: " + refused)
    check("can be recovered" in survivor.type("etcd-rescue plan --accept members-answer " + cluster.data), "nobody may know better")
    return "told from members that serve"


def back_meanwhile(bench, version):
    """The two others come back while somebody reads the plan."""
    cluster = people.three_nodes(bench, version, people.PLAIN_NODE)
    survivor, others = cluster.leader, cluster.others(cluster.leader)
    for node in cluster.members:
        node.kill()
    survivor.shell.send("etcd-rescue apply %s\n" % cluster.data)
    asked = survivor.shell.wait("anything else to cancel: ")
    for node in others:
        node.start()
    for node in others:
        node.etcd.wait_ready(60)
    survivor.shell.send(survivor.name + "\n")
    said, status = survivor.read_to_prompt(asked)
    check(status == 7 and "the cluster is running" in said, "exit status %d: %s" % (status, said))
    return "refused after the word was typed"


def members_missing(bench, version):
    """After a rescue, diagnose and check agree with next that two members are missing."""
    cluster = people.three_nodes(bench, version, people.PLAIN_NODE)
    survivor = cluster.leader
    check("nothing to do" in survivor.type("etcd-rescue diagnose " + cluster.data), "a whole cluster has something to do")
    for node in cluster.members:
        node.kill()
    survivor.type("etcd-rescue apply --yes " + cluster.data)
    survivor.start()
    survivor.etcd.wait_ready(60)
    for verb in ("diagnose", "check"):
        said = survivor.type(f"etcd-rescue {verb} {cluster.data}")
        check("only 1 of 3 members" in said and "etcd-rescue next" in said and "nothing to do" not in said, said)
    return "both name next"


def members_unknown(bench, version):
    """The backup lists no other member, and the manifest is outdated, so diagnose states no former size."""
    cluster = people.three_nodes(bench, version, people.KUBEADM_NODE, is_aged=False)
    survivor = cluster.leader
    for node in cluster.members:
        node.kubelet = lambda: None
        node.kill()
    survivor.type("etcd-rescue apply --yes " + cluster.data)
    survivor.start()
    survivor.etcd.wait_ready(60)
    with open(survivor.path("/root/backup.db"), "wb") as backup:
        backup.write(survivor.client.snapshot())
    survivor.kill()
    shutil.rmtree(survivor.path(cluster.data))
    shutil.rmtree(survivor.path(cluster.data + ".etcd-rescue"))
    report = survivor.type("etcd-rescue apply --yes --json --from /root/backup.db " + cluster.data)
    check('"only_member": false' in report and '"removed_members": []' in report, "the members are known: " + report)
    survivor.start()
    survivor.etcd.wait_ready(60)
    said = survivor.type("etcd-rescue diagnose " + cluster.data)
    check("is the only member" in said and "of 3" not in said, said)
    return "no size is stated"


def emptied(bench, version):
    """One member has lost its data while the two others serve. Only its manifest still lists them."""
    cluster = people.three_nodes(bench, version, people.KUBEADM_NODE)
    ill = cluster.others(cluster.leader)[0]
    ill.kubelet = lambda: None
    ill.client.reads()
    ill.client.snapshot()  # commits the database
    ill.kill()
    data = ill.path(cluster.data)

    def check_refused(*commands, has_keys=False):
        for command in commands:
            said = " ".join(ill.type("etcd-rescue " + command, status=7).split())
            check("the cluster is running" in said and " next etcd-rescue rejoin" in said, "%s: %s" % (command, said))
            check(has_keys == ("--accept members-answer" in said), "an override needs data to rescue: " + said)

    commands = ("plan", "plan " + cluster.data, "apply --yes --strategy restore " + cluster.data)
    shutil.rmtree(os.path.join(data, "member/wal"))
    check_refused(*commands, has_keys=True)
    shutil.copy(os.path.join(data, "member/snap/db"), ill.path("/root/backup.db"))
    shutil.rmtree(os.path.join(data, "member"))
    check_refused(*commands)
    said = ill.type("etcd-rescue plan --from /root/backup.db " + cluster.data)
    check(re.search(r"\A.*\nwarning .*the cluster is running", said), "a restore does not warn first: " + said)
    # etcd creates an empty database before it exits with "member has already been bootstrapped".
    ill.start()
    ill.etcd.process.wait(60)
    check(os.path.exists(os.path.join(data, "member/snap/db")), "etcd left no database: " + ill.etcd.complaint())
    check_refused(*commands)
    shutil.rmtree(data)
    check_refused(*commands)
    return "refused without a WAL, without member/, with an empty database and without the directory"


def host_names(bench, version):
    """The peer URLs are host names, and no manifest says which one is local."""
    servers = take_over.start_cluster(bench, version, 3, peer_host="localhost")
    servers[0].stop()
    refused = bench.rescue.run("plan", bench.path("m0"), "--json")
    check(refused.status == 7 and refused.json()["error"]["code"] == "members-answer", refused.describe())
    refused = bench.rescue.run("apply", bench.path("m0"), "--yes")
    check(not re.search(r"\nnext +etcd-rescue apply", refused.stderr) and "\noverride " in refused.stderr, refused.describe())
    skipped = bench.rescue.run("plan", bench.path("m0"), "--accept", "members-answer")
    check("were not checked" in skipped.stdout.splitlines()[1], skipped.describe())
    for server in servers[1:]:
        server.kill()
    planned = bench.rescue.run("plan", bench.path("m0"))
    check(planned.status == 0 and "not checked" not in planned.stdout, planned.describe())
    return "refused while they serve, planned when they are down"


def asks_nobody(bench):
    """Data that was copied here has addresses, too."""
    data = sorted(glob.glob(os.path.join(HERE, "../../fixtures/survivors/*.tar.xz")))
    check(data, "no fixtures")
    for archive in data:
        survivor = bench.path(os.path.basename(archive))
        os.makedirs(survivor)
        bench.tool("tar", "-xf", archive, "-C", survivor)
        for command in ("plan", "next"):
            trace = bench.path("trace")
            bench.tool("strace", "-f", "-e", "trace=connect,sendto", "-o", trace, bench.program, command, os.path.join(survivor, "etcd"), accept=(0, 6, 7))
            with open(trace, encoding="utf-8") as calls:
                asked = [call for call in calls if "sin_port" in call or "sin6_port" in call]
            check(not asked, "%s of %s asks: %s" % (command, os.path.basename(archive), asked[:1]))
    return "%d copies, and no connection" % len(data)


def groups():
    return [{"%s-%s" % (name, version): functools.partial(case, version=version) for version in versions.all_versions()}
            for name, case in (("alive-rolled-back", rolled_back), ("alive-two-hang", two_hang), ("alive-meanwhile", back_meanwhile),
                               ("alive-members-missing", members_missing), ("alive-members-unknown", members_unknown),
                               ("alive-emptied", emptied), ("alive-host-names", host_names))] + [
                {"asks-nobody": asks_nobody}]
