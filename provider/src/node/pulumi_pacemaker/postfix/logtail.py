"""Prints a log file from an offset on, for shell/drain.sh. Arguments: PATH OFFSET."""

import contextlib
import sys

from pulumi_pacemaker.base.opening import open_regular

MAX_BYTES = 1 << 30


def main() -> None:
    path, offset = sys.argv[1:]
    with contextlib.suppress(OSError), open_regular(path) as opened:
        opened.file.seek(int(offset))
        sys.stdout.buffer.writelines(opened.blocks(MAX_BYTES))
