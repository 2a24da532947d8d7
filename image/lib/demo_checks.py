"""Checks the result of the demo's rescue, with tools that share no code with etcd-rescue."""
import glob
import json
import os
from dataclasses import dataclass
from pathlib import Path

import disaster
from demo_output import Story
from demo_scene import Scene
from disaster import Failure

DATA = "var/lib/etcd/"
MEMBER = DATA + "member/"
JOURNALS = "var/lib/etcd.etcd-rescue"
# check-survivor recognizes a revision bump only if it is a multiple of this, as the default is.
BUMP_UNIT = 10**9

Volume = dict[str, disaster.Entry]


class NothingToCheck(Exception):
    """The operator left the wizard without a result that etcd could judge. Its text is the verdict."""


@dataclass(frozen=True)
class Repair:
    """The kind of repair, which decides what the checks expect."""
    from_backup: bool = False
    replaces_files: bool = False  # as the strategies other than the default, and compaction, do
    new_ids: tuple[str, str] | None = None  # of the cluster and the member


def read_volume(scene: Scene, story: Story) -> Volume:
    """Checks the LUKS header, and extracts the volume with cryptsetup."""
    files = scene.files
    if disaster.header_digest(files.disk)[0] != scene.header_digest:
        raise Failure("the LUKS header area was changed")
    story.detail("the LUKS header area is unchanged")
    disaster.run([os.path.join(disaster.ROOT, "tests/uml/read-state-disk"), "--image", files.disk,
                  "--secret", files.secret, "--out", files.extracted, "--log", files.path("uml-read.log")])
    return disaster.inventory(files.extracted)


def _select(volume: Volume, prefix: str) -> Volume:
    return {path: entry for path, entry in volume.items() if path.startswith(prefix)}


def find_chosen_repair(scene: Scene, volume: Volume) -> Repair:
    """Returns the repair that the operator chose in the wizard, from its report on the volume."""
    if _select(volume, MEMBER) == _select(scene.volume, MEMBER):
        disaster.compare_trees(scene.volume, volume)
        raise NothingToCheck("not rescued: etcd's data is unchanged, so the cluster still has no quorum")
    journals = sorted(Path(scene.files.extracted, JOURNALS).glob("*.journal"))
    if not journals:
        raise Failure("etcd's data was changed without an undo journal")
    report_file = journals[-1].with_suffix(".report.json")
    if not report_file.exists():
        raise NothingToCheck("not checked: the rescue began to write, but stopped before its report")
    report = json.loads(report_file.read_bytes())
    if "restored" in report:
        return Repair(from_backup=True)
    plan = report["plan"]
    member = plan["survivor"]
    original = next(old for old in scene.expected["members"] if old["id"] == scene.expected["survivor"]["id"])
    if (member["name"], member["peer_urls"]) != (original["name"], original["peerURLs"]):
        raise NothingToCheck("not checked: the demo cannot start a member with another name or peer URL")
    if (plan["revision_after"] - plan["revision_before"]) % BUMP_UNIT:
        raise NothingToCheck("not checked: the demo cannot compare revisions after a custom revision bump")
    has_new_ids = plan["cluster_id"] != plan["former_cluster_id"]
    return Repair(replaces_files=plan["strategy"] != "force-new-cluster" or MEMBER + "before-compact" in volume,
                  new_ids=(plan["cluster_id"], member["id"]) if has_new_ids else None)


def _check_edited_files(scene: Scene, volume: Volume, story: Story) -> None:
    changed, new = disaster.compare_trees(scene.volume, volume)
    if not changed:
        raise Failure("nothing was changed on the volume")
    # Members that join need a .snap file, because the WAL does not record the revision bump.
    snapshots = [path for path in new if path.startswith(MEMBER + "snap/") and path.endswith(".snap")]
    others = {path for path in new if path not in snapshots and os.path.dirname(path) != JOURNALS}
    if others != {JOURNALS} or len(snapshots) > 1:
        raise Failure(f"expected only the undo journal and a .snap file to be new on the volume, but found: {new}")
    story.detail(f"all {len(scene.volume)} files kept their owner and mode; {len(changed)} changed, none outside member/")
    story.detail(f"only the undo journal with its report{' and a .snap file are' if snapshots else ' is'} new")


def _check_other_files(scene: Scene, volume: Volume, story: Story) -> None:
    others = {path: entry for path, entry in scene.volume.items() if not path.startswith(MEMBER)}
    disaster.compare_trees(others, volume)
    story.detail(f"all {len(others)} files outside member/ are unchanged")


def _check_restored_files(scene: Scene, volume: Volume, story: Story) -> None:
    old_files = _select(scene.volume, MEMBER)
    for path, entry in old_files.items():
        kept = path.replace(MEMBER, DATA + "member.before-restore/", 1)
        if volume.get(kept) != entry:
            raise Failure(f"{kept} differs from the original {path}")
    story.detail(f"the {len(old_files)} old files were kept in member.before-restore")


def check_files(scene: Scene, volume: Volume, repair: Repair, story: Story) -> None:
    if repair.from_backup:
        _check_restored_files(scene, volume, story)
    elif repair.replaces_files:
        _check_other_files(scene, volume, story)
    else:
        _check_edited_files(scene, volume, story)


def check_backup_disk(scene: Scene, story: Story) -> None:
    if disaster.file_digest(scene.files.backup_disk) != scene.backup_digest:
        raise Failure("the disk with the backup was changed")
    story.detail("the disk with the backup is unchanged")


def check_with_etcd(scene: Scene, repair: Repair, etcd: str, etcdctl: str, story: Story) -> str:
    """Compares what a real etcd serves with the acknowledged writes, and returns the verdict."""
    files, expected = scene.files, scene.expected
    command = [os.path.join(disaster.ROOT, "tests/suites/peers/check-survivor"),
               os.path.join(files.extracted, DATA), files.expected, "--etcd", etcd, "--etcdctl", etcdctl,
               "--copy", "--log-of", files.survivor, "--json", files.path("facts.json"),
               "--count-losses" if repair.from_backup else "--join"]
    if repair.new_ids:
        command += ["--restored", *repair.new_ids]
    disaster.run(command)
    facts = json.loads(Path(files.path("facts.json")).read_bytes())
    if not facts["passed"]:
        raise Failure("the data in the rescued etcd does not match the acknowledged writes")
    written, lost, name = expected["acked_writes"], facts["lost_acknowledged"], expected["survivor"]["name"]
    if repair.from_backup:
        story.detail(f"its {facts['keys']} keys match what the clients had written up to the backup")
        return (f"restored from the backup: of {written} acknowledged writes, {lost} came after the"
                f" backup; member {name} leads a new cluster")
    story.detail(f"its {facts['keys']} keys match what the clients wrote")
    story.detail("it accepts writes and survives SIGKILL; a new member joins with the same hash")
    cluster = "a new cluster" if repair.new_ids else f"cluster {expected['cluster_id']}"
    return f"rescued: {written} acknowledged writes, {lost} lost; {cluster} continues with member {name}"


def check_secrets(scene: Scene, volume: Volume, watch: disaster.ProcessWatch, story: Story) -> None:
    """Searches everything that was written or shown, and the command lines of all processes."""
    files = scene.files
    created = (os.path.join(files.extracted, path) for path in volume if path not in scene.volume)
    paths = [*glob.glob(files.path("*.log")), files.job, *filter(os.path.isfile, created)]
    for path in paths:
        if found := scene.secrets.search_file(path):
            raise Failure(f"{path} contains the {found[0]}")
    if found := scene.secrets.search(story.printed):
        raise Failure(f"the demo printed the {found[0]}")
    for line in watch.seen:
        if found := scene.secrets.search(line):
            raise Failure(f"the process listing showed the {found[0]}: {line.split(bytes(1))[0].decode()}")
    story.detail(f"no master key, salt or disk key in {len(paths)} logs and new files, or in"
                 f" {watch.samples} process listings")
