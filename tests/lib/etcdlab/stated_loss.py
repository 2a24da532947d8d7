"""Compares the loss that a plan states with the loss that real etcd shows afterwards."""

from . import check


def _as_printed(key):
    """Returns a key as etcd-rescue lists it."""
    data = key.encode("latin-1") if isinstance(key, str) else key
    return "".join(chr(byte) if 0x20 <= byte < 0x7F else "\\x%02x" % byte for byte in data)


class StatedLoss:
    """`plan` is the JSON of the plan that was applied, or None if there was none."""

    def __init__(self, plan=None):
        self.text, self.is_bound, self.count, self.lists = "", True, 0, {}
        self.is_listed = True
        if plan:
            self.text = "; ".join(line for line in plan["lost"] if not line.startswith("nothing"))
            self.is_bound = plan["loss"]["bound"] == "at-most"
            self.count = plan["loss"]["keys"]
            affected = dict(plan["affected_keys"])
            self.is_listed = affected.pop("complete")
            self.lists = {kind: set(keys) for kind, keys in affected.items()}

    @property
    def is_stated(self):
        return bool(self.text) or any(self.lists.values())

    def check_covers(self, wrong, corrupt=(), existing=None):
        """`wrong` are the keys that are missing, outdated, revived or corrupt, although the disk had
        received their last write. `corrupt` are those with a value that nobody wrote, and `existing`
        all keys that were ever written."""
        wrong, corrupt = set(map(_as_printed, wrong)), set(map(_as_printed, corrupt))
        stated = f"the plan says: {self.text or 'nothing is lost'}"
        unverified = self.lists.get("unverified", set())
        listed = set().union(*self.lists.values())
        check(self.is_stated or not wrong, f"{sorted(wrong)[:4]} are wrong, but {stated}")
        check(corrupt <= listed or not self.is_listed,
              f"{sorted(corrupt - listed)[:4]} are corrupt, and are not listed")
        if existing is not None:
            check(self.count <= len(existing), f"there were only {len(existing)} keys, but {stated}")
        if not self.is_bound:
            return
        lost = wrong - unverified
        check(len(lost) <= self.count, f"{len(lost)} keys are wrong, but {stated}")
        unlisted = wrong - listed
        check(not unlisted or not self.is_listed,
              f"{len(unlisted)} wrong keys are not listed, such as {sorted(unlisted)[:4]}; {stated}")
