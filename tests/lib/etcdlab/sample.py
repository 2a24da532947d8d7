"""Lets an exhaustive unit test run only a sample in the quick run, as support/sample.h does."""

import os
import random


def take(values, count):
    """Returns all values, or `count` of them if ETCD_RESCUE_SAMPLE is set."""
    if not os.environ.get("ETCD_RESCUE_SAMPLE") or len(values) <= count:
        return values
    # Each value has a rank of its own, so that a new value does not reshuffle the others.
    seed = os.environ.get("ETCD_RESCUE_SEED", random.random())
    return sorted(values, key=lambda value: random.Random(f"{seed} {value}").random())[:count]
