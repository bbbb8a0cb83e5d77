"""Holds, releases, retries or deletes messages that have been listed, and prints a `Handled` of queuedMessages.ts.

The arguments are the action, the queues in which it applies, the arrival times by queue id as JSON, and the command
that prints the folder of the configuration.
"""

import json
import os
import re
import subprocess
import sys
from typing import Dict, Iterator, List

from pulumi_pacemaker.delivery import pinning
from pulumi_pacemaker.delivery.attempts import daemons_of
from pulumi_pacemaker.delivery.tools import Tools, tools_of

# The option of postsuper, and what it says of each message that it has changed.
POSTSUPER = {"hold": ("-h", "placed on hold"), "release": ("-H", "released from hold"), "delete": ("-d", "removed")}


def with_postsuper(tools: Tools, action: str, queues: List[str], batch: Dict[str, int]) -> Iterator[str]:
    option, words = POSTSUPER[action]
    names = "".join(f"{name}\n" for name in batch).encode()
    result = subprocess.run(
        tools.command("postsuper", option, "-", *queues), input=names, stderr=subprocess.PIPE, check=False
    )
    yield from re.findall(rf"(?m): (\w+): {words}$", result.stderr.decode("utf-8", "replace"))
    result.check_returncode()


def retry(tools: Tools, batch: Dict[str, int], is_running: bool) -> Iterator[str]:
    for name, descriptor in batch.items():
        if is_running:
            subprocess.check_output(tools.command("postqueue", "-i", name), stderr=subprocess.PIPE)
        else:
            # The time of its file says when a message is due, also to the automatic drain.
            os.utime(descriptor)
        yield name


def main() -> None:
    action, queues, arrivals = sys.argv[1], sys.argv[2].split(), json.loads(sys.argv[3])
    done: List[str] = []
    with tools_of(sys.argv[4:]) as tools:
        is_running = bool(daemons_of(tools.queue))
        reply = {"done": done, "runs": is_running}
        try:
            for batch in pinning.batches(tools.queue, queues, arrivals):
                if action == "retry":
                    done.extend(retry(tools, batch, is_running))
                else:
                    done.extend(with_postsuper(tools, action, queues, batch))
        except subprocess.CalledProcessError as error:
            reply["error"] = error.stderr.decode("utf-8", "replace").strip().rpartition("\n")[2] or str(error)
        except OSError as error:
            reply["error"] = str(error)
    print(json.dumps(reply))
