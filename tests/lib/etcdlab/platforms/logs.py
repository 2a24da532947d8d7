"""The forms in which platforms keep etcd's output."""

import datetime
import json
import time

JOURNAL = "/var/log/journal"  # It has a text file for each unit.

JOURNALCTL = f"""#!/bin/sh
while [ $# -gt 0 ]; do
  case $1 in --unit=*) unit=${{1#*=}} ;; -u) unit=$2 ;; --lines=*) n=${{1#*=}} ;; -n) n=$2 ;; esac
  shift
done
tail -n "${{n:-500}}" "{JOURNAL}/${{unit%.service}}" 2> /dev/null || true
"""


def _now():
    return datetime.datetime.now(datetime.UTC).strftime("%Y-%m-%dT%H:%M:%S.%f000Z")


def cri(line):
    return f"{_now()} stderr F {line}"


def journal(host, program, line):
    """Returns the line as `journalctl --output=short-unix` prints it."""
    return f"{time.time():.6f} {host} {program}[700]: {line}"


def logrus(level, message):
    return f'time="{_now()[:19]}Z" level={level} msg={json.dumps(message)}'
