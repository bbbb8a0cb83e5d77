"""Decides where a resource serves while a node waits to be fenced. model/status.ts has the same rule.

Pacemaker lists what that unclean node last ran, also after a resource with requires=quorum has started elsewhere.
"""

from copy import deepcopy
from typing import Set
from xml.etree.ElementTree import Element


def unclean_nodes(status: Element) -> Set[str]:
    return {node.get("name", "") for node in status.findall("nodes/node[@unclean='true']")}


def without_unclean_nodes(status: Element) -> Element:
    """A resource that has its role only on unclean nodes stays as it is listed."""
    unclean = unclean_nodes(status)
    if not unclean:
        return status
    status = deepcopy(status)
    resources = [(parent, one) for parent in status.iter() for one in parent.findall("resource")]
    served = {(one.get("id"), one.get("role")) for _, one in resources if nodes_of(one) - unclean}
    for parent, one in resources:
        if not nodes_of(one) & unclean or (one.get("id"), one.get("role")) not in served:
            continue
        one[:] = [node for node in one if node.get("name") not in unclean]
        if not nodes_of(one):
            parent.remove(one)
        elif not has_listed_failure(status, one):
            # Pacemaker has one flag for all nodes, and a failed stop may be why the other node is unclean.
            one.set("failed", "false")
    return status


def nodes_of(resource: Element) -> Set[str]:
    return {node.get("name", "") for node in resource.findall("node")}


def has_listed_failure(status: Element, resource: Element) -> bool:
    return any(
        one.get("node") in nodes_of(resource)
        and one.get("op_key", "").startswith(f"{resource.get('id')}_{one.get('task')}_")
        for one in status.findall("failures/failure")
    )
