"""The master secret reaches the booted image encrypted with the real age: in the wizard, at a job's prompt, and by JSON-RPC.

Every byte that crosses the line or port, in either direction, is searched for the secret and the keys. So is the machine's
memory after power-off, and real etcd judges the disk."""
import base64
import contextlib
import re

from etcdlab import age, check
from etcdlab.ssh_console import SshConsole

import disaster
import memory
import vm
from cases import BOOT_PATIENCE, OFF_PATIENCE
from rescue_cases import PROMPT
from rpc import client, ended
from scene_cases import luks_uuid, prepare, read_data_directory
from wizard_cases import FIRST_SCREEN, SerialLine, from_situation_to_done

import wizard_scenes  # wizard_cases has put its directory on the path


def check_holds_no_secret(record, needles):
    # A JSON-RPC call has its secret in base64, and a paste may have line breaks anywhere.
    calls = b"".join(base64.b64decode(value) for value in re.findall(rb'"secret":"([^"]+)"', record))
    check(b"BEGIN AGE ENCRYPTED FILE" in record + calls, "the input was not recorded")
    check(memory.PRIVATE_KEY in needles.all, "the private key was not searched for")
    seen = needles.within(record + calls + b"".join(record.split()))
    check(not seen, f"the line has carried: {seen}")


class Rescue:
    """One survivor's disk, and what has crossed the machine's lines."""

    def __init__(self, bench):
        self.bench, self.crossed = bench, []
        self.data, self.secret, images = prepare(bench, ["newer"])
        self.image = images["newer"]
        self.consent = {"luks-uuid": luks_uuid(self.image)}
        self.needles = memory.Needles(bench, self.image, self.secret, self.consent["luks-uuid"])

    @contextlib.contextmanager
    def booted(self, **parts):
        """The machine has to power off by the end of the block."""
        with vm.Vm(self.bench.machine(disks=[self.image], direct=True, stay=True, **parts)) as running:
            send = running.type

            def record_and_send(text):
                self.crossed.append(text)
                send(text)

            running.type = record_and_send
            yield running
            check(running.wait_shut_down(OFF_PATIENCE), "the machine did not shut down")
            left = self.needles.within(memory.memory_of(running, self.bench))
            check(not left, f"memory still holds, after power-off: {left}")

    def judge(self):
        with open(self.bench.path("console.log"), "rb") as file:
            record = b"".join(self.crossed) + file.read()
        check_holds_no_secret(record, self.needles)
        directory = read_data_directory(self.bench, self.secret, "newer")
        missing = wizard_scenes.count_missing(self.data, ["newer"], {"newer": directory})
        check(missing == 0, f"etcd lacks {missing} acknowledged writes")
        return f"{len(record)} bytes crossed without a secret or key; none is in memory; etcd has every write"


def in_the_wizard(bench):
    rescue = Rescue(bench)
    with rescue.booted() as running:
        line = SerialLine(running, bench.path("console.log"))
        line.wait("Which disks", "> Continue", patience=BOOT_PATIENCE)
        line.enter()
        shown = line.wait("What is the secret?")
        rescue.needles.add_private_key(running, bench, age.RECIPIENT.search(shown)[0])
        line.type(age.encrypt_for_an_earlier_boot(rescue.secret))
        line.wait("earlier boot", "No attempt was used")
        line.type(age.encrypt_as_shown(shown, rescue.secret).replace("\n", "\r\n"))
        from_situation_to_done(line)
        line.enter()
    return rescue.judge()


def at_a_jobs_prompt(bench):
    """The prompt is repeated for a console that connects late. The first secret is a wrong one."""
    rescue = Rescue(bench)
    disaster.new_secret(bench.path("wrong.json"))
    with rescue.booted(credentials={vm.JOB_CREDENTIAL: bench.job(consent=rescue.consent, secret={"from": "prompt"})}) as running:
        running.wait_for(PROMPT + rb"[\s\S]*" + PROMPT, BOOT_PATIENCE)
        shown = running.console.decode(errors="replace")
        rescue.needles.add_private_key(running, bench, age.RECIPIENT.search(shown)[0])
        running.type(age.encrypt_as_shown(shown, bench.path("wrong.json")).encode())
        running.wait_for(rb"attempt 2 of 3[\s\S]*" + PROMPT, BOOT_PATIENCE)
        running.type(age.encrypt_as_shown(shown, rescue.secret).replace("\n", "\r\n").encode())
        memory.nothing_left(memory.watched(running, bench, rescue.needles)[1])
    return rescue.judge()


def try_to_take_over_during_the_job(running):
    """The disk is slowed down after the wizard's scan, so that the job cannot end meanwhile."""
    def limit_requests(per_second):
        running.command("block_set_io_throttle", device="disk0", iops=per_second, iops_rd=0, iops_wr=0, bps=0, bps_rd=0, bps_wr=0)

    running.wait_for(rb"\x02[\x06\x1f]{24}", BOOT_PATIENCE)
    limit_requests(1)
    for key in (b"", b"\r", b"y"):
        running.type(key)
        running.console = b""
        running.wait_for(rb"A program has control.*\n.*\nYou can take over when", BOOT_PATIENCE)
    limit_requests(0)


def by_the_client_through_ssh(bench):
    """The released raw image, with one serial port and no credential. The client is there before the firmware, a person cannot take
    over, the connection is cut during apply, and a node boots from the result."""
    image, secret, uuid = bench.state_disk()
    needles = memory.Needles(bench, image, secret, uuid)
    with vm.Vm(bench.machine(disks=[image], stay=True)) as running, SshConsole(bench.path("ssh"), running.type) as ssh:
        running.tap = ssh.from_machine
        ssh.cut_after("received", b'"stage":"apply","state":"started"')
        child = client(ssh.address(), "job", bench.job(consent={"luks-uuid": uuid}), "--secret", secret, "--power-off")
        try_to_take_over_during_the_job(running)
        while not ssh.cuts and child.poll() is None:
            running.read(0.2)
        if ssh.cuts:
            needles.add_private_key(running, bench, age.RECIPIENT.search(ssh.received.decode(errors="replace"))[0])
        final = ended(running, child, 0, "starting ssh again", "safe to boot: yes")
        # The client also reconnects after a long silence, such as a boot on a busy machine.
        check(ssh.cuts == 1 and ssh.connections >= 2 and final["job"] == 1,
              f"{ssh.cuts} cuts, {ssh.connections} connections, {final['job']} jobs")
        check(running.wait_shut_down(OFF_PATIENCE), "the machine did not shut down")
        left = needles.within(memory.memory_of(running, bench))
    check(not left, f"memory still holds, after power-off: {left}")
    check(FIRST_SCREEN.encode() in ssh.received_before_input, "the client has sent something before the wizard ran")
    record = ssh.sent.replace(b"\x1f\n", b"") + ssh.received
    check_holds_no_secret(record, needles)
    return f"{len(record)} bytes crossed without a secret or key; {bench.boot_node(image, secret)}"


CASES = {
    "encrypted-in-the-wizard": in_the_wizard,
    "encrypted-at-a-jobs-prompt": at_a_jobs_prompt,
    "rescue-through-ssh": by_the_client_through_ssh,
}
