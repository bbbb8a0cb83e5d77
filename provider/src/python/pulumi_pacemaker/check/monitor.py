"""One monitor of the health check: it tests Postfix for as long as the decision asks for that."""

import time
from typing import List, Tuple

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.check import alerts, comparison, hops, outdated, recovery, replicas, unblock
from pulumi_pacemaker.check.attempts import Attempts
from pulumi_pacemaker.check.gatekeeping import Gatekeeping, Orders
from pulumi_pacemaker.check.notes import Notes
from pulumi_pacemaker.check.sending import Sending
from pulumi_pacemaker.check.step import Stepper
from pulumi_pacemaker.check.watching import Watching
from pulumi_pacemaker.decision.decide import Decision
from pulumi_pacemaker.decision.evidence import State
from pulumi_pacemaker.decision.facts import Attempt, Facts, Role
from pulumi_pacemaker.decision.grades import Grade, serves_nobody
from pulumi_pacemaker.decision.hops import refused_routes
from pulumi_pacemaker.decision.situation import situation_of
from pulumi_pacemaker.decision.verdicts import Verdict
from pulumi_pacemaker.pacemaker import cluster
from pulumi_pacemaker.pacemaker.ocf import state_folder
from pulumi_pacemaker.postfix.instance import folder_of

POLL_SECONDS = 0.1
# After a pass within this time, Pacemaker is not asked again.
PROMPT_SECONDS = 1


def monitor(check: str, cache: Cache) -> None:
    Monitor(check, cache).run()


def sleep_until(moment: float) -> None:
    time.sleep(max(0.0, moment - time.monotonic()))


class Monitor:
    def __init__(self, check: str, cache: Cache) -> None:
        self.check = check
        self.cache = cache
        self.stepper = Stepper(check, cache)
        self.settings, self.node = self.stepper.settings, self.stepper.node
        self.notes = Notes(check, state_folder())
        self.attempts = Attempts(self.stepper, self.notes)
        self.watching = Watching(check, self.settings)
        self.gatekeeping = Gatekeeping(check, self.settings)

    def run(self) -> None:
        try:
            decision = self.stepper.step(lambda facts: self.sense(facts)._replace(crashed=self.crashed()))
            error = self.watching.keep_up(self.stepper.brief)
            outdated.monitor(self.check, self.stepper.status, self.node, self.cache)
            decision = self.test(decision)
            error = self.gatekeeping.keep_up(self.orders(decision) if self.settings.has_gate else None) or error
            if self.settings.tests_intake and decision.memory.evidence.state is State.PASSED:
                status, service, timeout = self.stepper.status, self.settings.service, self.settings.timeout
                unblock.review_deliveries(status, service, self.node, self.notes, timeout, self.cache)
            self.publish_findings()
            Sending(self.stepper, self.notes).review()
            self.try_next_hops()
            self.publish_alerts()
        finally:
            self.notes.save()
        if error:
            raise RuntimeError(f"the network is not watched: {error}")

    def orders(self, decision: Decision) -> Orders:
        request = self.attempts.request(Role.RUNNING)._replace(is_thorough=False, is_quiet=True)
        published = self.stepper.status.attributes(self.node).get(self.gatekeeping.attribute(), "")
        serves = not serves_nobody(decision.memory.evidence.failure().grade)
        unit, brief = self.attempts.unit(), self.stepper.brief
        return Orders(time.monotonic(), serves, published, unit, request, brief.scope, not brief.are_all_online)

    def crashed(self) -> Tuple[str, ...]:
        return tuple(sorted(recovery.awaiting_retry(self.stepper.status, self.settings.service, self.node)))

    def sense(self, facts: Facts) -> Facts:
        report = facts.report if self.watching.is_fresh() else None
        return facts._replace(role=self.attempts.role(), report=report)

    def test(self, decision: Decision) -> Decision:
        """model/healthCheckOperations.ts derives the timeout of the operation from this limit of the attempts."""
        started = time.monotonic()
        for number in range(1, self.settings.failures + 2):
            role = self.stepper.facts.role
            if role is Role.NONE:
                break
            due = started + (number - 1) * self.settings.timeout
            # A refused connection fails at once. The attempts must not all fall into one short restart.
            if role is Role.RUNNING and time.monotonic() < due:
                self.prepare_move()
                sleep_until(due)
                # Postfix may have been stopped meanwhile, or a service that it needs.
                decision = self.stepper.step(self.sense)
                if self.stepper.facts.role != role:
                    break
            attempt = self.attempts.make(role, decision.memory.evidence, due)
            if attempt.fault and role is Role.RUNNING and number == self.settings.failures:
                sleep_until(due + self.settings.timeout)
            decision = self.hand_over(attempt, role)
            while decision.is_waiting and not decision.needs_attempt:
                self.publish_findings(is_lazy=True)
                time.sleep(POLL_SECONDS)
                decision = self.stepper.step(self.sense)
            if not decision.needs_attempt:
                break
        return decision

    def prepare_move(self) -> None:
        """Asks the scheduler what the decision will most likely ask, so that clients need not wait for the answer."""
        situation = situation_of(self.stepper.facts)
        situation.could_serve(situation.rivals(Grade.GREETING))

    def hand_over(self, attempt: Attempt, role: Role) -> Decision:
        is_routine = not attempt.fault and time.monotonic() < self.stepper.facts.read_at + PROMPT_SECONDS

        def sense(facts: Facts) -> Facts:
            facts = facts if is_routine else self.sense(facts)
            # An attempt says nothing if Pacemaker has stopped or started something meanwhile.
            return facts._replace(attempt=attempt if facts.role == role else None, crashed=())

        return self.stepper.step(sense, PROMPT_SECONDS if is_routine else 0)

    def publish_findings(self, is_lazy: bool = False) -> None:
        """With `is_lazy`, findings that are published already are not renewed."""
        facts, name = self.stepper.facts, comparison.attribute_of(self.check)
        is_asked = any(one.runs_postfix and one.verdict in (Verdict.FAILING, Verdict.FAILED) for one in facts.peers)
        published = self.stepper.status.attributes(self.node).get(name, "")
        # A write would interrupt the transition that moves the address.
        is_moving = not facts.holder or facts.is_held_by_peer_with(Verdict.BANNED)
        if published and (is_lazy or (is_moving and not is_asked)):
            return
        findings = self.attempts.findings() if is_asked else ""
        if findings != published:
            cluster.publish(name, self.node, findings)

    def try_next_hops(self) -> None:
        facts = self.stepper.facts
        if (self.settings.tests_intake or facts.own.hops) and self.notes.is_due("hops", hops.pause_of(facts)):
            hops.publish_later(self.check, self.stepper.status, facts, self.cache)

    def publish_alerts(self) -> None:
        published = self.stepper.status.attributes(self.node).get(alerts.attribute_of(self.check), "")
        is_wanted = self.settings.tests_intake
        pause = hops.CALLED_SECONDS if self.is_refused() != ("hop-refuses" in published) else alerts.PAUSE_SECONDS
        if (is_wanted or published) and self.notes.is_due("alerts", pause):
            alerts.publish_later(self.check, self.node, published, self.find_alerts if is_wanted else list)

    def is_refused(self) -> bool:
        return bool(refused_routes(self.stepper.facts.own.hops, self.stepper.facts.hops_of_peers()))

    def find_alerts(self) -> List[str]:
        facts = self.stepper.facts
        found = {
            "no-standby": facts.has_address() and not situation_of(facts).has_standby(),
            "no-fencing": alerts.lacks_fencing_device(self.stepper.status.cib, self.node),
            "one-disk": replicas.is_on_one_disk(self.stepper.status.cib, self.settings.service),
            "refused-unit": alerts.has_refused_unit(self.stepper.status, self.settings.service),
            "hop-refuses": self.is_refused(),
            "stuck-mail": alerts.has_stuck_mail(folder_of(self.attempts.unit(), self.cache), self.cache),
        }
        return [word for word, applies in found.items() if applies]
