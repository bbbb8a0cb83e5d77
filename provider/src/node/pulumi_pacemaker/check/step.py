"""Observes, decides and acts. The steps take turns, and the part of each that asks Pacemaker runs in a child."""

import asyncio
import math
import time
from functools import partial
from typing import Callable, List, Tuple

from pulumi_pacemaker.base.alarm import Alarm
from pulumi_pacemaker.base.children import Children
from pulumi_pacemaker.check.acting import carry_out
from pulumi_pacemaker.check.brief import Brief
from pulumi_pacemaker.check.observing import placement, read_facts, read_settings
from pulumi_pacemaker.check.saved import SavedMemory
from pulumi_pacemaker.decision.actions import Action, Do
from pulumi_pacemaker.decision.decide import LOOK_SECONDS, Decision, decide
from pulumi_pacemaker.decision.facts import Facts
from pulumi_pacemaker.pacemaker import changes, cluster
from pulumi_pacemaker.pacemaker.ocf import option

# A step may wait for several commands.
STEP_SECONDS = 4 * cluster.COMMAND_TIMEOUT_SECONDS
# How long an answer of Pacemaker serves a routine step while the CIB is unchanged, and where that cannot be told.
TRUSTED_SECONDS = 60
PROMPT_SECONDS = 1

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
        self.saved = SavedMemory(check)
        self.decision = Decision(self.saved.load(), [])
        self.turn = asyncio.Lock()
        # It rings when a step is due that no attempt has caused.
        self.alarm = Alarm()
        # The state of the CIB at the last step, and at the last call of `notice_changes`.
        self.mark: changes.Mark = {}
        self.seen: changes.Mark = {}
        # When Pacemaker has last been asked, unless a step has failed or acted since.
        self.asked_at = -math.inf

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

    def is_unchanged(self, now: float) -> bool:
        if not self.mark:
            return now < self.asked_at + PROMPT_SECONDS
        return now < self.asked_at + TRUSTED_SECONDS and changes.sample(self.mark) == self.mark

    async def step(self, sense: Sense = lambda facts: facts, is_routine: bool = False) -> Decision:
        """Raises a Failure, and does nothing, if Pacemaker does not answer. A routine step asks only after a change."""
        async with self.turn:
            self.alarm.clear()
            now = time.monotonic()
            is_known = is_routine and self.is_unchanged(now)
            self.asked_at, asked_at = -math.inf, self.asked_at if is_known else now
            work = partial(self.observe_and_decide, sense, is_known)
            self.mark, self.facts, self.brief, decision = await self.children.start(work, STEP_SECONDS)
            self.decision = decision
            for moment in filter(None, (decision.wake_at, decision.announce_at)):
                self.alarm.set(moment)
            for follow in self.followers:
                follow()
            actions = [one for one in decision.actions if one.kind is not Do.ANNOUNCE]
            if actions:
                await self.children.start(partial(self.act, actions), STEP_SECONDS)
            else:
                self.asked_at = asked_at
        return decision

    def observe_and_decide(self, sense: Sense, is_known: bool) -> Tuple[changes.Mark, Facts, Brief, Decision]:
        if not is_known:
            self.mark = changes.take_mark()
            status = cluster.current_status(self.cache, self.check, self.settings.service)
            self.facts, self.brief = read_facts(status, self.check, self.node, self.settings)
        facts = self.facts._replace(read_at=time.monotonic(), attempt=None, crashed=())
        for one in (*self.sensors, sense):
            facts = one(facts)
        self.facts = facts
        decision = decide(self.placed_facts(), self.decision.memory, time.monotonic())
        self.saved.save(decision.memory)
        return self.mark, facts, self.brief, decision

    def act(self, actions: List[Action]) -> None:
        for action in actions:
            carry_out(action, self.check, self.facts)
