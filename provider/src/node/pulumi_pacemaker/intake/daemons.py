"""Asks the daemons that receive a message whether they accept their settings.

A daemon reads its parameters first. Without the type of its socket, which only the master passes, it then exits before
it has opened a table or the queue.
"""

import os
import re
import subprocess
from functools import partial
from typing import List

from pulumi_pacemaker.base.bounded import Step
from pulumi_pacemaker.intake.standalone import PRIVATE_LOG, environment_of, option_arguments, program_of
from pulumi_pacemaker.postfix.configuration import Configuration, Service, with_helpers

HELPERS = ("cleanup", "trivial-rewrite", "proxymap", "anvil", "tlsmgr", "tlsproxy", "dnsblog", "verify", "postlogd")
EXPECTED_END = "fatal: no transport type specified"


def start_errors(service: Service, configuration: Configuration, folder: str, seconds: float) -> List[str]:
    """The fatal errors of the SMTP service, and of the daemons that it may wait for."""
    daemons = with_helpers(service, configuration.services)
    daemons += [one for one in configuration.services if one.program in HELPERS]
    steps = [Step(partial(last_words, one, folder), seconds) for one in daemons if folder and os.geteuid() == 0]
    return [text for text in [step.result() for step in steps] if text.startswith("fatal") and text != EXPECTED_END]


def last_words(service: Service, folder: str) -> str:
    # The master tells a daemon of a process limit of one, and of none.
    limit = {"1": ["-l"], "0": ["-z"]}.get(service.columns[4], [])
    argv = [program_of(service), "-V", "-u", "-n", service.name, *limit, *option_arguments(service, PRIVATE_LOG)]
    with subprocess.Popen(argv, stderr=subprocess.PIPE, env=environment_of(service, folder)) as daemon:
        for line in daemon.stderr or []:
            found = re.match(r"\S+: (fatal: .*)", line.decode("utf-8", "replace"))
            if found:
                # It would wait for a second before it exits.
                daemon.kill()
                return found.group(1)
    return ""
