#!/usr/bin/env python3
"""Holds what the program really prints with --json against rescue/manual/output.schema.json: nothing in it may be unknown there.

usage: output_schema_test.py ETCD-RESCUE
"""
import json
import os
import subprocess
import sys
import tempfile

REPOSITORY = os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "..", "..")
sys.path.insert(0, os.path.join(REPOSITORY, "tests", "lib"))

from etcdlab import requirements, sample  # noqa: E402

jsonschema = requirements.module("jsonschema")

NEW = ["--name", "cp-0", "--peer-url", "http://127.0.0.1:2380"]
COMMANDS = [
    ["diagnose"], ["inspect"], ["plan"], ["verify"], ["hash"], ["status"], ["members"], ["keys", "--values", "--limit", "5"], ["keys", "--limit", "5"],
    ["keys", "--usage"], ["plan", "--compact"],
    ["check"], ["deleted"], ["deleted", "--prefix", "/", "--to", "values"],
    ["compare", "etcd"], ["snapshot", "save", "--out", "snapshot.db"], ["backups", "--from", "snapshot.db"],
    ["apply"], ["apply", "--yes"], ["inspect"], ["report"], ["next"], ["undo", "--yes"], ["undo", "--yes"], ["apply", "--yes", "--strategy", "restore"],
    ["undo", "--yes"], ["apply", "--yes", "--from", "snapshot.db"], ["initialize"], ["plan", "nowhere"], ["rejoin", "--dry-run"],
    ["undo", "--yes"], ["apply", "--yes", "--accept-loss", "--from", "other/etcd/member/snap/db"],
]
# They take a disk, an etcd that runs, or a node with two etcds (tests/suites/symptoms).
NOT_HERE = {"blob", "disk", "disks", "node", "sealed", "log", "taken_over", "others", "directory", "other_etcds",
            "cluster_plan"}


def strict(schema):
    """The same, but what it does not name is wrong."""
    if isinstance(schema, list):
        return [strict(part) for part in schema]
    if not isinstance(schema, dict):
        return schema
    more = {"additionalProperties": False} if schema.get("type") == "object" and "properties" in schema else {}
    return {name: strict(part) for name, part in schema.items()} | more


def documents(program):
    for survivor in sample.take(["3516-leader", "3614-learner", "371-leader-snap"], 1):
        with tempfile.TemporaryDirectory() as work:
            subprocess.run(["tar", "-xf", f"{REPOSITORY}/tests/fixtures/survivors/{survivor}.tar.xz", "-C", work], check=True)
            other = "3516-leader" if "learner" in survivor else "3530-learner"  # It has other keys.
            subprocess.run(["tar", "-xf", f"{REPOSITORY}/tests/fixtures/survivors/{other}.tar.xz", "--one-top-level=other"],
                           cwd=work, check=True)
            for words in [*([*command, "etcd"] for command in COMMANDS), ["initialize", "new", "--from", "snapshot.db", *NEW],
                          ["initialize", "new", "--from", "snapshot.db", *NEW, "--yes"], ["disks"], ["run", "--job", "nowhere"],
                          *([command, "snapshot.db"] for command in ("keys", "hash", "status"))]:
                progress = [] if words[0] in ("disks", "rejoin") else ["--progress", "json"]
                done = subprocess.run([program, *words, "--json", *progress], cwd=work, stdout=subprocess.PIPE, stderr=subprocess.PIPE, check=False)
                yield f"{survivor}: {' '.join(words)}", done.returncode, done.stdout, done.stderr


def main(program):
    with open(f"{REPOSITORY}/rescue/manual/output.schema.json", encoding="utf-8") as file:
        schema = json.load(file)
    jsonschema.Draft202012Validator.check_schema(schema)
    validator = jsonschema.Draft202012Validator(strict(schema))
    wrong, seen, count = 0, set(), 0
    lines = jsonschema.Draft202012Validator({**strict(schema["$defs"]["progress"]), "$defs": schema["$defs"]})
    for name, status, text, said in documents(os.path.abspath(program)):
        count += 1
        document = json.loads(text)
        seen |= set(document)
        errors = [f"{error.json_path}: {error.message}" for error in validator.iter_errors(document)]
        errors += [f"progress: {error.message}" for line in said.splitlines() if line.startswith(b"{") for error in lines.iter_errors(json.loads(line))]
        if document.get("exit") != status:
            errors.append(f"exit is {document.get('exit')}, the program ended with {status}")
        for error in errors[:5]:
            print(f"{name}: {error[:300]}")
        wrong += bool(errors)
    missing = set(schema["properties"]) - seen - NOT_HERE
    print(f"{count} documents, {wrong} wrong; never seen: {', '.join(sorted(missing)) or 'nothing'}")
    return 1 if wrong or missing else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
