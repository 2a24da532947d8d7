"""The etcds that are here: /usr/lib/etcd/VERSION/{etcd,etcdctl,etcdutl}. Debian's suites decide which, and they move: tests
ask for a series, such as 3.5, and name the version that they got."""

import functools
import os
import re

from . import LabError, Skipped

FOLDER = "/usr/lib/etcd"
PACKAGED = ("3.4", "3.5")  # in every workshop that runs tests
BUILT = ("3.6", "3.7")     # missing where the workshop could not fetch Go modules


def _numbers(version):
    return [int(part) for part in version.split(".")]


def of(series):
    """All versions of a series, the newest last."""
    found = os.listdir(FOLDER) if os.path.isdir(FOLDER) else []
    versions = sorted((name for name in found if name.startswith(series + ".")), key=_numbers)
    if not versions and found and series in BUILT:
        raise Skipped("etcd %s is not installed" % series)
    if not versions:
        raise LabError("there is no etcd %s in %s: tests run in the workshop (image/workshop)" % (series, FOLDER))
    return versions


def series(version):
    return version.rpartition(".")[0]


def newest(series):
    return of(series)[-1]


def newest_up_to(series):
    """Returns the newest version of the series, or of an earlier one if it is not installed."""
    return newest(max((name for name in by_series() if _numbers(name) <= _numbers(series)), key=_numbers))


def by_series():
    """{series: its versions}: 3.4 and 3.5, and what else there is."""
    found = os.listdir(FOLDER) if os.path.isdir(FOLDER) else []
    return {series: of(series) for series in sorted(set(PACKAGED) | {name.rpartition(".")[0] for name in found})}


def missing_series():
    return [series for series in BUILT if series not in by_series()]


def all_versions():
    return [version for versions in by_series().values() for version in versions]


def group(name, case, among=None, **arguments):
    """Returns the group that runs case(bench, version, **arguments) with each version."""
    return {"%s-%s" % (name, version): functools.partial(case, version=version, **arguments)
            for version in (all_versions() if among is None else among)}


def newest_of_each_series():
    return [found[-1] for found in by_series().values()]


def beside(version, step):
    """The versions of the next series (step 1), or of the one before (-1)."""
    found = list(by_series().items())
    at = [name for name, _ in found].index(series(version)) + step
    return found[at][1] if 0 <= at < len(found) else []


def as_found(name):
    """A case's name with a version that is here: one that is gone becomes the newest of its series."""
    def here(match):
        versions = by_series().get(match[1], [match[0]])
        return match[0] if match[0] in versions else versions[-1]
    return re.sub(r"(\d+\.\d+)\.\d+", here, name)


def program(version, name):
    return os.path.join(FOLDER, version, name)


def snapshot_tool(version):
    """What restores and describes snapshots: etcdutl, before 3.5 etcdctl."""
    etcdutl = program(version, "etcdutl")
    return etcdutl if os.path.exists(etcdutl) else program(version, "etcdctl")
