"""Waiting for something that a test has set in motion."""

import time

from . import LabError
from .client import EtcdError

PATIENCE = 120  # seconds


def wait_until(what, condition, seconds=PATIENCE):
    """Returns the first true result. Errors of etcd and of connections count as false."""
    deadline, last_error = time.monotonic() + seconds, ""
    while True:
        try:
            if result := condition():
                return result
        except (OSError, EtcdError) as error:
            last_error = ": %s" % error
        if time.monotonic() > deadline:
            raise LabError("timed out waiting for %s%s" % (what, last_error))
        time.sleep(0.1)
