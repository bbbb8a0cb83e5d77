"""Carries out an action of the decision, and logs its reason."""

import syslog
import time

from pulumi_pacemaker.base.log import log
from pulumi_pacemaker.check import recovery
from pulumi_pacemaker.decision.actions import Action, Do
from pulumi_pacemaker.decision.facts import Facts
from pulumi_pacemaker.decision.verdicts import Verdict
from pulumi_pacemaker.network import kernel
from pulumi_pacemaker.network.attachment import holder_of
from pulumi_pacemaker.pacemaker import cluster

# The report of a failure would abort the transition that moves the address, so that gets this head start.
MOVE_SECONDS = 0.6


def carry_out(action: Action, check: str, facts: Facts) -> None:
    """The watcher makes an announcement itself, because it has the sockets."""
    kind, subject, reason, value = action
    node, address = facts.own.name, facts.settings.address
    if kind is Do.SET_VERDICT:
        cluster.publish(check, subject, value)
        if value == Verdict.BANNED.value:
            log(syslog.LOG_ERR, f"banning {address} from this node ({reason})")
        elif subject == node and facts.own.verdict is Verdict.BANNED:
            log(syslog.LOG_NOTICE, f"{address} may run on this node again: {reason}")
    elif kind is Do.SET_LASTING_BAN:
        cluster.publish_permanently(check, subject, value)
    elif kind is Do.SET_GRADE:
        cluster.publish(f"{check}_grade", subject, value)
    elif kind is Do.SET_REASON:
        cluster.publish(f"{check}_reason", subject, value)
        log(syslog.LOG_WARNING, f"the standing of this node: {reason or 'sound'}")
    elif kind is Do.STAY:
        log(syslog.LOG_ERR, f"{subject} stays on this node: {reason}")
    elif kind is Do.RESTART:
        if facts.is_hot and facts.has_address() and subject == facts.settings.service:
            time.sleep(MOVE_SECONDS)
        recovery.request(subject, node, reason)
    elif kind in (Do.CLEAN_UP, Do.CLEAN_UP_ALONE):
        log(syslog.LOG_NOTICE, f"clearing the failure of {subject}: {reason}")
        # Without --force, the failures of the whole group are cleared.
        cluster.clear_failure(subject, node, *(["--force"] if kind is Do.CLEAN_UP_ALONE else []))
    elif kind is Do.REMOVE:
        tables = kernel.read_tables()
        if holder_of(tables, subject):
            log(syslog.LOG_WARNING, f"removing {subject}: {reason}")
            kernel.delete_address(tables.links[holder_of(tables, subject)], subject)
