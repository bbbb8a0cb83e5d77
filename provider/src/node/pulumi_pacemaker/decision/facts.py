"""What the sensors tell the decision. All times are seconds of the monotonic clock."""

import math
from enum import Enum
from typing import Callable, Dict, FrozenSet, NamedTuple, Optional, Tuple

from pulumi_pacemaker.decision.grades import Grade
from pulumi_pacemaker.decision.hops import Answers
from pulumi_pacemaker.decision.verdicts import Verdict
from pulumi_pacemaker.network.attachment import Report


class Role(str, Enum):
    """What can be tested on this node."""

    NONE = ""
    # Postfix itself, with a dialogue.
    RUNNING = "running"
    # The parts of the Postfix of a cold standby.
    STOPPED = "stopped"


class Settings(NamedTuple):
    # The ids of the resources.
    service: str
    address: str
    interval: float
    timeout: float
    failures: int
    tests_intake: bool
    tests_network: bool
    # Whether the stack has `waitForQuorum: false`.
    has_gate: bool = False

    def round_seconds(self) -> float:
        """The time between two tests of the frames."""
        return min(self.interval / 4, self.timeout / 4 if self.has_gate else 1, 1)

    def silent_rounds(self) -> int:
        """After this many rounds without an answer, the link counts as dead. A stack with a gate is in a hurry."""
        return 2 if self.has_gate else max(3, math.ceil(self.timeout / self.round_seconds()))

    def fresh_seconds(self) -> float:
        """How long an answer of Pacemaker and a report of the network count."""
        return min(3 * self.interval, 15)


class Node(NamedTuple):
    """What the CIB says of an online node."""

    name: str
    verdict: Verdict = Verdict.NONE
    grade: Optional[int] = None
    reason: str = ""
    report: Optional[Report] = None
    # The digests of check/comparison.py.
    findings: Optional[FrozenSet[str]] = None
    # Whether a permanent attribute bans the node, also after a reboot.
    has_lasting_ban: bool = False
    runs_postfix: bool = False
    runs_check: bool = True
    lacks_agent: bool = False
    is_outdated: bool = False
    hops: Answers = {}


class Fault(NamedTuple):
    reason: str
    grade: int = Grade.GREETING
    # The digests of the parts that have failed.
    causes: Tuple[str, ...] = ()
    # A node whose findings have one of these digests would fail too.
    marks: Tuple[str, ...] = ()
    # Whether the cause would move with Postfix.
    moves_along: bool = False
    is_in_queue: bool = False
    # Whether a restart of Postfix may help.
    is_in_postfix: bool = True
    # The resources beside Postfix that listen and do not reply.
    hung: Tuple[str, ...] = ()


class Attempt(NamedTuple):
    """One test of Postfix, or on a cold standby of its parts."""

    began: float
    fault: Optional[Fault] = None
    doubt: str = ""


class Address(NamedTuple):
    """What the kernel and Pacemaker say of a floating address on this node."""

    ip: str
    resource: str
    is_held: bool = False
    has_link: bool = True
    # Whether IPaddr2 finds the interface. If not, its start fails, and its stop leaves the address.
    is_findable: bool = True
    is_placed: bool = False
    # Whether Pacemaker starts or stops it here, is about to stop it, or has failed to.
    is_changing: bool = False
    runs_elsewhere: bool = False
    has_failed: bool = False


class Facts(NamedTuple):
    settings: Settings
    # When Pacemaker has answered.
    read_at: float
    own: Node
    peers: Tuple[Node, ...]
    # Where the scheduler would run the address with Postfix if the check banned all nodes but these, or "".
    place: Callable[[FrozenSet[str]], str]
    # The node that has the address, or "".
    holder: str
    is_hot: bool
    role: Role = Role.NONE
    # The attempt that has just ended.
    attempt: Optional[Attempt] = None
    # What the sensor of this node's network has found. The CIB may not have it yet.
    report: Optional[Report] = None
    # These are given only together with a look at the kernel.
    addresses: Tuple[Address, ...] = ()
    # The resources that wait here for the end of their failure-timeout.
    crashed: Tuple[str, ...] = ()
    is_managed: bool = True
    has_quorum: bool = True
    are_all_online: bool = True
    has_unclean_node: bool = False

    def has_address(self) -> bool:
        return self.holder == self.own.name

    def has_address_elsewhere(self) -> bool:
        return self.holder not in ("", self.own.name)

    def hops_of_peers(self) -> Dict[str, Answers]:
        return {one.name: one.hops for one in self.peers if one.runs_check}

    def is_held_by_peer_with(self, verdict: Verdict) -> bool:
        return any(one.name == self.holder and one.verdict is verdict for one in self.peers)
