"""Checks what a machine can check about guides: guides.py FOLDER...

Links lead somewhere; indented blocks are commands that bash and zsh read alike and that begin with a word we know, or JSON, or a
drawing; variables that commands use were exported before, in the same file, and what else they need stands there, too; libvirt's domains
fit its schema. The tables below hold what the guides must say for a rescue to end with a running node."""
import glob
import itertools
import json
import os
import re
import subprocess
import sys
import tempfile

COMMANDS = {"age", "aws", "az", "azcopy", "constellation", "cp", "cryptsetup", "ctr", "docker", "etcd", "etcdctl", "export", "gcloud",
            "govc", "etcd-rescue", "install", "kubeadm", "kubectl", "openstack", "qemu-img", "rm", "scp", "ssh", "talosctl", "virsh", "virt-fw-vars"}
# {a command: what must come before it}
NEEDS = {"aws ec2 stop-instances": "aws autoscaling suspend-processes",
         "az vmss disk detach": "az snapshot create",
         "aws ec2 import-snapshot": "aws iam get-role --role-name vmimport",
         "aws ec2-instance-connect send-serial-console-ssh-public-key": "aws ec2 enable-serial-console-access"}
# {a command: the options that make its VM confidential and give it a TPM}
OPTIONS = {"az vm create": ("--security-type ConfidentialVM", "--enable-vtpm true"),
           "az sig image-definition create": ("SecurityType=ConfidentialVMSupported", "--hyper-v-generation V2"),
           "gcloud compute instances create": ("--confidential-compute-type", "--maintenance-policy TERMINATE", "--shielded-vtpm"),
           "gcloud compute images create": ("UEFI_COMPATIBLE", "GVNIC", "SEV_CAPABLE", "SEV_SNP_CAPABLE"),
           "aws ec2 run-instances": ("AmdSevSnp=enabled",),
           "aws ec2 register-image": ("--boot-mode uefi", "--tpm-support v2.0")}
# {a pattern: why no command may match it}
FORBIDDEN = {"DEVICE=/dev/sdb": "AWS would report that name with its prefix, and Constellation waits for the plain sdb",
             "abandon-instances": "the load balancer reaches only members of the instance group",
             "^az vmss update-instances (?!.*--instance-ids [$]ID$)": "it deletes the state disk of every instance that it names"}
# These guides can end with a Constellation node that waits for its disk key.
RECOVER_GUIDES = {"aws.md", "azure.md", "gcp.md", "libvirt.md", "openstack.md"}
SHARED_STEPS = ("(constellation.md#choose-the-survivor)", "safe to boot: yes", "(constellation.md#the-last-steps)")
# constellation.md has those steps.
RECOVER_STEP = ("constellation recover", "Starting RecoveryServer", "workstation", "constellation-mastersecret.json",
                "constellation-conf.yaml", "constellation-state.yaml")
# It replaces the container's whole command, the program too.
TALOS_WITHOUT_PROGRAM = re.compile(r"talosctl .* debug .* --args (?!/etcd-rescue,)")
DRAWING = re.compile("[├└│]")
LINK = re.compile(r"\[[^]]+\]\(([^)#]+)[^)]*\)")


def blocks(text):
    """(line number, lines) of each indented block."""
    found, start = [], 0
    for number, line in enumerate(text.splitlines(), 1):
        if line.startswith("    "):
            if not start:
                start = number
                found.append((number, []))
            found[-1][1].append(line[4:])
        elif line:
            start = 0
    return found


def joined(lines):
    """Returns the commands of a block. A line that ends with a backslash or && continues on the next one."""
    text = re.sub(r"(?:\\|(?<=&&))\n +", " ", "\n".join(lines))
    return [line for line in text.splitlines() if line.strip()]


def check_commands(where, lines, exported):
    problems = []
    for line in lines:
        word = line.split()[0]
        if TALOS_WITHOUT_PROGRAM.search(line):
            problems.append(f"{where}: --args has to begin with /etcd-rescue")
        problems += [f"{where}: {command} needs {option}" for command, options in OPTIONS.items() for option in options
                     if command in line and option not in line]
        problems += [f"{where}: {reason}" for pattern, reason in FORBIDDEN.items() if re.search(pattern, line)]
        if word not in COMMANDS:
            problems.append(f"{where}: no command that we know: {word}")
        for name in re.findall(r"\$([A-Z_]+)", line.split("=", 1)[1] if word == "export" else line):
            if name not in exported and name not in ("HOME", "PWD"):
                problems.append(f"{where}: ${name} was not exported before")
        if word == "export":
            exported |= set(re.findall(r"([A-Z_]+)=", line))
    done = subprocess.run(["bash", "-n"], input="\n".join(lines), stderr=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        problems.append(f"{where}: {done.stderr.strip()}")
    return problems


def check_in_zsh(path: str, commands: list[str]) -> list[str]:
    """zsh, the shell of macOS, must pass the same arguments as bash. No program is run: each shell only prints its calls."""
    stub = "() { printf '[%s]' \"$@\" >&2; echo >&2; echo output; }\n"
    script = "PATH=/nonexistent\ncommand_not_found_handle" + stub + "command_not_found_handler" + stub + "\n".join(commands)
    with tempfile.TemporaryDirectory() as empty:
        bash, zsh = (subprocess.run([*shell, "-c", script], cwd=empty, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                                    stderr=subprocess.PIPE, text=True, check=False).stderr.splitlines()
                     for shell in (["bash"], ["zsh", "-f"]))
    problems = [f"{path}: zsh runs {other}, and bash {one}" for one, other in itertools.zip_longest(bash, zsh) if one != other]
    return problems + [f"{path}: an interactive zsh knows no comments: {line}" for line in commands if " #" in line]


def check_statements(path: str, text: str) -> list[str]:
    """Returns what the guide fails to say."""
    name, words = os.path.basename(path), " ".join(text.split())
    needed = ("**not run**", *(SHARED_STEPS if name in RECOVER_GUIDES else ()),
              *(RECOVER_STEP if name == "constellation.md" else ()))
    problems = [f"{path}: does not mention {phrase}" for phrase in needed if phrase not in words]
    if not re.search("uncertain|might not|may differ", words):
        problems.append(f"{path}: does not say what is uncertain")
    return problems


def check_guide(path):
    with open(path, encoding="utf-8") as file:
        text = file.read()
    problems, exported, commands = check_statements(path, text), set(), []
    for target in LINK.findall(text):
        if "://" not in target and not os.path.exists(os.path.join(os.path.dirname(path), target)):
            problems.append(f"{path}: the link to {target} leads nowhere")
    for command, need in NEEDS.items():
        if need not in text.partition(command)[0] and command in text:
            problems.append(f"{path}: before {command}: {need}")
    for number, lines in blocks(text):
        where = f"{path}:{number}"
        lines = joined(lines)
        if any(DRAWING.search(line) for line in lines):
            continue
        if lines[0].startswith("{"):
            json.loads("\n".join(lines))
            continue
        problems += check_commands(where, lines, exported)
        commands += lines
    return problems + check_in_zsh(path, commands)


def main():
    problems, count = [], 0
    for folder in sys.argv[1:]:
        for path in sorted(glob.glob(os.path.join(folder, "*.md"))):
            problems += check_guide(path)
            count += 1
        for path in sorted(glob.glob(os.path.join(folder, "*.xml"))):
            done = subprocess.run(["virt-xml-validate", path, "domain"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                                  check=False)
            if done.returncode != 0:
                problems.append(f"{path}: {done.stdout.strip()}")
            count += 1
    print("\n".join(problems) if problems else f"{count} files")
    return 1 if problems or not count else 0


if __name__ == "__main__":
    sys.exit(main())
