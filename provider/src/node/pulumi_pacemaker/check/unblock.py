"""Restarts a hung qmgr or required service, which keeps mail from leaving a Postfix that accepts it.

A restart needs two proofs: mail has waited for that part, and the part does not answer the check either. Both come
from the queue and the part itself, and never from the log. A server that is busy with a session is left alone.
"""

import os
import signal
import socket
import syslog
import time
from typing import Any, Dict, List, Optional

from pulumi_pacemaker.base.bounded import HUNG, Step
from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.base.log import log
from pulumi_pacemaker.base.owners import listeners_at, listeners_of_path, sockets_on, unit_of
from pulumi_pacemaker.base.workers import sessions_at
from pulumi_pacemaker.check import recovery
from pulumi_pacemaker.check.notes import Notes
from pulumi_pacemaker.delivery.hops import Hop
from pulumi_pacemaker.delivery.stalls import Survey
from pulumi_pacemaker.pacemaker import cluster
from pulumi_pacemaker.postfix import queued
from pulumi_pacemaker.postfix.configuration import read_configuration
from pulumi_pacemaker.postfix.instance import folder_of, setting

# The pause between two looks at the deliveries.
REVIEW_SECONDS = 20
# This is shorter than the wait before "explain" warns, so that a restart which helps causes no warning.
PATIENCE_SECONDS = 60
# A part that is only busy gets at least this long to answer.
ANSWER_SECONDS = 10

QUEUES = ("incoming", "active", "deferred")
QMGR = Hop("qmgr")


def review_deliveries(
    status: cluster.Status, service: str, node: str, notes: Notes, timeout: float, cache: Cache
) -> None:
    folder = folder_of(status.unit_of(service), cache)
    if folder is None:
        return
    if not any(queued.messages(setting(folder, "queue_directory", cache), *QUEUES)):
        notes.forget("awaited")
        return
    survey, seconds = Survey(read_configuration(folder), 0), max(timeout, ANSWER_SECONDS)
    for hop in idle_parts(survey, notes.facts):
        if hop == QMGR:
            restart_qmgr(survey, notes, seconds)
            continue
        unit = unit_at(hop, survey.queue)
        resources = recovery.running_units(status, service, node, [unit] if unit else [])
        if resources and hangs(hop, survey.queue, seconds) and notes.may_unblock():
            log(syslog.LOG_ERR, f"{service} delivers no mail: {unit} does not answer")
            # The restarted server gets the whole patience again.
            notes.forget("awaited")
            for resource in resources:
                recovery.request(resource, node, "mail waits for it")


def idle_parts(survey: Survey, facts: Dict[str, Any]) -> List[Hop]:
    """The parts that have taken none of their waiting messages within the patience. A busy one takes some."""
    # A message can move between the queues while they are listed, which at worst delays a restart.
    present = {one: set(map(os.path.basename, queued.files_below(os.path.join(survey.queue, one)))) for one in QUEUES}
    anywhere = {name for names in present.values() for name in names}
    waiting = {hop: [one.id for one in delays] for hop, delays in survey.waiting_for_local_servers().items()}
    waiting[QMGR] = [os.path.basename(one.path) for one in queued.messages(survey.queue, "incoming")]
    earlier, now, idle = facts.get("awaited", {}), time.monotonic(), []
    facts["awaited"] = {}
    for hop in filter(waiting.get, waiting):
        since, names = earlier.get(str(hop), (now, []))
        if not (present["incoming"] if hop == QMGR else anywhere).issuperset(names):
            since = now
        facts["awaited"][str(hop)] = (since, waiting[hop])
        if now - since >= PATIENCE_SECONDS:
            idle.append(hop)
    return idle


def restart_qmgr(survey: Survey, notes: Notes, seconds: float) -> None:
    """The master starts a new qmgr, as it does after its own watchdog has ended one. No session is affected."""

    def ask_for_scan() -> None:
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(os.path.join(survey.queue, "public/qmgr"))
            connection.sendall(b"I\0")
            # qmgr closes the connection when it has read the request.
            connection.recv(1)

    managers = [one for one in survey.daemons if one.name in ("qmgr", "oqmgr")]
    is_hung = any(one.is_stopped for one in managers) or Step(ask_for_scan, seconds).result() == HUNG
    if managers and is_hung and notes.may_unblock():
        log(syslog.LOG_ERR, "restarting qmgr: it does not answer, and mail waits in the incoming queue")
        for manager in managers:
            os.kill(manager.pid, signal.SIGKILL)


def unit_at(hop: Hop, queue: str) -> Optional[str]:
    if hop.is_socket_file():
        listeners = listeners_of_path(hop.path(queue))
    else:
        listeners = listeners_at(sockets_on(hop.port), [hop.address]) if hop.port else []
    return next(filter(None, (unit_of(one) for one in listeners if one.pid != 1)), None)


def hangs(hop: Hop, queue: str, seconds: float) -> bool:
    def await_greeting() -> None:
        if hop.is_socket_file():
            connection = socket.socket(socket.AF_UNIX)
            connection.connect(hop.path(queue))
        else:
            connection = socket.create_connection((hop.address, hop.port))
        with connection:
            connection.recv(4096)
            connection.sendall(b"QUIT\r\n")

    step = Step(await_greeting, seconds)
    # One look could fall between two sessions.
    moments = (step.deadline - seconds / 2, step.deadline)
    is_busy = any(not step.ends_by(one) and sessions_at(hop.place(queue), greets=True) for one in moments)
    return step.result() == HUNG and not is_busy
