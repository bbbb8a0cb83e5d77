"""Decides whether a node that has lost its peers may have the address, in a cluster without quorum and fencing.

The nodes cannot talk through the CIB then, so each one goes by what it hears at the address. README.md in this folder
has the states and their transitions.
"""

from enum import Enum
from typing import NamedTuple, Optional

from pulumi_pacemaker.decision.bans import LAG_SECONDS, has_come, is_before, value_or

# The values of the node attribute. pacemaker/model/gate.ts has the location rules that read them.
SERVED, CUT_OFF, TAKEN = "served", "cut-off", "taken"

# For this long after a test, the start of the gate needs no further one.
FRESH_SECONDS = 2
# Finding that another machine takes no mail is slow, so that result counts for longer. A new test would close the gate,
# and so abort each later start.
FRESH_FAILURE_SECONDS = 30
# The longest time from the start of the gate to that of the address, which may follow a cloud's agent.
START_SECONDS = 120
# When two holders meet, the one in the state HOLDING announces nothing for this long. If the other one works, it
# announces the address meanwhile.
QUIET_SECONDS = 2.5
# A holder in the state TAKEN gives way if the other machine goes on announcing. The first time applies if that machine
# has the greater Ethernet address, so of two such holders only one leaves. The second time applies otherwise, in case
# the other machine cannot give way.
OUTRANKED_SECONDS = 3
PATIENCE_SECONDS = 7
# A holder that has been heard for this long has also heard any other one.
STEADY_SECONDS = 2
# The attribute "taken", and with it its location score, outlasts the return of the other nodes by this time, in which
# Pacemaker probes them.
PROBE_SECONDS = 10


class GateState(str, Enum):
    # The node neither has the address nor is about to get it.
    OPEN = "open"
    # The start of the gate waits for the outcome of the test.
    ASKING = "asking"
    # Pacemaker may start the address here.
    ADMITTED = "admitted"
    # A location rule keeps the address off this node.
    CLOSED = "closed"
    # The node has the address, and another one may have taken over since it got it.
    HOLDING = "holding"
    # The node has the clients while a node is missing: it has just taken over, or has served without a break.
    TAKEN = "taken"


class Membership(Enum):
    # Pacemaker has not answered.
    UNKNOWN = 0
    WHOLE = 1
    # A node is missing, but Pacemaker runs the address on another node that is online, and so stops it there first.
    PARTIAL = 2
    # A node is missing, and may have the address.
    APART = 3


class Rival(Enum):
    """What another machine does at the address."""

    UNKNOWN = 0
    NONE = 1
    # Its gatekeeper announces the address, which shows that its Postfix works, even if that is too busy to greet.
    ANNOUNCES = 2
    # It answers for the address, and nothing shows yet that it takes no mail.
    ANSWERS = 3
    # It answers for the address, and takes no mail.
    FAILS = 4


class GateFacts(NamedTuple):
    """What the gatekeeper's sensors say."""

    is_held: bool = False
    # Whether the start of the gate waits.
    is_asked: bool = False
    membership: Membership = Membership.UNKNOWN
    rival: Rival = Rival.UNKNOWN
    # Whether the machine that announces has a greater Ethernet address than this node.
    is_outranked: bool = False
    # Whether this node reaches its network. It is None while that is not known.
    has_network: Optional[bool] = None
    # Whether any host has answered the holder lately. Unlike `has_network`, this needs a proof.
    is_heard: bool = True
    # Whether the Postfix of this node serves any client.
    serves: bool = True
    # Whether this process has just been suspended.
    was_paused: bool = False


class Gate(NamedTuple):
    state: GateState = GateState.OPEN
    # Why the gate is closed.
    reason: str = ""
    # When the state ends by itself: for CLOSED at the earliest, and for the others at the latest.
    until: Optional[float] = None
    fresh_until: Optional[float] = None
    # Since when the holder hears another machine at the address, and since when that announces it.
    met_at: Optional[float] = None
    announced_at: Optional[float] = None

    def attribute(self) -> str:
        return TAKEN if self.state is GateState.TAKEN else self.reason

    def is_quiet(self, now: float) -> bool:
        """The other machine may have the clients, and an announcement would take them away."""
        return self.state is GateState.HOLDING and self.met_at is not None and now < self.met_at + QUIET_SECONDS


def gate_from(attribute: str) -> Gate:
    """A new process goes on from what the earlier one has published."""
    if attribute in (SERVED, CUT_OFF):
        return Gate(GateState.CLOSED, attribute)
    return Gate(GateState.TAKEN if attribute == TAKEN else GateState.OPEN)


def decide_gate(facts: GateFacts, gate: Gate, now: float) -> Gate:
    return with_address(facts, gate, now) if facts.is_held else without_address(facts, gate, now)


def announces(facts: GateFacts, gate: Gate, now: float) -> bool:
    return gate.state in (GateState.HOLDING, GateState.TAKEN) and facts.serves and not gate.is_quiet(now)


def without_address(facts: GateFacts, gate: Gate, now: float) -> Gate:
    if gate.state not in (GateState.ASKING, GateState.CLOSED):
        if facts.is_asked and (facts.rival is Rival.ANNOUNCES or not is_before(now, gate.fresh_until)):
            return Gate(GateState.ASKING)
        return gate if gate.state is GateState.ADMITTED and is_before(now, gate.until) else Gate()
    if facts.membership is Membership.UNKNOWN:
        return gate
    if facts.membership is not Membership.APART:
        return Gate(GateState.ADMITTED, until=now + START_SECONDS) if facts.is_asked else Gate()
    if facts.has_network is False:
        # After a fault of the switch, the port of the holder may come back later than this one.
        return Gate(GateState.CLOSED, CUT_OFF, until=now + LAG_SECONDS)
    if facts.rival in (Rival.ANNOUNCES, Rival.ANSWERS) or (facts.rival is Rival.FAILS and not facts.serves):
        return Gate(GateState.CLOSED, SERVED)
    if facts.has_network is None or facts.rival is Rival.UNKNOWN or is_before(now, gate.until):
        return gate
    fresh_seconds = FRESH_FAILURE_SECONDS if facts.rival is Rival.FAILS else FRESH_SECONDS
    return Gate(GateState.ADMITTED, until=now + START_SECONDS, fresh_until=now + fresh_seconds)


def with_address(facts: GateFacts, gate: Gate, now: float) -> Gate:
    if gate.state is GateState.CLOSED:
        # Pacemaker has yet to stop the address.
        return Gate(GateState.TAKEN) if facts.rival in (Rival.NONE, Rival.FAILS) else gate
    if gate.state not in (GateState.HOLDING, GateState.TAKEN):
        return Gate(GateState.HOLDING if gate.state is GateState.OPEN else GateState.TAKEN)
    if facts.was_paused or not facts.is_heard or not facts.serves:
        # Another machine may have taken over, also one that this node has met before.
        gate = Gate(GateState.HOLDING)
    gate = gate._replace(
        met_at=None if facts.rival in (Rival.UNKNOWN, Rival.NONE) else value_or(gate.met_at, now),
        announced_at=value_or(gate.announced_at, now) if facts.rival is Rival.ANNOUNCES else None,
    )
    is_apart = facts.membership is Membership.APART
    if is_apart and gate.announced_at is not None and now >= gate.announced_at + patience_of(facts, gate):
        return Gate(GateState.CLOSED, SERVED)
    if gate.state is GateState.TAKEN:
        return changed_after(gate, facts.membership is Membership.WHOLE, PROBE_SECONDS, GateState.HOLDING, now)
    # A holder that announces the address has the clients. That counts at once if it has met another machine, and
    # otherwise after STEADY_SECONDS.
    has_clients = is_apart and facts.is_heard and announces(facts, gate, now)
    return changed_after(gate, has_clients, STEADY_SECONDS if gate.met_at is None else 0, GateState.TAKEN, now)


def changed_after(gate: Gate, condition: bool, seconds: float, state: GateState, now: float) -> Gate:
    """The gate enters the state once the condition has held for this long."""
    until = value_or(gate.until, now + seconds) if condition else None
    return gate._replace(state=state, until=None) if has_come(now, until) else gate._replace(until=until)


def patience_of(facts: GateFacts, gate: Gate) -> float:
    """How long a holder keeps the address while another machine announces it."""
    if gate.state is GateState.HOLDING:
        return 0
    return OUTRANKED_SECONDS if facts.is_outranked else PATIENCE_SECONDS
