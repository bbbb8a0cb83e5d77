"""A node is sound, doubted, or fails. Its grade also orders the nodes of one kind: the smaller grade is the better one.

The numbers are published in the CIB, where pacemaker/model/healthCheck.ts and resources/agents/launcher.sh read them too. A grade
that is read from there can be any number, so the functions take an int. Grades are only compared, never calculated.
"""

from enum import IntEnum
from typing import NamedTuple, Optional

from pulumi_pacemaker.decision.verdicts import Verdict


class Grade(IntEnum):
    SOUND = 0

    # The grades of a doubted node.
    DOUBTED = 1
    # It has lost a route or an address that clients may need, a next hop refuses it and serves another node, or Postfix
    # has lately failed on this cold standby.
    LOST = 2
    # It has missed a rollout. Location scores place such a node, so this only keeps others from giving way to it.
    OUTDATED = 3

    # The grades of a node that fails, by the clients that it does not serve: those of one port, of one address,
    # behind the gateway, and all.
    PORT = 4
    ADDRESS = 8
    ADDRESS_AND_PORT = 12
    REMOTE = 16
    REMOTE_AND_PORT = 20
    INTAKE = 32
    # Postfix does not even greet. It gives way to one that refuses mail, as it would without acceptsMail, because the
    # restart that comes with the move may end a hang.
    GREETING = 64
    # No new start of Postfix can help on a node without a link.
    LINK = 128


class Standing(NamedTuple):
    grade: int = Grade.SOUND
    reason: str = ""


def fails(grade: int) -> bool:
    return grade >= Grade.PORT


def serves_nobody(grade: int) -> bool:
    return grade >= Grade.INTAKE


def combined(*grades: int) -> int:
    """A doubt does not make a failure worse. A failed port does, unless no client is served anyway."""
    worst = max(grades)
    if {Grade.PORT, Grade.ADDRESS_AND_PORT}.isdisjoint(grades):
        return worst
    if worst == Grade.ADDRESS:
        return Grade.ADDRESS_AND_PORT
    return Grade.REMOTE_AND_PORT if worst == Grade.REMOTE else worst


def implied_by(verdict: Verdict) -> Grade:
    """The grade of a node that publishes none. This keeps a failover to one write, and fits release 0.4.0 too."""
    if verdict in (Verdict.BANNED, Verdict.FAILED):
        return Grade.GREETING
    return Grade.DOUBTED if verdict is Verdict.SUSPECTED else Grade.SOUND


def read_grade(attribute: str) -> Optional[int]:
    return int(attribute) if attribute.isdecimal() else None


def skips_grace(verdict: Verdict, grade: Optional[int]) -> bool:
    """Whether a stop on the node that has published this is a recovery. A doubted node is left by a planned move."""
    if verdict is Verdict.BANNED:
        return grade is None or fails(grade)
    return verdict in (Verdict.FAILING, Verdict.FAILED)
