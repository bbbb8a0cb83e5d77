"""Puts questions to a throw-away Postfix that runs on the node's present files."""

import os
import tempfile
from typing import Callable

from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.postfix.configuration import read_configuration
from pulumi_pacemaker.trial import sandbox
from pulumi_pacemaker.trial.questions import Questions, networks_of
from pulumi_pacemaker.trial.sandbox import Result
from pulumi_pacemaker.trial.throwaway import ThrowawayPostfix

SECONDS = scaled(25)


def ask_present_files(folder: str, ask: Callable[[Questions], Result], finds_routes: bool = False) -> Result:
    """Any failure is an OSError."""

    def work() -> Result:
        os.umask(0o022)
        configuration, networks = read_configuration(folder, also=["alias_database"]), networks_of(folder)
        sandbox.make_read_only_except(scratch)
        postfix = ThrowawayPostfix(configuration, folder, scratch)
        postfix.install("", [])
        questions = Questions(postfix, configuration, networks)
        if finds_routes:
            questions.add_deliveries()
        with sandbox.private_network():
            return ask(questions)

    # The folder stays empty. It is the mount point of the sandbox's own file system.
    with tempfile.TemporaryDirectory(prefix="pulumi-pacemaker-", dir="/run") as scratch:
        return sandbox.in_background(work, has_namespaces=True)(SECONDS)
