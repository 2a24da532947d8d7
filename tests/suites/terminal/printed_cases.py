"""What the program prints fits the terminal and can be pasted: answers, errors, the examples of --help, and the completion."""

import json
import os
import re
import shlex
import shutil
import subprocess

from etcdlab.screen_text import lasting_text
from etcdlab.tier import REPOSITORY
from terminals import Pty, check, environment

# The examples that cannot succeed on a stopped member without a terminal, a network or a TPM, and what they have to say instead.
OBSTACLES = {
    r"diagnose --disk": "is intact",
    r"diagnose|check": "is not running",
    r"apply (?!.*--yes)": "there is no terminal",
    r"compare --disk": "undoes the restore",  # An earlier example has restored one of the two disks.
    r"verify": "is one of 3 voters",
    r"undo": "no undo journal",
    r"report": "report",
    r"rejoin$": "specify the client URL",
    r"rejoin": "no member answered at",
    r"deleted (shop|vault|--kind)": "no deleted object",
    r"--rev ": "81234",
    r"s3://": "/etc/etcd-backup",
    r"provider S3": "no credentials",
    r"--port": "org.etcd-rescue.0",
    r"seal-secret|tpm:": "cannot open the TPM",
    r"wizard": "belong to the cluster?",
}
# The survivor is this machine's etcd, and the disk's secret is its credential.
MACHINE = """cd "$WORK" && mount -t tmpfs none /var/lib && cp -a survivor /var/lib/etcd || exit 1
ln -s /proc/self/fd/0 /dev/stdin
export CREDENTIALS_DIRECTORY=/run/credentials
install -D "$SECRET" $CREDENTIALS_DIRECTORY/etcd-rescue.master-secret
etcd-rescue() { "$PROGRAM" "$@"; }
kubectl() { cat; }
ssh() { "${@:2}"; }
"""


def help_of_each_command(bench):
    names = re.findall(r"^  ([a-z][a-z-]*) ", bench.run("--help-all").stdout, re.MULTILINE)
    names[names.index("snapshot")] = "snapshot save"
    return {name: bench.run(*name.split(), "--help-all").stdout for name in names}


def on_terminal(bench, command, columns):
    """Runs a shell command in the case's directory, where the program is not in PATH. Declines any question."""
    with Pty(["sh", "-c", f"cd {shlex.quote(bench.work)} && {command}"], (columns, 24), environment("dumb")) as line:
        while line.process.poll() is None:
            if line.read(0.1).endswith(b"cancel: "):
                line.send("no\r")
        return line.ended(), lasting_text(line.record.decode())


def fits_and_can_be_pasted(bench):
    shutil.move(bench.survivor(), bench.path("data"))
    os.symlink(bench.program, bench.path("etcd-rescue"))
    os.mkdir(bench.path("saved"))
    commands = [f"{verb} {place} {more}" for verb in "diagnose inspect plan apply undo verify check next members hash status rejoin".split()
                for place, more in (("data", ""), ("data", "-v"), ("absent", ""))]
    commands += ["snapshot save data --out saved/nightly.db", "backups data --from saved", "check saved/nightly.db", "repair data",
                 "plan data --from saved", "deleted --data-dir data", "keys data --limit 0 --prefix /absent", "plan --stratgy x",
                 "compare data data", "initialize data --from saved"]
    runs = [(command, 80) for command in commands + [f"{name} --help-all" for name in help_of_each_command(bench)] + ["help"]]
    for command, columns in runs + [("diagnose data", 60), ("plan data", 60), ("verify data", 60)]:
        text = on_terminal(bench, "./etcd-rescue " + command, columns)[1]
        print(f"$ {command}\n{text}")
        for line in text.splitlines():
            is_unbreakable = "./etcd-rescue " in line or max(map(len, line.split()), default=0) > 45
            check(len(line) <= columns or is_unbreakable, f"{command}: this does not fit {columns} columns: {line}")
            check(not re.search(r"(  |`|run: )etcd-rescue (apply|plan|help|diagnose|check|next)", line), f"{command}: no path in: {line}")
    incident = re.search(r"incident (\d+)", on_terminal(bench, "./etcd-rescue deleted --data-dir data", 80)[1])[1]
    listing = f"./etcd-rescue deleted --data-dir data --incident {incident} --list"
    check(on_terminal(bench, listing, 80) == on_terminal(bench, listing + " -v", 80), "--list does not list the objects")
    pasted = re.search(r"^next +(.*)", on_terminal(bench, "./etcd-rescue plan data", 40)[1], re.MULTILINE)[1].strip()
    status, text = on_terminal(bench, pasted + " --yes", 80)
    check(status == 0 and "is now a single-member cluster" in text, f"{pasted}: {text}")
    return f"{len(runs)} outputs"


def make_files_of_examples(bench, disk):
    """Makes what the examples name, in the case's directory."""
    data = bench.survivor()
    for name in ("node-a/etcd", "node-b/etcd"):
        subprocess.run(["sh", "-c", 'mkdir "${1%/*}" && cp -a "$0" "$1"', data, bench.path(name)], check=True)
    os.makedirs(bench.path("store/etcd-main"))
    check(bench.run("snapshot", "save", data, "--out", bench.path("snapshot.db")).returncode == 0, "no snapshot")
    shutil.copy(bench.path("snapshot.db"), bench.path("store/etcd-main"))
    subprocess.run("gzip < snapshot.db > Full-00000000-00081234-1795252080.gz && mkfs.ext4 -q -L BACKUP -d store store.img 16M",
                   shell=True, cwd=bench.work, check=True)
    uuid = subprocess.check_output(["cryptsetup", "luksUUID", disk], text=True).strip()
    report = bench.run("inspect", data, "--json").stdout
    for name, text in {"job.json": json.dumps({"version": 1, "consent": {"luks-uuid": uuid}}), "cp-0.json": report, "cp-1.json": report}.items():
        with open(bench.path(name), "w") as file:
            file.write(text)


def examples_of_help_work(bench):
    """Each runs in a shell, with real disks. Only the names of devices and of a few paths are replaced."""
    disk = bench.disk("disk.img", integrity=False)
    make_files_of_examples(bench, disk)
    paths = {r"/bitnami/etcd/data|/var/etcd/data/new.etcd": "survivor", r"(/mnt)?/backups/etcd-main|/backup\b": "store/etcd-main",
             r"/dev/vd(b|a3)": "/dev/ubda", "/dev/vdc": "other.img", "master-secret.json": "$SECRET"}
    bench.copy(disk, "other.img")
    examples = [example.strip() for text in help_of_each_command(bench).values()
                for example in re.findall(r"^  (?:.*\\\n)*.*", text.partition("\nExamples:")[2], re.MULTILINE)]
    script = MACHINE
    for number, example in enumerate(examples):
        for pattern, path in paths.items():
            example = re.sub(f"(?<= )({pattern})", path, example)
        script += f"rm -f before.db; step example-{number} eval {shlex.quote(example)} < /dev/null\n"
    steps = bench.guest(script + "step close cryptsetup close state\n", disk, bench.path("store.img"))
    wrong = []
    for number, example in enumerate(examples):
        step = steps[f"example-{number}"]
        obstacle = next((text for pattern, text in OBSTACLES.items() if re.search(pattern, example)), None)
        if step.status != 0 and not (obstacle and obstacle in " ".join((step.out + step.err).split())):
            wrong.append(f"{example}\n  {step.describe()}")
    check(not wrong, "\n".join(wrong))
    check(steps["close"].status == 0, "the example of derive-key has not opened the disk")
    return f"{len(examples)} examples"


def documents_have_every_option(bench):
    """The manual page, and the completion in a real bash."""
    subprocess.run([os.path.join(REPOSITORY, "rescue/programs/toolbox/make-documents"), bench.program, bench.work], check=True)
    with open(bench.path("etcd-rescue.8")) as file:
        headings = "\n".join(re.findall(r"^\.TP\n(.*)", file.read().replace("\\-", "-"), re.MULTILINE))
    options = {name for text in help_of_each_command(bench).values() for line in re.findall(r"^  -\S+", text, re.MULTILINE)
               for name in re.findall(r"--[\w-]+", line)}
    missing = options - set(re.findall(r"--[\w-]+", headings))
    check(len(options) > 90 and not missing, f"of {len(options)} options, the manual page lacks {missing}")
    completions = {"./etcd-rescue diag": "nose", "etcd-rescue help rej": "oin", "etcd-rescue snapshot ": "save",
                   "etcd-rescue plan --strategy=res": "tore", "etcd-rescue plan --strategy reb": "uild",
                   "etcd-rescue snapshot save --ou": "t", "etcd-rescue rejoin --endp": "oints"}
    with Pty(["bash", "--rcfile", bench.path("etcd-rescue.bash")], (200, 24), environment("xterm")) as shell:
        for typed, rest in completions.items():
            shell.send("\x15" + typed + "\t")
            shell.wait_picture(typed + rest, patience=30)
        shell.send("\x15exit\r")
    return f"{len(options)} options, {len(completions)} completions"


ALL = {
    "output-fits-and-can-be-pasted": fits_and_can_be_pasted,
    "examples-of-help": examples_of_help_work,
    "manual-page-and-completion": documents_have_every_option,
}
