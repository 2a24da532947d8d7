"""Repairs one input as an operator would who accepts any loss, and returns the verdict."""

import json
import shlex
import shutil
import subprocess

from etcdlab import LabError, Unreadable, process
from etcdlab.client import EtcdError
from etcdlab.state import State

import judge
from server import Server

FAILURES = (1, 8, 9, 10)  # the exit codes that are no refusal


def read(directory):
    """Returns what the model serves from the directory, or None."""
    try:
        return State.of_directory(directory)
    except (Unreadable, AttributeError, TypeError):
        return None


def serve(series, directory, *flags):
    """Returns what real etcd serves from the directory, or None."""
    etcd = Server(series, directory).start(*process.QUICK_ELECTIONS, *flags)
    try:
        etcd.wait_until_it_serves()
        return etcd.state(with_users=True)
    except (OSError, LabError, EtcdError):
        return None
    finally:
        etcd.kill()


class Trial:
    def __init__(self, program, work, disk, asks_etcd=False):
        self.program, self.work, self.disk = program, work, disk
        self.verdict, self.said, self.wrong, self.omitted = "CRASH", "", {}, {}
        self.etcd_agrees = None  # whether real etcd serves what the model does, if it was asked
        self.truths = [disk.recording.truth[index] for index in disk.acceptable()]
        shutil.rmtree(work, ignore_errors=True)
        self.data = work / "data"
        self.report = self.repair()
        if self.report and self.report["ok"]:
            self.judge_result(asks_etcd)
        elif self.report and self.report["exit"] not in FAILURES:
            self.judge_refusal()
        elif self.report:
            self.said = self.report["error"]["message"]

    def rescue(self, *words):
        """Returns the JSON report, or None after a crash or a hang."""
        try:
            done = subprocess.run([self.program, *map(str, words), "--json"], capture_output=True,
                                  stdin=subprocess.DEVNULL, timeout=300, check=False)
            return json.loads(done.stdout) if 0 <= done.returncode <= 10 else None
        except (subprocess.TimeoutExpired, ValueError):
            return None

    def repair(self):
        """Applies the plan, or else what its refusal recommends. A sound member gets no consent to anything."""
        disk, options = self.disk, []
        if disk.way == "from copy":
            disk.write(self.work / "copy")
            self.data.mkdir(mode=0o700)
            options = ["--from", self.work / "copy", "--name", "m0", "--peer-url", "http://127.0.0.1:2380"]
        else:
            disk.write(self.data)
        if disk.way == "merge":
            (self.work / "backup.db").write_bytes(b"".join(disk.backup))
            options = ["--from", self.work / "backup.db", "--merge"]
        report = self.rescue("apply", self.data, "--yes", *options)
        if not report or report["ok"] or report["exit"] in FAILURES or disk.mix == "sound":
            return report
        options += shlex.split(report.get("advice", {}).get("recommended") or "")
        return self.rescue("apply", self.data, "--yes", *options, *["--accept-loss"] * ("--accept-loss" not in options))

    def is_true(self, state):
        return state and any(not judge.differences(state, truth) for truth in self.truths)

    def judge_refusal(self):
        self.verdict = "FALSE-ALARM" if self.disk.mix == "sound" else "refused"
        self.said = "%(code)s: %(message)s" % self.report["error"]
        stock = self.work / "stock"
        self.disk.write(stock)
        if self.is_true(read(stock)) and self.is_true(serve(self.disk.recording.series, stock, "--force-new-cluster")):
            self.verdict = "NEEDLESS-REFUSAL"

    def judge_result(self, asks_etcd):
        plan, result = self.report["plan"], read(self.data)
        statement = judge.Statement(plan, self.disk.way == "from copy")
        self.said = statement.text
        self.verdict, self.wrong, self.omitted = judge.judge(result, self.truths, statement)
        if self.verdict in ("SILENT", "UNDERSTATED") and self.omitted.keys() <= judge.unnoticeable_keys(self.disk):
            self.verdict = "unnoticeable"
        repairs = any("is corrupt" in it or "previous commit" in it for it in plan["warnings"])
        if self.disk.mix == "sound" and self.verdict not in judge.FAULTS and (repairs or self.verdict != "exact"):
            self.verdict = "FALSE-ALARM"
        if asks_etcd or self.verdict in judge.FAULTS:
            self.etcd_agrees = self.agree(serve(self.disk.recording.series, self.data), result)

    @staticmethod
    def agree(real, model):
        """Short leases expire while etcd runs, and take their keys with them."""
        if not real or not model or model.locks_everyone_out():
            return not real and (not model or model.locks_everyone_out())
        expired = model.leases - real.leases
        model = model.copy()
        model.leases -= expired
        model.keys = {key: it for key, it in model.keys.items() if it.lease not in expired}
        return not judge.differences(real, model)

    def row(self):
        disk = self.disk
        return {"recording": disk.recording.name, "mix": disk.mix, "seed": disk.seed, "faults": disk.faults,
                "way": disk.way, "verdict": self.verdict, "said": self.said, "etcd agrees": self.etcd_agrees,
                "wrong": len(self.wrong), "unnamed": len(self.omitted), "examples": dict(sorted(self.omitted.items())[:6])}
