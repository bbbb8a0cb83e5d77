"""Work of the gatekeeper that can block, and so runs in a child process."""

import time
from typing import List

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.check.probe import probe
from pulumi_pacemaker.decision.gate import SERVED
from pulumi_pacemaker.decision.grades import serves_nobody
from pulumi_pacemaker.intake.visit import Request
from pulumi_pacemaker.pacemaker import cluster

POLL_SECONDS = 0.02


def takes_mail(request: Request, unit: str) -> bool:
    problem, _ = probe(request, unit, [], Cache())
    return problem is None or not serves_nobody(problem.grade)


def exchange_with_pacemaker(attribute: str, node: str, value: str, address: str) -> List[object]:
    """Returns the value once the CIB has it, the number of missing nodes, and whether another node runs the address.

    The DC learns of the attribute and of the end of the gate's start through the CIB, and so in this order.
    """

    status = cluster.Status("", "")
    if status.attributes(node).get(attribute, "") != value:
        cluster.publish(attribute, node, value)
        end = time.monotonic() + 1
        while status.attributes(node).get(attribute, "") != value and time.monotonic() < end:
            time.sleep(POLL_SECONDS)
            status.cib = cluster.read_cib()
    members = status.listed.findall("nodes/node[@type='member']")
    present = {
        one.get("name", "")
        for one in status.listed.findall("nodes/node[@online='true']")
        if "true" not in (one.get("pending"), one.get("unclean"))
    }
    others = cluster.nodes_of(cluster.elements_of(status.listed, address)) & present - {node}
    # A node that gives way to a machine outside of this partition hands nothing over.
    runs_elsewhere = any(status.attributes(one).get(attribute) != SERVED for one in others)
    missing_nodes = sum(one.get("name") not in present for one in members)
    return [status.attributes(node).get(attribute, ""), missing_nodes, runs_elsewhere]
