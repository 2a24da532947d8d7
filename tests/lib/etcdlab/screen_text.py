"""Turns what a command has sent to a terminal into the text that stays on the screen."""

import re

# A command that takes over two seconds redraws one line, and erases it before any other output.
ERASED_PROGRESS = re.compile(r"(\r[^\r\n]+)*\r +\r")
CURRENT_PROGRESS = re.compile(r"(\r[a-z][\w ]+ (\.\.\. |\[[#.]+\] )[^\r\n]+)+\Z")


def lasting_text(sent):
    return CURRENT_PROGRESS.sub("", ERASED_PROGRESS.sub("", sent)).replace("\r", "")
