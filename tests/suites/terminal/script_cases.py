"""The command line as scripts use it: a plan that somebody has approved, answers and progress as JSON, jobs that are none."""

import json
import os
import re
import subprocess

import jsonschema

from terminals import check

MANUAL = os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "..", "..", "rescue", "manual")

POWER_OFF = 'trap "echo POWER-OFF" RTMIN+4; "$@"'   # what systemd does as the first process, and `run --appliance` asks it for


def planned(bench, data, *words):
    """(file, what is in it), of this plan."""
    path = bench.path("plan.json")
    done = bench.run("plan", data, "--out", path, *words)
    check(done.returncode == 0 and "etcd-rescue apply " + path in done.stdout, done.stdout)
    with open(path) as file:
        return path, json.load(file)


def said(bench, status, text, *words):
    done = bench.run(*words)
    check(done.returncode == status and text in done.stdout, "%s: exit %d instead of %d, or no %r:\n%s" % (
        " ".join(words), done.returncode, status, text, done.stdout))


def what_was_approved_is_done(bench):
    """By its file, or by the 12 digits that people see; once; and nothing else."""
    data = bench.survivor()
    for way in ([], ["--strategy", "restore"], ["--strategy", "restore", "--from", bench.path("backup.db")]):
        if "--from" in way:
            said(bench, 0, "saved", "snapshot", "save", data, "--out", way[-1])
        path, plan = planned(bench, data, *way)
        digits = [*way, "--yes", "--plan", plan["plan"][:12]]
        if way:
            said(bench, 7, "--initial-cluster-token", "apply", data, *digits)
        said(bench, 7, "the plan is out of date", "apply", data, "--yes", "--plan", "0" * 12)
        said(bench, 0, "written and verified", "apply", path)
        said(bench, 0, "nothing to do", "apply", path)
        said(bench, 0, "Undone", "undo", data, "--yes")
    path, plan = planned(bench, data)
    said(bench, 0, "written and verified", "apply", data, "--yes", "--plan", plan["plan"][:12])
    said(bench, 0, "Undone", "undo", data, "--yes")
    subprocess.run([os.path.join(os.path.dirname(os.path.realpath(__file__)), "trim-log"), os.path.join(data, "member/wal"), "3"], check=True)
    said(bench, 7, "the plan is out of date", "apply", path)
    return "three plans, each from its file and by its digits"


def programs_get_json(bench):
    """Answer and progress each have a stream of their own; both are as the manual says, and so is what jq makes of them."""
    data = bench.survivor()
    done = subprocess.run([bench.program, "apply", data, "--yes", "--json", "--progress", "json"], stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True, check=True)
    stages = json.loads(done.stdout)["stages"]
    lines = [json.loads(line) for line in done.stderr.splitlines()]
    ended = [(line["stage"], line["ms"]) for line in lines if line["state"] == "ok"]
    check(ended == [(stage["stage"], stage["ms"]) for stage in stages], "%s, but %s" % (ended, stages))
    check(lines[0] == {"stage": "inspect", "state": "started"}, "it begins with %s" % lines[0])
    with open(os.path.join(MANUAL, "output.schema.json")) as file:
        schema = json.load(file)
    jsonschema.validate(json.loads(bench.run("keys", data, "--json").stdout), schema)
    with open(os.path.join(MANUAL, "jobs.md")) as file:
        wanted = re.findall(r"etcd-rescue (report|plan) .*--json \| jq (?:-r )?'?([^';]*[^'; ])", file.read())
    for command, words in wanted:
        made = subprocess.run(["jq", "-e", words], input=bench.run(command, data, "--json").stdout, stdout=subprocess.PIPE, text=True, check=True)
        check(len(made.stdout) > 50, "jq %s: %s" % (words, made.stdout))
    check(len(wanted) == 2, "the manual has other lines with jq: %s" % wanted)
    return "%d lines of progress" % len(lines)


def a_job_that_is_none_ends_the_machine(bench):
    """When it says so; and `run --check` finds what would fail."""
    job = {"version": 1, "consent": {"uuid": "abc"}, "at-failure": "power-off"}
    wrong = [({"disc": {}}, "disc: unknown field"), ({"plan": "the newest"}, "plan: must be"), ({"keep-ids": True}, "keep-ids: requires the strategy")]
    for change, text in wrong:
        with open(bench.path("job.json"), "w") as file:
            json.dump({**job, **change}, file)
        said(bench, 2, text, "run", "--check", "--job", bench.path("job.json"))
        with open(bench.path("job.json")) as file:
            done = subprocess.run(["unshare", "--pid", "--fork", "bash", "-c", POWER_OFF, "init", bench.program, "run", "--appliance", "--json",
                                   "--job", "-"], stdin=file, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        answer, _, end = done.stdout.rpartition("POWER-OFF")
        check(text in json.loads(answer)["error"]["message"] and not end.strip(), done.stdout)
    return "%d jobs" % len(wrong)


ALL = {
    "script-approved-plan": what_was_approved_is_done,
    "script-answers-in-json": programs_get_json,
    "script-job-that-is-none": a_job_that_is_none_ends_the_machine,
}
