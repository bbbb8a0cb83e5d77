"""Tests Postfix when that is due, and for as long as the decision asks for that."""

import asyncio
import time
from functools import partial
from typing import Optional, Tuple

from pulumi_pacemaker.check import comparison, recovery
from pulumi_pacemaker.check.attempts import Attempts, Occasion
from pulumi_pacemaker.check.notes import Notes
from pulumi_pacemaker.check.passive import PassiveCheck
from pulumi_pacemaker.check.schedule import Schedule
from pulumi_pacemaker.check.step import STEP_SECONDS, Stepper
from pulumi_pacemaker.decision.decide import Decision
from pulumi_pacemaker.decision.evidence import State
from pulumi_pacemaker.decision.facts import Attempt, Facts, Role
from pulumi_pacemaker.decision.grades import Grade
from pulumi_pacemaker.decision.situation import situation_of
from pulumi_pacemaker.decision.verdicts import Verdict
from pulumi_pacemaker.pacemaker import cluster, ocf

POLL_SECONDS = 0.1


async def sleep_until(moment: float) -> None:
    await asyncio.sleep(max(0.0, moment - time.monotonic()))


class Monitor:
    def __init__(self, stepper: Stepper) -> None:
        self.stepper = stepper
        self.settings, self.node, self.children = stepper.settings, stepper.node, stepper.children
        self.attempts = Attempts(stepper, Notes(self.children.notes))
        self.passive_check = PassiveCheck(int(ocf.option("port")), self.settings.timeout)
        self.schedule = Schedule(self.settings, time.monotonic())
        self.suspected_since: Optional[float] = None
        # The value of `question` after the last test. Another value makes a new test due.
        self.answered: object = None
        stepper.sensors.append(lambda facts: facts._replace(role=self.attempts.role()))

    def question(self) -> object:
        """This changes when Postfix starts here, and when another node asks for a pass or for the findings."""
        is_untested = self.stepper.decision.memory.evidence.state is State.UNTESTED
        return self.stepper.facts.role, is_untested, self.is_asked_for_findings()

    def is_asked_for_findings(self) -> bool:
        peers = self.stepper.facts.peers
        return any(one.runs_postfix and one.verdict in (Verdict.FAILING, Verdict.FAILED) for one in peers)

    def is_settled(self) -> bool:
        facts, evidence = self.stepper.facts, self.stepper.decision.memory.evidence
        is_passed = facts.role is Role.RUNNING and evidence.state is State.PASSED
        return not facts.own.reason and (is_passed or not facts.own.runs_postfix)

    def is_due(self, now: float) -> bool:
        """This starts no process. Where no change of the CIB can be noticed, the node never counts as idle."""
        if self.answered is None:
            return self.schedule.is_due(False, None, now)
        if not self.stepper.mark or not self.is_settled():
            self.schedule.note_change(now)
        is_running = self.stepper.facts.role is Role.RUNNING
        since = self.passive_check.since(self.attempts.master() if is_running else 0, now)
        self.suspected_since = since if is_running else None
        self.schedule.client_at, self.schedule.connected_at = (
            self.passive_check.client_at,
            self.passive_check.connected_at,
        )
        return self.schedule.is_due(self.question() != self.answered, self.suspected_since, now)

    async def run(self) -> None:
        now, self.answered = time.monotonic(), None
        self.schedule.tested_at = now
        is_idle = not self.schedule.has_changed_lately(now) and not self.passive_check.has_clients(now)
        occasion = Occasion(is_idle, is_suspected=self.suspected_since is not None)
        # If the passive check has seen a client wait for its greeting, that wait counts as the start of the first
        # attempt.
        started = max(self.suspected_since or now, now - self.settings.timeout / 4)
        self.suspected_since = None
        decision = await self.stepper.step(lambda facts: facts._replace(crashed=self.crashed()), is_routine=True)
        await self.test(decision, occasion, started)
        question = self.question()
        self.passive_check.ignore_past_connections()
        await self.publish_findings()
        self.answered = question

    def crashed(self) -> Tuple[str, ...]:
        return tuple(sorted(recovery.awaiting_retry(self.stepper.status, self.settings.service, self.node)))

    async def test(self, decision: Decision, occasion: Occasion, started: float) -> None:
        """model/healthCheck.ts derives the timeout of the operation from this limit of the attempts."""
        for number in range(1, self.settings.failures + 2):
            role = self.stepper.facts.role
            if role is Role.NONE:
                break
            due = started + (number - 1) * self.settings.timeout
            # A refused connection fails at once. The attempts must not all fall into one short restart.
            if role is Role.RUNNING and time.monotonic() < due:
                await self.children.start(self.prepare_move, STEP_SECONDS)
                await sleep_until(due)
                # Postfix may have been stopped meanwhile, or a service that it needs.
                decision = await self.stepper.step()
                if self.stepper.facts.role != role:
                    break
            make = partial(self.attempts.make, role, decision.memory.evidence, due, occasion)
            attempt = await self.children.start(make, ocf.seconds("timeout"))
            if attempt.fault and role is Role.RUNNING and number == self.settings.failures:
                await sleep_until(due + self.settings.timeout)
            decision = await self.hand_over(attempt, role)
            while decision.is_waiting and not decision.needs_attempt:
                await self.publish_findings(is_lazy=True)
                await asyncio.sleep(POLL_SECONDS)
                decision = await self.stepper.step()
            if not decision.needs_attempt:
                break

    def prepare_move(self) -> None:
        """Asks the scheduler what the decision will most likely ask, so that clients need not wait for the answer."""
        situation = situation_of(self.stepper.placed_facts())
        situation.could_serve(situation.rivals(Grade.GREETING))

    async def hand_over(self, attempt: Attempt, role: Role) -> Decision:
        def sense(facts: Facts) -> Facts:
            # An attempt says nothing if Pacemaker has stopped or started something meanwhile.
            return facts._replace(attempt=attempt if facts.role == role else None)

        return await self.stepper.step(sense, is_routine=not attempt.fault)

    async def publish_findings(self, is_lazy: bool = False) -> None:
        """With `is_lazy`, findings that are published already are not renewed."""
        facts, name = self.stepper.facts, comparison.attribute_of(self.stepper.check)
        is_asked, published = self.is_asked_for_findings(), self.stepper.status.attributes(self.node).get(name, "")
        # A write would interrupt the transition that moves the address.
        is_moving = not facts.holder or facts.is_held_by_peer_with(Verdict.BANNED)
        if not (is_asked or published) or (published and (is_lazy or (is_moving and not is_asked))):
            return

        def publish() -> None:
            findings = self.attempts.findings() if is_asked else ""
            if findings != published:
                cluster.publish(name, self.node, findings)

        await self.children.start(publish, ocf.seconds("timeout"))
