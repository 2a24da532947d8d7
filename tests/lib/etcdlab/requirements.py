"""Ends a script as skipped if the machine lacks what it needs, as with ctest in a plain build."""

import importlib.util
import os
import shutil
import sys

from . import Skipped, namespaces


def _skip(reason):
    if os.environ.get(namespaces.REQUIRED):
        sys.exit(f"{reason}, and {namespaces.REQUIRED} is set")
    print(f"skipped: {reason}")
    sys.exit(Skipped.STATUS)


def root(reason):
    if os.geteuid() != 0:
        _skip(f"it needs root, because {reason}")


def programs(*names):
    for name in names:
        if not shutil.which(name):
            _skip(f"{name} is not installed")


def module(name):
    """Returns the imported module."""
    if not importlib.util.find_spec(name):
        _skip(f"Python's {name} is not installed (Debian: python3-{name})")
    return importlib.import_module(name)
