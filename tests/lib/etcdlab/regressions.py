"""The cases that once showed a fault in the program, and so are part of every run.

Each pattern is taken out of its group and becomes a group of its own. If it matches several cases,
such as one for each version of etcd, a run draws one of them. A case that is alone in its group,
apart from the version, runs every time anyway and needs no entry.
"""

import fnmatch
import sys

PATTERNS = {
    "peers": [
        "no-dead-end-*",  # neither undo nor apply worked after a killed apply and a start of etcd
        "started-meanwhile-*",  # an etcd that started during apply was overlooked
        "busy-*",  # the writes of a running etcd were taken for corruption
        "crash-loop-*",  # every command was refused beside an etcd in a crash loop
        # rejoin removed the member before it had checked these, or missed lost writes.
        "rejoin-wrong-data-*",
        "rejoin-obstacles-*",
        "rejoin-only-copy-*",
        "rejoin-first-node-*",
        "rejoin-others-lost-*",
        "rejoin-member-update-*",
        "rejoin-closed-client-port-*",
        "rejoin-learners-*",
        "rejoin-unknown-quota-*",
        "rejoin-late-alarm-*",  # a new voter and its NOSPACE alarm stayed in the cluster
        "v2-data-in-new-snap-*",  # v2 keys were dropped without a stated loss
    ],
    "disk": [
        "disk-of-data-on-a-path-with-a-space",  # an escaped space in fstab was misread
    ],
}


def separate(suite, groups):
    """Returns the groups with each of the suite's regression cases in a group of its own."""
    for pattern in PATTERNS.get(suite, ()):
        separated = []
        for group in groups:
            own = {name: group[name] for name in fnmatch.filter(group, pattern)}
            rest = {name: case for name, case in group.items() if name not in own}
            separated += [part for part in (own, rest) if part]
        if not any(fnmatch.filter(group, pattern) for group in groups):
            print(f"warning: {suite} has no case {pattern}", file=sys.stderr)
        groups = separated
    return groups
