"""One monitor of the health check: it tests this node, publishes the result, and decides what follows from it."""

import os
import syslog
import time
from pathlib import Path
from typing import Iterable, List, Optional, Set

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.check import alerts, comparison, recovery, unblock
from pulumi_pacemaker.check.bans import ban_file
from pulumi_pacemaker.check.brief import Brief, read_brief
from pulumi_pacemaker.check.memory import Memory
from pulumi_pacemaker.check.probe import Problem, probe
from pulumi_pacemaker.check.watching import Watching
from pulumi_pacemaker.intake.parts import Defect
from pulumi_pacemaker.intake.visit import Request
from pulumi_pacemaker.network.attachment import is_cut_off, rank_of
from pulumi_pacemaker.pacemaker import cluster, companions
from pulumi_pacemaker.pacemaker.ocf import option, seconds, state_folder
from pulumi_pacemaker.postfix.instance import folder_of

# How much longer than usual another node may take to publish its next result.
SLOW_NODE_SECONDS = 20
POLL_SECONDS = 0.2
# The pause between two thorough tests of a node that passes.
THOROUGH_SECONDS = 30


def monitor(check: str, cache: Cache) -> None:
    HealthCheck(check, state_folder(), cache).monitor(seconds("interval"))


class HealthCheck:
    def __init__(self, check: str, folder: Path, cache: Cache) -> None:
        self.cache = cache
        self.check = check
        self.node = option("CRM_meta_on_node")
        self.service = option("service")
        self.address = option("address")
        self.memory = Memory(check, folder)
        self.status = cluster.current_status(cache, check, self.service)
        self.timeout = float(option("timeout"))
        self.attempts = range(1, int(option("failures")) + 1)
        # model/healthCheckOperations.ts sets the tens for acceptsMail, and the ones for network.
        self.tests_intake, self.tests_network = map(bool, divmod(int(os.environ.get("OCF_CHECK_LEVEL") or 0), 10))

    def monitor(self, interval: float) -> None:
        watching, error = Watching(self.check), ""
        try:
            if self.tests_network:
                error = watching.keep_up(self.brief(), interval)
            else:
                watching.end()
        except OSError as failure:
            error = repr(failure)
        try:
            if ban_file(self.check).exists():
                self.retry_if_last()
            else:
                self.check_node(interval)
            self.publish_findings()
            self.publish_alerts()
        finally:
            self.memory.save()
        if error:
            raise RuntimeError(f"the network is not watched: {error}")

    def brief(self) -> Brief:
        return self.cache.get(
            "brief", self.status, lambda: read_brief(self.status, self.check, self.service, self.node)
        )

    def cut_off_nodes(self) -> Set[str]:
        """The nodes that clients cannot reach, and whose network is worse than that of this node."""
        reports = self.brief().reports() if self.tests_network else {}
        own = rank_of(reports.get(self.node, {}))
        return {node for node, report in reports.items() if is_cut_off(report) and rank_of(report) > own}

    def is_failing_elsewhere(self) -> bool:
        failed = {node for node, result in self.status.results.items() if result == "failed"}
        return bool(self.status.running & (failed | self.cut_off_nodes()))

    def check_node(self, interval: float) -> None:
        started = time.monotonic()
        had_failed = self.result() == "failed"
        for attempt in self.attempts:
            if not self.may_probe():
                return self.while_idle()
            problem = self.probe(attempt)
            if problem is None:
                return self.record_pass()
            if self.is_banned_hot() and not self.hung(problem):
                # The address has left already, and another restart would not help.
                self.refresh_at(time.monotonic())
                return self.while_idle()
            # A refused connection fails at once. The attempts must not all fall into one short restart.
            self.refresh_at(started + attempt * self.timeout)
            if attempt == 1 and self.node in self.status.running and not self.is_banned_hot():
                self.announce_failure()
        assert problem is not None
        if self.is_banned_hot():
            recovery.restart_hung(self.hung(problem), self.node, self.memory)
            return self.while_idle()
        deadline = time.monotonic() + interval + self.timeout + SLOW_NODE_SECONDS
        if self.status.is_cloned:
            self.await_other_nodes(deadline)
        is_compared = self.may_be_shared(problem)
        sharing = self.nodes_sharing(problem, deadline) if is_compared else set()
        if not self.may_probe():
            return self.while_idle()
        if problem.moves_along or not self.has_better_node(sharing):
            return self.stay(problem)
        # If a server that all nodes share is back, the other node may only have been the first to notice.
        if (is_compared or (self.tests_intake and had_failed)) and self.probe(attempt) is None:
            return self.record_pass()
        return self.leave_node(problem)

    def request(self, role: str) -> Request:
        unit, mounts = self.status.unit_of(self.service), companions.mounts(self.status, self.service)
        request = Request(option("ip"), int(option("port")), role, mounts, [unit], self.timeout, self.timeout)
        return request._replace(needs_mail=self.tests_intake)

    def probe(self, attempt: int, role: str = "running") -> Optional[Problem]:
        is_retry = attempt > 1 or self.result() in ("failing", "failed")
        # A node that fails deletes the results of the others, so the pass to which the address moves is thorough.
        is_thorough = self.memory.is_due("thorough", 0 if is_retry or self.result() != "passed" else THOROUGH_SECONDS)
        request = self.request(role)._replace(is_retry=is_retry, is_thorough=is_thorough)
        problem = probe(request, self.status.unit_of(self.service), self.memory.visits, self.cache)
        if problem:
            syslog.syslog(syslog.LOG_WARNING, f"the check of {self.service} failed: {problem.text}")
        return problem

    def may_be_shared(self, problem: Problem) -> bool:
        """A service that moves with Postfix is started anew, and a dialogue that passes elsewhere is proof enough.

        It is no proof for a table, of which a running daemon may still have an earlier version.
        """
        units = [one.unit for one in problem.shareable if one.unit]
        if recovery.running_units(self.status, self.service, self.node, units):
            return False
        return any(one.part == "table" or not self.status.is_cloned for one in problem.shareable)

    def nodes_sharing(self, problem: Problem, deadline: float) -> Set[str]:
        """Waits for the findings of the nodes that could take over, and returns those that have the problem too."""
        marks = comparison.marks_of(problem.shareable, self.request("running"), self.status.unit_of(self.service))
        while True:
            asked = self.candidates() & self.status.running_nodes(self.check)
            findings = {node: self.findings_on(node) for node in asked}
            if all(findings.values()) or time.monotonic() >= deadline or self.node not in self.status.running:
                return {node for node in asked if comparison.shares(findings[node], marks)}
            self.refresh_at(time.monotonic() + POLL_SECONDS)

    def findings_on(self, node: str) -> str:
        return self.status.attributes(node).get(comparison.attribute_of(self.check), "")

    def publish_findings(self) -> None:
        status, findings = self.status, ""
        if any(status.results.get(node) in ("failing", "failed") for node in status.running - {self.node}):
            role = "running" if self.node in status.running else "stopped"
            findings = comparison.findings_of(self.request(role), status.unit_of(self.service))
        if findings != self.findings_on(self.node):
            cluster.publish(comparison.attribute_of(self.check), self.node, findings)

    def publish_alerts(self) -> None:
        published = self.status.attributes(self.node).get(alerts.attribute_of(self.check), "")
        if (self.tests_intake or published) and self.memory.is_due("alerts", alerts.PAUSE_SECONDS):
            alerts.publish_later(self.check, self.node, published, self.find_alerts if self.tests_intake else list)

    def find_alerts(self) -> List[str]:
        suspected = {node for node, result in self.status.results.items() if result == "suspected"}
        found = {
            "no-standby": bool(self.status.on_node(self.address, self.node)) and not self.has_better_node(suspected),
            "stuck-mail": alerts.has_stuck_mail(folder_of(self.status.unit_of(self.service), self.cache), self.cache),
        }
        return [word for word, applies in found.items() if applies]

    def record_pass(self) -> None:
        self.memory.record_pass()
        self.publish("passed")
        if self.tests_intake:
            unblock.review_deliveries(self.status, self.service, self.node, self.memory, self.timeout, self.cache)

    def is_banned_hot(self) -> bool:
        return self.status.is_cloned and self.result() == "banned"

    def hung(self, problem: Problem) -> List[str]:
        return recovery.running_units(self.status, self.service, self.node, problem.hung_units)

    def may_probe(self) -> bool:
        """Whether Postfix runs on this node, and the check waits for none of the resources that run with it."""
        status, node = self.status, self.node
        is_running = node in status.running
        others = companions.find(status.cib, self.service) if is_running else set()
        unready = {one for one in others if not companions.is_ready(status, one, node)}
        # A start has its own timeout, so the limit of the wait does not apply to it.
        starting = {one for one in unready if companions.is_starting(status, one, node)}
        awaited = self.memory.wait_for(unready) | starting
        if awaited:
            syslog.syslog(syslog.LOG_INFO, f"the check of {self.service} waits for {', '.join(sorted(awaited))}")
        return is_running and not awaited

    def announce_failure(self) -> None:
        """Deletes the other nodes' "passed", which may be older than the fault. A healthy node sets it again."""
        others = self.status.passing() - {self.node}
        for node in others:
            cluster.publish(self.check, node, None)
        if others or self.result() not in ("failed", "banned"):
            self.publish("failing")

    def await_other_nodes(self, deadline: float) -> None:
        """Waits until another node has passed a new dialogue, or all have failed one."""
        while self.node in self.status.running and time.monotonic() < deadline:
            checked = self.status.running & self.status.checked
            others = [self.status.results.get(node) for node in checked - {self.node}]
            # Our own result was published after the deletions, so a status that shows it shows those too.
            if self.result() in ("failing", "failed") and ("passed" in others or None not in others):
                return
            self.refresh_at(time.monotonic() + POLL_SECONDS)

    def candidates(self) -> Set[str]:
        status = self.status
        untried = {node for node in status.checked if status.results.get(node) not in ("failed", "banned")}
        return (status.passing() if status.is_cloned else untried) - {self.node} - self.cut_off_nodes()

    def has_better_node(self, sharing: Iterable[str] = ()) -> bool:
        candidates = self.candidates().difference(sharing)
        return bool(candidates) and cluster.would_serve(self.address, self.service, self.status.nodes - candidates)

    def stay(self, problem: Problem) -> None:
        syslog.syslog(syslog.LOG_ERR, f"{self.service} stays on this node: no other node is better")
        self.publish("failed")
        recovery.restart_hung(self.hung(problem), self.node, self.memory)

    def leave_node(self, problem: Problem) -> None:
        """Has Pacemaker take the address from this node. In cold standby, that stops the whole group here."""
        self.ban(problem.shareable)
        if not self.status.is_cloned:
            # If the suspicion proves right, a new start on this node is the best that is left.
            if any(self.status.results.get(node) == "suspected" for node in self.candidates()):
                self.memory.allow_return()
            return
        # A Postfix that is not at fault goes on delivering, which may be what empties a full queue.
        if problem.is_postfix_at_fault:
            recovery.request(self.service, self.node)
        recovery.restart_hung(self.hung(problem), self.node, self.memory)

    def ban(self, causes: Iterable[Defect] = ()) -> None:
        self.memory.begin_ban([comparison.digest_of_defect(one) for one in causes])
        end = "until the check passes" if self.status.is_cloned else f"for {self.memory.ban_seconds() // 60} minutes"
        syslog.syslog(syslog.LOG_ERR, f"banning {self.address} from this node {end}")
        self.publish("banned")

    def while_idle(self) -> None:
        """Forgets the last result. A failure is kept until the check passes elsewhere, so each node is tried once."""
        self.retry_if_last()
        if self.is_cold_standby() and self.review_cold_standby():
            return
        if self.status.is_cloned and self.result() in ("failed", "banned"):
            self.review_hot_failure()
        elif self.result() == "banned":
            self.review_cold_ban()
        elif self.result() != "failed" or self.status.passing():
            self.publish(None)

    def retry_if_last(self) -> None:
        """A crashed resource waits for its failure-timeout so that the address moves. That needs another node."""
        crashed = recovery.awaiting_retry(self.status, self.service, self.node)
        # A cleanup before the stop would find a hung service active, and leave it so. The next monitor tries again.
        if not crashed or any(self.status.on_node(one, self.node) for one in crashed):
            return
        unfit = {node for node, result in self.status.results.items() if result == "failed"}
        if not cluster.would_serve(self.address, self.service, unfit | self.cut_off_nodes()):
            recovery.retry_now(crashed, self.node, self.memory)

    def is_cold_standby(self) -> bool:
        """Whether this node is tested without Postfix, which runs on another one."""
        status = self.status
        return self.tests_intake and not status.is_cloned and bool(status.running) and self.node not in status.running

    def review_cold_standby(self) -> bool:
        """Tests this node without Postfix. Returns whether that has decided the result."""
        clones = list(filter(self.status.is_in_clone, companions.find(self.status.cib, self.service)))
        for attempt in self.attempts:
            if not all(companions.is_ready(self.status, one, self.node) for one in clones):
                return self.memory.is_unfit()
            problem = self.probe(attempt, "stopped")
            if problem is None:
                was_unfit = self.memory.is_unfit()
                self.memory.forget_faults()
                if was_unfit:
                    self.publish(None)
                return was_unfit
            self.refresh_at(time.monotonic())
            if not self.is_cold_standby():
                return False
            # This result interrupts nothing, so it does not wait for further attempts.
            self.judge_cold_standby(problem)
            hung = self.hung(problem)
            if not hung:
                break
        recovery.restart_hung(hung, self.node, self.memory)
        return self.memory.is_unfit()

    def judge_cold_standby(self, problem: Problem) -> None:
        """A part may work once Postfix starts: its unit may build a table, and a server may want the floating address.

        Such a node gives way to a standby without a fault, but is better than a node that has failed, and than none.
        """
        status, memory = self.status, self.memory
        if problem.is_in_queue or memory.has_failed_for(list(map(comparison.digest_of_defect, problem.shareable))):
            result = "banned" if cluster.would_serve(self.address, self.service, [self.node]) else "failed"
        elif self.result() in ("banned", "failed") and not memory.is_unfit():
            # Postfix has failed here for another reason, and that result runs its course.
            return
        else:
            is_needed = self.is_failing_elsewhere()
            has_rival = not is_needed and self.has_better_node(status.running | set(status.results))
            result = "banned" if has_rival else "suspected"
        memory.record_unfit()
        self.publish(result)

    def review_hot_failure(self) -> None:
        """Keeps this node banned while another node can serve clients. Only a dialogue that passes ends the failure."""
        if self.result() == "failed":
            if self.has_better_node():
                self.ban()
        elif not cluster.would_serve(self.address, self.service, []):
            syslog.syslog(syslog.LOG_NOTICE, f"{self.address} may run on this node again: no other node can serve")
            self.publish("failed")

    def review_cold_ban(self) -> None:
        """Lifts the ban when it has expired, or when the other nodes can no longer serve clients."""
        has_expired = self.memory.has_ban_expired()
        if self.status.passing():
            self.memory.allow_return()
        if has_expired or self.is_failing_elsewhere() or not cluster.would_serve(self.address, self.service, []):
            syslog.syslog(syslog.LOG_NOTICE, f"{self.service} may run on this node again")
            self.publish(None if self.memory.may_return() else "failed")
            if has_expired:
                self.memory.record_expiry()

    def refresh_at(self, moment: float) -> None:
        time.sleep(max(0.0, moment - time.monotonic()))
        self.status = cluster.Status(self.check, self.service)

    def result(self) -> Optional[str]:
        return self.status.results.get(self.node)

    def publish(self, result: Optional[str]) -> None:
        # Each change of an attribute makes the scheduler run.
        if result != self.result() and not ban_file(self.check).exists():
            cluster.publish(self.check, self.node, result)
