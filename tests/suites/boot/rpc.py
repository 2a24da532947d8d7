"""image/rescue-client at a machine's JSON-RPC port."""
import json
import os
import subprocess
import sys

from etcdlab import check
from etcdlab.tier import REPOSITORY

PATIENCE = 600


def client(address, *words, stdin=subprocess.DEVNULL):
    return subprocess.Popen([sys.executable, os.path.join(REPOSITORY, "image/rescue-client"), "--timeout", str(PATIENCE), "--json",
                             address, *words], stdin=stdin, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def ended(running, child, status, *texts):
    """What it printed as JSON. Meanwhile the machine's console is read, or the machine would wait for its reader."""
    while child.poll() is None and running.read(0.5) is not None:
        pass
    out, err = child.communicate(timeout=PATIENCE)
    check(child.returncode == status, f"the client's exit is {child.returncode} instead of {status}:\n{err}{out}")
    for text in texts:
        check(text in err + out, f"the client did not show {text!r}:\n{err}{out}")
    return json.loads(out)
