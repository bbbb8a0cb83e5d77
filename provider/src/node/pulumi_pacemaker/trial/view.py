"""Runs a command that sees the staged copies of files at their real paths.

Arguments: COPY_OF_ROOT PATH... -- COMMAND...
"""

import contextlib
import os
import signal
import sys
import tempfile

from pulumi_pacemaker.trial import sandbox


def main() -> None:
    end = sys.argv.index("--")
    (root, *paths), command = sys.argv[1:end], sys.argv[end + 1 :]
    # On a node that permits no namespaces, the command sees the node's own files.
    with contextlib.suppress(OSError):
        sandbox.system_call("unshare", sandbox.CLONE_NEWNS)
        sandbox.mount("none", "/", sandbox.MS_REC | sandbox.MS_PRIVATE)
        sandbox.replace_paths({path: root + path for path in paths}, tempfile.mkdtemp(prefix="view-", dir=root))
    # The start of Python has changed these two.
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    os.execvpe(command[0], command, {**os.environ, "LC_ALL": "C"})
