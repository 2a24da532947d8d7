"""Lets an exhaustive unit test run only a sample in the quick run, as support/sample.h does."""

import os
import random


def take(values, count):
    """Returns all values, or `count` of them if ETCD_RESCUE_SAMPLE is set."""
    if not os.environ.get("ETCD_RESCUE_SAMPLE") or len(values) <= count:
        return values
    return random.Random(os.environ.get("ETCD_RESCUE_SEED")).sample(values, count)
