"""The plan word `traffic`: clients keep writing during the rescue, wherever a quorum serves."""

import contextlib
import functools
import threading

from etcdlab.machines import LocalClient

WRITE_SECONDS = 0.3  # between two requests to one leader
SEARCH_SECONDS = 1  # between two looks at a member that does not lead


def _write_while_leading(clients, machine, has_ended):
    """Each machine has a thread and a connection, so that a hung member delays no other."""
    connection, pause = LocalClient(machine), 0
    with contextlib.closing(connection):
        while not has_ended.wait(pause):
            pause = SEARCH_SECONDS
            with contextlib.suppress(OSError):  # A pod's network may have just been deleted.
                if connection.leads() and connection.serves():
                    clients.write_in_background(machine, connection)
                    pause = WRITE_SECONDS


@contextlib.contextmanager
def flowing(rack, clients):
    has_ended = threading.Event()
    threads = [rack.in_background(functools.partial(_write_while_leading, clients, each, has_ended))
               for each in rack.machines]
    try:
        yield
    finally:
        has_ended.set()
        for thread in threads:
            thread.join()
    count = len({change.serial for change in clients.acknowledged if change.is_background})
    print(f"\n== etcd has acknowledged {count} requests in the background")
