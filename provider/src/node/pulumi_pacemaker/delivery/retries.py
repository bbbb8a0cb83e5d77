"""Has the deferred mail tried at once. Postfix would otherwise wait for up to maximal_backoff_time after a repair."""

import os
import subprocess
from pathlib import Path

from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.pacemaker.ocf import state_folder

NO_GROUP = 65534


def hops_folder() -> Path:
    """The folder for what a node remembers of its next hops. It outlasts a stop of the agents, but not a reboot."""
    return state_folder().with_name("pulumi-pacemaker-hops")


def request_file(service: str) -> Path:
    """This file is as old as the last request. An automatic drain that has ended before it does not pause."""
    return hops_folder() / f"{service}.retry"


def retry_now(folder: str, queue: str, service: str) -> None:
    flush = ["postqueue", "-c", folder, "-f"]
    if subprocess.call(flush, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, timeout=scaled(20)) == 0:
        return
    # Postfix does not run here. The time of a file says when it is due, and its owner can replace any name.
    deferred = os.path.join(queue, "deferred")
    owner = ["setpriv", f"--reuid={os.stat(deferred).st_uid}", f"--regid={NO_GROUP}", "--clear-groups"]
    subprocess.call([*owner, "find", deferred, "-type", "f", "-exec", "touch", "-cmh", "{}", "+"], cwd="/")
    request_file(service).touch()
