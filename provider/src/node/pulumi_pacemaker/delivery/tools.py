"""Runs Postfix's queue tools on any node, and prints a long reply in a form that ssh's output limit allows."""

import base64
import contextlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
import zlib
from typing import Iterator, List, NamedTuple

from pulumi_pacemaker.base.limits import SCRATCH
from pulumi_pacemaker.postfix.instance import last_line

# ssh/run.ts stops a command that prints more than 16 MiB.
MOST_BYTES = 15 << 20


class Tools(NamedTuple):
    # The configuration directory to give to a tool.
    folder: str
    queue: str
    # What postqueue prints for an empty sender.
    null_sender: str

    def command(self, tool: str, *options: str) -> List[str]:
        return [tool, "-c", self.folder, *options]


@contextlib.contextmanager
def tools_of(command: List[str]) -> Iterator[Tools]:
    """`command` prints the folder of the configuration.

    The tools get a copy of main.cf, because they fail if inet_interfaces names an address that is on another node.
    """
    os.environ["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin"
    if os.geteuid() != 0:
        sys.exit(f'that needs root, or the sudoers rule "NOPASSWD: {sys.executable} -I -"')
    try:
        with tempfile.TemporaryDirectory(prefix="pulumi-pacemaker-queue-", dir=SCRATCH) as copy:
            main_cf = shutil.copy(os.path.join(last_line(*command), "main.cf"), copy)
            # Postfix waits until a file that was just written is a second old.
            os.utime(main_cf, (0, 0))
            subprocess.check_output(["postconf", "-c", copy, "-e", "inet_interfaces=all"], stderr=subprocess.PIPE)
            os.utime(main_cf, (0, 0))
            names = ("queue_directory", "empty_address_recipient")
            queue, null_sender = (last_line("postconf", "-c", copy, "-hx", name) for name in names)
            yield Tools(copy, os.path.realpath(queue), null_sender)
    except subprocess.CalledProcessError as error:
        sys.exit(error.stderr.decode("utf-8", "replace"))


def print_packed(reply: object) -> None:
    """`unpack` in mail/queues/queuedMessages.ts reads this."""
    packed = base64.b64encode(zlib.compress(json.dumps(reply).encode(), 3)).decode()
    if len(packed) > MOST_BYTES:
        sys.exit("too many messages are selected. Select a part of them, for example with --older-than")
    print(json.dumps(packed))
