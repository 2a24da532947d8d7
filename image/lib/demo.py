"""The program behind image/demo: runs its steps in order, cleans up, and prints the verdict."""
import argparse
import contextlib
import os
import shutil
import signal
import sys
import tempfile

import demo_build
import demo_checks
import demo_practice
import demo_rescue
import demo_scene
import disaster
import vm
from demo_output import Story
from demo_scene import Files


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description="Run image/demo, which explains and checks the options.")
    parser.add_argument("--wizard", action="store_true")
    parser.add_argument("--keep", action="store_true")
    parser.add_argument("--from-backup", action="store_true")
    parser.add_argument("--keys", type=int, default=2000)
    parser.add_argument("--accel", choices=["kvm", "tcg"])
    parser.add_argument("--check", metavar="DISK")
    parser.add_argument("--etcd", required=True)
    parser.add_argument("--etcdctl", required=True)
    parser.add_argument("--agent", help="run this program in User-Mode Linux instead of booting the image")
    parser.add_argument("--build", help="run this program, which builds the image, during the first two steps")
    parser.add_argument("--practice", action="store_true", help="leave the files for the README's commands in the clone")
    parser.add_argument("--young", action="store_true", help="do not age the cluster, which saves time in tests")
    return parser.parse_args()


def prepare_scene(options: argparse.Namespace, files: Files, story: Story) -> demo_scene.Scene:
    story.step("kill a three-member etcd cluster under load")
    expected = demo_scene.kill_cluster(files, options.etcd, options.keys, options.young, story)

    story.step("put the survivor on an encrypted disk")
    scene = demo_scene.make_disks(files, expected, options.from_backup, story)
    if options.keep:
        shutil.copyfile(files.disk, files.broken_disk)
    if options.practice:
        demo_practice.leave_files(scene)
    return scene


def run_steps(options: argparse.Namespace, files: Files, story: Story) -> str:
    """Returns the verdict of a successful rescue, and raises an exception otherwise."""
    if options.check:
        return demo_practice.check_disk(options.check, files, options.etcd, options.etcdctl, story)
    with disaster.ProcessWatch() as watch:
        with demo_build.image_built_meanwhile(options.build, story) if options.build else contextlib.nullcontext():
            scene = prepare_scene(options, files, story)

        start = "run etcd-rescue-agent in User-Mode Linux" if options.agent else "boot the rescue image"
        if options.wizard:
            story.step(f"{start}, and rescue the disk yourself")
            demo_rescue.run_wizard(files, options.agent, story)
        else:
            story.step(f"{start} with that disk and a job")
            demo_rescue.run_job(files, options.agent, story)

        story.step("check the disk from outside the VM")
        volume = demo_checks.read_volume(scene, story)
        if options.wizard:
            repair = demo_checks.find_chosen_repair(scene, volume)
        else:
            repair = demo_checks.Repair(from_backup=options.from_backup)
        demo_checks.check_files(scene, volume, repair, story)
        # The wizard offers to save its report on the backup's disk.
        if options.from_backup and not options.wizard:
            demo_checks.check_backup_disk(scene, story)

        story.step("start a real etcd with its original flags")
        verdict = demo_checks.check_with_etcd(scene, repair, options.etcd, options.etcdctl, story)

    story.step("check that no secret has leaked")
    demo_checks.check_secrets(scene, volume, watch, story)
    return verdict


def explain_failure(error: Exception, options: argparse.Namespace, story: Story) -> str:
    """Prints the details of a failure, and returns the verdict."""
    is_expected = isinstance(error, (disaster.Failure, vm.MachineError, OSError))
    reason, _, details = (str(error) if is_expected else repr(error)).partition("\n")
    story.line("\n" + details.rstrip() if details else "")
    if options.wizard:
        story.line("The demo's checks assume that you left the repair's settings at their defaults.")
    if not options.keep and not options.check:
        story.line("Run the demo with --keep to keep its logs and disks.")
    return "FAILED: " + reason.rstrip(":")


def main() -> int:
    options = parse_options()
    if options.accel:
        os.environ[vm.ACCELERATOR] = options.accel
    story = Story()
    files = None
    try:
        for number in (signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, lambda received, _: sys.exit(128 + received))
        files = Files(tempfile.mkdtemp(prefix="etcd-rescue-demo-", dir="/var/tmp"))
        status, verdict = 0, run_steps(options, files, story)
    except demo_checks.NothingToCheck as reason:
        status, verdict = 1, str(reason)
    except KeyboardInterrupt:
        status, verdict = 1, "interrupted"
    except SystemExit as request:
        status, verdict = int(request.code or 1), "interrupted"
    except Exception as error:
        status, verdict = 1, explain_failure(error, options, story)

    for ignored in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(ignored, signal.SIG_IGN)
    if files and options.keep:
        story.line(f"The logs, the secret and the disks of this run are in {files.directory}")
    elif files:
        shutil.rmtree(files.directory, ignore_errors=True)
    if status == 0 and options.practice:
        demo_practice.describe_uses(story)
    elif status == 0 and options.agent and not options.wizard:
        demo_practice.describe_uses_without_image(story)
    if options.agent:
        verdict += "; the image itself was not built or booted, because mkosi cannot run here"
    story.line(f"\nVERDICT: {verdict}")
    return status


if __name__ == "__main__":
    sys.exit(main())
