"""Tells whether another node would have the fault that this one has.

While the check fails on a node, each other node publishes its findings in a transient node attribute: a digest of its
configuration, and then a digest of each of its defects.
"""

import contextlib
import hashlib
import os
import socket
import time
from typing import List

from pulumi_pacemaker.base.bounded import HUNG
from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.base.opening import open_regular
from pulumi_pacemaker.check.probe import plan_for
from pulumi_pacemaker.intake.keys import key_files
from pulumi_pacemaker.intake.load import BUSY
from pulumi_pacemaker.intake.parts import Defect, Inspection
from pulumi_pacemaker.intake.pings import UNGREETED
from pulumi_pacemaker.intake.plan import Plan
from pulumi_pacemaker.intake.visit import Request
from pulumi_pacemaker.postfix.configuration import postconf
from pulumi_pacemaker.postfix.needs import named_files

# The findings of a node whose configuration cannot be read.
UNKNOWN = "unknown"
MAX_HASHED_BYTES = 256 << 20


def attribute_of(check: str) -> str:
    return f"{check}_findings"


def digest(text: str) -> str:
    return hashlib.sha256(os.fsencode(text)).hexdigest()[:12]


def digest_of_defect(defect: Defect) -> str:
    # A server that several nodes share looks busy only to those whose clients have its workers.
    problem = HUNG if defect.problem in (BUSY, UNGREETED) else defect.problem
    # Only a running Postfix has the resolv.conf of its chroot.
    return digest(defect.part if defect.part == "resolver" else f"{defect.part} {defect.name} {problem}")


def digest_of_configuration(plan: Plan) -> str:
    """Covers main.cf, master.cf and the files and plugins that they name. The node's own name and keys do not count."""
    configuration = plan.configuration
    text = repr([(one.name, one.type, one.columns, one.program, one.arguments) for one in configuration.services])
    text += repr(sorted(configuration.settings.items()))
    text += repr([kind for kind in postconf(plan.folder, "-m") if f"{kind}:" in text])
    keys = {path for one in configuration.services for paths in key_files(one.settings) for path in paths}
    for name in (configuration.settings["myhostname"], socket.gethostname()):
        text = text.replace(name, "") if name else text
    for path in sorted(filter(os.path.isfile, named_files(plan.services, configuration) - keys)):
        with contextlib.suppress(OSError), open_regular(path) as opened:
            content = hashlib.sha256()
            for block in opened.blocks(MAX_HASHED_BYTES):
                content.update(block)
            text += path + content.hexdigest()
    return digest(text)


def findings_of(request: Request, unit: str) -> str:
    plan = plan_for(request, unit, Cache())
    if not plan:
        return UNKNOWN
    defects = Inspection(plan.parts, request.reply_seconds, time.monotonic()).defects()
    return "-".join([digest_of_configuration(plan), *sorted(set(map(digest_of_defect, defects)))])


def marks_of(causes: List[Defect], request: Request, unit: str) -> List[str]:
    """The digests by which the findings of another node show that it has one of the causes too."""
    plan = plan_for(request, unit, Cache()) if any(one.problem == "configuration" for one in causes) else None
    return [digest_of_configuration(plan)] if plan else [digest_of_defect(one) for one in causes]
