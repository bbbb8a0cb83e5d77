"""The sensor of the next hops. It runs beside the monitor, and publishes their answers in a node attribute."""

import contextlib
import json
import os
import re
import subprocess
import syslog
import time
from typing import Dict

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.base.log import log, log_exception
from pulumi_pacemaker.decision.facts import Facts
from pulumi_pacemaker.decision.hops import Admission, Answer, Answers, callers, is_called, refused_routes
from pulumi_pacemaker.delivery import retries
from pulumi_pacemaker.delivery.hops import hop_in
from pulumi_pacemaker.nexthop import pacing, trial
from pulumi_pacemaker.pacemaker import cluster, companions, ties
from pulumi_pacemaker.postfix import queued, refusals
from pulumi_pacemaker.postfix.instance import folder_of, setting

# The pause between two looks at whether a trial is due, and the same while another node waits for one.
LOOK_SECONDS = 15
CALLED_SECONDS = 4
# While Postfix defers or returns mail, a result is at most this old.
TROUBLED_SECONDS = 45
# `routingAgents` in mail/queues/model/drainHandicaps.ts is the same.
ROUTING_AGENTS = re.compile(r":(IPsrcaddr|Route|iface-.*|awseip)$")


def attribute_of(check: str) -> str:
    return f"{check}_hops"


def read_answers(attribute: str) -> Answers:
    with contextlib.suppress(ValueError, TypeError, AttributeError):
        found = json.loads(attribute or "{}").items()
        return {route: Answer(int(rank), bool(is_certain), tuple(after)) for route, (rank, is_certain, after) in found}
    return {}


def pause_of(facts: Facts) -> int:
    return CALLED_SECONDS if is_called(facts.own.name, facts.own.hops, facts.hops_of_peers()) else LOOK_SECONDS


def lacks_route(status: cluster.Status, facts: Facts) -> bool:
    """Whether a resource on another node gives the stack its source address or its route."""
    tied = ties.tied_ids(status.cib, facts.settings.service)
    return any(
        ROUTING_AGENTS.search(ties.agent_of(status.cib, one))
        and facts.own.name not in status.running_nodes(one.attrib["id"])
        for one in status.cib.findall("configuration/resources//primitive")
        if one.get("id") in tied
    )


def has_trouble(queue: str, is_refused: bool) -> bool:
    """Postfix pauses ever longer between its attempts, so on a refused node any deferred message counts."""
    lately = time.time() - 2 * TROUBLED_SECONDS
    with contextlib.suppress(OSError):
        # A message that is returned has a file in this folder for a moment.
        if os.path.getmtime(os.path.join(queue, "bounce")) > lately:
            return True
    return any(is_refused or one.entered > lately for one in queued.messages(queue, "deferred"))


def review(check: str, status: cluster.Status, facts: Facts, folder: str, cache: Cache) -> Answers:
    if not facts.settings.tests_intake or not pacing.can_try() or lacks_route(status, facts):
        refusals.keep_refused(folder, [])
        return {}
    node, earlier, others = facts.own.name, facts.own.hops, facts.hops_of_peers()
    queue, is_fresh = setting(folder, "queue_directory", cache), is_called(node, earlier, others)
    is_troubled, began = has_trouble(queue, bool(refused_routes(earlier, others))), time.monotonic()
    floating = list(companions.addresses_of(status.cib, facts.settings.service).values())
    seconds = 0 if is_fresh else TROUBLED_SECONDS if is_troubled else pacing.PAUSE_SECONDS
    admissions: Dict[str, int] = {trial.SERVED: Admission.FULL, trial.PARTLY: Admission.PARTIAL}
    answers: Answers = {}
    results = pacing.try_next_hops(folder, floating, seconds)
    for result in results:
        admission, before = int(admissions.get(result.outcome, Admission.NONE)), earlier.get(result.name)
        if result.outcome == trial.UNTESTED:
            continue
        answered = before.after if before and before.admission == admission else ()
        # A refused login stands, because it must not be repeated.
        is_answer = result.at >= began or result.held_until > began
        after = tuple(one for one in callers(node, result.name, admission, others) if is_answer or one in answered)
        answers[result.name] = Answer(admission, result.is_certain, after)
        if admission != (before.admission if before else Admission.FULL):
            words = "serves this node" if admission == Admission.FULL else f"does not serve this node: {result.reason}"
            log(syslog.LOG_WARNING, ascii(f"the next hop {result.next_hop} {words}")[1:-1])
    refused = refused_routes(answers, others)
    servers = [hop_in(one.reason) for one in results if one.name in refused and one.outcome != trial.UNREACHABLE]
    refusals.keep_refused(folder, [one.name for one in servers if one])
    if any(route in earlier and one.admission > earlier[route].admission for route, one in answers.items()):
        with contextlib.suppress(OSError, subprocess.SubprocessError):
            retries.retry_now(folder, queue, facts.settings.service)
    return answers


def publish(check: str, status: cluster.Status, facts: Facts, cache: Cache) -> None:
    try:
        folder = folder_of(status.unit_of(facts.settings.service), cache)
        answers = review(check, status, facts, folder, cache) if folder else {}
    except Exception:
        log_exception("the next hops could not be tried", syslog.LOG_WARNING)
        answers = {}
    if answers != facts.own.hops:
        text = json.dumps(answers, separators=(",", ":"), sort_keys=True)
        cluster.publish(attribute_of(check), facts.own.name, text if answers else None)
