"""Advice that depends on what supervises etcd: a kubelet that ignores a moved manifest, a unit without Restart=, and the
back-off of kube-apiserver. tests/suites/kubelet shows the last one with a real kubelet."""

import functools
import os
import re
import shlex
import shutil

import people
from bench import check, versions

DATA = people.KUBEADM_NODE


def words(text):
    return " ".join(text.split())


class Survivor:
    """The last of three members. Its etcd is started from the node's shell, and nothing stops or restarts it."""

    def __init__(self, bench, version):
        cluster = people.three_nodes(bench, version, DATA)
        self.node = node = cluster.leader
        node.kubelet = lambda: None
        with open(node.path("/root/backup.db"), "wb") as backup:
            backup.write(node.client.snapshot())
        cluster.lose(node)
        node.kill()
        self.command = shlex.join([node.etcd_program, *node.arguments()])

    def start(self):
        node = self.node
        node.type(": > etcd.log; %s 2> etcd.log & etcd=$!" % self.command)
        node.type("until grep -q 'is starting a new election\\|became leader' etcd.log; do sleep 0.1; done")

    def check_serves(self):
        self.start()
        self.node.type("until etcdctl get /first/1 | grep -q first; do sleep 0.1; done")

    def kill(self):
        self.node.type("kill -KILL $etcd; wait")


def moved_manifest(bench, version):
    """After a reboot during the outage, moving the manifest does not stop etcd."""
    survivor = Survivor(bench, version)
    node, ways = survivor.node, ("", "--strategy restore", "--from /root/backup.db")
    shutil.copytree(node.path(DATA), node.path("/root/before"))
    survivor.start()
    for way in ways[1:]:
        check("stop it first" in words(node.type("etcd-rescue plan %s %s" % (DATA, way))), "plan does not say to stop etcd")
    refused = node.type("etcd-rescue apply --yes --strategy restore " + DATA, status=7)
    check("mv " + people.MANIFEST in words(refused), refused)
    node.type("mv %s /etc/kubernetes/etcd.yaml.off" % people.MANIFEST)
    refused = node.type("etcd-rescue apply --yes --no-take-over " + DATA, status=7)
    node.type(re.search(r"stop etcd: (kill \d+);", words(refused))[1] + "; wait")
    for way in ways:
        node.type("rm -rf {0} {0}.etcd-rescue; cp -a /root/before {0}".format(DATA))
        survivor.start()
        said = words(node.type("etcd-rescue apply %s %s" % (DATA, way)))
        check("1. start etcd: mv /etc/kubernetes/etcd.yaml.off " + people.MANIFEST in said and "Waiting" not in said, said)
        node.type("wait")
        survivor.check_serves()
        survivor.kill()
    return "every strategy is planned beside etcd, takes over, and says to move the manifest back"


def unit_without_restart(bench, version):
    """systemd does not start a killed etcd again unless the unit says so."""
    survivor = Survivor(bench, version)
    node = survivor.node
    shutil.rmtree(node.path("/etc/kubernetes"))
    os.makedirs(node.path("/etc/systemd/system"), exist_ok=True)
    with open(node.path("/etc/systemd/system/etcd.service"), "w") as unit:
        unit.write("[Service]\nExecStart=%s\n" % survivor.command)
    survivor.start()
    said = words(node.type("etcd-rescue apply --yes " + DATA))
    check("1. start etcd: systemctl start etcd" in said and "Waiting" not in said, said)
    survivor.check_serves()
    survivor.kill()
    return "apply says to start etcd, and does not wait for it"


def api_server_back_off(bench):
    """kube-apiserver has a manifest and no process."""
    cluster = people.three_nodes(bench, versions.all_versions()[-1], DATA)
    node = cluster.leader
    node.type("touch /etc/kubernetes/manifests/kube-apiserver.yaml")
    cluster.lose(node)
    for command in ("apply --yes ", "next "):
        step = words(node.type("etcd-rescue " + command + DATA).partition("\nnext ")[2].replace("# ", ""))
        check(re.match(r"(1\. )?kube-apiserver is not running[^.]*CrashLoopBackOff.*?back-off: systemctl restart kubelet", step), step)
    node.type("cp /usr/bin/sleep kube-apiserver; ./kube-apiserver 60 & api=$!")
    node.type("until [ $(cat /proc/$api/comm) = kube-apiserver ]; do sleep 0.1; done")
    said = node.type("etcd-rescue next " + DATA)
    node.type("kill $api")
    check("kube-apiserver" not in said, "a running API server is taken for one that backs off: " + said)
    return "apply and next first end the back-off"


def groups():
    return [*({"%s-%s" % (name, version): functools.partial(case, version=version) for version in versions.all_versions()}
              for name, case in (("moved-manifest", moved_manifest), ("unit-without-restart", unit_without_restart))),
            {"api-server-back-off": api_server_back_off}]
