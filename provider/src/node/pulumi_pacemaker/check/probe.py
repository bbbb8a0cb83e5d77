"""Runs the intake test for the health check, and reduces its result to what the agent decides by."""

import contextlib
import math
import subprocess
import syslog
import time
from typing import List, NamedTuple, Optional, Tuple

from pulumi_pacemaker.base.bounded import HUNG
from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.base.log import log
from pulumi_pacemaker.decision.grades import Grade
from pulumi_pacemaker.intake.intake import Examination
from pulumi_pacemaker.intake.parts import Defect
from pulumi_pacemaker.intake.plan import Plan, is_below, make_plan, plan_of_port
from pulumi_pacemaker.intake.silence import cleanup_looks_stuck
from pulumi_pacemaker.intake.standalone import SPINNING_MASTER, STOPPED_MASTER
from pulumi_pacemaker.intake.visit import Request, Result
from pulumi_pacemaker.postfix.instance import folder_of, setting
from pulumi_pacemaker.postfix.master import master_of
from pulumi_pacemaker.postfix.needs import port_of

SYMPTOMS = {
    "suspended": "a signal has stopped the master process",
    "silent": "no greeting within {seconds:g} s",
    "closed": "the connection was closed without a greeting",
    "unreachable": "no connection ({error})",
}


class Problem(NamedTuple):
    text: str
    # The same without the words of Postfix, which may quote a file, for every reader of the CIB.
    reason: str
    # Whether a restart of Postfix may help.
    is_postfix_at_fault: bool = True
    # The systemd services that listen and do not reply.
    hung_units: List[str] = []
    # Whether the cause would move with Postfix, so that no other node is better.
    moves_along: bool = False
    # The causes that another node may have too: servers, tables, and errors in the configuration.
    shareable: List[Defect] = []
    # Whether the queue cannot take a message, which no start of Postfix changes.
    is_in_queue: bool = False
    grade: int = Grade.GREETING


def plan_for(request: Request, unit: str, cache: Cache) -> Optional[Plan]:
    """Returns None if the configuration of this unit's Postfix is unknown."""
    try:
        folder = folder_of(unit, cache)
        if folder is None:
            return None
        return make_plan(request, folder, cache)
    except (subprocess.SubprocessError, OSError) as error:
        log(syslog.LOG_WARNING, f"the configuration of {unit} cannot be read: {error}")
        return None


def master_pid(unit: str, cache: Cache) -> int:
    """Returns 0 if the unit has no master, or none that can be found."""
    with contextlib.suppress(subprocess.SubprocessError, OSError):
        folder = folder_of(unit, cache)
        master = master_of(setting(folder, "queue_directory", cache)) if folder else None
        return master.pid if master else 0
    return 0


def reason_of(defect: Defect) -> str:
    if defect.part != "Postfix" or defect in (SPINNING_MASTER, STOPPED_MASTER):
        return defect.text
    return (
        f"{'Postfix reports an error' if defect.problem == 'configuration' else 'the dialogue fails'} at {defect.name}"
    )


def problem_of(result: Result, request: Request, unit: str) -> Optional[Problem]:
    defects: List[Defect] = [one for one in result.get("defects", []) if one.refuses]
    symptoms = [SYMPTOMS[result["outcome"]].format(**result)] if result["outcome"] in SYMPTOMS else []
    if not defects and not symptoms:
        return None
    queue = [one for one in defects if one.part == "queue"]
    # A server whose socket is in a frozen queue is not to blame.
    units = [] if queue else [one.unit for one in defects if one.unit and one.problem in (HUNG, "closed")]
    greets = request.needs_mail and not symptoms and not {SPINNING_MASTER, STOPPED_MASTER} & set(defects)
    return Problem(
        "; ".join([*(one.text for one in defects), *symptoms]),
        "; ".join([*map(reason_of, defects), *symptoms]),
        bool(symptoms) or unit in units or any(one.part == "Postfix" for one in defects),
        units if request.needs_mail else [],
        any(one.problem == "full" and is_below(one.name, request.mounts) for one in queue),
        [] if queue else [one for one in defects if one.problem != "dialogue"],
        bool(queue),
        Grade.PORT if not queue and result["port"] != request.port else Grade.INTAKE if greets else Grade.GREETING,
    )


def probe(
    request: Request, unit: str, visits: List[float], cache: Cache, due: float = math.inf
) -> Tuple[Optional[Problem], List[str]]:
    """Also returns the doubts. A test that begins a little after it was `due` still ends on time."""
    began = max(min(due, time.monotonic()), time.monotonic() - request.accept_seconds / 4)
    plan = plan_for(request, unit, cache)
    if request.role == "stopped" and not (plan and plan.services):
        return None, ["Postfix has no SMTP service at the address"] if plan else []
    if plan and not request.needs_mail:
        plan = plan._replace(services=[one for one in plan.services if port_of(one) == request.port][:1])
    if not plan or not plan.services:
        plan, request = plan_of_port(request.port), request._replace(needs_mail=False)
    # A standby is asked at the loopback address, which does not show that it listens at the floating one.
    port = port_of(plan.services[0])
    request = request._replace(port=port, ports=list(dict.fromkeys([port, *request.ports])))
    if request.role == "running" and request.needs_mail and not request.is_thorough:
        request = request._replace(is_thorough=cleanup_looks_stuck())
    return problem_of(Examination(request, plan, began, visits).result(), request, unit), list(plan.unloaded)
