"""`rescue-client rescue` merges from a backup disk, in the unmodified image and through a console that drops."""
import os
import sys

from etcdlab import check, node_boot
from etcdlab.ssh_console import SshConsole
from etcdlab.tier import REPOSITORY

import vm
from cases import OFF_PATIENCE, digest
from rpc import PATIENCE
from wizard_cases import VgaScreen

import aged_scenes  # wizard_cases has put its directory on the path
from terminals import Pty, environment


def merge_through_ssh(bench):
    """The connection is cut during the examination, and again during the write. A second run powers off."""
    image, backups, secret = aged_scenes.disk(bench, "corrupt"), aged_scenes.disk(bench, "old-backup"), aged_scenes.secret(bench)
    before = digest(backups)
    with vm.Vm(bench.machine(disks=[image, backups], stay=True)) as running, SshConsole(bench.path("ssh"), running.type) as ssh:
        running.tap = ssh.from_machine
        client = [sys.executable, os.path.join(REPOSITORY, "image/rescue-client"), ssh.address(), "rescue", "--secret", secret,
                  "--timeout", str(PATIENCE)]

        def follow(user, text=None):
            """Reads both ends until the client shows the text, or has ended."""
            while user.process.poll() is None and not (text and text.encode() in user.record):
                running.read(0.1)
                user.read(0)
            user.settle()
            return " ".join(user.record.decode().split())

        ssh.cut_after("received", b'"stage":"inspect","state":"started"')
        with Pty(client, environment=environment("xterm")) as user:
            check("with records from" in follow(user, "to cancel: "), user.record.decode())
            ssh.cut_after("received", b'"stage":"apply","state":"started"')
            user.send("accept\r")
            check("written and verified; safe to boot: yes" in follow(user) and user.ended() == 0, user.record.decode())
        print(user.record.decode())
        check(ssh.cuts == 2, f"{ssh.cuts} cuts")
        running.read(2)
        VgaScreen(running).keep(os.path.join(bench.lasting, "after-the-client.ppm"))
        with Pty([*client, "--power-off"], environment=environment("xterm")) as user:
            check("nothing to repair" in follow(user) and user.ended() == 0, user.record.decode())
        check(running.wait_shut_down(OFF_PATIENCE), "the machine did not shut down")
    check(digest(backups) == before, "the backup's disk was changed")
    return node_boot.judge(image, secret, bench.path("node"), aged_scenes.writes(bench, "new"))


CASES = {"merge-through-ssh": merge_through_ssh}
