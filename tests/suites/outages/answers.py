"""Reads the text that etcd-rescue prints: labels, each with one or more items."""

import re

WIDTH = 80  # at which the program wraps sentences
INDENT = 10  # the width of the labels' column
PROGRAMS = (r"(?:etcd-rescue|etcdctl|systemctl|kubeadm|mv|cp|mkdir|install -d|chown|rm|du|tail|cat|ssh|docker|podman|k3s|k0s|oc"
            r"|talosctl|(?:/\S+/)?(?:crictl|kubectl)|rke2-killall\.sh|rke2|\(umask|\(test|env)")
COMMAND = re.compile(PROGRAMS + "[ (]")
# The label `otherwise` is so long that only one space follows it.
LABELLED = re.compile(r"([a-zA-Z]+(?: yes| no| as)?(?= {2})|otherwise) +(.*)")
NUMBER = re.compile(r"\d+\. +")
PLACE = re.compile(r"(?:here|(?P<there>there)|(?P<healthy>on a healthy member)"
                   r"|(?P<workstation>on a host that can reach the node with SSH)|on (?P<machine>\S+)): +")
HEADLINE = ""  # the label of lines that have none
# check has no `next`. It prints the cure below each finding, after a colon or on a line of its own.
NO_FINDINGS = (HEADLINE, "fine", "checked", "note")
CURE = re.compile(rf"(?:^|: )((?:{PROGRAMS}|stop etcd on) .*)")
REFUSED = (2, 6, 7)  # exit codes of a command that has changed nothing


def without_number(item):
    found = NUMBER.match(item)
    return item[found.end():] if found else item


def is_placed(item):
    return bool(PLACE.match(without_number(item)))


def bare(item):
    """Returns the item without its number and its place."""
    item = without_number(item)
    found = PLACE.match(item)
    return item[found.end():] if found else item


def verb_of(command):
    """Returns the name of the etcd-rescue command, or "" for any other text."""
    return command.split()[1] if command.startswith("etcd-rescue ") else ""


def only_reads(command):
    return (verb_of(command) in ("plan", "compare", "snapshot", "diagnose", "check")
            or command.startswith(("du ", "tail ", "cat ", "systemctl cat ")))


def find_named(machines, text):
    """Returns the machines that the text names, in its order."""
    def position(machine):
        words = (machine.name, machine.address, machine.supervisor.member_name)
        found = re.search(rf"\b({'|'.join(map(re.escape, words))})\b", text)
        return found.start() if found else None
    return sorted((each for each in machines if position(each) is not None), key=position)


def _continues(item, previous_line, text):
    """Returns whether `text` is the wrapped rest of the sentence `item`."""
    if previous_line.endswith(":") or COMMAND.match(bare(item)):
        return False
    if verb_of(text) and re.search(": " + COMMAND.pattern, item) and not item.endswith(" let"):
        return False
    if NUMBER.match(text) or PLACE.match(text) or text.startswith("env -u "):
        return False
    # Only a single long word makes a wrapped line longer than the width.
    if len(previous_line) > WIDTH and len(previous_line[INDENT:].split()) > 1:
        return False
    return len(previous_line) + 1 + len(text.split()[0]) > WIDTH


def _without_comments(output):
    """Returns the output with a script's comments as sentences, and with one command in each line."""
    output = re.sub(r"(?m)^(.{%d})(\S.*\S)  # ([a-z].{0,19})$" % INDENT, r"\1\3: \2", output)
    output = re.sub(r"(?m)^(.{%d}etcd-rescue diagnose .*--expect stopped) && " % INDENT, r"\1\n" + " " * INDENT, output)
    # The spaces keep the width of the line, which shows whether it was wrapped.
    return re.sub(r"(?m)^(.{%d})# " % INDENT, r"\1  ", output)


class Answer:
    def __init__(self, output):
        self.output, self._items = output, {}
        items, previous_line = [], ""
        for line in filter(str.strip, _without_comments(output).splitlines()):
            text = line.strip()
            if text.startswith("what next: "):
                first_sentence = text.removeprefix("what next: ").split(". ")[0]
                items = self._items["what next"] = [first_sentence]
            elif text.startswith("hint: "):
                items = self._items["hint"] = [text.removeprefix("hint: ")]
            elif labelled := LABELLED.fullmatch(line):
                items = self._items.setdefault(labelled[1], [])
                items.append(labelled[2])
            elif not items or not line.startswith(" "):
                items = self._items.setdefault(HEADLINE, [])
                items.append(text)
            elif _continues(items[-1], previous_line, text):
                items[-1] += " " + text
            else:
                items.append(text)
            previous_line = line

    def __getitem__(self, label):
        """Returns the label's items, with wrapped sentences joined again."""
        return self._items.get(label, [])

    def text(self, label):
        return " ".join(self[label])

    def cures(self):
        """Returns the steps below the first of check's findings that has any."""
        for label, items in self._items.items():
            commands = [found[1] for found in map(CURE.search, items) if found]
            if commands and label not in NO_FINDINGS:
                return commands
        return []

    def gist(self):
        return f"{self.text(HEADLINE)} -> {(self['next'] or ['nothing'])[0]}"
