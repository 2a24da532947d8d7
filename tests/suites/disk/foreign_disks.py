"""The host chooses which disks are attached, so a job with the master secret mounts none that cannot be a member."""

import base64
import json
import os
import re
import subprocess

from automation import PLAIN_UUID, _call_record, _client_module, _file_system, _uuid
from bench import MANIFEST, check, folder

STATE_UUID = "22222222-0000-4000-8000-000000000000"


def _like_talos(bench):
    """Returns a disk with an encrypted EPHEMERAL partition. Talos keeps its keys in the STATE partition beside it."""
    image, volume = bench.path("talos.img"), bench.path("ephemeral.img")
    subprocess.run(["truncate", "-s", "60M", image], check=True)
    subprocess.run(["sfdisk", "-q", image], text=True, check=True,
                   input='label: gpt\nstart=1MiB, size=32MiB, name="STATE"\nstart=33MiB, size=24MiB, name="EPHEMERAL"\n')
    subprocess.run(["mke2fs", "-q", "-F", "-t", "ext4", "-U", STATE_UUID, "-E", f"offset={1 << 20}", image, "32M"], check=True)
    subprocess.run(["truncate", "-s", "24M", volume], check=True)
    subprocess.run(["cryptsetup", "luksFormat", "-q", "--pbkdf", "pbkdf2", "--pbkdf-force-iterations", "1000", volume, "-"],
                   input=b"other", check=True)
    subprocess.run(["dd", f"if={volume}", f"of={image}", "bs=1M", "seek=33", "conv=notrunc,sparse", "status=none"], check=True)
    return image


def never_mounted(bench):
    """Jobs and JSON-RPC calls leave foreign file systems alone, and still compare the cluster's own disks."""
    state = bench.disk("state.img", integrity=False)
    # Constellation's releases before 2.10 write no token.
    old = bench.path("old.img")
    bench.make_disk(old, bench.tree(), integrity=False)
    bench.tamper(old, "remove", "tokens/0")
    # This one does not say how its etcd is started, which sends other disks to their node's root.
    bare = bench.path("bare.img")
    os.mkdir(bench.path("bare"))
    folder.copy_folder(f"{bench.tree()}/var/lib/etcd", bench.path("bare/etcd"))
    bench.make_disk(bare, bench.path("bare"), integrity=False)
    foreign = _file_system(bench, "NODE", {"etc/kubernetes/manifests/etcd.yaml": MANIFEST.encode(), "var/lib/etcd/member/snap/db": b""})
    with open(bench.secret, "rb") as file:
        secret = base64.b64encode(file.read()).decode()
    for name, image in {"state": state, "old": old, "bare": bare}.items():
        with open(bench.path(name + ".json"), "w") as file:
            json.dump({"version": 1, "consent": {"luks-uuid": _uuid(image)}}, file)
    for method in ("plan", "run"):
        with open(bench.path(method), "wb") as file:
            file.write(_call_record(method, {"version": 1, "consent": {"luks-uuid": _uuid(state)}, "secret": secret}))
    disks = state, old, bare, foreign, _like_talos(bench)

    def run(name, command):
        """Returns the step, and the UUIDs of what it has mounted. The kernel logs only 32 mounts, so each step gets a new one."""
        step = bench.guest(f'step {name} {command}\ndmesg >"$WORK/kernel"\n', *disks)[name].expect(0)
        with open(bench.path("kernel")) as file:
            uuids = re.findall(r": mounted filesystem ([0-9a-f-]{36})", file.read())
        check(len(uuids) < 32, f"{name} mounted too often for the kernel's log")
        return step, set(uuids)

    _, mounted = run("control", '"$PROGRAM" disks')
    check(mounted == {PLAIN_UUID, STATE_UUID}, f"the kernel's log does not show mounts: {mounted}")
    commands = {name: f"""sh -c '"$PROGRAM" serve' <"$WORK/{name}" """ for name in ("plan", "run")}
    commands |= {name: f'"$PROGRAM" run --job "$WORK/{name}.json" --secret "$SECRET"' for name in ("old", "bare", "state")}
    for name, command in commands.items():
        step, mounted = run(name, command)
        if name in ("plan", "run"):
            answer = next(message for message in _client_module().Records().feed(step.out.encode()) if "id" in message)
            check("result" in answer, f"{name} failed: {answer}")
        check(not mounted & {PLAIN_UUID, STATE_UUID}, f"{name} mounted a foreign disk: {mounted}")
        check(len(mounted) == 3, f"{name} did not compare the three members: {mounted}")
    return "three jobs and two calls"
