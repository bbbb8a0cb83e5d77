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
from pulumi_pacemaker.check import brief, gatekeeper
from pulumi_pacemaker.check.chores import Chores
from pulumi_pacemaker.check.errands import takes_mail
from pulumi_pacemaker.check.gatekeeper import Gatekeeper, Orders
from pulumi_pacemaker.check.monitor import Monitor
from pulumi_pacemaker.check.sickness import Sickness
from pulumi_pacemaker.check.step import STEP_SECONDS, Stepper
from pulumi_pacemaker.check.watcher import Watcher
from pulumi_pacemaker.decision.decide import LOOK_SECONDS
from pulumi_pacemaker.decision.facts import Role
from pulumi_pacemaker.decision.grades import serves_nobody
from pulumi_pacemaker.decision.verdicts import Verdict
from pulumi_pacemaker.network import kernel
from pulumi_pacemaker.network.allowance import Allowance
from pulumi_pacemaker.network.announcer import Announcer
from pulumi_pacemaker.network.attachment import holder_of
from pulumi_pacemaker.network.frames import packets_of
from pulumi_pacemaker.pacemaker import cluster, fencing

# The longest pause between two looks at what the kernel says of Postfix and of the CIB.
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
        self.monitor, self.chores = Monitor(self.stepper), Chores(self.stepper)
        self.announcer = Announcer(Allowance())
        self.watcher = Watcher(self.stepper, self.tables, self.announcer) if self.settings.tests_network else None
        self.gatekeeper: Optional[Gatekeeper] = None
        self.sickness = Sickness(home / "aside")
        self.orders: Optional[Orders] = None
        self.is_replaceable = self.is_testing = False
        self.pulsed_at = time.monotonic()
        self.test_alarm, self.gate_alarm, self.tables_alarm = Alarm(), Alarm(), Alarm()
        self.stepper.followers.append(self.follow_step)

    def coroutines(self) -> List[Awaitable[None]]:
        return [self.tick(), self.test(), self.look(), self.read_tables(), self.keep_gate()]

    def pulse(self, now: float) -> None:
        """Pacemaker has run a monitor. Between two tests, the last one still counts."""
        self.pulsed_at = now
        if self.orders and not self.is_testing and self.monitor.answered and self.stepper.seen == self.stepper.mark:
            self.give_orders(now)

    def wake_gate(self, is_open: bool) -> None:
        if self.gatekeeper and is_open:
            self.gatekeeper.expect_address()
        elif self.gatekeeper:
            self.gatekeeper.alarm.set()

    def is_monitored(self, now: float) -> bool:
        return now < self.pulsed_at + self.settings.interval + LATE_SECONDS

    def is_needed(self) -> bool:
        """Whether the daemon must go on without Pacemaker."""
        return self.sickness.is_aside or (self.gatekeeper is not None and self.gatekeeper.sights.is_held())

    def withdraw(self) -> None:
        """Deletes the attributes that only a running daemon can vouch for. This runs in a child."""
        for attribute in (brief.attribute_of(self.check), gatekeeper.attribute_of(self.check)):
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
                    self.monitor.pace.note_change(now)
                if not self.is_testing and self.monitor.is_due(now):
                    self.test_alarm.set()
            if self.watcher and count % ticks_in_round == 0:
                self.watcher.next_round()
            if self.orders:
                self.watch_machine(self.orders, now)
            await asyncio.sleep(self.settings.round_seconds() / ticks_in_round)

    async def test(self) -> None:
        while True:
            await self.test_alarm.wait()
            self.is_testing = True
            try:
                await self.monitor.run()
                self.give_orders(time.monotonic())
                self.chores.start(self.monitor.pace.has_changed_lately(time.monotonic()))
                self.report(None)
            except Failure as failure:
                self.monitor.pace.note_change(time.monotonic())
                self.report(failure)
            self.is_testing = False

    async def look(self) -> None:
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
                await asyncio.sleep(LOOK_SECONDS)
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
                self.tables_alarm.set(time.monotonic() + LOOK_SECONDS)
                continue
            if tables != self.tables:
                self.tables = tables
                if self.watcher:
                    self.watcher.follow_tables(tables)
                if self.gatekeeper:
                    self.gatekeeper.follow_tables(tables)
                self.monitor.pace.note_change(time.monotonic())
                # The step is late, so that it does not slow down a move.
                self.stepper.alarm.set(time.monotonic() + LOOK_SECONDS)

    async def keep_gate(self) -> None:
        await self.gate_alarm.wait()
        if self.settings.has_gate and self.orders:
            self.gatekeeper = Gatekeeper(self.check, self.settings, self.orders, self.tables, self.announcer)
            await self.gatekeeper.keep()

    def follow_step(self) -> None:
        facts, cib = self.stepper.facts, self.stepper.status.cib
        is_fenced = fencing.is_enabled(cib) and fencing.can_be_fenced(cib, self.node)
        has_standby = any(one.runs_check and one.verdict not in (Verdict.FAILED, Verdict.BANNED) for one in facts.peers)
        self.is_replaceable = facts.is_managed and has_standby and (self.settings.has_gate or is_fenced)
        if self.orders:
            self.send(self.orders._replace(scope=self.stepper.brief.scope, lacks_node=not facts.are_all_online))

    def give_orders(self, now: float) -> None:
        stepper, attempts = self.stepper, self.monitor.attempts
        request = attempts.request(Role.RUNNING)._replace(is_thorough=False, is_quiet=True)
        published = stepper.status.attributes(self.node).get(gatekeeper.attribute_of(self.check), "")
        serves = not serves_nobody(stepper.decision.memory.evidence.failure().grade)
        lacks_node = not stepper.facts.are_all_online
        self.send(Orders(now, serves, published, attempts.unit(), request, stepper.brief.scope, lacks_node))

    def send(self, orders: Orders) -> None:
        self.orders = orders
        self.gate_alarm.set()
        if self.gatekeeper:
            self.gatekeeper.follow(orders)

    def watch_machine(self, orders: Orders, now: float) -> None:
        is_overdue = now > orders.at + self.settings.interval + self.settings.timeout
        is_slow = self.is_testing and now > self.monitor.pace.tested_at + self.settings.timeout
        if self.sickness.is_aside:
            is_taken = self.gatekeeper is not None and self.gatekeeper.sights.hears_holder(now)
            self.sickness.stay_aside([one for one in orders.scope.nics if is_taken and holder_of(self.tables, one)])
        elif self.is_replaceable and (is_overdue or is_slow or not orders.serves):
            if holder_of(self.tables, brief.normal(orders.request.address)):
                self.sickness.watch(partial(takes_mail, orders.request._replace(is_thorough=True), orders.unit), now)
        if self.gatekeeper:
            self.gatekeeper.is_aside = self.sickness.is_aside
