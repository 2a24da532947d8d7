"""Builds the image while the demo prepares its disk, which alone would leave a processor idle."""
import contextlib
import os
import signal
import subprocess
from collections.abc import Iterator

from demo_output import Story
from disaster import Failure


@contextlib.contextmanager
def image_built_meanwhile(program: str, story: Story) -> Iterator[None]:
    """Runs the program during the block, and waits for it. The story waits in a pipe until it has ended."""
    command = ["sh", "-c", '"$0" < /dev/null && exec cat', program]
    with subprocess.Popen(command, stdin=subprocess.PIPE, start_new_session=True) as build:
        assert build.stdin
        terminal, story.output = story.output, build.stdin.fileno()
        try:
            yield
            build.communicate()
        finally:
            story.output = terminal
            if build.poll() is None:
                os.killpg(build.pid, signal.SIGTERM)
    if build.returncode != 0:
        raise Failure("the image could not be built")
