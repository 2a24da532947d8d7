"""Cases on more real data, which comes with its expectations: survivors, snapshots, stores of etcd-backup-restore."""

import base64
import functools
import glob
import hashlib
import json
import os
import subprocess

import restore
import simple_fixture
from bench import check, folder, versions
from etcdlab import LabError
from cases import rescue_and_judge
from databases import our_hash, restore as restore_from
from member import NAME, Member


def cases(root):
    """{name: function(bench)}"""
    found = {}
    for kind, ending in (("survivors", ""), ("survivors-basic", ".json")):
        for path in sorted(glob.glob(os.path.join(root, kind, "*" + ending))):
            if ending or os.path.isdir(path):
                found["fixture-" + os.path.basename(path).removesuffix(ending)] = functools.partial(survivor_case, fixture=path)
    for name, case in (("snapshots", snapshots_case), ("backups", stores_case)):
        if os.path.isdir(os.path.join(root, name)):
            found["fixtures-" + name] = functools.partial(case, root=os.path.join(root, name))
    return found


def _here(version):
    """The newest of its series, or None."""
    try:
        return versions.newest(version.rpartition(".")[0])
    except LabError:
        return None


def survivor_case(bench, fixture):
    """A survivor; 3.6 and 3.7 may have no package, there our own verify must do."""
    survivor = bench.path("given", "etcd")
    os.makedirs(os.path.dirname(survivor), mode=0o700)
    expected_path = os.path.join(fixture, "expected.json")
    if os.path.isdir(fixture):
        subprocess.run(["tar", "-xJf", os.path.join(fixture, "data.tar.xz"), "-C", os.path.dirname(survivor)], check=True)
    else:
        expected_path = bench.path("expected.json")
        simple_fixture.unpack(fixture, survivor, expected_path)
    with open(expected_path) as text:
        version = _here(json.load(text)["etcd"])
    result = rescue_and_judge(bench, survivor, expected_path, version, "learner")
    result.update(restore.restore_and_judge(bench, survivor, expected_path, version, "learner"))
    return "judged by %s: %s" % (version or "ourselves", result)


def snapshots_case(bench, root):
    """They have the numbers of etcdutl 3.5.30, 3.6.14 and 3.7.1 beside them."""
    compared, refused = 0, 0
    for described in sorted(glob.glob(os.path.join(root, "*", "expected.json"))):
        with open(described) as text:
            expected = json.load(text)
        path = os.path.join(os.path.dirname(described), expected["file"])
        tools = expected["tools"]
        done = bench.rescue.run("status", path, "--json")
        if "hash" not in tools["etcdutl 3.7.1 snapshot status"]:
            check(done.status == 6, done.describe())
            refused += 1
            continue
        ours = done.json()["status"]
        intact = ours["sha256"] != "differs"
        check(done.status == (0 if intact else 6), done.describe())
        word = ("absent" if expected["size_mod_512"] != 32 else "matches" if expected["trailer_ok"] else "differs")
        check(ours["sha256"] == word, "%s: SHA-256 %s, expected %s" % (path, ours["sha256"], word))
        for version, keys in (("3.5.30", "total_keys"), ("3.6.14", "live_keys"), ("3.7.1", "live_keys")):
            theirs = tools["etcdutl %s snapshot status" % version]
            have = {"hash": ours["hash"], "revision": ours["revision"], "totalKey": ours[keys],
                    "totalSize": ours["total_size"]}
            if "version" in theirs:
                have["version"] = ours["storage_version"]
            check(have == theirs, "%s: status is %s, etcdutl %s says %s" % (path, have, version, theirs))
        theirs = tools["etcdutl 3.7.1 hashkv"]
        check(our_hash(bench, [path], theirs["hashRevision"]) == (theirs["hash"], theirs["compactRevision"]),
              "%s: hash differs from etcdutl 3.7.1's" % path)
        compared += 4
    check(compared > 20 and refused > 0, "the fixtures are not what they were")
    return "%d numbers of etcdutl 3.5.30, 3.6.14 and 3.7.1 agree, %d damaged files refused" % (compared, refused)


def _expected_state(key, leases):
    """A key keeps its lease only if the full snapshot has that."""
    lease = key["lease"] if key["lease"] in leases else 0
    return (key["value_sha256"], key["create_revision"], key["mod_revision"], key["version"], lease)


def stores_case(bench, root):
    """Every store of a series that is here starts under real etcd with exactly the keys that were written."""
    restored, refused = 0, 0
    for described in sorted(glob.glob(os.path.join(root, "*", "expected.json"))):
        with open(described) as text:
            expected = json.load(text)
        store = os.path.join(os.path.dirname(described), "store")
        name = os.path.basename(os.path.dirname(described))
        if not _here(expected["etcd"]):
            continue
        member = Member(bench, _here(expected["etcd"]), name)
        if not expected["expected_outcome"].startswith("restored"):
            done = bench.rescue.run("apply", "--data-dir", member.data_dir, "--strategy", "restore", "--from", store,
                                    "--name", NAME, "--peer-url", member.peer_url, "--yes", "--json")
            check(done.status in (2, 6, 7, 8), "%s: %s" % (name, done.describe()))
            check(not os.path.exists(member.data_dir), "%s: something was left behind" % name)
            refused += 1
            continue
        restore_from(bench, member, store)
        member.start()
        revision, keys = member.client.range_all()
        have = {key: (hashlib.sha256(state["value"]).hexdigest(), state["create_revision"], state["mod_revision"],
                      state["version"], state["lease"]) for key, state in keys.items()}
        leases = member.client.leases()
        want = {base64.b64decode(key["key_b64"]): _expected_state(key, leases) for key in expected["keys"]}
        check(have == want, "%s: %d keys differ" % (name, sum(have.get(k) != v for k, v in want.items())))
        check(revision == expected["last_revision"], "%s: revision %d" % (name, revision))
        member.client.put(b"/after", b"the restore")
        member.run_etcdctl("defrag")
        member.stop()
        folder.remove_folder(bench.path(name))
        restored += 1
    check(restored > 8 and refused > 5, "the fixtures are not what they were")
    return "%d stores of etcd-backup-restore restored exactly, %d damaged ones refused" % (restored, refused)
