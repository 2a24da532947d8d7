#!/usr/bin/env python3
"""Compares the two lists under "For auditors" in rescue/README.md, and its table of rules, with the source."""
import os
import pathlib
import re
import subprocess
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[3] / "rescue"
HOLDS_SECRETS = re.compile(r"\b(SecretBytes|MasterSecret|DiskKey|Passphrase|secret::Secret|SecretSource|UnlockCache|disk::Unlocked|volume_key)\b")
WRITES = re.compile(r"(\.|->)(WriteAt|CreateFile|MakeDirectory|Truncate|Rename|SetAttributes|SetModified|CopyRange)\("
                    r"|(data|files|member|place|volume)_?(\(\))?(\.|->)(Remove|Exchange)\("
                    r"|\b(Perform|RemoveTree|WriteWhole)\(|\bofstream\b|\bO_CREAT\b"
                    r"|::(rename\w*|unlink\w*|remove_all|copy_file|truncate|pwrite|mkdir|create_director\w*)\(|(filesystem|fs)::remove\(")


def files_that_match(pattern):
    """Returns their paths below rescue/, without .cc or .h."""
    found = subprocess.run(["grep", "-rE", "--include=*.cc", "--include=*.h", pattern.pattern, ".", "../tui"], cwd=SOURCE,
                           env={**os.environ, "LC_ALL": "C"}, check=True, stdout=subprocess.PIPE, encoding="utf-8").stdout
    lines = (line.split(":", 1) for line in found.splitlines())
    paths = {str(pathlib.Path(path).with_suffix("")) for path, code in lines if pattern.search(code.split("// ")[0])}
    return {path for path in paths if not path.endswith(("_test", "_testing", "_fixture"))}


def listed_under(heading):
    """Returns the paths of that part. `a/{b,c}` is two files, and `a/` is a directory."""
    part = (SOURCE / "README.md").read_text(encoding="utf-8").split("\n**" + heading)[1].split("\n**")[0]
    return {directory + name for directory, names in re.findall(r"`([\w./]+/)([\w{},]*)`", part)
            for name in names.strip("{}").split(",")}


def covers(entry, path):
    return path.startswith(entry) if entry.endswith("/") else path == entry


class Lists(unittest.TestCase):
    def compare(self, heading, pattern):
        listed, found = listed_under(heading), files_that_match(pattern)
        missing = sorted(path for path in found if not any(covers(entry, path) for entry in listed))
        outdated = sorted(entry for entry in listed if not any(covers(entry, path) for path in found))
        self.assertFalse(missing or outdated, f"not listed: {missing}; listed without reason: {outdated}")

    def test_all_code_that_sees_a_secret_is_listed(self):
        self.compare("Secrets", HOLDS_SECRETS)

    def test_all_code_that_writes_is_listed(self):
        self.compare("Writes", WRITES)


class Owners(unittest.TestCase):
    def test_each_rule_is_where_the_table_says(self):
        table = (SOURCE / "README.md").read_text(encoding="utf-8").split("\n## Rules and their owners")[1].split("\n## ")[0]
        rows = re.findall(r"\| `([\w/.]+)` \| `(\w+)` \|$", table, re.M)
        self.assertEqual(len(rows), table.count("\n| ") - 1)
        for path, name in rows:
            self.assertRegex((SOURCE / path).read_text(encoding="utf-8"), rf"(?m)^(?!//)\S.* {name}(\(| {{)")


if __name__ == "__main__":
    unittest.main()
