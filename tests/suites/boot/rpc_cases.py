"""The boot tier's cases of automation: image/rescue-client and image/fleet at the machine's ports."""
import json
import os
import subprocess

from etcdlab import check

import disaster
import sealing
import vm
from cases import OFF_PATIENCE, OTHER_UUID, REPOSITORY, digest
from rpc import client, ended


def a_client_on_the_virtio_port_comes_and_goes(bench):
    """The second job opens the disk with a token that the real systemd-cryptenroll has made with the machine's TPM."""
    image, secret, uuid = bench.state_disk()
    state, socket = bench.path("tpm-state"), bench.path("enrolling")
    with sealing.tpm_of_the_host(state, socket), bench.disk_key(secret, uuid) as key:
        disaster.run(["systemd-cryptenroll", f"--unlock-key-file={key}", f"--tpm2-device=swtpm:path={socket}", "--tpm2-pcrs=", image])
    header = disaster.header_digest(image)
    with vm.Vm(bench.machine(disks=[image], tpm_state=state, rpc=True, direct=True)) as running:
        # It is there before the machine has started, and waits for the appliance's word.
        job = bench.job(consent={"luks-uuid": uuid}, profile="luks2")
        first = client(running.socket("rpc"), "job", job, "--secret", secret)
        while not (line := first.stderr.readline()).startswith("inspect"):
            check(line or first.poll() is None, "the client ended before the job was at work")
        first.kill()
        first.communicate()
        final = ended(running, client(running.socket("rpc"), "watch"), 0, "rescued")
        check(final["report"]["applied"], f"the final record has no report: {final}")
        job = bench.job(consent={"luks-uuid": uuid}, profile="luks2", secret={"from": "token"})
        again = ended(running, client(running.socket("rpc"), "job", job, "--power-off"), 0, "nothing to do")
        check(again["job"] == final["job"] + 1, f"the second job has the number {again['job']}")
        check(running.wait_off(OFF_PATIENCE), "the machine did not power off")
    console = running.console.decode(errors="replace")
    check("JSON-RPC on /dev/virtio-ports/org.etcd-rescue.0" in console, "the console does not say who asks")
    check("apply     ok" in console and "RESULT exit=0 rescued" in console, "people saw no progress on the console")
    check("token" in console, "the console does not say that a token opened the disk")
    check("step 1 of" not in console, "the wizard ran, too")
    check(disaster.header_digest(image) == header, "the header area was changed")
    return f"{final['text']}; then, by token: {again['text']}"


def the_second_serial_line_when_asked(bench):
    """By an addition to the kernel's command line: so the TPM does not give the secret."""
    image, secret, uuid = bench.state_disk()
    before = digest(image)
    job = bench.job(consent={"luks-uuid": uuid}, secret={"from": "tpm"}, **{"at-failure": "power-off"})
    with vm.Vm(bench.machine(disks=[image], tpm_state=sealing.sealed(bench, secret, "tpm"), second_serial=True,
                             smbios=["io.systemd.stub.kernel-cmdline-extra=etcd-rescue.console=rpc"])) as running:
        final = ended(running, client(running.socket("serial1"), "job", job), 4, "PCR 12", "kernel command line", "0" * 64)
        check(running.wait_off(OFF_PATIENCE), "the machine did not power off as the job says")
    check(b"JSON-RPC on /dev/ttyS1" in running.console, "the console does not say where JSON-RPC is spoken")
    check(digest(image) == before, "the disk was changed")
    return final["text"]


def a_fleet_of_two(bench):
    """One disk is ours, the other is not."""
    image, secret, uuid = bench.state_disk()
    other = bench.path("other.img")
    subprocess.run(["cp", "--sparse=always", image, other], check=True)
    disks = {"cp-0": (image, uuid), "cp-1": (other, OTHER_UUID)}
    disaster.write(bench.path("fleet.json"), json.dumps([
        {"name": name, "disk": disk, "secret": secret, "job": {"version": 1, "consent": {"luks-uuid": consent}}}
        for name, (disk, consent) in disks.items()]))
    before = digest(image)
    done = subprocess.run([os.path.join(REPOSITORY, "image/fleet"), "--parallel", "2", "--memory", "768", "--direct", "--logs",
                           bench.work, bench.path("fleet.json")], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, check=False)
    lines = sorted(done.stdout.splitlines())
    check(len(lines) == 2 and lines[0].startswith("cp-0 exit=0 ") and lines[1].startswith("cp-1 exit=7 "), done.stdout)
    check(done.returncode == 7, f"exit {done.returncode}:\n{done.stdout}")
    check((digest(image) != before, digest(other) != before) == (True, False), "not the right disks were changed")
    return "; ".join(lines)


CASES = {
    "rpc-virtio-port": a_client_on_the_virtio_port_comes_and_goes,
    "rpc-second-serial-line": the_second_serial_line_when_asked,
    "fleet-of-two": a_fleet_of_two,
}
