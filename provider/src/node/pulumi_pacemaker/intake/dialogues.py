"""Holds the dialogues with one SMTP service of a running Postfix, and names the cause if they fail."""

import re
import socket
import time
from typing import List, Optional

from pulumi_pacemaker.base.findings import quotable
from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.intake.content import ContentDialogue, content_service, content_services
from pulumi_pacemaker.intake.daemons import start_errors
from pulumi_pacemaker.intake.load import BUSY
from pulumi_pacemaker.intake.parts import Defect, Inspection, time_left
from pulumi_pacemaker.intake.plan import Plan
from pulumi_pacemaker.intake.replies import blamed, named_in
from pulumi_pacemaker.intake.silence import is_suspended, looks_stuck
from pulumi_pacemaker.intake.standalone import (
    RATE_LIMITS,
    StandAloneDialogue,
    can_start,
    without_queue_file,
    without_site_policy,
)
from pulumi_pacemaker.intake.visit import Request, Result, Visit, dialogue_defect
from pulumi_pacemaker.postfix.configuration import Service, seconds_of
from pulumi_pacemaker.postfix.needs import named_files, port_of

FAILURES = ("refusing", "suspended", "silent", "closed", "unreachable")

# No transaction begins after this time, so that slow servers cannot make the test exceed its own limit.
DIALOGUE_SECONDS = scaled(30)


def refusing(basis: str, defects: List[Defect]) -> Result:
    return {"outcome": "refusing", "basis": basis, "defects": defects}


def delayed_by(defects: List[Defect]) -> Result:
    return {"outcome": "answered", "defects": defects}


class Dialogues:
    def __init__(self, request: Request, plan: Plan, inspection: Inspection, visits: List[float]) -> None:
        self.request = request
        self.plan = plan
        self.inspection = inspection
        self.visits = visits
        self.deadline = inspection.began + DIALOGUE_SECONDS

    def hold(self, service: Service) -> Result:
        """The port is visited last, because a fault that shows there is logged, and may be mailed to the postmaster."""
        is_stuck = service is self.plan.services[0] and looks_stuck(port_of(service))
        if is_stuck and self.request.is_repeated and is_suspended(port_of(service)):
            return {"outcome": "suspended"}
        visited = self.visit(service, sends_envelope=False) if is_stuck else None
        if visited and visited["outcome"] in FAILURES:
            return visited
        result: Result = {"outcome": "answered"}
        is_stand_alone = self.request.needs_mail and can_start(self.plan.receiver_of(service))
        # A session at the port passes permit_mynetworks, so it cannot speak for the parts behind that.
        sends_envelope = self.request.needs_mail and not is_stand_alone
        failed = self.inspection.refusing() if sends_envelope else self.queue_defects() if is_stand_alone else []
        if failed:
            return refusing("configuration", failed)
        if is_stand_alone and time.monotonic() < self.deadline:
            result = self.ask_stand_alone(self.plan.receiver_of(service))
        is_busy = any(one.problem == BUSY for one in result.get("defects", []))
        if is_busy and self.request.is_thorough:
            result = self.ask_without_servers(self.plan.receiver_of(service)) or result
        if result["outcome"] in FAILURES or service is not self.plan.services[0]:
            return result
        # A session at the port would only wait for the busy server too, and keep an smtpd from the clients.
        if (sends_envelope or not visited) and not is_busy and self.is_visit_due(service, is_stand_alone):
            visited = self.visit(service, sends_envelope)
        visited = visited or result
        return {**visited, "defects": list(dict.fromkeys(visited.get("defects", []) + result.get("defects", [])))}

    def queue_defects(self) -> List[Defect]:
        """cleanup tries without end to create a queue file, so each dialogue would leave a process behind."""
        return self.inspection.only("queue").refusing()

    def is_visit_due(self, service: Service, is_stand_alone: bool) -> bool:
        # The kernel shows the clients that wait for an smtpd, but not those that postscreen holds.
        is_routine = is_stand_alone and service.program == "smtpd" and not self.request.is_thorough
        return self.request.is_retry or (not is_routine and is_within_rate(self.plan.receiver_of(service), self.visits))

    def visit(self, service: Service, sends_envelope: bool) -> Result:
        self.visits.append(time.monotonic())
        accept_seconds = time_left(self.request.accept_seconds, self.inspection.began)
        result = Visit(service, self.request, self.inspection, sends_envelope, accept_seconds).judge()
        if result["outcome"] not in FAILURES or result["outcome"] == "suspended":
            return result
        causes = self.inspection.refusing() or self.configuration_errors(self.start_errors(service))
        if result["outcome"] == "refusing" and not causes:
            busy = self.busy_servers()
            if busy:
                return delayed_by(busy)
        if causes and self.request.needs_mail:
            return refusing("dialogue", causes)
        if result["outcome"] == "refusing":
            return refusing("dialogue", result["defects"] + causes)
        return {**result, "defects": causes}

    def ask_stand_alone(self, service: Service) -> Result:
        asked = without_queue_file(service) if self.request.is_quiet else service
        dialogue = StandAloneDialogue(asked, self.plan.folder, self.inspection, self.deadline)
        dialogue.hold()
        # A site may refuse our client, for example for its reserved address, before it meets what real clients do.
        lenient = without_site_policy(asked)
        if dialogue.is_stopped_by_policy and not dialogue.faults and lenient is not asked:
            dialogue = StandAloneDialogue(lenient, self.plan.folder, self.inspection, self.deadline)
            dialogue.hold()
        if dialogue.faults:
            return self.judge_fault(service, dialogue)
        if self.request.is_thorough:
            unmet = self.unmet_defects(service, dialogue)
            if unmet:
                return refusing("configuration", unmet)
            for variant in content_services(service):
                result = self.ask_about_content(service, variant)
                if result:
                    return result
        text = f'STARTTLS is answered with "{dialogue.tls_refusal}"'
        remarks = [Defect("Postfix", "STARTTLS", "dialogue", False, text)] if dialogue.tls_refusal else []
        return {"outcome": "answered", "defects": remarks}

    def ask_about_content(self, service: Service, variant: Service) -> Optional[Result]:
        """Returns None if the dialogue passes."""
        content = ContentDialogue(variant, self.plan.folder, self.inspection, self.deadline)
        if content.may_go_on():
            content.hold()
        return self.judge_fault(service, content) if content.faults else None

    def ask_without_servers(self, service: Service) -> Optional[Result]:
        """Returns a failure or None. Sessions that wait for a hung daemon of Postfix keep a server's workers too."""
        others = Dialogues(self.request, self.plan, self.inspection.anew(has_workers=False), self.visits)
        result = others.ask_about_content(service, content_service(service))
        return result if result and result["outcome"] in FAILURES else None

    def busy_servers(self) -> List[Defect]:
        """Clients may have taken the workers of a server since it has passed its test."""
        return self.inspection.busy() or self.inspection.anew(has_workers=True).busy()

    def unmet_defects(self, service: Service, passed: StandAloneDialogue) -> List[Defect]:
        """The failed parts that only other clients meet: a table that smtpd could not open, or a milter of theirs."""
        errors = [one for one in passed.complaints if one.startswith("error")]
        milters = self.inspection.only("milter").refusing() if service.settings.get("smtpd_milter_maps") else []
        return milters or (blamed(self.inspection.defects(), errors) if errors else [])

    def judge_fault(self, service: Service, dialogue: StandAloneDialogue) -> Result:
        fault = dialogue.faults[0]
        has_timed_out = isinstance(fault.error, socket.timeout)
        failed = self.inspection.refusing() or (self.inspection.blocking() if has_timed_out else [])
        if not (failed or dialogue.causes):
            if has_timed_out and self.inspection.explains_delay():
                return delayed_by(self.inspection.defects())
            # Postfix's own time limit for a busy server may be shorter than ours, or that server's backlog is full.
            busy = self.busy_servers()
            if busy and (has_timed_out or named_in(dialogue.complaints, busy)):
                return delayed_by(busy)
        # Postfix may have waited for a silent filter until its own time limit.
        filters = [one for one in self.inspection.blocking() if one.part == "proxy filter"]
        causes = dialogue.causes or blamed(failed + filters, dialogue.complaints) or failed
        if not causes:
            complaints = dialogue.complaints + self.start_errors(service)
            # A warning does not explain why Postfix is silent.
            causes = self.configuration_errors(fatal(complaints) if has_timed_out else complaints)
        # This status is Postfix's own word for an error in its configuration.
        problem = "configuration" if " 4.3.5 " in fault.reply else "dialogue"
        return refusing("dialogue", causes or [dialogue_defect(fault)._replace(problem=problem)])

    def start_errors(self, service: Service) -> List[str]:
        return start_errors(service, self.plan.configuration, self.plan.folder, self.request.reply_seconds)

    def configuration_errors(self, complaints: List[str]) -> List[Defect]:
        """Returns the complaint that names a parameter or a file of the configuration, if there is one."""
        files = named_files(self.plan.services, self.plan.configuration)
        names = files | {one for one in self.plan.configuration.built_in if "_" in one}
        for complaint in fatal(complaints) + complaints:
            named = sorted(names & set(re.findall(r"/[^\s,:;\"']+|\w+", complaint)))
            if named:
                text = quotable([f'Postfix logs "{complaint}"'])[0]
                return [Defect("Postfix", named[0], "configuration", True, text)]
        return []


def fatal(complaints: List[str]) -> List[str]:
    return [one for one in complaints if one.startswith("fatal")]


def is_within_rate(service: Service, visits: List[float]) -> bool:
    """Whether one more session from the loopback address stays well below each of Postfix's limits for a client."""
    limits = [int(value) for value in (service.settings.get(name, "") for name in RATE_LIMITS) if value.isdigit()]
    unit = seconds_of(service.settings["anvil_rate_time_unit"], 60)
    sessions = sum(time.monotonic() - moment <= unit + 1 for moment in visits)
    return all(sessions < max(1, limit // 5) for limit in limits if limit > 0)
