"""Visits the states that a cluster with a gate can reach, and checks five promises.

1. While the holder serves and is heard, no other node starts the address.
2. That holder keeps the address, also when another node returns.
3. Once the faults stop changing, the address comes to rest. It does so on a node that serves, if there is one whose
   Pacemaker works.
4. If a holder that serves hears another one, only one remains, unless Pacemaker cannot stop the others.
5. No attribute is left in a whole cluster.
"""

from typing import Any, Dict, List, NamedTuple, Optional, Set, Tuple

from pulumi_pacemaker.decision.gate import Position
from simulation.exploration import Broken
from simulation.partitions import events, reactions
from simulation.segment import HELD, PASSED, Node, after_second, partitions_of


class State(NamedTuple):
    nodes: Tuple[Node, ...]
    # The node that has had the clients when the cluster was last at rest, if it has served ever since.
    owner: Optional[int] = None
    # Whether a second has passed in which Pacemaker had something to do.
    is_late: bool = False


def describe(state):
    def words(node):
        gate = node.gate
        return " ".join(filter(None, [*sorted(node.faults), node.stage, gate.position.name, node.published]))

    return " | ".join(f"{words(one) + '*' * (number == state.owner):40}" for number, one in enumerate(state.nodes))


def can_own(nodes, number):
    """Whether the first two promises apply to this holder. tests/README.md has the reasons for the exceptions."""
    own = nodes[number]
    others = [other for other, one in enumerate(nodes) if other != number and one.stage in (PASSED, HELD)]
    if not others or not own.serves():
        return own.serves()
    joined = [members for members in partitions_of(nodes) if len(members) > 1 and number not in members]
    return not (
        own.published != own.gate.attribute()
        or "dead" in own.faults
        or any(nodes[one].stage == PASSED and nodes[one].gate.position is not Position.CLOSED for one in others)
        or any("dead" in nodes[one].faults and nodes[one].serves() for one in others)
        or any(one in members for one in others for members in joined)
    )


class Exploration:
    def __init__(self, setup):
        self.setup = setup
        self.origins: Dict[State, Optional[State]] = {}
        self.successors: Dict[State, Any] = {}
        self.settled: Set[State] = set()

    def fail(self, promise, text, state, *later):
        way = [state]
        while self.origins[way[-1]]:
            way.append(self.origins[way[-1]])
        lines = [describe(one) for one in [*reversed(way), *later]]
        raise Broken(promise, "\n".join([text, *(one for one, last in zip(lines, ["", *lines]) if one != last)]))

    def next_of(self, state):
        """Pacemaker acts in any order, at once or a second later."""
        nodes, owner, is_late = state
        found = [State(one, owner, is_late) for one in reactions(self.setup, nodes)]
        if not (found and is_late):
            found.append(State(after_second(self.setup, nodes), owner, bool(found)))
        if found != [state]:
            return found
        holders = [number for number, one in enumerate(nodes) if one.stage == HELD and one.serves()]
        is_clear = self.setup.has_witness and len(holders) == 1 and can_own(nodes, holders[0])
        return [State(nodes, holders[0])] if is_clear and owner is None else []

    def settle(self, state, origin):
        if state in self.settled:
            return
        if state in self.origins:
            self.fail(3, "the cluster can go round in a circle", origin, state)
        self.origins[state] = origin
        successors = self.successors[state] = self.next_of(state)
        if not successors:
            self.check_rest(state)
        for one in successors:
            self.check_step(state, one)
            self.settle(one, state)
        self.settled.add(state)

    def check_step(self, state, later):
        if state.owner is not None:
            if later.nodes[state.owner].stage != HELD:
                self.fail(2, "the address leaves a holder that serves", state, later)
            if any(new.stage == HELD != old.stage for old, new in zip(state.nodes, later.nodes)):
                self.fail(1, "another node starts the address while its holder serves", state, later)

    def check_rest(self, state):
        nodes = state.nodes
        holders = [one for one in nodes if one.is_heard_holder()]
        serving = [one for one in holders if one.serves()]
        if not serving and any(one.serves() and "dead" not in one.faults for one in nodes):
            self.fail(3, "no holder serves, although a node would", state)
        stoppable = [one for one in holders if "dead" not in one.faults]
        if any(one is not other for one in serving for other in stoppable if one.gate.position is not Position.CLOSED):
            self.fail(4, "two holders that hear each other both stay", state)
        if [len(one) for one in partitions_of(nodes)] == [len(nodes)] and any(one.published for one in nodes):
            self.fail(5, "an attribute is left in a whole cluster", state)

    def reach(self, starts, known):
        """Returns the states that follow without a further event, and are not yet known."""
        found, waiting = [], []
        for state, origin in starts:
            self.settle(state, origin)
            waiting.append(state)
        while waiting:
            one = waiting.pop()
            if one not in known:
                known.add(one)
                found.append(one)
                waiting += self.successors[one]
        return found

    def after_events(self, states, kinds, most_faults):
        for state in states:
            for nodes in events(state.nodes, kinds, most_faults):
                is_owned = state.owner is not None and can_own(nodes, state.owner)
                yield State(nodes, state.owner if is_owned else None, state.is_late), state

    def explore(self, kinds, most_faults, most_events):
        # The states that are known to follow a rest after one event, after two, and so on.
        levels: List[Set[State]] = [set() for _ in range(most_events)]
        start = State((Node(),) * len(self.setup.macs))
        seen: Set[State] = set()
        rests = {one: None for one in self.reach([(start, None)], set()) if not self.successors[one]}
        while rests:
            seen.update(rests)
            states, rests = list(rests), {}
            for known in levels:
                states = self.reach(self.after_events(states, kinds, most_faults), known)
                rests.update((one, None) for one in states if not self.successors[one] and one not in seen)


def check(setup, kinds, most_faults, most_events):
    """`most_events` limits the events from one rest to the next. Returns the number of states."""
    exploration = Exploration(setup)
    exploration.explore(kinds, most_faults, most_events)
    return len(exploration.settled)
