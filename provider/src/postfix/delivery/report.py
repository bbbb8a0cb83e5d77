"""Prints a `DeliveryReport` of index.ts as JSON.

The arguments are the id of the Postfix resource, the seconds after which mail counts as waiting, and the command that
prints the folder of the configuration.
"""

import heapq
import json
import os
import subprocess
import sys
import time
from typing import Dict, Optional

import pauses
import queued
from certificates import certificates_of, configuration_of
from findings import quotable
from owners import output_of
from stalls import MOST_MESSAGES, Stall, Survey


def waiting_mail(settings: Dict[str, str]) -> Optional[Dict[str, object]]:
    queue, now = settings["queue_directory"], time.time()
    messages = list(queued.messages(queue, *queued.FLOWING, "deferred"))
    if not messages:
        return None
    oldest = heapq.nsmallest(MOST_MESSAGES, messages, key=lambda one: one.entered)
    scan_seconds = queued.seconds_of(settings.get("queue_run_delay", "300s"))
    due = min(one.due + scan_seconds if one.queue == "deferred" else one.entered for one in messages)
    reasons = (deferral.reason for one in oldest for deferral in queued.deferrals_of(queue, one))
    return {
        "messages": len(messages),
        "seconds": int(now - min(map(queued.arrival_of, oldest))),
        "overdueSeconds": max(0, int(now - due)),
        "reason": quotable([next(reasons, "")])[0],
    }


def describe(stall: Stall) -> Dict[str, object]:
    return dict(cause=stall.cause, messages=stall.messages, seconds=stall.seconds, reason=quotable([stall.reason])[0])


def abandoned_pause(service: str) -> Optional[str]:
    """The nftables table that still pauses new connections, although no move is under way."""
    table = pauses.table_name(service)
    try:
        is_in_force = any("elements" in line for line in output_of("nft", "list", "set", "inet", table, "ports"))
    except (OSError, subprocess.CalledProcessError):
        return None
    return table if is_in_force and pauses.is_abandoned(service) else None


def main() -> None:
    service, patience, *command = sys.argv[1:]
    configuration = configuration_of(command)
    report: Dict[str, object] = {"certificates": certificates_of(configuration)}
    if os.access(os.path.join(configuration.settings["queue_directory"], "deferred"), os.R_OK):
        stall = next(Survey(configuration, float(patience)).stalls(), None)
        report["queue"] = {
            "waiting": waiting_mail(configuration.settings),
            "stall": stall and describe(stall),
        }
        report["pauseTable"] = abandoned_pause(service)
    print(json.dumps(report))
