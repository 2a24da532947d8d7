"""The verdict on the result of a round, and the table for many rounds."""

import statistics

from etcdlab.supervisors import NOT_SIMULATED

GOOD = "good"
WRONG_LOSSES = ("needless", "stated too late", "unstated", "restore undone")
FINDINGS = DESTROYED, NEEDLESS_ALARM, CIRCLE, HARMFUL_ADVICE, FALSE_ALL_CLEAR, EARLY_REMOVAL = (
    "destroyed writes", "needless alarm", "circle", "harmful advice", "false all-clear",
    "early removal")


def verdict(result):
    """Returns GOOD, "FAULT: ..." if the advice was wrong, or "BROKEN: ..." if the lab failed."""
    if "broken" in result:
        return "BROKEN: " + " ".join(result["broken"].split())
    if unknown := [each for each in result["failed"] if NOT_SIMULATED in each]:
        return "BROKEN: " + unknown[0]
    faults = [f"{kind} ({result[kind][0]})" for kind in FINDINGS if result[kind]]
    if result["loss"] in WRONG_LOSSES:
        faults.append(f"{result['lost']} of {result['of']} keys are wrong (loss: {result['loss']})")
        if result["came_back"]:
            faults.append(f"{len(result['came_back'])} of them had been deleted")
    if result["second_cluster"]:
        faults.append("a second cluster accepted writes after " + result["second_cluster"])
    if result.get("is_split"):
        faults.append("a second cluster was overlooked")
    if result.get("fails_at_reboot"):
        faults.append("the cluster was not whole after a reboot")
    if not result["converged"] and result["loss"] != "no data left":
        faults.append(f"not converged ({result['end']})")
    if result["failed"]:
        faults.append("a printed command failed: " + result["failed"][0][:200])
    if result["unasked"]:
        faults.append("next has an --accept option: " + result["unasked"][0])
    when = "in the second outage, " if result.get("is_second_outage") else ""
    return "FAULT: " + when + "; ".join(faults) if faults else GOOD


def combine(first, second):
    """Returns the result of a round whose first outage has ended well."""
    sums = {key: first[key] + second[key]
            for key in ("faults", "interruptions", "commands", "steps", "repairs", "unclear")}
    loss = {key: first[key] for key in ("loss", "lost", "of")} if second["loss"] == "none" else {}
    return {**second, **sums, **loss, "is_second_outage": True}


def _has_loss(loss):
    return lambda result: result["loss"] == loss


def _has_finding(kind):
    return lambda result: bool(result[kind])


COLUMNS = {
    "rounds": lambda result: True,
    "converged": lambda result: result["converged"],
    "lossless": _has_loss("none"),
    "both": lambda result: result["converged"] and result["loss"] == "none",
    **{loss: _has_loss(loss) for loss in ("consented", "set aside", *WRONG_LOSSES, "nothing served")},
    **{kind: _has_finding(kind) for kind in FINDINGS},
    "second cluster": lambda result: bool(result["second_cluster"]),
    "overlooked cluster": lambda result: bool(result.get("is_split")),
    "bad reboot": lambda result: bool(result.get("fails_at_reboot")),
    "failed command": lambda result: bool(result["failed"]),
    "unasked accept": lambda result: bool(result["unasked"]),
    "loop": lambda result: result["end"] in ("loop", "out of steps"),
    "good": lambda result: verdict(result) == GOOD,
}


def _row(cells):
    return "| " + " | ".join(map(str, cells)) + " |"


def _table_by(head, group_of, judged):
    heads = [head, *COLUMNS, "commands if converged (median, most)"]
    lines = [_row(heads), "|---" * len(heads) + "|"]
    for group in [*sorted(set(map(group_of, judged))), "all"]:
        rows = [each for each in judged if group in ("all", group_of(each))]
        commands = [each["commands"] for each in rows if each["converged"]] or [0]
        counts = [sum(map(applies, rows)) for applies in COLUMNS.values()]
        lines.append(_row([group, *counts, f"{statistics.median(commands):g}, {max(commands)}"]))
    return [*lines, ""]


def _first_interruption(result):
    return (result.get("interruptions") or ["none"])[0]


def table(results):
    """Returns Markdown tables by faults and by kind of node, and a line for each bad round."""
    judged = [each for each in results if not verdict(each).startswith("BROKEN")
              and ((each["faults"] or each.get("is_innocent")) and each["loss"] != "no data left"
                   or verdict(each) != GOOD)]
    lines = _table_by("faults", lambda result: result["faults"], judged)
    lines += _table_by("kind", lambda result: result["plan"].split()[0], judged)
    if any("interruptions" in each for each in judged):
        lines += _table_by("first interruption", _first_interruption, judged)
    lines += [f"Not counted: {len(results) - len(judged)} rounds in which the lab failed, "
              "or which were good because no fault took effect or no data was left."]
    for result in sorted(results, key=lambda result: result["seed"]):
        if verdict(result) != GOOD:
            lines.append(f"{result['seed']} [{result['plan']}] {verdict(result)}")
    return "\n".join(lines)
