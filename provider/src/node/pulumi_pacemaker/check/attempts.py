"""The sensor of Postfix: it tells what can be tested on this node, and turns a test into a fact."""

import re
import syslog
import time
from typing import List, NamedTuple

from pulumi_pacemaker.base.bounded import HUNG
from pulumi_pacemaker.base.log import log
from pulumi_pacemaker.check import comparison, recovery
from pulumi_pacemaker.check.notes import Notes
from pulumi_pacemaker.check.probe import Problem, master_pid, probe
from pulumi_pacemaker.check.step import Stepper
from pulumi_pacemaker.decision.evidence import Evidence, State
from pulumi_pacemaker.decision.facts import Attempt, Fault, Role
from pulumi_pacemaker.intake.parts import PARTS_WITH_WORKERS
from pulumi_pacemaker.intake.ports import is_open
from pulumi_pacemaker.intake.visit import Request
from pulumi_pacemaker.pacemaker import companions
from pulumi_pacemaker.pacemaker.ocf import option, state_folder

# The pause between two thorough tests of a node that passes, and the same on an idle one. Postfix logs each of them.
THOROUGH_SECONDS = 30
IDLE_THOROUGH_SECONDS = 1800
LONGEST_REASON = 200


class Occasion(NamedTuple):
    # Whether the node has lately had neither a client nor a change of the cluster.
    is_idle: bool = False
    is_suspected: bool = False


class Attempts:
    def __init__(self, stepper: Stepper, notes: Notes) -> None:
        self.stepper = stepper
        self.notes = notes
        self.settings, self.node = stepper.settings, stepper.node

    def master(self) -> int:
        """The pid that Postfix's master had after the last attempt, or 0."""
        return int(self.notes.facts.get("master", 0))

    def unit(self) -> str:
        return self.stepper.status.unit_of(self.settings.service)

    def role(self) -> Role:
        """Nothing can be tested while the check waits for a resource that runs with Postfix."""
        status, node, service = self.stepper.status, self.node, self.settings.service
        others = companions.find(status.cib, service)
        is_running = node in status.running
        unready = {one for one in others if is_running and not companions.is_ready(status, one, node)}
        self.notes.facts["is complete"] = not unready
        # A start has its own timeout, so the limit of the wait does not apply to it.
        awaited = self.notes.wait_for(unready) | {one for one in unready if companions.is_starting(status, one, node)}
        if awaited and awaited != self.notes.facts.get("unready"):
            log(syslog.LOG_INFO, f"the check of {service} waits for {', '.join(sorted(awaited))}")
        self.notes.facts["unready"] = awaited
        if is_running:
            return Role.NONE if awaited else Role.RUNNING
        if not self.settings.tests_intake or status.is_cloned or not status.running:
            return Role.NONE
        clones = filter(status.is_in_clone, others)
        return Role.STOPPED if all(companions.is_ready(status, one, node) for one in clones) else Role.NONE

    def request(self, role: Role) -> Request:
        mounts, seconds = companions.mounts(self.stepper.status, self.settings.service), self.settings.timeout
        request = Request(option("ip"), int(option("port")), role.value, mounts, [self.unit()], seconds, seconds)
        return request._replace(
            needs_mail=self.settings.tests_intake, master_copy=str(state_folder() / f"{self.stepper.check}.master")
        )

    def declared_ports(self, role: Role) -> List[int]:
        """A port may belong to another member of the group. `healthCheckMeta` in pacemaker/model/healthCheck.ts has the name."""
        declared = self.stepper.status.meta(self.stepper.check, "listening-ports")
        return list(map(int, re.findall(r"\d+", declared))) if self.runs_whole_group(role) else []

    def runs_whole_group(self, role: Role) -> bool:
        return role is Role.RUNNING and bool(self.notes.facts["is complete"])

    def make(self, role: Role, evidence: Evidence, due: float, occasion: Occasion) -> Attempt:
        began, request, declared = time.monotonic(), self.request(role), self.declared_ports(role)
        # An update may declare a port before Postfix gets it, so only a port that has been open can fail.
        known = self.notes.facts.get("ports", [])
        wanted = dict.fromkeys([request.port, *declared] if role is Role.RUNNING else [])
        opened = [one for one in wanted if one in known or is_open(request.address, one)]
        if self.runs_whole_group(role):
            self.notes.facts["ports"] = opened
        # A node that fails deletes the passes of the others, so the pass to which the address moves is thorough.
        is_routine = evidence.state is State.PASSED and not occasion.is_suspected
        pause = IDLE_THOROUGH_SECONDS if occasion.is_idle else THOROUGH_SECONDS
        is_thorough = self.notes.is_due("thorough", pause if is_routine else 0)
        is_retry = evidence.fault is not None or evidence.misses > 0
        request = request._replace(ports=opened, is_thorough=is_thorough, is_retry=is_retry, is_quiet=not is_retry)
        request = request._replace(is_repeated=not is_retry and self.settings.failures > 1)
        problem, doubts = probe(request, self.unit(), self.notes.visits(), self.stepper.cache, due)
        self.notes.facts["master"] = master_pid(self.unit(), self.stepper.cache)
        doubts += [f"nothing listens on port {one}" for one in declared if one not in opened]
        if problem:
            log(syslog.LOG_WARNING, f"the check of {self.settings.service} failed: {problem.text}")
        return Attempt(began, self.fault_of(problem, request) if problem else None, printable("; ".join(doubts)))

    def fault_of(self, problem: Problem, request: Request) -> Fault:
        is_compared = Role(request.role) is Role.RUNNING and self.may_be_shared(problem)
        return Fault(
            printable(problem.reason),
            problem.grade,
            causes=("queue",) if problem.is_in_queue else tuple(map(comparison.digest_of_defect, problem.shareable)),
            marks=tuple(comparison.marks_of(problem.shareable, request, self.unit())) if is_compared else (),
            moves_along=problem.moves_along,
            is_in_queue=problem.is_in_queue,
            is_in_postfix=problem.is_postfix_at_fault,
            hung=tuple(self.resources_of(problem.hung_units)),
        )

    def resources_of(self, units: List[str]) -> List[str]:
        return recovery.running_units(self.stepper.status, self.settings.service, self.node, units)

    def may_be_shared(self, problem: Problem) -> bool:
        """A service that moves with Postfix is started anew, and a dialogue that passes elsewhere is proof enough.

        It is no proof for a table, of which a running daemon may still have an earlier version. Nor is it for a silent
        server elsewhere, whose workers the clients of the other node may have.
        """
        if self.resources_of([one.unit for one in problem.shareable if one.unit]):
            return False
        if any(one.part in PARTS_WITH_WORKERS and one.problem == HUNG and not one.unit for one in problem.shareable):
            return True
        return any(one.part in ("table", "port") or not self.stepper.status.is_cloned for one in problem.shareable)

    def findings(self) -> str:
        role = Role.RUNNING if self.node in self.stepper.status.running else Role.STOPPED
        return comparison.findings_of(self.request(role), self.unit())


def printable(text: str) -> str:
    """A reason goes into the CIB, and into the labels of an exporter."""
    return re.sub(r"[^ -~]", "?", text)[:LONGEST_REASON].strip()
