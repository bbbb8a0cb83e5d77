"""Senses, decides and acts for the gate of a stack with `waitForQuorum: false`.

The other nodes take its announcements as the sign that this node serves. It therefore never waits for Pacemaker, and
outlives it for as long as the node has the address.
"""

import contextlib
import math
import syslog
import time
from typing import NamedTuple, Optional

from pulumi_pacemaker.base.alarm import Alarm
from pulumi_pacemaker.base.children import Children, Errand
from pulumi_pacemaker.base.log import log
from pulumi_pacemaker.check import duplicates
from pulumi_pacemaker.check.errands import exchange_with_pacemaker, takes_mail
from pulumi_pacemaker.check.sights import Pace, Sights
from pulumi_pacemaker.decision.facts import Settings
from pulumi_pacemaker.decision.gate import Gate, Membership, Position, Rival, Sight, announces, decide_gate, gate_from
from pulumi_pacemaker.intake.visit import Request
from pulumi_pacemaker.network.allowance import MOST_FRAMES
from pulumi_pacemaker.network.announcer import Announcer
from pulumi_pacemaker.network.attachment import Scope
from pulumi_pacemaker.network.kernel import Tables
from pulumi_pacemaker.pacemaker.daemons import kill_hung_daemons
from pulumi_pacemaker.pacemaker.ocf import option, state_folder

# Clients wait for the first test. A closed gate is in less of a hurry, and so outlasts a few lost frames.
PACES = {Position.ASKING: Pace(0.1, 3), Position.CLOSED: Pace(0.25, 5)}
USUAL_PACE = Pace(1, 2, hosts=4)
# A round needs room for this many frames.
ROUND_FRAMES = 2
# A machine on the link answers within this time.
ANSWER_SECONDS = 0.03
# A round that is this late shows that the machine was paused.
PAUSE_SECONDS = 1
# The pause between two exchanges with Pacemaker while an answer would change something, and otherwise.
URGENT_SECONDS = 0.5
CALM_SECONDS = 5
# A machine without a gatekeeper gets this much more time to show that it takes mail than the check would give it.
MARGIN_SECONDS = 1
# If no node has served for this long, a hung Pacemaker may be the cause.
OUTAGE_SECONDS = 4


def attribute_of(check: str) -> str:
    return f"{check}_gate"


class Orders(NamedTuple):
    """What the rest of the check knows. The gatekeeper goes on with the last of these when Pacemaker hangs or ends."""

    # When the check has last been sure of Postfix and of the CIB, and whether Postfix then served any client.
    at: float
    serves: bool
    published: str
    unit: str
    request: Request
    scope: Scope
    lacks_node: bool = False


class Gatekeeper:
    def __init__(self, check: str, settings: Settings, orders: Orders, tables: Tables, announcer: Announcer) -> None:
        self.check = check
        self.settings = settings
        self.orders = orders
        self.node = option("CRM_meta_on_node")
        self.patience = settings.interval + settings.failures * settings.timeout + MARGIN_SECONDS
        # launcher.sh creates this file in the start of the gate, and waits until it is gone.
        self.request = state_folder() / f"{check}.gate-request"
        # It rings when the next step is due.
        self.alarm = Alarm(0)
        self.exchange, self.own_test, self.remote_test, self.unblocking = (
            Errand(Children(), seconds, self.alarm.set) for seconds in (10, 120, 2 * self.patience, 30)
        )
        self.membership, self.missing_nodes = Membership.UNKNOWN, 0
        self.gate, self.published = gate_from(orders.published), orders.published
        # The tests of this node's Postfix that have failed in a row.
        self.misses = 0 if orders.serves else settings.failures
        # Whether sickness.py has taken this node out of the cluster.
        self.is_aside = False
        self.next_round = self.served_at = time.monotonic()
        # While a round waits for its answers: until when, and how late it has begun.
        self.answered_at, self.lateness = -math.inf, -1.0
        self.allowance = announcer.allowance
        self.sights = Sights(orders.request.address, self.patience, announcer)
        self.sights.update(orders.scope, tables)
        self.sights.forget(time.monotonic())

    async def keep(self) -> None:
        while True:
            await self.alarm.wait()
            self.alarm.set(self.step())

    def expect_address(self) -> None:
        """Pacemaker stops the address on the other node first, so IPv6 needs no duplicate address detection."""
        if not self.sights.is_held():
            duplicates.suspend_detection(self.sights.ipv6_interfaces())

    def follow_tables(self, tables: Tables) -> None:
        self.sights.update(self.orders.scope, tables)
        self.alarm.set()

    def follow(self, orders: Orders) -> None:
        earlier, self.orders = self.orders, orders
        if orders.at != earlier.at:
            self.misses = 0 if orders.serves else self.settings.failures
            if self.gate.position in (Position.OPEN, Position.ADMITTED, Position.HOLDING):
                self.published = orders.published
        if orders.scope != earlier.scope:
            self.sights.update(orders.scope, self.sights.tables)

    def step(self) -> float:
        """Returns the time of the next step."""
        now, pace = time.monotonic(), PACES.get(self.gate.position, USUAL_PACE)
        if now >= self.next_round and self.allowance.room() < ROUND_FRAMES:
            self.next_round = self.allowance.moment_for(ROUND_FRAMES)
        elif now >= self.next_round:
            self.lateness, self.next_round = now - self.next_round, now + pace.seconds
            if self.gate.position not in (Position.OPEN, Position.ADMITTED):
                self.sights.ask(pace)
                self.answered_at = now + ANSWER_SECONDS
        if now < self.answered_at:
            self.allowance.reserved = MOST_FRAMES
            return self.answered_at
        lateness, self.lateness = self.lateness, -1
        self.judge(pace, lateness, now)
        self.allowance.reserved = MOST_FRAMES if self.gate.position is Position.ASKING else ROUND_FRAMES
        return self.next_round

    def judge(self, pace: Pace, lateness: float, now: float) -> None:
        """`lateness` is negative unless a round has just ended."""
        position = self.gate.position
        self.sights.listen(now)
        self.collect_results(now)
        sight = Sight(
            is_held=self.sights.is_held(),
            is_asked=self.request.exists(),
            membership=self.membership,
            rival=self.sights.rival(pace, now),
            is_outranked=self.sights.is_outranked(),
            has_network=self.sights.has_network(pace, self.missing_nodes, now),
            is_heard=self.sights.is_heard(),
            serves=self.misses < self.settings.failures and not self.is_aside,
            was_paused=lateness > PAUSE_SECONDS,
        )
        earlier, self.gate = self.gate, decide_gate(sight, self.gate, now)
        if self.gate.position is not position:
            self.enter(earlier, sight, now)
        elif lateness >= 0 and announces(sight, self.gate, now):
            # Only the request of this round shows that no other machine has taken over.
            self.sights.announce()
        if sight.is_asked and self.gate.position is not Position.ASKING and self.published == self.gate.attribute():
            with contextlib.suppress(FileNotFoundError):
                self.request.unlink()
        self.start_errands(sight, now)
        self.unblock_pacemaker(sight, now)

    def enter(self, earlier: Gate, sight: Sight, now: float) -> None:
        position = self.gate.position
        is_new_holder = sight.is_held and earlier.position in (Position.OPEN, Position.ASKING, Position.ADMITTED)
        if position is Position.ASKING or is_new_holder:
            self.sights.forget(now)
            self.membership, self.next_round = Membership.UNKNOWN, time.monotonic()
            self.exchange.discard()
        if position is Position.ADMITTED and sight.membership is Membership.APART:
            duplicates.suspend_detection(self.sights.ipv6_interfaces())
        if earlier.position is not Position.OPEN or position is not Position.HOLDING:
            words = f"membership {sight.membership.name}, other machine {sight.rival.name}, network {sight.has_network}"
            log(syslog.LOG_NOTICE, f"the gate of {self.settings.address} is {position.value} ({words})")

    def collect_results(self, now: float) -> None:
        answer, is_serving = self.exchange.result(), self.own_test.result()
        if isinstance(answer, list):
            self.published, self.missing_nodes, runs_elsewhere = answer
            apart = Membership.PARTIAL if runs_elsewhere else Membership.APART
            self.membership = apart if self.missing_nodes else Membership.WHOLE
        elif answer is not None:
            # A Pacemaker that starts anew has no attributes.
            self.published = ""
            # The gate asks only while a node is missing. Otherwise Pacemaker could not act on any outcome.
            self.membership = Membership.APART if self.gate.position is Position.ASKING else Membership.UNKNOWN
        if is_serving is not None:
            self.misses = 0 if is_serving is True else self.misses + 1
        if self.remote_test.result() is True:
            self.sights.served_at = now

    def start_errands(self, sight: Sight, now: float) -> None:
        settings, orders, value = self.settings, self.orders, self.gate.attribute()
        pause = self.pause_of_exchange(sight, now)
        if pause is None:
            self.membership = Membership.UNKNOWN
            self.exchange.discard()
        else:
            arguments = attribute_of(self.check), self.node, value, settings.address
            self.exchange.repeat(lambda: exchange_with_pacemaker(*arguments), pause)
        if sight.is_held and now > orders.at + settings.interval + settings.timeout:
            pause = settings.timeout if self.misses else settings.interval
            self.own_test.repeat(lambda: takes_mail(orders.request, orders.unit), pause)
        if not sight.is_held and self.gate.position is Position.CLOSED and sight.rival in (Rival.ANSWERS, Rival.FAILS):
            request = orders.request._replace(role="remote", accept_seconds=self.patience, reply_seconds=self.patience)
            self.remote_test.repeat(lambda: takes_mail(request, orders.unit), settings.interval)

    def unblock_pacemaker(self, sight: Sight, now: float) -> None:
        """A kill needs two proofs: no node serves, and the daemon does not answer."""
        if sight.is_held:
            is_outage = not sight.serves or sight.has_network is False
        else:
            is_outage = self.sights.has_ever_heard_holder()
        if sight.rival is Rival.ANNOUNCES or not is_outage:
            self.served_at = now
        elif now >= self.served_at + OUTAGE_SECONDS:
            self.unblocking.repeat(kill_hung_daemons, OUTAGE_SECONDS)

    def pause_of_exchange(self, sight: Sight, now: float) -> Optional[float]:
        """Returns None while the gate has no use for Pacemaker, as in a whole cluster."""
        gate = self.gate
        if self.published != gate.attribute():
            return 0 if self.membership is not Membership.UNKNOWN else URGENT_SECONDS
        if gate.position in PACES or sight.is_held and (sight.rival is Rival.ANNOUNCES or gate.is_quiet(now)):
            return URGENT_SECONDS
        is_watchful = gate.position is Position.TAKEN or gate.met_at is not None or self.orders.lacks_node
        return CALM_SECONDS if sight.is_held and is_watchful else None
