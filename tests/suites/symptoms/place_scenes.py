"""Scenes about where diagnose runs: beside two etcds, and away from the member's own address."""

import os
import shutil

from etcdlab import check, versions
from lab import write_file
from node_scenes import zero_leaf
from scene import scene


def diagnosis_of(lab, *arguments):
    print(lab.rescue.run("diagnose", *arguments).stdout)
    return lab.rescue.run("diagnose", *arguments, "--json").json()


@scene(only=lambda version: version == versions.newest_up_to("3.6"))
def two_etcds_on_a_node(lab):
    lab.start(1)
    events = "/var/lib/etcd-events"
    write_file("/etc/systemd/system/etcd-events.service",
               f"[Service]\nExecStart=/usr/bin/etcd --name=events --data-dir={events} "
               "--initial-advertise-peer-urls=http://127.0.0.1:2382\n")
    write_file("/etc/etcd-events.env", "")
    check("other_etcds" not in diagnosis_of(lab), "a service that is switched off is reported")

    write_file("/etc/systemd/system/multi-user.target.wants/etcd-events.service", "")
    both = diagnosis_of(lab)
    causes = [(each["directory"], each["diagnosis"]["cause"]) for each in (both, *both["other_etcds"])]
    check(causes == [(events, "no-data"), (lab.members[0].data, "healthy")], str(causes))
    check(both["exit"] == 1, "the exit code hides the broken one")


@scene(only=lambda version: version in (versions.newest("3.4"), versions.newest_up_to("3.6")))
def only_client_ports_are_reachable(lab):
    """The members' peer URLs are sockets, so this machine does not have the member's address."""
    os.chdir(lab.path())
    lab.peer_scheme = "unix"
    member, leader, _ = lab.start(3)
    member.stop()
    shutil.rmtree("/etc/systemd")
    zero_leaf(lab, member)

    alone = diagnosis_of(lab, member.data)["diagnosis"]
    check(alone["causes"][0]["cure"] == "manual" and alone["question"], str(alone))
    endpoints = "--endpoints=" + leader.url
    cause = diagnosis_of(lab, member.data, endpoints)["diagnosis"]["causes"][0]
    check((cause["code"], cause["next"]) ==
          ("database-corrupt", f"etcd-rescue rejoin {member.data} {endpoints}"), str(cause))

    shutil.rmtree(member.file(""))
    cause = diagnosis_of(lab, member.data, endpoints, "--name=m1")["diagnosis"]["causes"][0]
    check((cause["code"], cause["next"]) ==
          ("member-emptied", f"etcd-rescue rejoin {member.data} --name=m1 {endpoints}"), str(cause))
