"""Prints the demo's story, and records it so that it can be searched for secrets."""
import contextlib
import os
import shutil
import sys
import textwrap

MIN_COLUMNS, MAX_COLUMNS = 40, 100
INDENT = "    "


class Story:
    def __init__(self) -> None:
        self.output = sys.stdout.fileno()
        self.printed = b""
        self._steps = 0

    def line(self, text: str = "") -> None:
        """Prints text unchanged, so that a command can be copied and a verdict stays one line."""
        content = (text + "\n").encode(errors="replace")
        self.printed += content
        # The demo must still clean up after its terminal or pipe was closed.
        with contextlib.suppress(OSError):
            while content:
                content = content[os.write(self.output, content):]

    def step(self, title: str) -> None:
        self._steps += 1
        self.line(f"\n[{self._steps}] {title}")

    def detail(self, text: str, label: str = "") -> None:
        """Prints an indented paragraph that fits the terminal."""
        columns = shutil.get_terminal_size((MAX_COLUMNS, 0)).columns
        self.line(textwrap.fill(text, max(MIN_COLUMNS, min(columns, MAX_COLUMNS)),
                                initial_indent=INDENT + label,
                                subsequent_indent=INDENT + " " * len(label),
                                break_long_words=False, break_on_hyphens=False))
