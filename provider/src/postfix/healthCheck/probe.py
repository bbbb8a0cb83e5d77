"""Runs the intake test for the health check, and reduces its result to what the agent decides by."""

import subprocess
import syslog
from typing import List, NamedTuple, Optional

from bounded import HUNG
from instance import folder_of
from intake import Plan, examine, examine_greeting, is_below, make_plan
from parts import Defect, start_tests
from visit import Request, Result

SYMPTOMS = {
    "suspended": "a signal has stopped the master process",
    "silent": "no greeting within {seconds:g} s",
    "closed": "the connection was closed without a greeting",
    "unreachable": "no connection ({error})",
}


class Problem(NamedTuple):
    text: str
    # Whether a restart of Postfix may help.
    is_postfix_at_fault: bool = True
    # The systemd services that listen and do not reply.
    hung_units: List[str] = []
    # Whether the cause would move with Postfix, so that no other node is better.
    moves_along: bool = False


def plan_for(request: Request, unit: str) -> Optional[Plan]:
    """Returns None if the configuration of this unit's Postfix is unknown, or has no service at the address."""
    try:
        folder = folder_of(unit)
        if folder is None:
            return None
        plan = make_plan(request, folder)
    except subprocess.SubprocessError as error:
        syslog.syslog(syslog.LOG_WARNING, f"the configuration of {unit} cannot be read: {error}")
        return None
    return plan if plan.services else None


def problem_of(result: Result, request: Request, unit: str) -> Optional[Problem]:
    if result["outcome"] in SYMPTOMS:
        return Problem(SYMPTOMS[result["outcome"]].format(**result))
    defects = [Defect(**one) for one in result.get("defects", []) if one["refuses"]]
    if not defects:
        return None
    queue = [one for one in defects if one.part == "queue"]
    # A server whose socket is in a frozen queue is not to blame.
    units = [] if queue else [one.unit for one in defects if one.unit and one.problem in (HUNG, "closed")]
    return Problem(
        "; ".join(one.text for one in defects),
        any(one.part == "Postfix" for one in defects) or unit in units,
        units,
        any(one.problem == "full" and is_below(one.name, request.mounts) for one in queue),
    )


def probe_intake(request: Request, unit: str) -> Optional[Problem]:
    plan = plan_for(request, unit)
    if plan:
        return problem_of(examine(request, plan), request, unit)
    return None if request.role == "stopped" else probe_greeting(request, unit, names_cause=False)


def probe_greeting(request: Request, unit: str, names_cause: bool) -> Optional[Problem]:
    """Only the dialogue up to EHLO decides. The parts are tested beside it, and only for the text."""
    plan = plan_for(request, unit) if names_cause else None
    collect = start_tests(plan.before_dialogue if plan else [], request.reply_seconds)
    problem = problem_of(examine_greeting(request), request, unit)
    causes = [one.text for one in collect() if one.refuses]
    return problem._replace(text="; ".join([*causes, problem.text])) if problem else None
