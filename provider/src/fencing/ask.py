"""Runs an action of a fence agent that switches nothing. The options go to its standard input, as with Pacemaker."""

import contextlib
import json
import os
import signal
import subprocess
import tempfile
from typing import Optional


def main(text: str) -> None:
    request = json.loads(text)
    environment = {**os.environ, "PATH": "/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/sbin:/usr/local/bin"}
    # Python's warnings about the agent's own source would hide its message.
    environment["PYTHONWARNINGS"] = "ignore"
    code: Optional[int] = None
    # A child of the agent could keep a pipe open after the agent has ended.
    with tempfile.TemporaryFile() as output:
        agent = subprocess.Popen(
            [request["path"]],
            stdin=subprocess.PIPE,
            stdout=output,
            stderr=output,
            env=environment,
            start_new_session=True,
        )
        try:
            agent.communicate(request["input"].encode(), request["seconds"])
            code = agent.returncode
        except subprocess.TimeoutExpired:
            with contextlib.suppress(OSError):
                os.killpg(agent.pid, signal.SIGKILL)
        output.seek(0)
        said = output.read().decode(errors="replace")
    print(json.dumps({"code": code, "output": said, "isRoot": os.geteuid() == 0}))
