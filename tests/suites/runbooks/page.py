"""The commands on a page, each with the output that the page shows for it."""

import dataclasses
import os
import re

from nodes import check, tier

RUNBOOK_PROMPT = re.compile(r"(?P<indent> {4})root@(?P<node>[\w-]+):~# (?P<command>.*)")


@dataclasses.dataclass
class Step:
    node: str
    command: str
    output: str
    indent: str
    start: int  # the lines of the page that have the output
    end: int


class Page:
    def __init__(self, name, prompt):
        self.name, self.path = name, os.path.join(tier.REPOSITORY, name)
        with open(self.path, encoding="utf-8") as file:
            self.lines = file.read().splitlines()
        self.steps = [self._read_step(match, number + 1, prompt)
                      for number, line in enumerate(self.lines) if (match := prompt.fullmatch(line))]
        check(self.steps, "%s has no command" % name)

    def split_at(self, heading):
        """Returns the steps before this line, and those after it."""
        line = self.lines.index(heading)
        return [step for step in self.steps if step.start < line], [step for step in self.steps if step.start > line]

    def _read_step(self, match, start, prompt):
        indent, end = match["indent"], start
        for number, line in enumerate(self.lines[start:], start):
            if line and (not line.startswith(indent) or line.lstrip().startswith("```") or prompt.fullmatch(line)):
                break
            if line:
                end = number + 1
        output = "\n".join(line.removeprefix(indent) for line in self.lines[start:end])
        return Step(match["node"], match["command"], output, indent, start, end)

    def save(self):
        """Writes the page with the present output of its steps."""
        lines = list(self.lines)
        for step in reversed(self.steps):
            lines[step.start:step.end] = [(step.indent + line).rstrip() for line in step.output.splitlines()]
        with open(self.path, "w", encoding="utf-8") as file:
            file.write("\n".join(lines) + "\n")
