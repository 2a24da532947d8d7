"""Hosts of kubeadm's whose cluster is alive, although etcd on one of them is not: it comes back by what is printed there, and nobody is
removed."""

import re

import hosts
import load
from etcdlab import check
from etcdlab.waiting import wait_until

MEMBER = "/var/lib/etcd/member"
STOP = "mv /etc/kubernetes/manifests/etcd.yaml /root/; while pgrep -x etcd > /dev/null; do sleep 0.2; done"
START = "mv /root/etcd.yaml /etc/kubernetes/manifests/"
# Of the peer certificate, by its own CA.
END_CERTIFICATE = ("cd /etc/kubernetes/pki/etcd && openssl x509 -in peer.crt -CA ca.crt -CAkey ca.key -not_before 20250101000000Z "
                   "-not_after 20250201000000Z -out ended.crt && mv ended.crt peer.crt && pkill -x etcd")


def three_hosts(bench):
    hosts.make_network()
    first = hosts.first_host(bench)
    first.type("kubectl create namespace load")
    return [first, *(hosts.join(bench, number, first, hosts.GROW) for number in (1, 2))]


def refused(host, reason):
    """Until etcd, which kubelet starts again and again, is away for a moment."""
    wait_until("a refusal", lambda: reason in " ".join(host.type("etcd-rescue apply /var/lib/etcd --yes 2>&1 || true").split()), 120)


def heal(ill):
    """Its owner types the `rejoin` that `next` prints."""
    command = None

    def is_named():
        nonlocal command
        command = re.search("^next +(etcd-rescue rejoin.*)", ill.type("etcd-rescue next"), re.MULTILINE)
        return command

    wait_until("the advice to rejoin", is_named, 120)
    ill.type(command[1] + " --yes", 900)
    hosts.wait_for_api(ill, 600)


def check_written(host, writer):
    writer.stop()
    there = load.stored(host)
    missing = [name for name, uid in writer.acknowledged.items() if there.get(name) != uid]
    check(not missing, "%d of %d acknowledged objects are lost" % (len(missing), len(writer.acknowledged)))
    check("The cluster has 3 voting members: nothing is left to do." in host.type("etcd-rescue next"), "next does not see the end")
    return "%d acknowledged objects, none lost" % len(writer.acknowledged)


def healed_from_the_others(bench):
    """The file system of one host is rolled back. Its owner types what is printed, and has three members with all objects."""
    alive = three_hosts(bench)
    ill = alive[-1]
    ill.type("%s; cp -a %s /root/before; %s" % (STOP, MEMBER, START))
    hosts.wait_for_api(ill)
    writer = load.Writer(alive[0], "w0")
    wait_until("objects", lambda: len(writer.acknowledged) > 300)
    ill.type("%s; rm -r %s; mv /root/before %s; %s" % (STOP, MEMBER, MEMBER, START))
    refused(ill, "the cluster is running")
    heal(ill)
    return check_written(ill, writer)


def removed_and_back(bench):
    """Two members are away for a while, and the third is rescued. Then their machines are there again, with their old data: etcd ends at every
    start, because it was removed."""
    survivor, *away = three_hosts(bench)
    for host in away:
        host.type(STOP)
    survivor.lead_to(survivor.address)
    wait_until("the loss", lambda: "has lost quorum" in survivor.type("etcd-rescue next"))
    survivor.type("etcd-rescue apply --yes /var/lib/etcd")
    hosts.wait_for_api(survivor, 600)
    writer = load.Writer(survivor, "w0")
    for host in away:
        host.type(START)
        refused(host, "this member was removed")
        heal(host)
    wait_until("objects", lambda: len(writer.acknowledged) > 300)
    return check_written(away[0], writer)


def certificates_ended(bench):
    """All peer certificates end in one night: with new ones everybody is there again."""
    alive = three_hosts(bench)
    for host in alive:
        host.type(END_CERTIFICATE)
    refused(alive[0], "expired on 2025-02-01")
    command = re.search(r"on each control plane node: (kubeadm .*)", alive[0].type("etcd-rescue next"))[1]
    for host in alive:
        host.type(command)
    for host in alive:
        hosts.wait_for_api(host, 600)
    check("The cluster has 3 voting members: nothing is left to do." in alive[0].type("etcd-rescue next"), "next does not see the end")
    return "nobody was lost"


CASES = {"healed-from-the-others": healed_from_the_others, "removed-and-back": removed_and_back, "certificates-ended": certificates_ended}
