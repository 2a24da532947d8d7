"""A reader who types the commands of a page on a terminal, and does nothing else."""

import os
import re
import sys
import time

from nodes import PATIENCE, check
from output import BACK_OFF, is_same, without_progress

sys.path.insert(0, os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "terminal"))

from terminals import Pty  # noqa: E402

ENVIRONMENT = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin", "HOME": "/root", "TERM": "dumb"}
QUESTION = r"^Type .*: "
READ_ONLY = re.compile(r"etcd-rescue ((diagnose|next|plan)\b|rejoin .*--dry-run)")
MAX_REPEATS = 10


class Reader:
    def __init__(self, cluster, updates):
        self.cluster, self.updates = cluster, updates

    def follow(self, page):
        for step in page.steps:
            node = self.cluster.node(step.node)
            if not node.machine:
                self.cluster.boot_into_crash_loop(node)
            printed = self._read(node, step) if READ_ONLY.match(step.command) else self._change(node, step)
            if not is_same(printed, step.output):
                check(self.updates, "%s, line %d: the page shows\n%s\nbut the output of `%s` differs; see tests/suites/runbooks/README.md"
                      % (page.name, step.start, step.output, step.command))
                step.output = printed

    def _read(self, node, step):
        """Repeats a read-only command whose output differs: on a busy machine, a probe of a member may time out."""
        printed = self._type(node, step)
        for _ in range(MAX_REPEATS):
            if is_same(printed, step.output):
                break
            time.sleep(1)
            previous, printed = printed, self._type(node, step)
            if self.updates and is_same(printed, previous):
                break
        return printed

    def _change(self, node, step):
        """Runs the command once. Then kubelet's back-off is over, and the reader waits for an etcd that it starts."""
        printed = self._type(node, step)
        node.is_backing_off = False
        node.run_kubelet()
        if node.runs():
            node.wait_ready()
        return printed

    def _type(self, node, step):
        answer = re.search(QUESTION + r"(\S+)$", step.output, re.MULTILINE)
        deadline, printed, has_answered = time.monotonic() + PATIENCE, "", False
        with Pty(node.inside("sh", "-c", step.command), environment=ENVIRONMENT) as terminal:
            while (is_running := terminal.process.poll() is None) | bool(terminal.read(0.05)):
                printed = terminal.record.decode(errors="replace")
                check(time.monotonic() < deadline, "`%s` does not finish: %s" % (step.command, printed))
                if is_running and not has_answered and re.search(QUESTION + r"\Z", printed, re.MULTILINE):
                    check(answer, "the page does not show what to answer: " + printed)
                    terminal.send(answer[1] + "\n")
                    has_answered = True
                if BACK_OFF[0] in printed:
                    node.is_backing_off = False
                self.cluster.run_kubelets()
            status = terminal.process.returncode
        print("root@%s:~# %s\n%s" % (node.name, step.command, printed), flush=True)
        # diagnose exits with 1 when it finds a problem, and a read-only command is judged by its output.
        check(status == 0 or READ_ONLY.match(step.command), "`%s` exited with %d" % (step.command, status))
        return without_progress(printed)
