"""Answers whether this node takes mail, and if not, why. It delivers no message.

What Postfix has told real clients decides first, and then what it tells our dialogue. The tests of the parts name the
cause. They decide only where Postfix cannot be asked as a remote client would ask it.
"""

import json
import os
import subprocess
import sys
import time
from typing import List, Optional

from clients import Clients, is_within, read_recent_log
from configuration import Service
from dialogues import FAILURES, Dialogues, refusing
from needs import port_of
from owners import output_of
from parts import Defect, Inspection
from plan import Plan, make_plan, plan_of_port
from replies import blamed, failed_resolver
from silence import looks_stuck
from visit import Request, Result, Visit

# If Postfix has accepted mail this recently, a failed test waits for the next message before it counts.
TRAFFIC_SECONDS = 60
POLL_SECONDS = 0.5


def tolerated(defects: List[Defect]) -> List[Defect]:
    return [one._replace(refuses=False) for one in defects]


class Examination:
    """The test of a node on which Postfix runs."""

    def __init__(self, request: Request, plan: Plan, began: float) -> None:
        self.request = request
        self.plan = plan
        self.began = began
        self.inspection = Inspection(plan.parts, request.reply_seconds, began)
        self.log = read_recent_log(plan.configuration) if plan.folder else []
        if request.is_thorough:
            self.inspection.start()

    def result(self) -> Result:
        results: List[Result] = []
        for service in self.plan.services:
            results.append({"port": port_of(service), **self.judge(service)})
            if results[-1]["outcome"] in FAILURES:
                return self.with_remarks(results[-1], [])
        return self.with_remarks(results[0], [one for result in results[1:] for one in result.get("defects", [])])

    def with_remarks(self, result: Result, remarks: List[Defect]) -> Result:
        if self.request.is_thorough and result["outcome"] != "suspended":
            remarks = remarks + self.inspection.defects()
        listed = {(one.part, one.name): one for one in result.get("defects", [])}
        for remark in tolerated(remarks):
            listed.setdefault((remark.part, remark.name), remark)
        return {**result, "defects": list(listed.values())}

    def judge(self, service: Service) -> Result:
        request, clients = self.request, self.clients_of(service)
        is_stuck = service is self.plan.services[0] and looks_stuck(port_of(service))
        # A message that was accepted just before a fault began must not delay the health check by an interval.
        is_doubtful = request.is_thorough or is_stuck or clients.shows_trouble()
        if clients.has_accepted_within(request.news_seconds) and (request.is_retry or not is_doubtful):
            return {"outcome": "answered"}
        result = Dialogues(request, self.plan, self.inspection, self.began).hold(service, clients, is_stuck)
        if result["outcome"] not in FAILURES and request.needs_mail:
            result = self.judge_refusals(clients, result)
        if result["outcome"] in FAILURES and self.accepts_meanwhile(service, clients):
            return {"outcome": "answered", "defects": tolerated(result.get("defects", []))}
        return result

    def clients_of(self, service: Service) -> Clients:
        return Clients(self.log, self.plan.receiver_of(service), self.plan.configuration)

    def accepts_meanwhile(self, service: Service, before: Clients) -> bool:
        end = self.began + self.request.reply_seconds if before.has_accepted_within(TRAFFIC_SECONDS) else 0
        while self.plan.folder:
            self.log = read_recent_log(self.plan.configuration)
            if self.clients_of(service).accepted not in (None, before.accepted):
                return True
            if time.monotonic() + POLL_SECONDS > end:
                break
            time.sleep(POLL_SECONDS)
        return False

    def judge_refusals(self, clients: Clients, passed: Result) -> Result:
        """Our dialogue sees nothing that comes after DATA, or that only particular clients meet."""
        are_waiting = len(clients.waiting(self.request.reply_seconds / 2)) > 1
        if not (clients.faults or clients.unresolved or are_waiting):
            return passed
        defects = self.inspection.defects()
        causes = blamed(defects, [one.text for one in clients.complaints]) if clients.faults else []
        causes = causes or (failed_resolver(defects) if clients.unresolved else [])
        # Postfix logs nothing while it waits for a server.
        causes = causes or (self.inspection.blocking() if are_waiting else [])
        if causes:
            return refusing("clients", causes)
        if not clients.faults:
            return passed
        first, last = clients.faults[0], clients.faults[-1]
        defect = Defect("Postfix", "log", "clients", True, f"clients are refused ({last.reply})")
        if clients.has_widespread_faults(self.request.news_seconds):
            return {**refusing("clients", [defect]), "seconds": round(last.time - first.time)}
        remarks = [defect] if is_within(last.time, self.request.news_seconds) else []
        return {**passed, "defects": passed.get("defects", []) + tolerated(remarks)}


def examine(request: Request, plan: Plan, began: Optional[float] = None) -> Result:
    """`began` is the moment from which the time limits count."""
    if not plan.services:
        return {"outcome": "not configured"}
    began = began or time.monotonic()
    if request.role == "running":
        return Examination(request, plan, began).result()
    inspection = Inspection(plan.parts, request.reply_seconds, began)
    if request.role == "remote":
        result = Visit(plan.services[0], request, inspection, True, request.accept_seconds).judge()
        return {**result, "basis": "dialogue"} if result["outcome"] == "refusing" else result
    defects = inspection.defects_without_postfix()
    result = refusing("configuration", defects) if any(one.refuses for one in defects) else {"outcome": "ready"}
    return {"port": port_of(plan.services[0]), "defects": defects, **result}


def main() -> None:
    """The arguments are a Request as JSON, and the command that prints the folder of the configuration."""
    os.environ["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin"
    request = Request(**json.loads(sys.argv[1]))
    try:
        result = examine(request, make_plan(request, output_of(*sys.argv[2:])[-1]))
    except subprocess.CalledProcessError as error:
        # Without its configuration, only a Postfix that does not even greet has a verdict.
        result = (
            examine(request._replace(needs_mail=False), plan_of_port(request.port)) if request.role == "running" else {}
        )
        if result.get("outcome") not in FAILURES:
            sys.exit(error.stderr.decode("utf-8", "replace"))
    defects = [one._asdict() for one in result.pop("defects", [])]
    print(json.dumps({**result, "defects": defects} if defects else result))
