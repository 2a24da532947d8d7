"""Checks that no code decides by searching the program's own sentences or a distribution's commands.

Text for people may be reworded at any time. Decisions use values instead: Error::code, Error::retry, Step::action, and
the other columns of NodeKind. Nor may a command be made from text that was escaped or shortened for a sentence.
Prints one line for each fault; exits with 0 if there is none.
"""

import pathlib
import re
import sys

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
TEXT_FIELDS = "hint|message|summary|sentence|command|evidence|next|note|mend|flags|description"
KIND_COLUMNS = "stop|is_stopped|start|start_note|hold_back|undone_by|refused|shell|no_etcdctl|etcdctl|exec|rejoin"
ELEMENT = r"(?:\[[^\]]*\]|\.(?:front|back)\(\)|\.at\([^)]*\))"
TEXT = (rf"(?:(?:\.|->)(?:{TEXT_FIELDS}|{KIND_COLUMNS})"
        rf"|\b(?:hint|sentence|summary|warning|\w*warnings{ELEMENT})"
        r"|\b(?:TextOf|InOneLine)\((?:[^()]|\([^()]*\))*\))")
SEARCH = r"\s*\.(?:contains|starts_with|ends_with|r?find|find_(?:first|last)_(?:not_)?of)\("
COMPARISON = r'\s*[!=]=\s*(?:"[^"]|fmt::format)'
FAULT = re.compile(rf"{TEXT}(?:\.text\(\))?(?:{SEARCH}|{COMPARISON})")
ESCAPED_ARGUMENT = re.compile(r"\bShellWord\([^;)]*\b(?:Printable|Escaped)\(")

EXEMPT = {
    # etcd distinguishes its errors only by their text.
    ("rescue/live/cluster/etcd_client.cc", ".message.contains("),
}

# The pattern is checked first, because a pattern that matches nothing would pass every file.
FAULTY = ['error.hint.contains("--accept")', 'kind->stop\n    .starts_with("mv ")', 'way.flags != "--strategy restore"',
          'warning.find("alarm")', 'plan.warnings.back().ends_with(x)', 'TextOf(StopStep(kind)).contains("kubectl")',
          'step.command.text().starts_with("etcd-rescue apply")']
SOUND = ['error.code == "in-use"', "step.command.empty()", 'url.starts_with("https")', "step.action == Action::kStart"]


def faults_in(path):
    name = path.relative_to(REPOSITORY).as_posix()
    source = path.read_text()
    for found in FAULT.finditer(source):
        search = "".join(found[0].split())
        if (name, search) not in EXEMPT:
            line = source.count("\n", 0, found.start()) + 1
            yield f"{name}:{line}: decide by a value, not by text: {search}"
    for found in ESCAPED_ARGUMENT.finditer(source):
        line = source.count("\n", 0, found.start()) + 1
        yield f"{name}:{line}: quote the raw value, not the escaped one"


def main():
    faults = [f"the pattern misses {sample!r}" for sample in FAULTY if not FAULT.search(sample)]
    faults += [f"the pattern rejects {sample!r}" for sample in SOUND if FAULT.search(sample)]
    for path in sorted([*REPOSITORY.glob("rescue/**/*"), *REPOSITORY.glob("tui/*")]):
        if path.suffix in (".cc", ".h") and not path.stem.endswith(("_test", "_testing")):
            faults += faults_in(path)
    for fault in faults:
        print(fault)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
