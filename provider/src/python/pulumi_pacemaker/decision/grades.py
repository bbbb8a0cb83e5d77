"""A node is sound, doubted, or fails. Its grade also orders the nodes of one kind: the smaller grade is the better one.

model/healthCheck.ts reads the published grade too.
"""

from typing import NamedTuple, Optional

SOUND = 0

# The grades of a doubted node.
DOUBTED = 1
# It has lost a route or an address that clients may need, or Postfix has lately failed on this cold standby.
LOST = 2
# It has missed a rollout. Location scores place such a node, so this grade only keeps others from giving way to it.
OUTDATED = 3

# The grades of a node that fails, by the clients that it does not serve: those of one port, of one address,
# behind the gateway, and all.
PORT = 4
ADDRESS = 8
REMOTE = 16
INTAKE = 32
# Postfix does not even greet. It gives way to one that refuses mail, as it would without acceptsMail, because the
# restart that comes with the move may end a hang.
GREETING = 64
# No new start of Postfix can help on a node without a link.
LINK = 128


class Standing(NamedTuple):
    grade: int = SOUND
    reason: str = ""


def fails(grade: int) -> bool:
    return grade >= PORT


def combined(*grades: int) -> int:
    """A doubt does not make a failure worse. A failed port does, unless no client is served anyway."""
    worst = max(grades)
    return worst | PORT if worst < INTAKE and any(one & PORT for one in grades) else worst


def implied_by(verdict: str) -> int:
    """The grade of a node that publishes none. This keeps a failover to one write, and fits release 0.4.0 too."""
    return {"banned": GREETING, "failed": GREETING, "suspected": DOUBTED}.get(verdict, SOUND)


def read_grade(attribute: str) -> Optional[int]:
    return int(attribute) if attribute.isdecimal() else None


def skips_grace(verdict: str, grade: Optional[int]) -> bool:
    """Whether a stop on the node that has published this is a recovery. A doubted node is left by a planned move."""
    return verdict in ("failing", "failed") or (verdict == "banned" and (grade is None or fails(grade)))
