"""Starts and kills etcd on the machines of a Rack, one attempt at a time."""

import re
import shutil
import signal

from etcdlab import check
from etcdlab.client import EtcdError
from etcdlab.waiting import wait_until

HASTY = ("--heartbeat-interval=10", "--election-timeout=100")
PATIENT = ("--heartbeat-interval=200", "--election-timeout=2000")  # for three on a busy machine
FATAL = re.compile(r'^(?:panic: .*|fatal error: .*|.* C \| .*|.*"level":"(?:fatal|panic)".*)', re.M)


def start(machine, *flags):
    machine.configure(machine.rack.machines, "new", *flags)
    machine.supervisor.set_wanted(True)
    machine.power_on()
    machine.rack.supervise()


def kill(machine):
    """Leaves the machine switched on, with a stopped unit that has only the usual flags."""
    machine.client.close()
    machine.supervisor.send_signal(signal.SIGKILL)
    machine.supervisor.set_wanted(False)
    wait_until(f"etcd on {machine.name} to end", lambda: not machine.runs_etcd())
    machine.configure(machine.rack.machines, "new")


def wait_until_serving(machine, seconds=60):
    """Fails as soon as etcd has exited."""
    def serves():
        check(machine.runs_etcd(), "etcd has exited")
        machine.client.timeout = 5
        try:
            return machine.client.reads()
        except (OSError, EtcdError):
            return False

    wait_until("etcd to serve", serves, seconds)
    machine.client.timeout = 60


def log_of(machine):
    return machine.path(machine.supervisor.log)


def last_words(machine):
    found = FATAL.search(log_of(machine).read_text(errors="replace"))
    return re.sub(r'"(level|ts|caller)":"[^"]*",|,"stacktrace.*', "", found[0])[:240] if found else ""


def replace_data(machine, fill):
    """Removes the data, undo journals and log, and has fill(directory) write other data."""
    for leftover in machine.data.parent.glob(machine.data.name + "*"):
        shutil.rmtree(leftover)
    log_of(machine).write_text("")
    machine.data.mkdir(0o700)
    fill(machine.data)
