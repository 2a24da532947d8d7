"""Checks what a machine can check about guides: guides.py FOLDER...

Links must lead somewhere, and libvirt's domains must fit its schema. An indented block is JSON, a drawing, or commands. bash and zsh
run the commands with a stand-in for every program: both must make the same calls, use no variable before it is set, and stop a block at
its first failure. The tables below hold what the guides must say for a rescue to end with a running node."""
import glob
import itertools
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile

COMMANDS = {"age", "aws", "az", "constellation", "cp", "ctr", "docker", "gcloud", "govc", "kubectl", "openstack", "qm",
            "rescue-client", "scp", "ssh", "talosctl", "virsh", "virt-fw-vars"}
# {a command: what must come before it}
NEEDS = {"aws ec2 stop-instances": "aws autoscaling suspend-processes",
         "az vmss disk detach": "az snapshot create",
         "aws ec2 import-snapshot": "aws iam get-role --role-name vmimport",
         "aws ec2-instance-connect send-serial-console-ssh-public-key": "aws ec2 enable-serial-console-access"}
# {a command: the options without which its VM is not confidential, has no TPM, or cannot be created}
OPTIONS = {"az vm create": ("--security-type ConfidentialVM", "--enable-vtpm true", "--generate-ssh-keys"),
           "az sig image-definition create": ("SecurityType=ConfidentialVMSupported", "--hyper-v-generation V2",
                                              "DiskControllerTypes=SCSI,NVMe"),
           "qm create": ("--scsihw virtio-scsi",),
           "gcloud compute instances create": ("--confidential-compute-type", "--maintenance-policy TERMINATE", "--shielded-vtpm"),
           "gcloud compute images create": ("UEFI_COMPATIBLE", "GVNIC", "SEV_CAPABLE", "SEV_SNP_CAPABLE"),
           "aws ec2 run-instances": ("AmdSevSnp=enabled",),
           "aws ec2 register-image": ("--boot-mode uefi", "--tpm-support v2.0")}
# {a pattern: why no command may match it}
FORBIDDEN = {"DEVICE=/dev/sdb": "AWS would report that name with its prefix, and Constellation waits for the plain sdb",
             "abandon-instances": "the load balancer reaches only members of the instance group",
             "az vmss update-instances (?!.*--instance-ids [$]ID$)": "it deletes the state disk of every instance that it names"}
# These guides have a drill, which must leave the cluster alone, and a line for rescue-client.
CLOUD_GUIDES = {"aws.md", "azure.md", "gcp.md", "openstack.md"}
TOUCHES_THE_CLUSTER = re.compile(r"\b(deallocate|detach|stop|suspend|remove|update|server rescue)\b")
NAMES_THE_RESCUE_VM = re.compile(r"(-name|-disk) etcd-rescue( |$)")
# A lost VM's state disk may have newer writes than the survivor's, and is deleted with the VM.
DELETES_A_VM = re.compile(r"\b(vm delete|delete-instances|instances delete|terminate-instances?|server delete|virsh undefine|"
                          r"qm destroy|vm[.]destroy)\b")
NAMES_OUR_OWN_VM = re.compile(r" (etcd-rescue|drill|[$]RESCUE)( |$)")
SAVES_A_DISK = re.compile(r"\b(create-snapshot|snapshot create|disks snapshot|cp --reflink=auto) ")
CLIENT_LINE = re.compile(r"rescue-client exec:.+ rescue --secret ")
# These guides can end with a Constellation node that waits for its disk key.
RECOVER_GUIDES = {"aws.md", "azure.md", "gcp.md", "libvirt.md", "openstack.md"}
SHARED_STEPS = ("(constellation.md#choose-the-survivor)", "written and verified", "NOT SAFE TO BOOT", "(constellation.md#the-last-steps)")
# constellation.md has those steps.
RECOVER_STEP = ("constellation recover", "Starting RecoveryServer", "workstation", "constellation-mastersecret.json",
                "constellation-conf.yaml", "constellation-state.yaml")
# It replaces the container's whole command, the program too.
TALOS_WITHOUT_PROGRAM = re.compile(r"talosctl .* debug .* --args (?!/etcd-rescue,)")
# The hosts suite runs these lines one by one. After a failed import, the next line finds no image.
NEED_NO_CHAIN = ("docker ", "ctr ")
# Every program is missing, so the shell calls this instead. It records the call, and fails if that is call number $failing.
STAND_IN = r"""() {
  local count=1 line
  while read -r line; do count=$((count + 1)); done < calls
  { printf '%s\t' "$@"; echo; } >> calls
  echo substituted-value
  [ $count != $failing ]
}
"""
FUNCTION = re.compile(r"^\w+\(\) \{$.*?^\}$", re.MULTILINE | re.DOTALL)
SHELLS = (("bash",), ("zsh", "-f"))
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


def command_blocks(text: str) -> list[tuple[int, str]]:
    """Returns the line number and the text of each block that is meant for a shell."""
    found = [(number, "\n".join(lines)) for number, lines in blocks(text)]
    return [(number, block) for number, block in found if not block.startswith("{") and not DRAWING.search(block)]


def run_with_stand_ins(shell: tuple[str, ...], script: str, failing: int = 0) -> tuple[list[list[str]], str]:
    """Returns the calls that the script makes, and the shell's error output. No program is run."""
    prelude = f"PATH=/nonexistent PWD=. failing={failing}\n: > calls\ncommand_not_found_handle{STAND_IN}command_not_found_handler{STAND_IN}"
    with tempfile.TemporaryDirectory() as directory:
        done = subprocess.run([shutil.which(shell[0]) or shell[0], *shell[1:], "-c", prelude + script], cwd=directory,
                              env={"HOME": "."}, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        with open(os.path.join(directory, "calls"), encoding="utf-8") as file:
            return [line.split("\t")[:-1] for line in file], done.stderr.strip()


def calls_of(text: str, shell: tuple[str, ...] = SHELLS[0]) -> tuple[list[list[str]], str]:
    """Runs all blocks of a text in one shell, in which a variable that is not set is an error."""
    return run_with_stand_ins(shell, "\n".join(["set -u", *(block for _, block in command_blocks(text))]))


def check_calls(path: str, text: str) -> list[str]:
    """zsh, the shell of macOS, must pass the same arguments as bash."""
    (calls, errors), (zsh_calls, zsh_errors) = (calls_of(text, shell) for shell in SHELLS)
    problems = [message for message in (errors, zsh_errors) if message]
    problems += [f"zsh runs {other}, and bash {one}" for one, other in itertools.zip_longest(calls, zsh_calls) if one != other]
    problems += [f"no command that we know: {call[0]}" for call in calls if call[0] not in COMMANDS]
    lines = [" ".join(call) for call in calls]
    problems += [f"{command} needs {option}" for line in lines for command, options in OPTIONS.items() for option in options
                 if line.startswith(command + " ") and option not in line]
    problems += ["--args has to begin with /etcd-rescue" for line in lines if TALOS_WITHOUT_PROGRAM.search(line)]
    if os.path.basename(path) in CLOUD_GUIDES:
        drill = [" ".join(call) for call in calls_of(text.partition("\n## 1. ")[0])[0]]
        problems += [f"the drill touches the cluster: {line}" for line in drill if TOUCHES_THE_CLUSTER.search(line)
                     and not NAMES_THE_RESCUE_VM.search(line)]
        if not any(re.search("(create-snapshot|snapshot create|disks snapshot) ", line) for line in drill):
            problems.append("there is no drill on a snapshot before step 1")
        if not any(CLIENT_LINE.match(line) for line in lines):
            problems.append("there is no line for rescue-client")
    return [f"{path}: {problem}" for problem in problems]


def check_deletions(lines: list[str]) -> list[str]:
    """Each lost VM that a block deletes needs a snapshot of its own, earlier in that block."""
    problems, snapshots = [], 0
    for line in lines:
        snapshots += bool(SAVES_A_DISK.search(line))
        if DELETES_A_VM.search(line) and ("LOST" in line or not NAMES_OUR_OWN_VM.search(line)):
            snapshots -= max(1, line.count("LOST"))
            if snapshots < 0:
                problems.append(f"a lost VM is deleted without a snapshot of its disk: {' '.join(line.split())}")
    return problems


def check_block(where: str, block: str, functions: str) -> list[str]:
    """A pasted block must stop at whichever of its commands fails. `functions` has the guide's definitions."""
    lines = block.replace("\\\n", "").splitlines()
    problems = [reason for pattern, reason in FORBIDDEN.items() if any(re.search(pattern, line.removesuffix(" &&")) for line in lines)]
    problems += [f"an interactive zsh knows no comments: {line}" for line in lines if " #" in line]
    problems += check_deletions(lines)
    script = functions + "\n" + block
    count = 0 if block.startswith(NEED_NO_CHAIN) else len(run_with_stand_ins(SHELLS[0], script)[0])
    for shell, failing in itertools.product(SHELLS, range(1, count)):
        calls = run_with_stand_ins(shell, script, failing)[0]
        if len(calls) > failing:
            problems.append(f"{shell[0]} goes on to `{' '.join(calls[failing][:4])}` after `{' '.join(calls[failing - 1][:4])}` has failed")
    return [f"{where}: {problem}" for problem in problems]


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
    problems = check_statements(path, text)
    for target in LINK.findall(text):
        if "://" not in target and not os.path.exists(os.path.join(os.path.dirname(path), target)):
            problems.append(f"{path}: the link to {target} leads nowhere")
    for command, need in NEEDS.items():
        if need not in text.partition(command)[0] and command in text:
            problems.append(f"{path}: before {command}: {need}")
    for _, lines in blocks(text):
        if lines[0].startswith("{"):
            json.loads("\n".join(lines))
    commands = command_blocks(text)
    functions = "\n".join(definition for _, block in commands for definition in FUNCTION.findall(block))
    for number, block in commands:
        problems += check_block(f"{path}:{number}", block, functions)
    return problems + check_calls(path, text)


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
