"""What Pacemaker does for the nodes of segment.py in each partition of corosync, and what can happen to them."""

from pulumi_pacemaker.decision.gate import CUT_OFF, SERVED, TAKEN
from simulation.segment import HELD, IDLE, OFFLINE, PASSED, WAITING, Node, announced, partitions_of, replaced

# The faults that begin together. Each of them ends alone, and those of a cable also together.
KINDS = {
    "split": {"split"},
    "dead": {"dead"},
    "hang": {"hang"},
    "port": {"port"},
    "cable": {"port", "split"},
    "pause": {"pause", "split"},
    "off": {"off", "split"},
}


def targets_of(nodes, members):
    """The nodes that the scheduler may choose. The health check bans a node that fails if another one could serve."""
    scores = {
        number: (one.serves(), one.published == TAKEN, one.stage == HELD, one.stage == PASSED)
        for number, one in enumerate(nodes)
        if number in members and one.published not in (SERVED, CUT_OFF)
    }
    return [number for number, score in scores.items() if score == max(scores.values())]


def actions_for(setup, nodes, members, target):
    """With stop_unexpected, a second holder stops and the target does not. The gate may start during that stop."""
    surplus = [one for one in members if one != target and nodes[one].stage != IDLE]
    for one in surplus:
        yield replaced(nodes, one, stage=IDLE)
    stage = None if target is None else nodes[target].stage
    if stage == IDLE:
        yield replaced(nodes, target, stage=PASSED if len(members) == len(nodes) else WAITING)
    elif stage == PASSED and not surplus:
        # IPaddr2 announces the address, whatever the state of Postfix.
        yield announced(setup, replaced(nodes, target, stage=HELD), target)


def reactions(setup, nodes):
    found = []
    for members in partitions_of(nodes):
        for one in members:
            if nodes[one].published != nodes[one].gate.attribute():
                found.append(replaced(nodes, one, published=nodes[one].gate.attribute()))
        # A new transition waits for the actions of the last one.
        if all(nodes[one].stage != WAITING for one in members):
            for target in targets_of(nodes, members) or [None]:
                found += actions_for(setup, nodes, members, target)
    return found


def with_fault(node, kind):
    if kind == "off":
        return Node(frozenset(KINDS[kind] | node.faults & {"port"}))
    if kind == "dead":
        node = node._replace(published="", stage=IDLE if node.stage == WAITING else node.stage)
    return node._replace(faults=node.faults | KINDS[kind])


def without_fault(node, kind):
    ended = KINDS[kind] if kind == "cable" else {kind}
    return node._replace(faults=node.faults - ended, was_paused=node.was_paused or kind == "pause")


def changes_of(node, kinds):
    for kind in kinds:
        if node.faults & {"pause", "off"} and kind not in {"port", "off", *(node.faults & {"pause"})}:
            continue
        if not KINDS[kind] <= node.faults:
            yield with_fault(node, kind)
        # A gatekeeper has its next round and writes its attribute sooner than corosync forms a new membership.
        elif kind not in ("split", "cable") or node.faults & OFFLINE or not is_behind(node):
            yield without_fault(node, kind)


def is_behind(node):
    return node.was_paused or node.published != node.gate.attribute()


def events(nodes, kinds, most_faults):
    """A fault begins or ends on one node, or that of the switch or the power on all. Splits have no limit."""
    found = [
        (*nodes[:number], new, *nodes[number + 1 :])
        for number, one in enumerate(nodes)
        for new in changes_of(one, kinds)
    ]
    count = count_faults(nodes)
    shared = [tuple(with_fault(one, kind) for one in nodes) for kind in kinds if kind in ("cable", "off") and not count]
    return [one for one in found if count_faults(one) <= max(most_faults, count)] + shared


def count_faults(nodes):
    return sum(len(one.faults - {"split"}) for one in nodes)
