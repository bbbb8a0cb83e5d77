"""Nodes with a gate on one segment. Their gatekeepers run the real `decide_gate` and `announces` once a second.

The time is always 0: a second passes by moving each moment of a gate towards the past.
"""

from typing import FrozenSet, NamedTuple, Optional, Tuple

from pulumi_pacemaker.decision import gate as rules
from pulumi_pacemaker.decision.gate import SERVED, Gate, Membership, Position, Rival, Sight
from pulumi_pacemaker.network.lookout import WITHHELD_ANNOUNCEMENTS

# How far Pacemaker has come on a node: the start of the gate waits, it has ended, and the address is up.
IDLE, WAITING, PASSED, HELD = "idle", "waiting", "passed", "held"

# "split" takes a node out of corosync's membership, "dead" is its Pacemaker, "hang" its Postfix, and "port" its switch.
OFFLINE = frozenset(["dead", "pause", "off"])
UNHEARD = frozenset(["port", "pause", "off"])
NOT_SERVING = UNHEARD | {"hang"}

# An admission ends after this time, since each further second of it would have the same states.
ADMISSION_SECONDS = 6
LONGEST_PAST_SECONDS = {"until": 0, "fresh_until": 0, "met_at": 3, "announced_at": 7}


class Setup(NamedTuple):
    # The Ethernet address of each node. The rounds of one second come in the order of the nodes.
    macs: Tuple[int, ...]
    # Whether a gateway or a neighbour must answer, so that a node notices a silent port.
    has_witness: bool = True


class Node(NamedTuple):
    faults: FrozenSet[str] = frozenset()
    stage: str = IDLE
    # The attribute in the CIB.
    published: str = ""
    gate: Gate = Gate()
    # The greatest Ethernet address that has announced the address since the last round.
    announcer: Optional[int] = None
    # The rounds in a row in which another machine has only answered.
    withheld: int = 0
    was_paused: bool = False

    def is_heard_holder(self):
        return self.stage == HELD and not self.faults & UNHEARD

    def serves(self):
        return not self.faults & NOT_SERVING

    def listens(self):
        """The socket of a paused process keeps the frames."""
        return self.gate.position is not Position.OPEN and "port" not in self.faults


def replaced(nodes, number, **fields):
    return (*nodes[:number], nodes[number]._replace(**fields), *nodes[number + 1 :])


def partitions_of(nodes):
    online = [number for number, one in enumerate(nodes) if not one.faults & OFFLINE]
    alone = [[one] for one in online if "split" in nodes[one].faults]
    joined = [one for one in online if [one] not in alone]
    return alone + [joined] if joined else alone


def membership_of(nodes, number, partitions):
    members = next((one for one in partitions if number in one), None)
    if members is None:
        return Membership.UNKNOWN
    if len(members) == len(nodes):
        return Membership.WHOLE
    others = [nodes[one] for one in members if one != number and nodes[one].published != SERVED]
    return Membership.PARTIAL if any(one.stage == HELD for one in others) else Membership.APART


def rival_of(nodes, number):
    node = nodes[number]
    if node.announcer is not None:
        return Rival.ANNOUNCES
    if node.gate.position in (Position.OPEN, Position.ADMITTED):
        return Rival.UNKNOWN
    if "port" in node.faults or not any(one.is_heard_holder() for other, one in enumerate(nodes) if other != number):
        return Rival.NONE
    return Rival.FAILS if node.withheld + 1 >= WITHHELD_ANNOUNCEMENTS else Rival.ANSWERS


def announced(setup, nodes, sender):
    if nodes[sender].is_heard_holder():
        for number, one in enumerate(nodes):
            if number != sender and one.listens():
                nodes = replaced(nodes, number, announcer=max(one.announcer or 0, setup.macs[sender]))
    return nodes


def aged(gate):
    moments = {name: getattr(gate, name) for name in LONGEST_PAST_SECONDS if getattr(gate, name) is not None}
    if gate.position is Position.ADMITTED:
        moments = {name: min(one, ADMISSION_SECONDS) for name, one in moments.items()}
    return gate._replace(**{name: max(one - 1, -LONGEST_PAST_SECONDS[name]) for name, one in moments.items()})


def after_round(setup, nodes, number, partitions):
    node = nodes[number]
    if "pause" in node.faults or "off" in node.faults:
        return replaced(nodes, number, gate=aged(node.gate))
    if "dead" in node.faults and node.stage != HELD:
        return (*nodes[:number], Node(node.faults, node.stage), *nodes[number + 1 :])
    sight = Sight(
        is_held=node.stage == HELD,
        is_asked=node.stage == WAITING,
        membership=membership_of(nodes, number, partitions),
        rival=rival_of(nodes, number),
        is_outranked=(node.announcer or 0) > setup.macs[number],
        has_network="port" not in node.faults or not setup.has_witness,
        is_heard="port" not in node.faults,
        serves="hang" not in node.faults,
        was_paused=node.was_paused,
    )
    gate = rules.decide_gate(sight, node.gate, 0)
    is_answered = sight.is_asked and gate.position is not Position.ASKING and node.published == gate.attribute()
    # The first test of a gate takes a fraction of a second.
    is_withheld = sight.rival in (Rival.ANSWERS, Rival.FAILS) and node.gate.position is not Position.ASKING
    withheld = min(node.withheld + 1, WITHHELD_ANNOUNCEMENTS - 1) if is_withheld else 0
    stage = PASSED if is_answered else node.stage
    new = Node(node.faults, stage, node.published, aged(gate), withheld=withheld)
    nodes = (*nodes[:number], new, *nodes[number + 1 :])
    is_announcing = gate.position is node.gate.position and rules.announces(sight, gate, 0)
    return announced(setup, nodes, number) if is_announcing else nodes


def after_second(setup, nodes):
    partitions = partitions_of(nodes)
    for number in range(len(nodes)):
        nodes = after_round(setup, nodes, number, partitions)
    return nodes
