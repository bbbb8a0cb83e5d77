"""What the decision can ask for. check/acting.py carries it out, in the given order."""

from enum import Enum
from typing import NamedTuple


class Do(Enum):
    # The subject is a node. An empty value deletes the attribute.
    SET_VERDICT = 1
    SET_LASTING_BAN = 2
    SET_GRADE = 3
    SET_REASON = 4
    # The subject is a resource.
    STAY = 5
    RESTART = 6
    CLEAN_UP = 7
    CLEAN_UP_ALONE = 8
    # The subject is an IP address.
    REMOVE = 9
    ANNOUNCE = 10


class Action(NamedTuple):
    kind: Do
    subject: str
    reason: str
    value: str = ""
