"""Scenes about what surrounds etcd: name servers, pods and their volumes, and other machines."""

import fcntl
import glob
import json
import os
import shutil
import socket
import subprocess
import time

from etcdlab import check, dns, folder, namespaces, versions
from lab import UNIT, WORK, write_file
from node_scenes import zero_leaf
from place_scenes import diagnosis_of
from scene import scene

POD = "/var/lib/kubelet/pods/9b3e-0001"
POD_LOG = "/var/log/pods/apps_etcd-0_9b3e-0001/etcd/0.log"


def is_usual(version):
    return version == versions.newest_up_to("3.6")


def name_server(address, delay=0, network="127.0.0."):
    """Resolves mN.lab.test to address N of the network, and returns its line for resolv.conf."""
    return dns.serve(address, lambda name: [network + name[1]] if name[2:] == ".lab.test" else [], delay)


def start_named_members(lab, domain):
    """Returns m1. Neither its data nor its flags have an IP address of another member."""
    own, *others = lab.create_members(3)
    lab.flags["initial-cluster"] = "m1=" + own.peer_url
    for member in others:
        origin = "http://" + member.name + domain
        member.flags.update({"initial-advertise-peer-urls": origin + ":2380", "advertise-client-urls": origin + ":2379"})
        lab.flags["initial-cluster"] += ",%s=%s:2380" % (member.name, origin)
    lab.start(3)
    return own


@scene(only=is_usual)
def slow_name_servers(lab):
    working, silent, slow = name_server("127.0.1.1"), name_server("127.0.1.2", 3600), name_server("127.0.1.3", 3)
    public = name_server("127.0.1.4", network="127.0.2.")
    os.remove("/etc/resolv.conf")
    write_file("/etc/resolv.conf", working)
    own = start_named_members(lab, ".lab.test")
    own.stop()
    for servers in (silent + working, slow + public):
        write_file("/etc/resolv.conf", servers)
        error = lab.rescue.run("apply", own.data, "--yes", "--json").json().get("error", {})
        check(error.get("code") == "members-answer", "with %r, apply gives %s" % (servers, error))
    write_file("/etc/resolv.conf", silent + "options timeout:1\n")
    diagnosis = lab.rescue.run("diagnose", own.data, "--json").json()["diagnosis"]
    check("DNS server fails" in diagnosis["cluster"] and diagnosis["causes"][0]["cure"] != "apply", str(diagnosis))
    error = lab.rescue.run("apply", own.data, "--yes", "--json").json().get("error", {})
    check(error.get("code") == "dns-failure", "while the DNS server fails, apply gives %s" % error)
    for words in (("apply", "--accept", "dns-failure"), ("undo",)):
        done = lab.rescue.run(*words, own.data, "--yes")
        check(done.status == 0, done.describe())

    # A corrupt member needs a repair, so now its advice depends on the others.
    os.truncate(own.data + "/member/snap/db", 0)
    for server, is_down in (("nameserver 127.0.1.9\n", True), (dns.serve("127.0.1.5", lambda _: []), False)):
        write_file("/etc/resolv.conf", server)
        diagnosis = lab.rescue.run("diagnose", own.data, "--json").json()["diagnosis"]
        check(("DNS server fails" in diagnosis["cluster"]) == is_down, str(diagnosis))
        check(diagnosis["if_yes"][-1]["action"] == ("plan" if is_down else "restore"), str(diagnosis))


@scene(only=is_usual)
def short_member_names(lab):
    """Only the domain of the host name completes the names, and resolv.conf is an absolute link."""
    namespaces.unshare(namespaces.UTS)
    socket.sethostname("m1.lab.test")
    write_file("/etc/resolver/resolv.conf", name_server("127.0.1.1"))
    os.remove("/etc/resolv.conf")
    os.symlink("/etc/resolver/resolv.conf", "/etc/resolv.conf")
    own = start_named_members(lab, "")

    container = ["unshare", "--mount", "--uts", "sh", "-ec", 'hostname other; mount -t tmpfs none /etc/resolver; "$@"', "sh"]
    done = subprocess.run([*container, lab.program, "diagnose", own.data, "--json"], capture_output=True, check=False)
    diagnosis = json.loads(done.stdout)["diagnosis"]
    check(diagnosis["cause"] == "healthy", "from a container: %s" % diagnosis)

    own.stop()
    error = lab.rescue.run("apply", own.data, "--yes", "--json").json().get("error", {})
    check(error.get("code") == "members-answer", "beside a serving cluster, apply gives %s" % error)

    for member in lab.members[1:]:
        member.kill()
    write_file("/etc/resolv.conf", dns.serve("127.0.1.2", lambda name: []))
    done = lab.rescue.run("apply", own.data, "--yes")
    check(done.status == 0, "lost members without names stop a script: " + done.describe())


def move_to_empty_dir(member):
    volume = POD + "/volumes/kubernetes.io~empty-dir/etcd"
    write_file(POD_LOG, "")
    os.makedirs(volume)
    member.data = shutil.move(member.data, volume + "/data")
    shutil.rmtree("/etc/systemd")
    return volume


@scene(only=is_usual)
def own_writes_in_an_empty_dir(lab):
    own, = lab.start(1)
    other = lab.member_class(lab, 2)
    other.flags["initial-cluster"] = "m2=" + other.peer_url
    other.restart()
    own.stop()
    move_to_empty_dir(own)
    own.launch([lab.binary, *own.arguments()])
    own.wait_ready()
    done = lab.rescue.run("rejoin", own.data, "--endpoints", other.url, "--accept-loss", "--timeout=5", "--yes", "--json")
    check(done.json()["error"]["code"] == "ephemeral-data" and own.runs(), done.describe())


@scene(only=is_usual)
def empty_dir_from_inside_its_pod(lab):
    own, = lab.start(1)
    own.stop()
    subprocess.run(["mount", "--bind", move_to_empty_dir(own), "/mnt"], check=True)
    steps = diagnosis_of(lab, "/mnt/data")["diagnosis"]["steps"]
    check(steps[0].get("command", "").startswith("kubectl cp "), str(steps))


@scene(only=is_usual)
def no_move_over_another_clusters_data(lab):
    own, = lab.start(1)
    other = lab.member_class(lab, 2)
    other.flags["initial-cluster"] = "m2=" + other.peer_url
    other.restart()
    lab.write("other", 3, other)
    for member in (own, other):
        member.stop()
    for member in (own, other):
        copy = f"{own.data}-{member.name}"
        folder.copy_folder(member.data, copy)
        error = lab.rescue.run("apply", copy, "--yes", "--json").json()["error"]
        check(error["code"] == "other-directory" and ("mv -T" in error["hint"]) == (member is own), str(error))


def restore_copy(lab, member, source):
    """Returns the plan that one command has applied."""
    done = lab.rescue.run("apply", member.data, "--from", source, "--yes", "--json")
    check(done.status == 0, done.describe())
    actions = [step["action"] for step in done.json()["steps"]]
    check("start" in actions, f"the steps do not start etcd: {actions}")
    return done.json()["plan"]


@scene(only=is_usual)
def copied_data_directory(lab):
    member, = lab.start(1)
    member.flags["backend-batch-interval"] = "1h"
    member.restart()
    lab.write("only-in-wal", 3)
    member.kill()
    member.user = "65534"
    copy = lab.path("backup", "a" * 60, "b" * 60)
    done = lab.shell(f"""mkdir -p {copy}; rm -f {member.data}/member/wal/*.tmp; cd {WORK}
        truncate -s 1M {member.data}/member/wal/*.wal; cp -a {member.data}/member {copy}
        for format in gnu pax ustar; do tar -czf $format.tgz --format=$format backup; done
        tar -cf short.tar -C {copy}/member .; chown -R 65534 {member.data}""")
    check(done.returncode == 0, done.stdout)
    before = folder.fingerprint(copy)
    for verb in ("plan", "diagnose"):
        done = lab.rescue.run(verb, copy)
        check(f"plan {member.data} --from {copy}" in done.stdout, "the copy stays where it is: " + done.describe())
    done = lab.rescue.run("apply", lab.path("new"), "--from", copy + "/member/snap/db", "--yes",
                          "--name", member.name, "--peer-url", member.peer_url)
    check(f"plan {member.data} --from {lab.path('new')}" in done.stdout and "start etcd" not in done.stdout, done.describe())

    def check_serves():
        member.start()
        lab.check_serves()
        member.client.put(b"/newer", b"value")
        member.stop()

    check_serves()
    check(restore_copy(lab, member, lab.path("gnu.tgz"))["loss"]["keys"] == 2, "the loss is not stated")
    for name in ("pax.tgz", "ustar.tgz", "backup"):
        plan = restore_copy(lab, member, lab.path(name))
        check(plan["loss"]["keys"] == plan["loss"]["writes"] == 0, f"a loss is made up: {plan['lost']}")
    check(lab.shell(f"grep -rq /newer {member.data}/member.before-restore").returncode == 0, "the survivor is gone")
    check_serves()
    shutil.rmtree(member.data)
    restore_copy(lab, member, copy)
    check_serves()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "mode=700,uid=" + member.user, "data", member.data], check=True)
    restore_copy(lab, member, lab.path("short.tar"))
    check_serves()
    check(folder.fingerprint(copy) == before, "the backup has changed")


@scene(only=is_usual)
def ignored_line_that_names_the_data(lab):
    """The line is harmless only if etcd has used this data long after the line was written."""
    own, = lab.start(1)
    own.stop()
    with open(UNIT, "a", encoding="utf-8") as unit:
        unit.write("  --data-dir=/var/lib/elsewhere\n")
    for hours, cause in ((0.5, "configuration-invalid"), (2, "stopped")):
        os.utime(UNIT, (time.time() - 3600 * hours,) * 2)
        diagnosis = diagnosis_of(lab, own.data)["diagnosis"]
        check(diagnosis["cause"] == cause, f"after {hours} hours: {diagnosis['causes']}")


@scene(only=is_usual)
def data_in_an_empty_dir(lab):
    own, *others = lab.start(3)
    for member in (*others, own):
        member.kill()
    volume = move_to_empty_dir(own)
    own.launch([lab.binary, *own.arguments()])

    def check_refuses():
        error = lab.rescue.run("apply", own.data, "--yes", "--json").json().get("error", {})
        check(error.get("code") == "ephemeral-data" and own.runs(), str(error))

    def copy():
        steps = lab.rescue.run("diagnose", own.data, "--json").json()["diagnosis"]["steps"]
        check("cp -a" in steps[0]["command"] and lab.shell(steps[0]["command"]).returncode == 0, str(steps))
        return max(glob.glob("/var/lib/etcd-rescue-copies/*"))

    check_refuses()
    os.truncate(copy() + "/member/snap/db", 4096)
    check_refuses()
    saved = copy()

    # As kubelet does with a pod that has ended.
    with subprocess.Popen([lab.program, "apply", own.data, "--yes"], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as apply:
        lab.wait("the repair", lambda: glob.glob(own.data + ".etcd-rescue/*.json"))
        shutil.rmtree(volume)
        said = apply.communicate()[0]
    check(apply.returncode == 10 and "apply " + saved in said and "etcd-rescue undo" not in said, said)
    check(lab.rescue.run("apply", saved, "--yes").status == 0, "the copy cannot be repaired")
    own.data = saved
    own.restart()
    lab.check_has_writes(own)


@scene(only=is_usual)
def crashed_pod_with_a_host_path(lab):
    own, = lab.start(1)
    pod = lab.member_class(lab, 2)
    pod.flags["initial-cluster"] = "m2=" + pod.peer_url
    pod.start()
    pod.wait_ready()
    lab.write("first", 40, pod)
    pod.stop()
    zero_leaf(lab, pod)
    os.truncate(pod.log, 0)
    pod.crash()
    write_file(POD + "/etc-hosts", "")
    with open(pod.log, errors="replace") as log:
        write_file(POD_LOG, log.read())
    pod.data = shutil.move(pod.data, "/var/lib/karmada")
    found = diagnosis_of(lab)
    check((found["directory"], found["diagnosis"]["cause"]) == (pod.data, "database-corrupt"), str(found)[:600])
    check(found["other_etcds"][0]["diagnosis"]["healthy"], "the node's own etcd is not healthy")
    check(lab.rescue.run("plan", pod.data).status == 0, "the pod's data cannot be repaired")

    shutil.rmtree(pod.data)
    found = diagnosis_of(lab)
    check(found["exit"] == 1 and "apps/etcd-0" in found["diagnosis"]["causes"][0]["summary"], str(found)[:600])


@scene(only=is_usual)
def lock_of_another_machine(lab):
    own, leader, _ = lab.start(3)
    own.stop()
    before = leader.client.members()

    def run_blind(*words):
        command = ["unshare", "--pid", "--fork", "--mount-proc", lab.program, *words, own.data, "--json"]
        return json.loads(subprocess.run(command, capture_output=True, check=False).stdout)

    with open(own.file("snap/db")) as database:
        fcntl.flock(database, fcntl.LOCK_EX)
        cause = run_blind("diagnose")["diagnosis"]["causes"][0]
        check(cause["code"] == "data-locked" and "another machine" in cause["summary"], str(cause))
        error = run_blind("rejoin", "--yes", "--timeout=5")["error"]
        check(error["code"] == "in-use" and leader.client.members() == before, str(error))
