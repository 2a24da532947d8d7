"""Scenes in the weeks after a rescue."""

import shutil
import subprocess

from etcdlab import check
from place_scenes import diagnosis_of
from scene import scene
from surroundings_scenes import is_usual


def check_counts(lab, text):
    cause = diagnosis_of(lab)["diagnosis"]["causes"][0]
    check(cause["code"] == "healthy" and cause["evidence"][0] == "it serves " + text, str(cause))


@scene(only=is_usual)
def old_journals_and_copies(lab):
    own, = lab.start(1)
    own.stop()
    for words in (["snapshot", "save", "--out", lab.path("a.db")], ["apply", own.data, "--from", lab.path("a.db"), "--yes"]):
        done = lab.rescue.run(*words)
        check(done.status == 0, done.describe())
    own.restart()
    leftovers = [own.data + "/member.before-restore", own.data + ".etcd-rescue/0001.journal"]
    for days in (6, 8):
        subprocess.run(["find", *leftovers, "-exec", "touch", "-d", f"{days} days ago", "{}", "+"], check=True)
        done = lab.rescue.run("check", "--json")
        named = [path for path in leftovers if path + " (" in str(done.json()["check"]["notes"])]
        check(done.status == 0 and named == (leftovers if days > 7 else []), done.describe())
    check_counts(lab, f"{len(lab.written)} keys")
    lab.enable_authentication("a password")
    check_counts(lab, f"{len(lab.written)} keys")


@scene(only=is_usual)
def new_cluster_after_a_rescue(lab):
    """As with kubeadm, the first member has founded the cluster alone, so a new one gets the same ID."""
    own, = lab.start(1)
    own.client.member_add("http://127.0.0.2:2380", learner=True)
    own.stop()
    done = lab.rescue.run("apply", own.data, "--mark-compacted", "--yes")
    check(done.status == 0, done.describe())
    own.restart()
    check("since the rescue" in str(diagnosis_of(lab)) and lab.rescue.run("report").status == 0, "the rescue is forgotten")
    for token in ("etcd-cluster", "another"):
        own.kill()
        shutil.rmtree(own.data)
        own.flags["initial-cluster-token"] = token
        own.restart()
        own.commit()
        check_counts(lab, "no keys")
        check("since the rescue" not in str(diagnosis_of(lab)), "the rescue counts for a new cluster")
        done = lab.rescue.run("report", "--json")
        check(done.json()["error"]["code"] == "no-report", done.describe())
