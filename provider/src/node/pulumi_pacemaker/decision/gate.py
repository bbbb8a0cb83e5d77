"""Decides whether a node that has lost its peers may have the address, in a cluster without quorum and fencing.

The nodes cannot talk through the CIB then, so each one goes by what it hears at the address. README.md in this folder
has the states and their transitions.
"""

from enum import Enum
from typing import NamedTuple, Optional

from pulumi_pacemaker.decision.bans import LAG_SECONDS, has_come, is_before, kept_or

# The values of the node attribute. pacemaker/model/gate.ts has the location rules that read them.
SERVED, CUT_OFF, TAKEN = "served", "cut-off", "taken"

# For this long after a test, the start of the gate needs no further one.
FRESH_SECONDS = 2
# It takes longer to find that another machine fails. A new test would close the gate, and so abort each later start.
FRESH_FAILURE_SECONDS = 30
# The longest time from the start of the gate to that of the address, which may follow a cloud's agent.
START_SECONDS = 120
# An earlier holder that meets another machine is silent for this long, in which a sound one announces the address.
QUIET_SECONDS = 2.5
# A later holder gives way if the other machine goes on announcing for this long. Of two later holders, the one with the
# smaller Ethernet address has left before the second time ends. That one is for a machine that cannot give way.
OUTRANKED_SECONDS = 3
PATIENCE_SECONDS = 7
# A holder that has been heard for this long has also heard any other one.
STEADY_SECONDS = 2
# The score of a later holder outlasts the return of its peers by this time, in which Pacemaker probes them.
PROBE_SECONDS = 10


class Position(str, Enum):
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
    # Its gatekeeper vouches for its Postfix, which may be too busy to greet.
    ANNOUNCES = 2
    # It answers for the address, and nothing shows yet that it takes no mail.
    ANSWERS = 3
    # It answers for the address, and takes no mail.
    FAILS = 4


class Sight(NamedTuple):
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
    position: Position = Position.OPEN
    # Why the gate is closed.
    reason: str = ""
    # When the position ends by itself: for CLOSED at the earliest, and for the others at the latest.
    until: Optional[float] = None
    fresh_until: Optional[float] = None
    # Since when the holder hears another machine at the address, and since when that announces it.
    met_at: Optional[float] = None
    announced_at: Optional[float] = None

    def attribute(self) -> str:
        return TAKEN if self.position is Position.TAKEN else self.reason

    def is_quiet(self, now: float) -> bool:
        """The other machine may have the clients, and an announcement would take them away."""
        return self.position is Position.HOLDING and self.met_at is not None and now < self.met_at + QUIET_SECONDS


def gate_from(attribute: str) -> Gate:
    """A new process goes on from what the earlier one has published."""
    if attribute in (SERVED, CUT_OFF):
        return Gate(Position.CLOSED, attribute)
    return Gate(Position.TAKEN if attribute == TAKEN else Position.OPEN)


def decide_gate(sight: Sight, gate: Gate, now: float) -> Gate:
    return with_address(sight, gate, now) if sight.is_held else without_address(sight, gate, now)


def announces(sight: Sight, gate: Gate, now: float) -> bool:
    return gate.position in (Position.HOLDING, Position.TAKEN) and sight.serves and not gate.is_quiet(now)


def without_address(sight: Sight, gate: Gate, now: float) -> Gate:
    if gate.position not in (Position.ASKING, Position.CLOSED):
        if sight.is_asked and (sight.rival is Rival.ANNOUNCES or not is_before(now, gate.fresh_until)):
            return Gate(Position.ASKING)
        return gate if gate.position is Position.ADMITTED and is_before(now, gate.until) else Gate()
    if sight.membership is Membership.UNKNOWN:
        return gate
    if sight.membership is not Membership.APART:
        return Gate(Position.ADMITTED, until=now + START_SECONDS) if sight.is_asked else Gate()
    if sight.has_network is False:
        # After a fault of the switch, the port of the holder may come back later than this one.
        return Gate(Position.CLOSED, CUT_OFF, until=now + LAG_SECONDS)
    if sight.rival in (Rival.ANNOUNCES, Rival.ANSWERS) or (sight.rival is Rival.FAILS and not sight.serves):
        return Gate(Position.CLOSED, SERVED)
    if sight.has_network is None or sight.rival is Rival.UNKNOWN or is_before(now, gate.until):
        return gate
    fresh_seconds = FRESH_FAILURE_SECONDS if sight.rival is Rival.FAILS else FRESH_SECONDS
    return Gate(Position.ADMITTED, until=now + START_SECONDS, fresh_until=now + fresh_seconds)


def with_address(sight: Sight, gate: Gate, now: float) -> Gate:
    if gate.position is Position.CLOSED:
        # Pacemaker has yet to stop the address.
        return Gate(Position.TAKEN) if sight.rival in (Rival.NONE, Rival.FAILS) else gate
    if gate.position not in (Position.HOLDING, Position.TAKEN):
        return Gate(Position.HOLDING if gate.position is Position.OPEN else Position.TAKEN)
    if sight.was_paused or not sight.is_heard or not sight.serves:
        # Another machine may have taken over, also one that this node has met before.
        gate = Gate(Position.HOLDING)
    gate = gate._replace(
        met_at=None if sight.rival in (Rival.UNKNOWN, Rival.NONE) else kept_or(gate.met_at, now),
        announced_at=kept_or(gate.announced_at, now) if sight.rival is Rival.ANNOUNCES else None,
    )
    is_apart = sight.membership is Membership.APART
    if is_apart and gate.announced_at is not None and now >= gate.announced_at + patience_of(sight, gate):
        return Gate(Position.CLOSED, SERVED)
    if gate.position is Position.TAKEN:
        return changed_after(gate, sight.membership is Membership.WHOLE, PROBE_SECONDS, Position.HOLDING, now)
    # A holder that announces the address has the clients: at once in spite of another machine, and else after a while.
    has_clients = is_apart and sight.is_heard and announces(sight, gate, now)
    return changed_after(gate, has_clients, STEADY_SECONDS if gate.met_at is None else 0, Position.TAKEN, now)


def changed_after(gate: Gate, condition: bool, seconds: float, position: Position, now: float) -> Gate:
    """The gate gets the position once the condition has held for this long."""
    until = kept_or(gate.until, now + seconds) if condition else None
    return gate._replace(position=position, until=None) if has_come(now, until) else gate._replace(until=until)


def patience_of(sight: Sight, gate: Gate) -> float:
    """How long a holder keeps the address while another machine announces it."""
    if gate.position is Position.HOLDING:
        return 0
    return OUTRANKED_SECONDS if sight.is_outranked else PATIENCE_SECONDS
