"""Compares what the fixed next hops answer the nodes. A refusal counts against a node only if it is that node's own.

The nodes try at different times, so an outage of a next hop first looks like the refusal of one node. The proof is
therefore a sequence: this node is refused, then another node is served, and then this node is refused again.
"""

from enum import IntEnum
from typing import Dict, List, NamedTuple, Tuple


class Admission(IntEnum):
    """The numbers are published in the CIB. The greater one is the better one."""

    NONE = 0
    # The next hop takes mail for the site's own domain, but does not relay.
    PARTIAL = 1
    FULL = 2


class Answer(NamedTuple):
    """What the next hop of a route has answered a node."""

    admission: int
    # Whether it is a fault even if all nodes get this answer.
    is_certain: bool = False
    # The nodes that had called for this trial when it began.
    after: Tuple[str, ...] = ()


# By the name of the route. A route that the node cannot try is left out.
Answers = Dict[str, Answer]


def callers(node: str, route: str, admission: int, others: Dict[str, Answers]) -> Tuple[str, ...]:
    """The nodes that call for a trial of this one: those that are worse off, and better ones that have answered it."""
    answers = [(name, one[route]) for name, one in sorted(others.items()) if route in one]
    return tuple(
        name for name, one in answers if one.admission < admission or (one.admission > admission and node in one.after)
    )


def is_called(node: str, own: Answers, others: Dict[str, Answers]) -> bool:
    return any(set(callers(node, route, one.admission, others)) - set(one.after) for route, one in own.items())


def witnesses(node: str, own: Answers, others: Dict[str, Answers]) -> List[str]:
    """The nodes that a next hop has served between two refusals of this one, and still serves."""
    return sorted(
        {
            name
            for route, one in own.items()
            for name in callers(node, route, one.admission, others)
            if name in one.after and others[name][route].admission > one.admission
        }
    )


def worse_routes(own: Answers, other: Answers) -> List[str]:
    """This needs no proof, so it is only for reports."""
    return [route for route, one in own.items() if route in other and one.admission < other[route].admission]


def refused_routes(own: Answers, others: Dict[str, Answers]) -> List[str]:
    worse = {route for other in others.values() for route in worse_routes(own, other)}
    return [route for route, one in own.items() if one.is_certain or route in worse]
