"""What `make` and `check` share: both run the same commands, with the release's program and with today's."""
import contextlib
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.realpath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "lib"))

from etcdlab import network, tpm  # noqa: E402

software_tpm, leave_network = tpm.software_tpm, network.leave_or_exit
NEWEST = os.path.join(HERE, "newest")  # a link to the archive of the newest release
SURVIVOR = os.path.join(HERE, "..", "fixtures", "survivors", "3530-learner.tar.xz")
UUID = "78587c41-ed99-4337-8022-dc28be882f72"
CONSENT = {"luks-uuid": UUID}
NOWHERE = {"path": "/nowhere"}

# Every field that a job has had, with a value that it may have. A release keeps those that it takes.
JOBS = [
    {"version": 1, "consent": CONSENT},
    {"version": 1, "consent": {"uuid": "0dF-1"}, "disk": {"serial": "Vol-1"}, "profile": "luks2",
     "accept-header": ["kdf-cost", "foreign-field"]},
    {"version": 1, "strategy": "force-new-cluster", "consent": CONSENT, "disk": CONSENT, "commit": "known", "peer-urls": ["https://10.0.0.1:2380"],
     "bump-revision": 1000000, "mark-compacted": True, "clear-alarms": True, "accept-loss": True, "accept-cut-tail": True, "wal-dir": "/var/lib/wal",
     "secret": {"from": "tpm"}, "at-end": "reboot", "at-failure": "power-off",
     "report": {"console": False, "volume": False, "disk": {"label": "USB"}, "path": "r/one"}},
    {"version": 1, "strategy": "restore", "consent": CONSENT, "name": "cp-0", "initial-cluster-token": "new", "keep-ids": False,
     "secret": {"from": "token"}},
    {"version": 1, "strategy": "restore", "consent": CONSENT, "secret": {"from": "prompt"},
     "backup": {"from": "LABEL=BACKUP:/etcd", "to-revision": 12, "accept-hash-mismatch": True}},
    {"version": 1, "strategy": "restore", "consent": CONSENT, "backup": {"from": "LABEL=BACKUP:/etcd", "discard-old": True}},
    {"version": 1, "strategy": "restore", "consent": CONSENT, "data-dir": "/var/lib/etcd", "plan": "f00d", "quick": True,
     "accept": ["survivor-removed"],
     "backup": {"from": "s3://bucket/etcd", "store-secret": "/s", "store-endpoint": "https://s3", "store-ca": "/ca"}},
    {"version": 1, "seal": {"to": "nv", "pcr7": True, "pin": True, "disk-key": UUID, "replace": True}, "secret": {"from": "credential"}},
    {"version": 1, "seal": {"to": "console", "any-system": True}, "secret": {"from": "prompt"}},
    {"version": 1, "strategy": "force-new-cluster", "consent": CONSENT, "compact": True},
]

# Calls of JSON-RPC; there is no disk, so that they need no machine of their own.
CALLS = [
    ("status", {}),
    ("status", {}),
    ("plan", {"disk": NOWHERE}),
    ("run", {"version": 1, "disk": NOWHERE, "consent": CONSENT}),
    ("inspect", {"disk": NOWHERE, "quick": True}),
    ("undo", {"disk": NOWHERE}),
    ("power", {"action": "reboot"}),
    ("cancel", {}),
    ("status", {}),
    # Add calls only at the end: `check` pairs them with those of a release by their position.
    ("diagnose", {"disk": NOWHERE}),
]


@contextlib.contextmanager
def work():
    directory = tempfile.mkdtemp(prefix="released-")
    try:
        yield directory
    finally:
        os.chdir("/")
        shutil.rmtree(directory)


def write_json(path, value):
    with open(path, "w", encoding="utf-8") as file:
        json.dump(value, file, indent=1)


def unpack_survivor(directory):
    os.makedirs(directory)
    subprocess.run(["tar", "-xf", SURVIVOR, "-C", directory], check=True)


def run_json(program, words):
    place = [] if "--data-dir" in words and words[0] != "compare" else ["--data-dir", "etcd"]
    done = subprocess.run([program, *words, *place, "--json"], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL, check=False)
    return {"exit": done.returncode, "document": json.loads(done.stdout)}


def metrics(program):
    """Returns the metrics that `check` writes, each with the names of its labels."""
    subprocess.run([program, "check", "--data-dir", "etcd", "--from", "snapshot.db", "--textfile",
                    "check.prom"], stdout=subprocess.DEVNULL, check=False)
    with open("check.prom", encoding="utf-8") as file:
        samples = re.findall(r"^(\w+)(\{.*\})? ", file.read(), re.MULTILINE)
    return {name: sorted(re.findall(r'(\w+)="', labels)) for name, labels in samples}


def speak(program):
    """What `serve` answers to CALLS, each with the final records that came before its answer."""
    said = []
    with subprocess.Popen([program, "serve"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as child:
        for number, (method, params) in enumerate(CALLS):
            call = {"jsonrpc": "2.0", "id": number, "method": method, "params": params}
            child.stdin.write(b"\x1e" + json.dumps(call).encode() + b"\n")
            child.stdin.flush()
            finals = []
            while (message := json.loads(child.stdout.readline().lstrip(b"\x1e"))).get("id") != number:
                if message.get("method") == "final":
                    finals.append(message["params"])
            said.append({"method": method, "answer": message, "finals": finals})
        child.stdin.close()
        child.stdout.read()
    return said
