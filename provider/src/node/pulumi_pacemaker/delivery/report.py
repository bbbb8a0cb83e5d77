"""Prints a `DeliveryReport` of mail/intake/model/delivery.ts as JSON.

The arguments are the id of the Postfix resource, the seconds after which mail counts as waiting, and the command that
prints the folder of the configuration.
"""

import heapq
import json
import os
import re
import subprocess
import sys
import time
from typing import Any, Dict, List, Optional, Tuple

from pulumi_pacemaker.base.findings import quotable
from pulumi_pacemaker.base.owners import output_of, read_text
from pulumi_pacemaker.delivery import pauses
from pulumi_pacemaker.delivery.certificates import certificates_of, configuration_of
from pulumi_pacemaker.delivery.stalls import MOST_MESSAGES, Sample, Stall, Survey
from pulumi_pacemaker.postfix import queued
from pulumi_pacemaker.postfix.configuration import seconds_of
from pulumi_pacemaker.postfix.maillog import read_log

# A busy mailbox, a server or a name server out of reach, and a failure of TLS.
TRANSIENT = ("4.2.0", "4.4.1", "4.4.2", "4.4.3", "4.7.4", "4.7.5", "4.7.10")
# Postfix gives this status if it cannot bind to its source address.
UNBOUND = "4.4.0"


def only_defers(deferral: queued.Deferral) -> bool:
    """A drain records a permanent failure with a status of 4.x.x too, so the class of the status says nothing."""
    reply = re.search(r"(?:said|refused to talk to me): ([45])\d\d", deferral.reason)
    if reply:
        return reply.group(1) == "4"
    return deferral.status in TRANSIENT or deferral.reason.startswith("temporary failure")


def lifetime_of(settings: Dict[str, str], message: queued.Message) -> int:
    """The record of the type S has the sender, which is empty in a notice. The default unit is the day."""
    is_notice = b"S\0" in queued.read_start(message.path)[:1024]
    names = ["maximal_queue_lifetime", *(["bounce_queue_lifetime"] if is_notice else [])]
    values = [settings.get(name, "5d") for name in names]
    return min(seconds_of(value + "d" if value.isdigit() else value, 5 * 86400) for value in values)


def stuck_mail(settings: Dict[str, str], messages: List[queued.Message], total: int) -> Optional[Dict[str, object]]:
    """`StuckMail` in mail/intake/model/delivery.ts describes the result. The messages may be a sample of the total."""
    found: List[Tuple[float, str, str]] = []
    for message in messages:
        age = time.time() - queued.arrival_of(message)
        deferrals = queued.deferrals_of(settings["queue_directory"], message)
        failure = next((one for one in deferrals if not only_defers(one)), None)
        if failure:
            found.append((age, "unbound" if failure.status == UNBOUND else "failed", failure.reason))
        elif message.queue != "maildrop" and age > lifetime_of(settings, message):
            found.append((age, "expired", deferrals[0].reason if deferrals else ""))
    if not found:
        return None
    age, cause, reason = max(found)
    sample = Sample(len(messages), len(found)) if total > len(messages) else None
    return describe(Stall(cause, total if sample else len(found), int(age), reason, sample=sample))


def pickup_failure(settings: Dict[str, str]) -> str:
    """Only the log says why a message stays in the maildrop queue."""
    pattern = r"^[^\]]*/cleanup\[\d+\]: (?:warning: |\w+: (?=(?:milter-)?reject: ))(.*)"
    found = [one for line in read_log(settings, time.time() - 300) for one in re.findall(pattern, line.text)]
    return str(found[-1]) if found else ""


def waiting_mail(settings: Dict[str, str], is_passive: bool) -> Optional[Dict[str, Any]]:
    queue, now = settings["queue_directory"], time.time()
    messages = list(queued.messages(queue, *queued.FLOWING, "deferred"))
    if not messages:
        return None
    oldest = heapq.nsmallest(MOST_MESSAGES, messages, key=lambda one: one.entered)
    is_sample = len(messages) >= queued.MOST_FILES
    total = queued.count(queue, *queued.FLOWING, "deferred") if is_sample else len(messages)
    scan_seconds = seconds_of(settings.get("queue_run_delay", ""), 300)
    due = min(one.due + scan_seconds if one.queue == "deferred" else one.entered for one in messages)
    reasons = (deferral.reason for one in oldest for deferral in queued.deferrals_of(queue, one))
    reason = next(reasons, "") or (pickup_failure(settings) if oldest[0].queue == "maildrop" else "")
    return {
        "messages": total,
        "seconds": int(now - min(map(queued.arrival_of, oldest))),
        "overdueSeconds": max(0, int(now - due)),
        "reason": quotable([reason])[0],
        "stuck": stuck_mail(settings, oldest if is_sample else messages, total) if is_passive else None,
    }


def describe(stall: Stall) -> Dict[str, object]:
    found = dict(cause=stall.cause, messages=stall.messages, seconds=stall.seconds, reason=quotable([stall.reason])[0])
    return dict(found, sample=stall.sample._asdict()) if stall.sample else found


def abandoned_pause(service: str) -> Optional[str]:
    """The nftables table that still pauses new connections, although no move is under way."""
    table = pauses.table_name(service)
    try:
        is_in_force = any("elements" in line for line in output_of("nft", "list", "set", "inet", table, "ports"))
    except (OSError, subprocess.CalledProcessError):
        return None
    return table if is_in_force and pauses.is_abandoned(service) else None


def is_passive(survey: Survey) -> bool:
    """Whether Postfix is stopped on this node, or runs only for a drain."""
    return all("/pulumi-pacemaker-drain" in read_text(f"/proc/{one.parent}/cgroup") for one in survey.daemons[:1])


def main() -> None:
    service, patience, *command = sys.argv[1:]
    configuration = configuration_of(command)
    report: Dict[str, object] = {"certificates": certificates_of(configuration)}
    if os.access(os.path.join(configuration.settings["queue_directory"], "deferred"), os.R_OK):
        survey = Survey(configuration, float(patience))
        stall = next(survey.stalls(), None)
        report["queue"] = {
            "waiting": waiting_mail(configuration.settings, is_passive(survey)),
            "stall": stall and describe(stall),
        }
        report["pauseTable"] = abandoned_pause(service)
    print(json.dumps(report))
