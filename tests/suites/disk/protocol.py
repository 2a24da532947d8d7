"""A client written from rescue/repair/rpc/PROTOCOL.md alone, as anybody's would be: it looks, lets a person approve the plan, has that plan
carried out, and reports. It has nothing of image/rescue-client."""

import base64
import json
import socket

from bench import check

RS, LF = b"\x1e", b"\n"
PATIENCE = 400   # seconds, on a busy machine

# A second disk is attached once the first `find` has come; the lines for people say when.
STEPS = """
stty -F /dev/ttyS0 raw -echo
mkfifo /run/lines && exec 9<>/run/lines
while read -r line; do
  case $line in "find: requested"*) [ -e /run/attached ] || losetup --find --show "$WORK/late.img" >/run/attached ;; esac
done <&9 &
rescue serve serve --port /dev/ttyS0 --console /run/lines --appliance
"""


class Refused(Exception):
    def __init__(self, error):
        super().__init__(error["message"])
        self.code, self.data = error["code"], error["data"]


class Client:
    def __init__(self, address):
        self.line = socket.socket(socket.AF_UNIX)
        self.line.settimeout(PATIENCE)
        self.line.connect(address)
        self.text = b""
        self.final = None    # the last final record
        self.stages = []     # that have ended
        self.calls = 0
        self.next_message()  # nobody reads the line before the program has said something

    def next_message(self):
        """What stands between RS and LF; what lies between two records is nobody's."""
        while True:
            _, begun, rest = self.text.partition(RS)
            record, ended, after = rest.partition(LF)
            if begun and ended:
                self.text = after
                return json.loads(record)
            more = self.line.recv(65536)
            check(more, "the line was closed")
            self.text += more

    def call(self, method, number=None, **params):
        """`number`: of a call that is sent again."""
        self.calls += 1
        number = number or "call-%d" % self.calls
        call = {"jsonrpc": "2.0", "id": number, "method": method, "params": {name.replace("_", "-"): value for name, value in params.items()}}
        self.line.sendall(RS + json.dumps(call).encode() + LF)
        while True:
            message = self.next_message()
            self.notice(message)
            if message.get("id") == number:
                if "error" in message:
                    raise Refused(message["error"])
                return message["result"]

    def notice(self, message):
        if message.get("method") == "final":
            self.final = message["params"]
        elif message.get("method") == "progress" and message["params"]["state"] in ("ok", "failed"):
            self.stages.append(message["params"]["stage"])

    def run(self, **params):
        """(the answer, the job's final record, which comes after it, also after a refusal)."""
        self.final = None
        try:
            return self.call("run", **params), self.wait_for_final()
        except Refused:
            self.wait_for_final()
            raise

    def wait_for_final(self):
        while self.final is None:
            self.notice(self.next_message())
        return self.final


def plan_approve_run_report(bench):
    """Also with the 12 digits that people see; the same again is done already; a disk that comes later is found."""
    image, late = bench.disk("disk.img", integrity=False), bench.path("late.img")
    with open(late, "wb") as file:
        file.truncate(8 << 20)
    with open(bench.secret, "rb") as file:
        secret = base64.b64encode(file.read()).decode()
    reports = []

    def talk(address):
        client = Client(address)
        found = client.call("find", number="disks")
        while not any(disk["path"].startswith("/dev/loop") for disk in found["disks"]):
            found = client.call("find", number="disks")
        state = next(disk for disk in found["disks"] if disk["path"] == found["state_disk"])
        consent = {"luks-uuid": state["luks_uuid"]}

        report = client.call("plan", secret=secret)
        plan = report["plan"]
        check(plan["removed_members"] and plan["lost"], "there is nothing to approve: %s" % plan)
        wanted = {"consent": consent, "secret": secret, "strategy": plan["strategy"], "initial-cluster-token": plan["token"]}
        try:
            client.run(plan="0" * 64, **wanted)
            check(False, "another plan than the approved one was carried out")
        except Refused as refused:
            check((refused.code, refused.data["code"]) == (7, "plan-stale"), "%s: %s" % (refused, refused.data))
        answer, final = client.run(plan=plan["fingerprint"][:12], **wanted)
        check(answer["exit"] == final["exit"] == 0 and final["report"]["applied"], "%s, %s" % (answer, final))
        check(client.stages[-1] == "seal" and "apply" in client.stages, "stages: %s" % client.stages)
        reports.append(final)
        answer, final = client.run(plan=plan["fingerprint"], **wanted)
        check("already done" in answer["text"] and "applied" not in final["report"], "the same again: %s" % answer)
        check(client.call("verify", secret=secret)["verdict"]["leads_alone"], "it does not lead alone")
        client.call("power", action="power-off")

    served = bench.guest_with_line(STEPS, talk, image, seconds=PATIENCE)["serve"]
    check(served.status == 0, served.describe())
    return reports[0]["text"]
