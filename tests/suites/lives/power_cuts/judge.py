"""Follows the advice of `diagnose` on a damaged disk, and lets real etcd judge the result."""

import dataclasses
import json
import re
import time

from etcdlab import LabError, check
from etcdlab.client import EtcdError
from etcdlab.stated_loss import StatedLoss

from . import members
from .comparison import compare, read_contents
from .load import LEASE, read_state

RIGHT = "right"
DAMAGED_AS_STATED = "damaged, as stated"
NEEDLESSLY_LARGE = "needlessly large loss"
DATA_IS_GONE = "dead end, most data gone"
NEEDLESS_KEYS = 10

NEXT_COMMAND = re.compile(r"^(?:next|override) +etcd-rescue ((?:plan|apply|rejoin)\b.*)$", re.M)
NEXT_START = re.compile(r"^next +(systemctl )?start", re.M)


@dataclasses.dataclass
class Damage:
    fill: object  # fill(directory) writes the damaged data
    history: list  # the writes that were sent before the cut
    durable: int  # the last of them that must not be lost without notice
    boots_first: bool = False


class EtcdFails(LabError):
    pass


def _serve_and_work(machine):
    """Returns what etcd serves. It must also write, compact, defragment and hash its database."""
    client = machine.client
    members.wait_until_serving(machine, 30)
    state = read_state(client)
    for number in range(3):
        revision = client.put(b"probe%d" % number, b"p" * 5000)
    client.compact(revision, physical=True)
    client.call("/v3/maintenance/hash", {})
    client.call("/v3/maintenance/defragment", {})
    after = {key: value for key, value in read_state(client).items() if not key.startswith("probe")}
    check(after == state, "a compaction has changed keys")
    return state


def try_etcd(machine, *flags):
    members.start(machine, *flags)
    try:
        return _serve_and_work(machine)
    except (LabError, EtcdError, OSError) as error:
        time.sleep(0.2)  # A panic is still being printed.
        raise EtcdFails(members.last_words(machine) or str(error)) from error
    finally:
        members.kill(machine)


def rescue(machine, arguments):
    """Returns the exit status, and the output without its line breaks inside a row."""
    status, output = machine.run("etcd-rescue " + arguments)
    print(f"$ etcd-rescue {arguments}\n{output}[exit {status}]")
    check(status < 100, f"etcd-rescue {arguments} ends with status {status}")
    return status, re.sub(r"\\?\n  +", " ", output)


def rescue_json(machine, arguments):
    return json.loads(machine.run(f"etcd-rescue {arguments} --json 2> /dev/null")[1])


def follow_advice(machine):
    """Returns (whether something was changed, the stated loss), or None at a dead end."""
    _, output = rescue(machine, "diagnose")
    if not NEXT_COMMAND.search(output) and NEXT_START.search(output):
        return False, StatedLoss()
    if "etcd-rescue compare" in output:  # The other disks are lost, so this is the best copy.
        _, output = rescue(machine, "plan")
    for _ in range(4):
        commands = [line for line in NEXT_COMMAND.findall(output) if "BACKUP" not in line]
        if not commands:
            break
        verb, _, options = commands[-1].replace(" --yes", "").partition(" ")
        if verb == "plan":
            _, output = rescue(machine, commands[-1])
            continue
        plan = rescue_json(machine, "plan " + options).get("plan") if verb == "apply" else None
        status, output = rescue(machine, f"{verb} {options} --yes")
        if status == 0:
            members.kill(machine)  # rejoin starts it
            return True, StatedLoss(plan)
    return None


def check_running_etcd_is_not_called_healthy(machine):
    """For a node that came back by itself with wrong data, and has accepted writes since."""
    members.start(machine, *members.HASTY)
    try:
        members.wait_until_serving(machine)
        for _ in range(20):
            machine.client.put(b"probe", b"p" * 400)
        machine.client.call("/v3/maintenance/hash", {})
    except (LabError, EtcdError, OSError):
        return  # It did not stay up, so it does not look healthy.
    else:
        check(rescue(machine, "diagnose")[0] != 0, "diagnose calls an etcd with wrong data healthy")
    finally:
        members.kill(machine)


def _try_stock_etcd(machine, damage):
    """Leaves the data as the operator finds it: untouched, or as a failed start has left it."""
    members.replace_data(machine, damage.fill)
    try:
        state = try_etcd(machine, *members.HASTY)
    except EtcdFails as failure:
        print("stock etcd fails:", failure)
        members.replace_data(machine, damage.fill)
        if damage.boots_first:
            _boot_once(machine, damage)
        return
    members.replace_data(machine, damage.fill)
    if not compare(state, damage.history, damage.durable, []).is_prefix:
        print("stock etcd serves wrong data")
        check_running_etcd_is_not_called_healthy(machine)
        members.replace_data(machine, damage.fill)


def _boot_once(machine, damage):
    members.start(machine, *members.HASTY)
    try:
        members.wait_until_serving(machine, 15)
    except LabError:
        members.kill(machine)
    else:  # It fails only later, when clients have written.
        members.kill(machine)
        members.replace_data(machine, damage.fill)


def _rescue_and_serve(machine, *flags):
    """Returns (what etcd serves, the stated loss), or None at a dead end."""
    for is_last_try in (False, True):  # If etcd does not start, the operator asks once more.
        advice = follow_advice(machine)
        if advice is None:
            return None
        has_changed, loss = advice
        try:
            return try_etcd(machine, *flags), loss
        except EtcdFails as failure:
            if has_changed or is_last_try:
                raise LabError(f"etcd fails after the advice was followed: {failure}") from failure
    return None


def judge(machine, damage):
    """For a member whose peers are lost. Returns (verdict, comparison), or fails for a fault."""
    if len(machine.rack.machines) == 1:
        _try_stock_etcd(machine, damage)
    else:
        members.replace_data(machine, damage.fill)
    contents = read_contents(machine.data)
    result = _rescue_and_serve(machine, *members.HASTY)
    state, loss = result or ({}, None)
    found = compare(state, damage.history, damage.durable, contents)
    if result is None:
        check(2 * len(found.recoverable) <= len(found.harmed), f"a dead end, although {found}")
        return DATA_IS_GONE, found
    check(found.is_prefix or loss.is_stated, f"wrong data, and no loss was stated: {found}")
    keys = {key for write in damage.history for key in write.changes if not key.startswith(LEASE)}
    loss.check_covers({key for key in found.harmed if not key.startswith(LEASE)}, found.corrupt, keys)
    if len(found.recoverable) >= NEEDLESS_KEYS:
        return NEEDLESSLY_LARGE, found
    return RIGHT if found.is_prefix else DAMAGED_AS_STATED, found


def judge_beside_peers(machine, damage):
    """The other members are running with every write, so this one must end up with all of them."""
    members.replace_data(machine, damage.fill)
    result = _rescue_and_serve(machine, *members.PATIENT)
    check(result, "a dead end, although the other members are intact")
    found = compare(result[0], damage.history, damage.durable, [])
    check(not found.harmed, f"the member differs from its cluster: {found}")
    return RIGHT, found
