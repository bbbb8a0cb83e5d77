"""The states of the simulated cluster, and all ways from one to the next."""

from functools import lru_cache
from typing import Any, Dict, List, NamedTuple, Optional, Tuple

from pulumi_pacemaker.decision.grades import skips_grace
from pulumi_pacemaker.decision.verdicts import Verdict
from simulation.agent import NAMES, Agent, Entry, after_step, expiries, orphan_announces, place, runs_postfix
from simulation.faults import CLIENTS, served_despite


class Numbering:
    """Gives equal values one number. A state of numbers is much faster to compare."""

    def __init__(self):
        self.values: List[Any] = []
        self.numbers: Dict[Any, int] = {}

    def __call__(self, value):
        number = self.numbers.setdefault(value, len(self.values))
        if number == len(self.values):
            self.values.append(value)
        return number


class State(NamedTuple):
    cib: int
    holder: Optional[int]
    agents: Tuple[int, ...]


def replaced(values, index, value):
    return values[:index] + (value,) + values[index + 1 :]


class Cluster:
    def __init__(self, setup, numbering=None):
        self.setup = setup
        self.number = numbering or Numbering()
        self.values = self.number.values
        self.nodes = range(setup.size)
        self.start = State(self.number((Entry(),) * setup.size), 0, (self.number(Agent()),) * setup.size)
        self.is_misled = orphan_announces(setup)
        for name in ("stepped", "delivered", "target", "changed", "toggled"):
            setattr(self, name, lru_cache(maxsize=None)(getattr(self, name)))

    def faults(self, state, node):
        return self.values[state.agents[node]].faults

    def served(self, state):
        if state.holder is None or (self.is_misled and any(self.values[one].is_orphan for one in state.agents)):
            return frozenset()
        return served_despite(self.faults(state, state.holder))

    def changed(self, agent, **fields):
        return self.number(self.values[agent]._replace(**fields))

    def toggled(self, agent, fault):
        faults = self.values[agent].faults ^ {fault}
        return self.changed(
            agent, faults=faults, is_blamed=self.values[agent].is_blamed or served_despite(faults) != CLIENTS
        )

    def cured(self, agent):
        return self.changed(agent, faults=self.values[agent].faults - {"hang"})

    def stepped(self, cib, holder, node, agent):
        if not self.values[cib][node].is_online:
            return ()
        arguments = self.setup, self.values[cib], holder, node, self.values[agent]
        looked = self.number(after_step(*arguments, False))
        if looked != agent and not self.values[looked].writes:
            return (looked,)
        return [one for one in dict.fromkeys([looked, self.number(after_step(*arguments, True))]) if one != agent]

    def delivered(self, cib, agent):
        entries = self.values[cib]
        for node, field, value in self.values[agent].writes:
            # In cold standby, Pacemaker restarts a failed Postfix where it is.
            if entries[node].is_online and (field != "is_stopped" or self.setup.is_hot):
                entries = replaced(entries, node, entries[node]._replace(**{field: value}))
            if field == "is_stopped":
                agent = self.cured(agent)
        return self.number(entries), self.changed(agent, writes=())

    def target(self, cib, holder):
        entries = self.values[cib]
        return place(self.setup, entries, holder, [one for one in self.nodes if not entries[one].is_banned()])

    def reactions(self, state, has_one_order):
        """What can happen at once: an agent decides, its writes arrive, or the scheduler moves the address."""
        cib, holder, agents = state
        found, target = [], self.target(cib, holder)
        if target != holder:
            is_stop = holder is not None and not self.setup.is_hot
            found.append(
                State(cib, target, replaced(agents, holder, self.cured(agents[holder])) if is_stop else agents)
            )
        for node, agent in enumerate(agents):
            if found and has_one_order:
                break
            if self.values[agent].writes:
                later_cib, later = self.delivered(cib, agent)
                found.append(State(later_cib, holder, replaced(agents, node, later)))
                continue
            for later in self.stepped(cib, holder, node, agent):
                found.append(State(cib, holder, replaced(agents, node, later)))
                # The others cannot see a decision that writes nothing, so its other orders are left out.
                if has_one_order or not self.values[later].writes:
                    return found[-1:]
        return found

    def breaks_sessions(self, state):
        """Whether the address is about to leave a node without the grace period, although all clients are served."""
        cib, holder, agents = state
        if holder is None or self.target(cib, holder) == holder or self.values[agents[holder]].is_blamed:
            return False
        entry = self.values[cib][holder]
        return entry.is_stopped or skips_grace(Verdict(entry.verdict), entry.grade)

    def forgiven(self, state):
        """A sensor needs a moment to see that a fault is over. That of a stopped Postfix needs its next start."""
        entries, agents = self.values[state.cib], []
        for node, agent in enumerate(state.agents):
            is_untested = not runs_postfix(self.setup, entries, state.holder, node) and entries[node].verdict != ""
            is_kept = is_untested or served_despite(self.faults(state, node)) != CLIENTS
            agents.append(agent if is_kept else self.changed(agent, is_blamed=False))
        return state._replace(agents=tuple(agents))

    def with_entry(self, state, node, entry):
        return state._replace(cib=self.number(replaced(self.values[state.cib], node, entry)))

    def with_agent(self, state, node, agent):
        return state._replace(agents=replaced(state.agents, node, self.number(agent)))

    def timeouts(self, state):
        """For each delay, its name and the state at its end."""
        for node, entry in enumerate(self.values[state.cib]):
            if entry.is_stopped:
                yield "failure-timeout", self.with_entry(state, node, entry._replace(is_stopped=False))
            for name, agent in expiries(self.values[state.agents[node]]):
                yield name, self.with_agent(state, node, agent)

    def restarted(self, state, node, faults):
        """The stop of the check deletes its attributes, and so does Pacemaker for a node that leaves."""
        agent, entry = self.values[state.agents[node]], self.values[state.cib][node]
        if faults == agent.faults:
            fresh = Entry(is_stopped=entry.is_stopped)
            return self.with_agent(self.with_entry(state, node, fresh), node, Agent(faults, is_blamed=agent.is_blamed))
        is_online, was_active = "corosync" not in faults, state.holder == node
        state = self.with_entry(state, node, Entry(lasting_ban=entry.lasting_ban, is_online=is_online))
        state = self.with_agent(state, node, Agent(faults - {"hang"}, is_blamed=True, is_orphan=was_active))
        return state._replace(holder=None) if was_active else state

    def events(self, state, kinds, most_faults):
        """A fault begins or ends, or an agent restarts."""
        cib, holder, agents = state
        has_room = sum(len(self.values[one].faults) for one in agents) < most_faults
        for node, agent in enumerate(agents):
            faults = self.values[agent].faults
            for fault in kinds if has_room else faults:
                if fault == "corosync":
                    yield self.restarted(state, node, faults ^ {fault})
                elif fault != "hang" or runs_postfix(self.setup, self.values[cib], holder, node):
                    yield State(cib, holder, replaced(agents, node, self.toggled(agent, fault)))
            if "corosync" not in faults:
                yield self.restarted(state, node, faults)

    def describe(self, state):
        def node_text(node):
            agent, entry = self.values[state.agents[node]], self.values[state.cib][node]
            writes = [f"{NAMES[to]}.{field}={value}" for to, field, value in agent.writes if field != "sensed"]
            words = [*sorted(agent.faults), f"<{entry.verdict or entry.lasting_ban} {entry.grade}>", *writes]
            words += [*(name for name, _ in expiries(agent)), *["stopped"] * entry.is_stopped]
            return f"{NAMES[node]}{'*' * (state.holder == node)}: {', '.join(words)}"

        return " | ".join(map(node_text, self.nodes))
