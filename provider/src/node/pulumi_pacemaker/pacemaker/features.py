"""Keeps the CIB acceptable to the oldest Pacemaker of a cluster whose sides go on alone in a split.

A newer Pacemaker that becomes DC raises the CIB's feature set. When the sides meet, the oldest Pacemaker wins the
election. Before 2.1.6 it then refuses that CIB, and repeats the join without end.
"""

from typing import List, Optional

from pulumi_pacemaker.pacemaker import cluster


def numbers_of(feature_set: str) -> List[int]:
    return [int(part) for part in feature_set.split(".") if part.isdigit()]


def lowest_feature_set(status: cluster.Status) -> Optional[str]:
    """Returns None unless every node is online, and has published its own."""
    own = [status.attributes(node).get("#feature-set", "") for node in status.nodes]
    return min(own, key=numbers_of) if own and all(own) and status.online == status.nodes else None


def exceeds(status: cluster.Status, feature_set: str) -> bool:
    return numbers_of(status.cib.get("crm_feature_set", "")) > numbers_of(feature_set)


def lower_to(feature_set: str) -> None:
    numbers = ".".join(map(str, numbers_of(feature_set)))
    cluster.run(["cibadmin", "--modify", "--xml-text", f'<cib crm_feature_set="{numbers}"/>'])
