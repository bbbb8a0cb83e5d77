"""Runs the gate of a stack with `waitForQuorum: false`: probes the address, calls `decide_gate`, and publishes.

The other nodes take the gatekeeper's announcements as the sign that this node serves. It therefore never waits for
Pacemaker, and outlives it for as long as the node has the address.
"""

import math
import syslog
import time
from typing import List, NamedTuple, Optional

from pulumi_pacemaker.base.alarm import Alarm
from pulumi_pacemaker.base.children import BackgroundJob, Children
from pulumi_pacemaker.base.files import remove
from pulumi_pacemaker.base.log import log
from pulumi_pacemaker.check import ipv6_dad
from pulumi_pacemaker.check.gate_sensor import GateSensor, ProbeRate
from pulumi_pacemaker.check.probe import takes_mail
from pulumi_pacemaker.decision.facts import Settings
from pulumi_pacemaker.decision.gate import (
    SERVED,
    Gate,
    GateFacts,
    GateState,
    Membership,
    Rival,
    announces,
    decide_gate,
    gate_from,
)
from pulumi_pacemaker.intake.request import Request
from pulumi_pacemaker.network.announcer import Announcer
from pulumi_pacemaker.network.attachment import Scope
from pulumi_pacemaker.network.kernel import Tables
from pulumi_pacemaker.network.rate_limit import MOST_FRAMES
from pulumi_pacemaker.pacemaker import cluster
from pulumi_pacemaker.pacemaker.daemons import kill_hung_daemons
from pulumi_pacemaker.pacemaker.ocf import option, state_folder

# Clients wait while the gate is asking, so it probes fast. A closed gate probes more slowly and tolerates more lost
# frames.
RATES = {GateState.ASKING: ProbeRate(0.1, 3), GateState.CLOSED: ProbeRate(0.25, 5)}
USUAL_RATE = ProbeRate(1, 2, hosts=4)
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
# The pause between two reads of the CIB while it lacks the attribute.
POLL_SECONDS = 0.02


def attribute_of(check: str) -> str:
    return f"{check}_gate"


class Snapshot(NamedTuple):
    """The state of the rest of the check. The gatekeeper goes on with the last one when Pacemaker hangs or ends."""

    # When Postfix's state and the CIB were last confirmed, and whether Postfix then served any client.
    at: float
    serves: bool
    published: str
    unit: str
    request: Request
    scope: Scope
    lacks_node: bool = False


class Gatekeeper:
    def __init__(
        self, check: str, settings: Settings, snapshot: Snapshot, tables: Tables, announcer: Announcer
    ) -> None:
        self.check = check
        self.settings = settings
        self.snapshot = snapshot
        self.node = option("CRM_meta_on_node")
        self.patience = settings.interval + settings.failures * settings.timeout + MARGIN_SECONDS
        # launcher.sh creates this file in the start of the gate, and waits until it is gone.
        self.request = state_folder() / f"{check}.gate-request"
        # Schedules the next step.
        self.alarm = Alarm(0)
        self.exchange, self.own_test, self.remote_test, self.unblocking = (
            BackgroundJob(Children(), seconds, self.alarm.set) for seconds in (10, 120, 2 * self.patience, 30)
        )
        self.membership, self.missing_nodes = Membership.UNKNOWN, 0
        self.gate, self.published = gate_from(snapshot.published), snapshot.published
        # The tests of this node's Postfix that have failed in a row.
        self.misses = 0 if snapshot.serves else settings.failures
        # Whether hung_node.py has taken this node out of the cluster.
        self.is_isolated = False
        self.next_round = self.served_at = time.monotonic()
        # While a round waits for its answers: until when, and how late it has begun.
        self.answered_at, self.lateness = -math.inf, -1.0
        self.rate_limit = announcer.rate_limit
        self.sensor = GateSensor(snapshot.request.address, self.patience, announcer)
        self.sensor.update(snapshot.scope, tables)
        self.sensor.forget(time.monotonic())

    async def keep(self) -> None:
        while True:
            await self.alarm.wait()
            self.alarm.set(self.step())

    def expect_address(self) -> None:
        """Pacemaker stops the address on the other node first, so IPv6 needs no duplicate address detection."""
        if not self.sensor.is_held():
            ipv6_dad.suspend_detection(self.sensor.ipv6_interfaces())

    def follow_tables(self, tables: Tables) -> None:
        self.sensor.update(self.snapshot.scope, tables)
        self.alarm.set()

    def follow(self, snapshot: Snapshot) -> None:
        earlier, self.snapshot = self.snapshot, snapshot
        if snapshot.at != earlier.at:
            self.misses = 0 if snapshot.serves else self.settings.failures
            if self.gate.state in (GateState.OPEN, GateState.ADMITTED, GateState.HOLDING):
                self.published = snapshot.published
        if snapshot.scope != earlier.scope:
            self.sensor.update(snapshot.scope, self.sensor.tables)

    def step(self) -> float:
        """Returns the time of the next step."""
        now, rate = time.monotonic(), RATES.get(self.gate.state, USUAL_RATE)
        if now >= self.next_round and self.rate_limit.room() < ROUND_FRAMES:
            self.next_round = self.rate_limit.moment_for(ROUND_FRAMES)
        elif now >= self.next_round:
            self.lateness, self.next_round = now - self.next_round, now + rate.seconds
            if self.gate.state not in (GateState.OPEN, GateState.ADMITTED):
                self.sensor.ask(rate)
                self.answered_at = now + ANSWER_SECONDS
        if now < self.answered_at:
            self.rate_limit.reserved = MOST_FRAMES
            return self.answered_at
        lateness, self.lateness = self.lateness, -1
        self.judge(rate, lateness, now)
        self.rate_limit.reserved = MOST_FRAMES if self.gate.state is GateState.ASKING else ROUND_FRAMES
        return self.next_round

    def judge(self, rate: ProbeRate, lateness: float, now: float) -> None:
        """`lateness` is negative unless a round has just ended."""
        state = self.gate.state
        self.sensor.listen(now)
        self.collect_results(now)
        facts = GateFacts(
            is_held=self.sensor.is_held(),
            is_asked=self.request.exists(),
            membership=self.membership,
            rival=self.sensor.rival(rate, now),
            is_outranked=self.sensor.is_outranked(),
            has_network=self.sensor.has_network(rate, self.missing_nodes, now),
            is_heard=self.sensor.is_heard(),
            serves=self.misses < self.settings.failures and not self.is_isolated,
            was_paused=lateness > PAUSE_SECONDS,
        )
        earlier, self.gate = self.gate, decide_gate(facts, self.gate, now)
        if self.gate.state is not state:
            self.enter(earlier, facts, now)
        elif lateness >= 0 and announces(facts, self.gate, now):
            # Only the request of this round shows that no other machine has taken over.
            self.sensor.announce()
        if facts.is_asked and self.gate.state is not GateState.ASKING and self.published == self.gate.attribute():
            remove(self.request)
        self.start_jobs(facts, now)
        self.unblock_pacemaker(facts, now)

    def enter(self, earlier: Gate, facts: GateFacts, now: float) -> None:
        state = self.gate.state
        is_new_holder = facts.is_held and earlier.state in (GateState.OPEN, GateState.ASKING, GateState.ADMITTED)
        if state is GateState.ASKING or is_new_holder:
            self.sensor.forget(now)
            self.membership, self.next_round = Membership.UNKNOWN, time.monotonic()
            self.exchange.discard()
        if state is GateState.ADMITTED and facts.membership is Membership.APART:
            ipv6_dad.suspend_detection(self.sensor.ipv6_interfaces())
        if earlier.state is not GateState.OPEN or state is not GateState.HOLDING:
            words = f"membership {facts.membership.name}, other machine {facts.rival.name}, network {facts.has_network}"
            log(syslog.LOG_NOTICE, f"the gate of {self.settings.address} is {state.value} ({words})")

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
            self.membership = Membership.APART if self.gate.state is GateState.ASKING else Membership.UNKNOWN
        if is_serving is not None:
            self.misses = 0 if is_serving is True else self.misses + 1
        if self.remote_test.result() is True:
            self.sensor.served_at = now

    def start_jobs(self, facts: GateFacts, now: float) -> None:
        settings, snapshot, value = self.settings, self.snapshot, self.gate.attribute()
        pause = self.pause_of_exchange(facts, now)
        if pause is None:
            self.membership = Membership.UNKNOWN
            self.exchange.discard()
        else:
            arguments = attribute_of(self.check), self.node, value, settings.address
            self.exchange.repeat(lambda: exchange_with_pacemaker(*arguments), pause)
        if facts.is_held and now > snapshot.at + settings.interval + settings.timeout:
            pause = settings.timeout if self.misses else settings.interval
            self.own_test.repeat(lambda: takes_mail(snapshot.request, snapshot.unit), pause)
        if not facts.is_held and self.gate.state is GateState.CLOSED and facts.rival in (Rival.ANSWERS, Rival.FAILS):
            request = snapshot.request._replace(
                role="remote", accept_seconds=self.patience, reply_seconds=self.patience
            )
            self.remote_test.repeat(lambda: takes_mail(request, snapshot.unit), settings.interval)

    def unblock_pacemaker(self, facts: GateFacts, now: float) -> None:
        """A kill needs two proofs: no node serves, and the daemon does not answer."""
        if facts.is_held:
            is_outage = not facts.serves or facts.has_network is False
        else:
            is_outage = self.sensor.has_ever_heard_holder()
        if facts.rival is Rival.ANNOUNCES or not is_outage:
            self.served_at = now
        elif now >= self.served_at + OUTAGE_SECONDS:
            self.unblocking.repeat(kill_hung_daemons, OUTAGE_SECONDS)

    def pause_of_exchange(self, facts: GateFacts, now: float) -> Optional[float]:
        """Returns None while the gate has no use for Pacemaker, as in a whole cluster."""
        gate = self.gate
        if self.published != gate.attribute():
            return 0 if self.membership is not Membership.UNKNOWN else URGENT_SECONDS
        if gate.state in RATES or facts.is_held and (facts.rival is Rival.ANNOUNCES or gate.is_quiet(now)):
            return URGENT_SECONDS
        is_watchful = gate.state is GateState.TAKEN or gate.met_at is not None or self.snapshot.lacks_node
        return CALM_SECONDS if facts.is_held and is_watchful else None


def exchange_with_pacemaker(attribute: str, node: str, value: str, address: str) -> List[object]:
    """Returns the value once the CIB has it, the number of missing nodes, and whether another node runs the address.

    The DC learns of the attribute and of the end of the gate's start through the CIB, and so in this order.
    """

    status = cluster.Status("", "")
    if status.attributes(node).get(attribute, "") != value:
        cluster.publish(attribute, node, value)
        end = time.monotonic() + 1
        while status.attributes(node).get(attribute, "") != value and time.monotonic() < end:
            time.sleep(POLL_SECONDS)
            status.cib = cluster.read_cib()
    members = status.listed.findall("nodes/node[@type='member']")
    present = {
        one.get("name", "")
        for one in status.listed.findall("nodes/node[@online='true']")
        if "true" not in (one.get("pending"), one.get("unclean"))
    }
    others = cluster.nodes_of(cluster.elements_of(status.listed, address)) & present - {node}
    # A node that gives way to a machine outside of this partition hands nothing over.
    runs_elsewhere = any(status.attributes(one).get(attribute) != SERVED for one in others)
    missing_nodes = sum(one.get("name") not in present for one in members)
    return [status.attributes(node).get(attribute, ""), missing_nodes, runs_elsewhere]
