"""Prints cases of the simulated scheduler, for tests/cluster/config/simulatedScheduler.test.ts."""

import itertools
import json

from simulation.agent import Entry, Setup, place

CONDITIONS = {
    "": Entry(),
    "banned": Entry("banned"),
    "offline": Entry(is_online=False),
    "failed": Entry(is_stopped=True),
}


def cases(is_hot):
    conditions = [one for one in CONDITIONS if is_hot or one != "failed"]
    for has_preference, holder in [(False, 0), (False, 1), (True, 1)]:
        for nodes in [("banned",) * 3, *(one for one in itertools.product(conditions, repeat=3) if "" in one)]:
            entries = [CONDITIONS[one] for one in nodes]
            allowed = [number for number, one in enumerate(entries) if not one.is_banned()]
            target = place(Setup(3, is_hot, has_preference), entries, holder, allowed)
            yield dict(hasPreference=has_preference, holder=holder, nodes=nodes, target=target)


print(json.dumps({"cold": list(cases(False)), "hot": list(cases(True))}))
