"""Has Pacemaker restart a resource on this node. The check never stops or starts one itself."""

import syslog
from typing import List, Set

from pulumi_pacemaker.base.log import log
from pulumi_pacemaker.pacemaker import cluster, companions


def request(resource: str, node: str, reason: str) -> None:
    """Reports the resource as failed, unless Pacemaker would respond in a way that nobody has asked for."""
    refusal = f"{resource} is not reported as failed: the on-fail of the operation asyncmon"
    if cluster.on_fail_of_report(resource, "fences"):
        log(syslog.LOG_ERR, f"{refusal} may fence this node")
    elif cluster.on_fail_of_report(resource, "differs"):
        log(syslog.LOG_ERR, f"{refusal} may differ from that of the monitor")
    else:
        log(syslog.LOG_ERR, f"reporting {resource} as failed on this node: {reason}")
        cluster.report_failure(resource, node)


def running_units(status: cluster.Status, service: str, node: str, units: List[str]) -> List[str]:
    """The companions of the service that run one of the units on this node, under Pacemaker's control."""
    return [
        resource
        for resource in sorted(companions.find(status.cib, service))
        if status.unit_of(resource) in units and node in status.running_nodes(resource)
    ]


def awaiting_retry(status: cluster.Status, service: str, node: str) -> Set[str]:
    """The service and its companions, if a crash keeps them off this node only until their failure-timeout ends."""

    def awaits_retry(resource: str) -> bool:
        counts = status.fail_counts(resource, node)
        threshold = status.meta(resource, "migration-threshold")
        # A start or a stop that fails counts as INFINITY.
        if not all(one.isdigit() for one in [threshold, *counts]) or not status.meta(resource, "failure-timeout"):
            return False
        return 0 < int(threshold) <= sum(map(int, counts)) < cluster.INFINITY

    related = companions.find(status.cib, service) | {service}
    crashed = set(filter(awaits_retry, related))
    # A cleanup before the stop would find a hung service active, and leave it so.
    if not crashed or any(status.on_node(one, node) for one in crashed):
        return set()
    # The cleanup of a member also has Pacemaker probe the other failed members of its group.
    failed = [one for one in related if status.fail_counts(one, node)]
    return set() if any(is_changing(status.unit_of(one)) for one in failed) else crashed


def is_changing(unit: str) -> bool:
    """Before Pacemaker 3.0.1, the probe of a unit that starts or stops gets no result, and stalls the whole cluster."""
    return bool(unit) and b"activating" in cluster.run(["systemctl", "show", "--property=ActiveState", "--", unit])
