"""What the tiers' tests stand on: cases, real etcd clusters, and judges of what is left. See ../../README.md."""


class LabError(Exception):
    """What was promised did not happen, or the experiment itself went wrong."""


class Skipped(Exception):
    """The case cannot run on this machine. It counts as skipped, never as passed."""

    STATUS = 77  # the exit status that tells ctest so


def check(condition, text):
    if not condition:
        raise LabError(text)
