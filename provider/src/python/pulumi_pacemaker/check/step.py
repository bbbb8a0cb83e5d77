"""Observes, decides and acts. The steps take turns, and the part of each that asks Pacemaker runs in a child."""

import asyncio
import time
from functools import partial
from typing import Callable, List, Tuple

from pulumi_pacemaker.base.alarm import Alarm
from pulumi_pacemaker.base.children import Children
from pulumi_pacemaker.check.acting import carry_out
from pulumi_pacemaker.check.brief import Brief
from pulumi_pacemaker.check.observing import placement, read_facts, read_settings
from pulumi_pacemaker.decision.actions import Action, Do
from pulumi_pacemaker.decision.decide import LOOK_SECONDS, Decision, Memory, decide
from pulumi_pacemaker.decision.facts import Facts
from pulumi_pacemaker.pacemaker import changes, cluster
from pulumi_pacemaker.pacemaker.ocf import option

# A step may wait for several commands.
STEP_SECONDS = 4 * cluster.COMMAND_TIMEOUT_SECONDS

Sense = Callable[[Facts], Facts]


class Stepper:
    # These are set by the first step. A child that needs `place` of the facts takes them from `placed_facts`.
    facts: Facts
    brief: Brief

    def __init__(self, check: str, children: Children) -> None:
        self.check = check
        self.children = children
        self.cache = children.cache
        self.node = option("CRM_meta_on_node")
        self.settings = read_settings()
        # Each sensor adds its facts in the child. Each follower is called after a step.
        self.sensors: List[Sense] = []
        self.followers: List[Callable[[], None]] = []
        self.decision = Decision(Memory(), [])
        self.turn = asyncio.Lock()
        # It rings when a step is due that no attempt has caused.
        self.alarm = Alarm()
        # The state of the CIB at the last step, and at the last call of `notice_changes`.
        self.mark: changes.Mark = {}
        self.seen: changes.Mark = {}
        self.has_written = False

    @property
    def status(self) -> cluster.Status:
        return cluster.last_status(self.cache)

    def placed_facts(self) -> Facts:
        return self.facts._replace(place=placement(self.status, self.check, self.settings, self.cache))

    def notice_changes(self, now: float) -> bool:
        """The step waits until the CIB has stopped changing, so that it does not slow down a move."""
        earlier, self.seen = self.seen, changes.sample(self.mark)
        if self.seen != self.mark and not self.turn.locked():
            self.alarm.set(now if self.seen == earlier else now + LOOK_SECONDS)
        return self.seen != self.mark

    async def step(self, sense: Sense = lambda facts: facts, status_seconds: float = 0) -> Decision:
        """Raises a Failure, and does nothing, if Pacemaker does not answer. It is not asked within `status_seconds`."""
        async with self.turn:
            self.alarm.clear()
            is_recent = status_seconds > 0 and time.monotonic() < self.facts.read_at + status_seconds
            work = partial(self.observe_and_decide, sense, is_recent and not self.has_written)
            self.mark, self.facts, self.brief, decision = await self.children.start(work, STEP_SECONDS)
            self.decision = decision
            for moment in filter(None, (decision.wake_at, decision.announce_at)):
                self.alarm.set(moment)
            for follow in self.followers:
                follow()
            actions = [one for one in decision.actions if one.kind is not Do.ANNOUNCE]
            self.has_written = bool(actions)
            if actions:
                await self.children.start(partial(self.act, actions), STEP_SECONDS)
        return decision

    def observe_and_decide(self, sense: Sense, is_recent: bool) -> Tuple[changes.Mark, Facts, Brief, Decision]:
        if not is_recent:
            self.mark = changes.take_mark()
            status = cluster.current_status(self.cache, self.check, self.settings.service)
            facts, self.brief = read_facts(status, self.check, self.node, self.settings)
            self.facts = facts._replace(read_at=time.monotonic())
        facts = self.facts._replace(attempt=None, crashed=())
        for one in (*self.sensors, sense):
            facts = one(facts)
        self.facts = facts
        return self.mark, facts, self.brief, decide(self.placed_facts(), self.decision.memory, time.monotonic())

    def act(self, actions: List[Action]) -> None:
        for action in actions:
            carry_out(action, self.check, self.facts)
