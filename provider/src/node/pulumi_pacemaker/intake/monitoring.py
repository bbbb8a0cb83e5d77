"""The intake test for monitoring. It adds what Postfix's log says of real clients, and needs no proof."""

import json
import os
import subprocess
import sys
import time
from typing import List

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.base.findings import quotable
from pulumi_pacemaker.base.owners import output_of
from pulumi_pacemaker.intake.clients import Clients, is_within, read_recent_log
from pulumi_pacemaker.intake.dialogues import FAILURES, refusing
from pulumi_pacemaker.intake.intake import Examination, with_remarks
from pulumi_pacemaker.intake.parts import Defect
from pulumi_pacemaker.intake.plan import Plan, make_plan, plan_of_port
from pulumi_pacemaker.intake.replies import blamed, failed_resolver, named_in
from pulumi_pacemaker.intake.visit import Request, Result
from pulumi_pacemaker.postfix.configuration import Service
from pulumi_pacemaker.postfix.needs import port_of

# If Postfix has accepted mail this recently, a failed test waits for the next message before it counts as an outage.
TRAFFIC_SECONDS = 60
POLL_SECONDS = 0.5


class Review(Examination):
    def __init__(self, request: Request, plan: Plan) -> None:
        super().__init__(request, plan, time.monotonic(), [])

    def judge_services(self) -> Result:
        self.inspection.start()
        self.log = read_recent_log(self.plan.configuration) if self.plan.folder else []
        offset = time.monotonic() - time.time()
        self.dialogues.visits += [one + offset for one in self.clients_of(self.plan.services[0]).loopback_times]
        result = super().judge_services()
        return result if result["outcome"] == "suspended" else with_remarks(result, self.inspection.defects())

    def judge(self, service: Service) -> Result:
        clients, result = self.clients_of(service), super().judge(service)
        if result["outcome"] not in FAILURES and self.request.needs_mail:
            result = self.judge_refusals(service, clients, result)
        if result["outcome"] in FAILURES and self.accepts_meanwhile(service, clients):
            unserved = Defect("Postfix", "greeting", "dialogue", False, "a new connection got no greeting")
            defects: List[Defect] = result.get("defects") or [unserved]
            return with_remarks({"outcome": "answered"}, [one._replace(warns=True) for one in defects])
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

    def judge_refusals(self, service: Service, clients: Clients, passed: Result) -> Result:
        """Our dialogues see nothing that only particular clients, logins or messages meet."""
        defects, faults = self.inspection.defects(), clients.faults
        causes = blamed(defects, clients.complaints) if faults else []
        causes = causes or (failed_resolver(defects) if clients.unresolved else [])
        # Postfix logs nothing while it waits for a server.
        are_waiting = len(clients.waiting(self.request.reply_seconds / 2)) > 1
        causes = causes or (self.inspection.blocking() if are_waiting else [])
        if causes:
            return refusing("clients", causes)
        # The busy server is reported already.
        if not faults or named_in(clients.complaints, self.inspection.busy()):
            return passed
        text = quotable([f"clients of port {port_of(service)} are refused ({faults[-1].reply})"])[0]
        defect = Defect("Postfix", "log", "clients", True, text)
        if not clients.has_lasting_faults():
            return with_remarks(passed, [defect] if is_within(faults[-1].time, TRAFFIC_SECONDS) else [])
        if len({one.client for one in faults}) == 1:
            return with_remarks(passed, [defect._replace(warns=True)])
        return {**refusing("clients", [defect]), "seconds": round(faults[-1].time - faults[0].time)}


def main() -> None:
    """The arguments are a Request as JSON, and the command that prints the folder of the configuration."""
    os.environ["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin"
    request = Request(**json.loads(sys.argv[1]))
    try:
        result = Review(request, make_plan(request, output_of(*sys.argv[2:])[-1], Cache())).result()
    except subprocess.CalledProcessError as error:
        # Without its configuration, only a Postfix that does not even greet has a verdict.
        greeting = Review(request._replace(needs_mail=False), plan_of_port(request.port))
        result = greeting.result() if request.role == "running" else {}
        if result.get("outcome") not in FAILURES:
            sys.exit(error.stderr.decode("utf-8", "replace"))
    defects = [one._asdict() for one in result.pop("defects", [])]
    print(json.dumps({**result, "defects": defects} if defects else result))
