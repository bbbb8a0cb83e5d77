"""Visits each state that the cluster can reach, and checks the four promises of the decision.

1. An address at which all clients are served is never taken away without the grace period.
2. Once the faults stop changing, the address comes to rest, and on a node that serves if there is one.
3. With `network` or `acceptsMail`, the cluster never ends with fewer clients served than without it.
4. Once all faults have ended, no ban is left.
"""

import math
from typing import Any, Dict, List

from simulation.cluster import Cluster
from simulation.faults import CLIENTS, served_despite


class Broken(AssertionError):
    def __init__(self, promise, text):
        super().__init__(f"promise {promise}: {text}")
        self.promise = promise


class Exploration:
    def __init__(self, cluster, has_one_order):
        self.has_one_order = has_one_order
        self.cluster = cluster
        self.origins: Dict[Any, Any] = {}
        self.successors: Dict[Any, List[Any]] = {}
        # For each state, those in which the cluster can come to rest if no further event happens.
        self.rests: Dict[Any, Any] = {}
        self.quiet: List[Any] = []
        self.settled: List[Any] = []

    def fail(self, promise, text, state, *later):
        way = [state]
        while self.origins[way[-1]]:
            way.append(self.origins[way[-1]])
        raise Broken(promise, "\n".join([text, *map(self.cluster.describe, [*reversed(way), *later])]))

    def next_of(self, state):
        """A delay is longer than a reaction. It ends when the cluster is quiet, before or after any other delay."""
        found = self.cluster.reactions(state, self.has_one_order)
        if found:
            return found
        if self.cluster.forgiven(state) != state:
            return [self.cluster.forgiven(state)]
        self.quiet.append(state)
        return [later for name, later in self.cluster.timeouts(state) if name not in ("retry_at", "restart_at")]

    def settle(self, state, origin=None):
        if state in self.rests:
            return self.rests[state]
        if state in self.origins:
            self.fail(2, "the cluster can go round in a circle", origin, state)
        self.origins[state] = origin
        if self.cluster.breaks_sessions(state):
            self.fail(1, "the address leaves a node that serves, without the grace period", state)
        successors = self.successors[state] = self.next_of(state)
        ends = {self.settle(one, state) for one in successors} or {frozenset([state])}
        rests = self.rests[state] = ends.pop() if len(ends) == 1 else frozenset().union(*ends)
        self.settled.append(state)
        return rests

    def retries(self, rest):
        """A Postfix that has failed is started again after ten minutes or more."""
        return {end for _, later in self.cluster.timeouts(rest) for end in self.settle(later, rest)}

    def ends_of(self, rests):
        """The states at rest to which the cluster comes back, however many retries follow."""
        reached = {one: closure([one], self.retries) for one in closure(rests, self.retries)}
        return [one for one, others in reached.items() if all(one in reached[other] for other in others)]

    def explore(self, kinds, most_faults):
        """With a limit of the faults, an event happens in any quiet state. Without one, it happens in any state."""
        self.settle(self.cluster.start)
        # Both lists grow during the loop.
        for state in self.settled if most_faults == math.inf else self.quiet:
            if not self.successors[state]:
                self.retries(state)
            for new in self.cluster.events(state, kinds, most_faults):
                self.settle(new, state)
        return self.ends_of([one for one in self.quiet if not self.successors[one]])

    def check_end(self, end):
        cluster = self.cluster
        faults = [cluster.faults(end, node) for node in cluster.nodes]
        if not any(faults) and any(one.is_banned() or one.lasting_ban for one in cluster.values[end.cib]):
            self.fail(4, "a ban outlasts all faults", end)
        # No node can tell which of two lost routes the clients need.
        is_unsure = end.holder is not None and "branch route" in faults[end.holder]
        offers = [served_despite(one) for one in faults if not (is_unsure and "unused route" in one)]
        served = cluster.served(end)
        if (CLIENTS in offers and served != CLIENTS) or (any(offers) and not served):
            self.fail(2, "the address rests on a node that does not serve, although another would", end)


def closure(starts, successors_of):
    """All that the starts lead to."""
    found = set()
    waiting = list(starts)
    while waiting:
        one = waiting.pop()
        if one not in found:
            found.add(one)
            waiting += successors_of(one)
    return found


def check(setup, kinds, most_faults=math.inf, has_one_order=False):
    """Returns the number of states."""
    full = Exploration(Cluster(setup), has_one_order)
    ends = full.explore(kinds, most_faults)
    for end in ends:
        full.check_end(end)
    again = Exploration(full.cluster, has_one_order=True)
    for option in ("tests_intake", "tests_network"):
        plain = Exploration(Cluster(setup._replace(**{option: False}), full.cluster.number), has_one_order=True)
        for end in ends:
            for off in plain.ends_of(plain.settle(end)):
                if any(
                    full.cluster.served(on) < plain.cluster.served(off)
                    for on in [end, *again.ends_of(again.settle(off))]
                ):
                    plain.fail(
                        3, f"without {option}, more clients are served than at {full.cluster.describe(end)}", off
                    )
    return len(full.rests)
