"""Three members on one machine, as containers in its own network. Only Docker's files are simulated."""

import json
import os
import re
import shlex
import shutil
import subprocess

from bench import check, versions
from etcdlab import namespaces
from etcdlab.cluster import Cluster


def become_docker_host(members):
    """Gives this process a /var/lib of its own, which has a container for each member."""
    namespaces.unshare(namespaces.MOUNT)
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    subprocess.run(["mount", "-t", "tmpfs", "host", "/var/lib"], check=True)
    for member in members:
        directory = "/var/lib/docker/containers/" + member.name
        os.makedirs(directory)
        with open(directory + "/config.v2.json", "w", encoding="utf-8") as file:
            json.dump({"Name": "/" + member.name, "Path": "etcd", "Args": member.arguments(), "Config": {"Env": []},
                       "MountPoints": {member.data: {"Source": member.data, "Destination": member.data}}}, file)


def commands_in(text):
    return re.findall(r"^(?:next)? +((?:docker|etcd-rescue) .*)$", text, re.MULTILINE)


def one_machine(bench):
    def run(command, status=0):
        done = bench.rescue.run(*shlex.split(command)[1:])
        check(done.status == status, done.describe())
        check(not re.search(r"\bon m\d: |other etcd", done.stdout), "a member is taken to be elsewhere: " + done.stdout)
        return done.stdout

    with Cluster(bench.work, versions.program(versions.newest("3.6"), "etcd")) as cluster:
        become_docker_host(cluster.create_members(3))
        first, survivor, third = cluster.start(3)
        cluster.write("first", 5, survivor)
        check(run("etcd-rescue diagnose").count("is healthy") == 1, "there is more than one diagnosis")
        check("nothing is left to do" in run("etcd-rescue next"), "next has a step for a healthy cluster")
        checked = bench.rescue.run("check", "--json").json()
        names = sorted(each["check"]["member"] for each in (checked, *checked["other_etcds"]))
        check(names == ["m0", "m1", "m2"], "check has looked at %s" % names)

        for member in cluster.members:
            member.kill()
        for arguments in ("", first.data):
            plan = run("etcd-rescue diagnose " + arguments, status=1)
            starts = sorted(commands_in(plan)[:-1])
            check(starts == ["docker start m%d" % number for number in range(3)], plan)

        for member in (first, third):
            shutil.rmtree(member.data + "/member")
        plan = run("etcd-rescue diagnose", status=1)
        applies = [command for command in commands_in(plan) if " apply " in command]
        check(applies == ["etcd-rescue apply " + survivor.data], plan)
        rejoins = [command for command in commands_in(run(applies[0] + " --yes")) if " rejoin " in command]
        check(sorted(command.split()[2] for command in rejoins) == [first.data, third.data], str(rejoins))

        survivor.start()
        survivor.wait_ready()
        cluster.check_has_writes(survivor)
        (rejoin,) = commands_in(run("etcd-rescue next"))
        check("can rejoin the cluster of m1" in run(rejoin + " --dry-run"), "the printed rejoin does not work")
    return "one diagnosis and one plan"


def group():
    return {"one-machine": one_machine}
