"""The health check in the daemon: connects its sensors to their events, and to each other."""

import asyncio
import math
import syslog
import time
from functools import partial
from pathlib import Path
from typing import Awaitable, Callable, List, Optional

from pulumi_pacemaker.base.alarm import Alarm
from pulumi_pacemaker.base.children import Children, Failure
from pulumi_pacemaker.base.log import log
from pulumi_pacemaker.check import addresses, gatekeeper
from pulumi_pacemaker.check.gatekeeper import Gatekeeper, Snapshot
from pulumi_pacemaker.check.hung_node import HungNodeGuard
from pulumi_pacemaker.check.monitor import Monitor
from pulumi_pacemaker.check.periodic import PeriodicJobs
from pulumi_pacemaker.check.probe import takes_mail
from pulumi_pacemaker.check.step import STEP_SECONDS, Stepper
from pulumi_pacemaker.check.watcher import Watcher
from pulumi_pacemaker.decision.decide import RECHECK_SECONDS
from pulumi_pacemaker.decision.facts import Role
from pulumi_pacemaker.decision.grades import serves_nobody
from pulumi_pacemaker.decision.verdicts import Verdict
from pulumi_pacemaker.network import kernel
from pulumi_pacemaker.network.announcer import Announcer
from pulumi_pacemaker.network.attachment import holder_of
from pulumi_pacemaker.network.frames import packets_of
from pulumi_pacemaker.network.rate_limit import RateLimit
from pulumi_pacemaker.pacemaker import cluster, fencing

# The longest pause between two checks for a hung Postfix and for a change of the CIB.
TICK_SECONDS = 0.25
# Changes of the kernel's tables come in bursts.
BURST_SECONDS = 0.02
# The check acts only while Pacemaker runs its monitors, which it does not in maintenance mode. One may be this late.
LATE_SECONDS = 10


class RunningCheck:
    def __init__(self, check: str, home: Path, report: Callable[[Optional[Failure]], None]) -> None:
        """`report` learns how each test has ended."""
        self.report = report
        self.changes, self.tables = kernel.subscribe(), kernel.read_tables()
        self.stepper = Stepper(check, Children())
        self.check, self.settings, self.node = check, self.stepper.settings, self.stepper.node
        self.monitor, self.periodic_jobs = Monitor(self.stepper), PeriodicJobs(self.stepper)
        self.announcer = Announcer(RateLimit())
        self.watcher = Watcher(self.stepper, self.tables, self.announcer) if self.settings.tests_network else None
        self.gatekeeper: Optional[Gatekeeper] = None
        self.guard = HungNodeGuard(home / "aside")
        self.snapshot: Optional[Snapshot] = None
        self.is_replaceable = self.is_testing = False
        self.pulsed_at = time.monotonic()
        self.test_alarm, self.gate_alarm, self.tables_alarm = Alarm(), Alarm(), Alarm()
        self.stepper.followers.append(self.follow_step)

    def coroutines(self) -> List[Awaitable[None]]:
        return [self.tick(), self.test(), self.decide_when_due(), self.read_tables(), self.keep_gate()]

    def pulse(self, now: float) -> None:
        """Pacemaker has run a monitor. If nothing has changed, the gatekeeper gets the last test's result again."""
        self.pulsed_at = now
        if self.snapshot and not self.is_testing and self.monitor.answered and self.stepper.seen == self.stepper.mark:
            self.take_snapshot(now)

    def wake_gate(self, is_open: bool) -> None:
        if self.gatekeeper and is_open:
            self.gatekeeper.expect_address()
        elif self.gatekeeper:
            self.gatekeeper.alarm.set()

    def is_monitored(self, now: float) -> bool:
        return now < self.pulsed_at + self.settings.interval + LATE_SECONDS

    def is_needed(self) -> bool:
        """Whether the daemon must go on without Pacemaker."""
        return self.guard.is_isolated or (self.gatekeeper is not None and self.gatekeeper.sensor.is_held())

    def withdraw(self) -> None:
        """Deletes the attributes that are valid only while the daemon runs. This runs in a child."""
        for attribute in (addresses.attribute_of(self.check), gatekeeper.attribute_of(self.check)):
            if self.stepper.status.attributes(self.node).get(attribute):
                cluster.publish(attribute, self.node, None)

    async def tick(self) -> None:
        """The rounds of the watcher fall on ticks, so that an idle daemon wakes up seldom."""
        ticks_in_round = math.ceil(self.settings.round_seconds() / TICK_SECONDS)
        count = 0
        while True:
            now, count = time.monotonic(), count + 1
            if self.is_monitored(now):
                if self.stepper.notice_changes(now):
                    self.monitor.schedule.note_change(now)
                if not self.is_testing and self.monitor.is_due(now):
                    self.test_alarm.set()
            if self.watcher and count % ticks_in_round == 0:
                self.watcher.next_round()
            if self.snapshot:
                self.watch_machine(self.snapshot, now)
            await asyncio.sleep(self.settings.round_seconds() / ticks_in_round)

    async def test(self) -> None:
        while True:
            await self.test_alarm.wait()
            self.is_testing = True
            try:
                await self.monitor.run()
                self.take_snapshot(time.monotonic())
                self.periodic_jobs.start(self.monitor.schedule.has_changed_lately(time.monotonic()))
                self.report(None)
            except Failure as failure:
                self.monitor.schedule.note_change(time.monotonic())
                self.report(failure)
            self.is_testing = False

    async def decide_when_due(self) -> None:
        has_failed = False
        while True:
            await self.stepper.alarm.wait()
            try:
                if self.is_monitored(time.monotonic()):
                    await self.stepper.step()
                has_failed = False
            except Failure as failure:
                if not has_failed:
                    log(syslog.LOG_WARNING, f"the check cannot act: {str(failure).splitlines()[0]}")
                has_failed = True
                await asyncio.sleep(RECHECK_SECONDS)
                self.stepper.alarm.set()

    async def read_tables(self) -> None:
        def notice() -> None:
            for _ in packets_of(self.changes):
                self.tables_alarm.set(time.monotonic() + BURST_SECONDS)

        asyncio.get_event_loop().add_reader(self.changes, notice)
        while True:
            await self.tables_alarm.wait()
            try:
                tables = await Children().start(kernel.read_tables, STEP_SECONDS)
            except Failure:
                self.tables_alarm.set(time.monotonic() + RECHECK_SECONDS)
                continue
            if tables != self.tables:
                self.tables = tables
                if self.watcher:
                    self.watcher.follow_tables(tables)
                if self.gatekeeper:
                    self.gatekeeper.follow_tables(tables)
                self.monitor.schedule.note_change(time.monotonic())
                # The step is delayed, so that it does not slow down a move.
                self.stepper.alarm.set(time.monotonic() + RECHECK_SECONDS)

    async def keep_gate(self) -> None:
        await self.gate_alarm.wait()
        if self.settings.has_gate and self.snapshot:
            self.gatekeeper = Gatekeeper(self.check, self.settings, self.snapshot, self.tables, self.announcer)
            await self.gatekeeper.keep()

    def follow_step(self) -> None:
        facts, cib = self.stepper.facts, self.stepper.status.cib
        is_fenced = fencing.is_enabled(cib) and fencing.can_be_fenced(cib, self.node)
        has_standby = any(one.runs_check and one.verdict not in (Verdict.FAILED, Verdict.BANNED) for one in facts.peers)
        self.is_replaceable = facts.is_managed and has_standby and (self.settings.has_gate or is_fenced)
        if self.snapshot:
            self.share(
                self.snapshot._replace(scope=self.stepper.address_status.scope, lacks_node=not facts.are_all_online)
            )

    def take_snapshot(self, now: float) -> None:
        stepper, attempts = self.stepper, self.monitor.attempts
        request = attempts.request(Role.RUNNING)._replace(is_thorough=False, is_quiet=True)
        published = stepper.status.attributes(self.node).get(gatekeeper.attribute_of(self.check), "")
        serves = not serves_nobody(stepper.decision.memory.evidence.failure().grade)
        lacks_node = not stepper.facts.are_all_online
        self.share(Snapshot(now, serves, published, attempts.unit(), request, stepper.address_status.scope, lacks_node))

    def share(self, snapshot: Snapshot) -> None:
        self.snapshot = snapshot
        self.gate_alarm.set()
        if self.gatekeeper:
            self.gatekeeper.follow(snapshot)

    def watch_machine(self, snapshot: Snapshot, now: float) -> None:
        is_overdue = now > snapshot.at + self.settings.interval + self.settings.timeout
        is_slow = self.is_testing and now > self.monitor.schedule.tested_at + self.settings.timeout
        if self.guard.is_isolated:
            is_taken = self.gatekeeper is not None and self.gatekeeper.sensor.hears_holder(now)
            self.guard.stay_isolated([one for one in snapshot.scope.nics if is_taken and holder_of(self.tables, one)])
        elif self.is_replaceable and (is_overdue or is_slow or not snapshot.serves):
            if holder_of(self.tables, addresses.normal(snapshot.request.address)):
                self.guard.watch(partial(takes_mail, snapshot.request._replace(is_thorough=True), snapshot.unit), now)
        if self.gatekeeper:
            self.gatekeeper.is_isolated = self.guard.is_isolated
