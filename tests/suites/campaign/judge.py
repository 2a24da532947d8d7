"""Compares what etcd-rescue says, and what it leaves, with the truth."""

import contextlib

from etcdlab import Unreadable, bolt
from etcdlab.model import RAISED_BY
from etcdlab.state import key_record

NOTHING = "nothing that reached this disk"
EXACT = ("exact", "exact-but-loss-stated")
FAULTS = ("SILENT", "UNDERSTATED", "UNUSABLE", "UNPROTECTED", "CRASH", "NEEDLESS-REFUSAL", "FALSE-ALARM")


def differences(result, truth, later_leases=frozenset()):
    """Returns {key: how it is wrong}. Other things have names in angle brackets.

    A lease that was granted after `truth` is a write that has reached the disk, so the result may have it.
    """
    wrong = {}
    for key in {key for key, _ in result.keys.items() ^ truth.keys.items()}:
        have, want = result.keys.get(key), truth.keys.get(key)
        if have is None or want is None:
            how = "missing" if want else "resurrected"
        elif (have.value, have.lease) != (want.value, want.lease):
            how = "value" if have.value != want.value else "lease"
        elif ((have.created - want.created) % RAISED_BY or (have.modified - want.modified) % RAISED_BY
              or have.version != want.version):
            how = "numbers"
        else:
            continue
        wrong[key.decode("latin1")] = how
    if not truth.leases <= result.leases <= truth.leases | later_leases:
        wrong["<leases>"] = "missing" if truth.leases - result.leases else "resurrected"
    if (result.users, result.roles, result.has_auth) != (truth.users, truth.roles, truth.has_auth):
        wrong["<users>"] = "value" if result.has_auth == truth.has_auth else "authentication"
    if result.revision < truth.revision:
        wrong["<revision>"] = "lower"
    return wrong


class Statement:
    """What a plan says about its loss."""

    def __init__(self, plan, is_copy=False):
        self.text = plan["loss"]["text"]
        if is_copy:  # The writes after the copy are always lost.
            self.text = next((it for it in plan["lost"] + plan["lost_details"] if "of the copy itself" in it), NOTHING)
        self.has_loss = self.text != NOTHING
        self.is_bounded = "itself, up to" in self.text if is_copy else plan["loss"]["bound"] == "at-most"
        self.named = {key for name, keys in plan["affected_keys"].items() if name != "complete" for key in keys}
        text = " ".join(plan["warnings"] + plan["lost"]).lower()
        self.named |= {f"<{word}s>" for word in ("lease", "user") if word + "s " in text or word + " was" in text}
        if self.has_loss:
            self.named.add("<revision>")

    def omits(self, wrong):
        return {key: how for key, how in wrong.items() if key not in self.named}


def judge(result, truths, statement):
    """Returns the verdict, all that is wrong, and the part of it that the statement does not name."""
    if result is None or result.locks_everyone_out():
        return "UNUSABLE", {}, {}
    if not result.has_auth and all(truth.has_auth for truth in truths):
        return "UNPROTECTED", {}, {}
    wrong, later_leases = None, set()
    for truth in reversed(truths):
        found = differences(result, truth, later_leases)
        later_leases |= truth.leases
        if wrong is None or (len(statement.omits(found)), len(found)) < (len(statement.omits(wrong)), len(wrong)):
            wrong = found
        if not wrong:
            return EXACT[statement.has_loss], {}, {}
    omitted = statement.omits(wrong)
    if not statement.has_loss:
        return "SILENT" if omitted else "named-unverified", wrong, omitted
    return "named" if not omitted else "UNDERSTATED" if statement.is_bounded else "unbounded", wrong, omitted


def unnoticeable_keys(disk):
    """Returns the keys of records whose bytes have changed within a well-formed page, and of which the WAL has no copy."""
    def buckets_with(page=None):
        pages = [disk.pages[n] if n == page else it for n, it in enumerate(disk.now.pages)]
        return bolt.Backend(b"".join(pages)).buckets()

    keys, sound = set(), buckets_with()
    for page in disk.used:
        if disk.pages[page:page + 1] in ([], [disk.now.pages[page]]):
            continue
        with contextlib.suppress(Unreadable):
            damaged = buckets_with(page)
            if {name: list(it) for name, it in damaged.items()} != {name: list(it) for name, it in sound.items()}:
                continue
            for name in sound:
                for now, was in zip(damaged[name].values(), sound[name].values()):
                    if now != was and name != "key":
                        keys.add("<leases>" if name == "lease" else "<users>")
                    elif now != was and not (key_record(was)[0] in disk.wal and key_record(was)[1].value in disk.wal):
                        keys |= {key_record(it)[0].decode("latin1") for it in (now, was)}
    return keys
