"""Compaction through the interfaces other than the command line: the wizard, a job and JSON-RPC."""

import json

from terminals import check, choose, word_of

READ_DISK = '--disk /dev/ubda --secret "$SECRET" --json'
JOB = '{"version": 1, "compact": true, "consent": {"luks-uuid": "%s"}}'
# serve cancels the job when its input ends, so the input stays open until the final record arrives.
SERVE = r"""
mkdir /run/credentials && cp "$SECRET" /run/credentials/etcd-rescue.master-secret && mkfifo /run/final || exit 1
call_run() {
  { printf '\036{"jsonrpc": "2.0", "id": 1, "method": "run", "params": %s}\n' "$job"; cat /run/final; } |
    CREDENTIALS_DIRECTORY=/run/credentials "$PROGRAM" serve |
    while read -r record; do
      case $record in *'"method":"final"'*) echo "${record#?}"; : >/run/final ;; esac
    done
}
step compact call_run
"""


def check_compacted(before, after):
    """Each argument is a pair of JSON documents: from `keys --values` and from `keys --usage`."""
    (keys, usage), (keys_after, usage_after) = before, after
    history = usage["keys"]["usage"]["history_bytes"]
    check(history > 0, "the database had no history to compact")
    check(usage_after["keys"]["usage"]["history_bytes"] == 0, "the database still has history")
    check(keys["keys"]["keys"] and keys["keys"]["keys"] == keys_after["keys"]["keys"], "compaction changed the keys")
    return "%d bytes of history removed" % history


def in_the_wizard(bench):
    """The checkbox on the Settings screen compacts the database."""
    data = bench.survivor()

    def content():
        return [json.loads(bench.run("keys", data, option, "--json").stdout) for option in ("--values", "--usage")]

    before = content()
    with bench.tmux("--data-dir", data) as screen:
        for item in ("Continue", "Other repairs", "Keep the IDs and"):
            choose(screen, item)
        screen.wait("> Peer URL")
        screen.press(*["Tab"] * 3)
        screen.wait("> Compact ")
        screen.press("Space")
        screen.wait("[x] yes")
        choose(screen, "Continue")
        screen.type(word_of(screen.wait("and compact it", "to write")))
        screen.press("Enter")
        screen.wait("written and verified", "> Quit")
        screen.press("Enter")
        check(screen.ended() == 0, "exit status")
    bench.rescued(data)
    return check_compacted(before, content())


def on_a_disk(bench, script):
    """Runs a script that finds the job in $job and records a step named "compact". Returns that step and a summary."""
    def content(name):
        return "".join("rescue %s-%s keys --%s %s\n" % (name, option, option, READ_DISK) for option in ("values", "usage"))

    job = "job=$(printf '%s' \"$(cryptsetup luksUUID /dev/ubda)\")\n" % JOB
    steps = bench.guest(content("before") + job + script + content("after"), bench.disk("disk.img", integrity=False))
    step = steps["compact"].expect(0)
    before, after = ([steps[name + option].expect(0).json() for option in ("-values", "-usage")] for name in ("before", "after"))
    return step, check_compacted(before, after)


def in_a_job(bench):
    """The job field `compact` compacts the database."""
    step, summary = on_a_disk(bench, 'echo "$job" >/run/job.json\nrescue compact run --job /run/job.json --secret "$SECRET"\n')
    step.expect(0, "RESULT exit=0 rescued")
    return summary


def over_json_rpc(bench):
    """The parameter `compact` of the method `run` compacts the database."""
    step, summary = on_a_disk(bench, SERVE)
    final = step.json()["params"]
    check(final["exit"] == 0 and final["report"]["plan"]["compaction"], "the final record reports no compaction: %s" % final["text"])
    return summary


ALL = {
    "compact-in-the-wizard": in_the_wizard,
    "compact-in-a-job": in_a_job,
    "compact-over-json-rpc": over_json_rpc,
}
