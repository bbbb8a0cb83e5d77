"""Runs an action of a fence agent that switches nothing. The options go to its standard input, as with Pacemaker."""

import contextlib
import json
import os
import signal
import subprocess
import tempfile
from typing import Dict, Optional

SYSTEMCTL_SECONDS = 5


def environment_of_pacemaker() -> Dict[str, str]:
    """Agents inherit it, with any proxy that /etc/default/pacemaker or the unit sets. Only root may read it."""
    argv = ["systemctl", "show", "--property=MainPID", "--value", "pacemaker.service"]
    try:
        pid = int(subprocess.check_output(argv, stderr=subprocess.DEVNULL, timeout=SYSTEMCTL_SECONDS))
        with open(f"/proc/{pid}/environ", "rb") as file:
            entries = [entry.partition("=") for entry in os.fsdecode(file.read()).split("\0")]
        return {name: value for name, _, value in entries if name}
    except (OSError, ValueError, subprocess.SubprocessError):
        return {**os.environ, "PATH": "/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/sbin:/usr/local/bin"}


def main(text: str) -> None:
    request = json.loads(text)
    environment = environment_of_pacemaker()
    # Pacemaker sets these after its start. With PCMK_service, an agent turns off its own time limits of a few seconds.
    environment.update(PCMK_service="pacemaker-fenced", LC_ALL="C")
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
