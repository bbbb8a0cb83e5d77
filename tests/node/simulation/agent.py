"""One simulated node. Its clock stands at zero, and a delay ends when the cluster sets its end to zero."""

import math
from functools import reduce
from typing import Any, FrozenSet, NamedTuple, Optional

from pulumi_pacemaker.decision.actions import Do
from pulumi_pacemaker.decision.bans import FIRST_HOLD_SECONDS
from pulumi_pacemaker.decision.decide import Memory, decide
from pulumi_pacemaker.decision.evidence import History, State
from pulumi_pacemaker.decision.facts import Address, Attempt, Facts, Node, Role, Settings
from pulumi_pacemaker.decision.grades import fails
from pulumi_pacemaker.decision.situation import situation_of
from pulumi_pacemaker.decision.verdicts import Verdict
from simulation.faults import fault_found, report_of, sense_network

NAMES = "abc"
TIMERS = [
    ("delays", "settled_at"),
    ("delays", "held_until"),
    ("delays", "patient_until"),
    ("inquiry", "fresh_until"),
    ("inquiry", "answers_by"),
    ("evidence", "probation", "retry_at"),
    ("evidence", "restart_at"),
]


class Setup(NamedTuple):
    size: int
    is_hot: bool
    # Whether a preference for the first node outweighs the stickiness.
    has_preference: bool
    tests_intake: bool = True
    tests_network: bool = True


class Entry(NamedTuple):
    """What the CIB has about a node."""

    verdict: str = ""
    lasting_ban: str = ""
    grade: Optional[int] = None
    sensed: Any = None
    findings: Optional[FrozenSet[str]] = None
    # The simulation leaves out the findings that nobody reads.
    needs_findings: bool = False
    is_online: bool = True
    # Whether a failure keeps the Postfix of a hot standby stopped.
    is_stopped: bool = False

    def is_banned(self):
        return (self.verdict or self.lasting_ban) == "banned"


class Agent(NamedTuple):
    faults: FrozenSet[str] = frozenset()
    memory: Memory = Memory()
    sensed: Any = None
    # The writes that are on their way: the number of a node, the field of its entry, and the value.
    writes: Any = ()
    # Whether clients have had a reason to complain since the cluster was last quiet.
    is_blamed: bool = False
    # Whether the node had the address when it left the cluster.
    is_orphan: bool = False


def place(setup, entries, holder, allowed):
    """The scheduler. Nodes are numbers here, and None is no node."""
    able = [one for one in sorted(allowed) if entries[one].is_online and not entries[one].is_stopped]
    return next((one for one in [*[0] * setup.has_preference, holder, *able] if one in able), None)


def runs_postfix(setup, entries, holder, number):
    return entries[number].is_online and (not entries[number].is_stopped if setup.is_hot else holder == number)


def name_of(number):
    return "" if number is None else NAMES[number]


def facts_of(setup, entries, holder, number, sensed):
    nodes = {
        one: Node(
            NAMES[one],
            Verdict(entry.verdict or entry.lasting_ban),
            entry.grade,
            report=report_of(entry.sensed) if entry.sensed and setup.tests_network else None,
            findings=entry.findings,
            has_lasting_ban=bool(entry.lasting_ban),
            runs_postfix=runs_postfix(setup, entries, holder, one),
        )
        for one, entry in enumerate(entries)
        if entry.is_online
    }
    own = nodes.pop(number)
    is_inspected = setup.tests_intake and not setup.is_hot and holder is not None
    return Facts(
        Settings("mx", "ip", 5, 3, 2, setup.tests_intake, setup.tests_network),
        0,
        own,
        tuple(nodes.values()),
        lambda names: name_of(place(setup, entries, holder, map(NAMES.index, names))),
        name_of(holder),
        setup.is_hot,
        role=Role.RUNNING if own.runs_postfix else Role.STOPPED if is_inspected else Role.NONE,
        report=sensed and report_of(sensed),
        crashed=("mx",) * entries[number].is_stopped,
    )


def write_of(action, number):
    if action.kind in (Do.RESTART, Do.CLEAN_UP):
        return number, "is_stopped", action.kind is Do.RESTART
    if action.kind is Do.SET_GRADE:
        return number, "grade", int(action.value) if action.value else None
    field = {Do.SET_VERDICT: "verdict", Do.SET_LASTING_BAN: "lasting_ban"}.get(action.kind)
    return field and (NAMES.index(action.subject), field, action.value)


def without_counters(memory, facts):
    """The counters only make delays longer, or repeat attempts. With them, the number of states would have no end."""
    evidence, delays = memory.evidence, memory.delays
    # A hold is renewed for as long as its fault lasts.
    hold = delays.held_until and (math.inf if fails(situation_of(facts).network.grade) else FIRST_HOLD_SECONDS)
    return Memory(
        memory.verdict,
        evidence=evidence._replace(
            history=History(evidence.history.has_served),
            misses=0 if evidence.state is State.FAILED else evidence.misses,
        ),
        inquiry=memory.inquiry,
        delays=delays._replace(
            hold_seconds=0, steady_at=None, was_shared=False, held_until=hold, settled_at=delays.settled_at and 1
        ),
    )


def after_step(setup, entries, holder, number, agent, is_attempt):
    """The decision after an attempt of the monitor, or after a look of the watcher."""
    sensed, entry = agent.sensed, entries[number]
    if not is_attempt or not setup.tests_network:
        others = [one.sensed for index, one in enumerate(entries) if index != number and one.sensed]
        sensed = sense_network(agent.faults, others) if setup.tests_network else None
    facts = facts_of(setup, entries, holder, number, sensed)
    findings = entry.findings
    if is_attempt:
        is_asked = any(one.needs_findings for index, one in enumerate(entries) if index != number)
        findings = agent.faults & {"table"} if is_asked else None
        if facts.role is not Role.NONE:
            facts = facts._replace(attempt=Attempt(0, fault_found(agent.faults, facts.role, setup.tests_intake)))
    decision = decide(facts, agent.memory, 0)
    fault = decision.memory.evidence.fault
    asks = (
        bool(fault and fault.marks)
        and facts.own.runs_postfix
        and decision.memory.verdict in (Verdict.FAILING, Verdict.FAILED)
    )
    writes = [
        *[(number, "needs_findings", asks)] * (asks != entry.needs_findings),
        *[(number, "sensed", sensed)] * (sensed != entry.sensed),
        *filter(None, (write_of(one, number) for one in decision.actions)),
        *[(number, "findings", findings)] * (findings != entry.findings),
    ]
    return agent._replace(memory=without_counters(decision.memory, facts), sensed=sensed, writes=tuple(writes))


def orphan_announces(setup):
    """Whether a node does so that has last heard a minute ago that it has the address."""
    facts = facts_of(setup, (Entry(),) * setup.size, 0, 0, None)
    facts = facts._replace(read_at=-60, addresses=(Address("IPv4", "ip", is_held=True, is_placed=True),))
    return setup.tests_network and any(one.kind is Do.ANNOUNCE for one in decide(facts, Memory(), 0).actions)


def with_zero(fields, path):
    name, *rest = path
    return fields._replace(**{name: with_zero(getattr(fields, name), rest) if rest else 0})


def expiries(agent):
    """For each delay that is running: its name, and the agent at its end."""
    for path in TIMERS:
        if 0 < (reduce(getattr, path, agent.memory) or 0) < math.inf:
            yield path[-1], agent._replace(memory=with_zero(agent.memory, path))
