"""Asks Pacemaker which addresses belong to a Postfix, and what is about to happen to them on this node."""

from typing import List, Optional, Set

from pulumi_pacemaker.base.cache import Cache, stamp_of
from pulumi_pacemaker.decision.gate import SERVED
from pulumi_pacemaker.decision.grades import read_grade, skips_grace
from pulumi_pacemaker.decision.verdicts import Verdict, read_verdict
from pulumi_pacemaker.pacemaker import cluster, companions, ocf

HEALTH_CHECK = ".//primitive[@provider='pulumi-pacemaker']"


def ports() -> List[int]:
    return [int(one) for one in ocf.option("ports").split(",")]


def declared_addresses(cache: Cache) -> List[str]:
    """Pacemaker writes the file after each change of the configuration. A remote node has none, and always asks."""
    cib = cache.get("cib", stamp_of("/var/lib/pacemaker/cib/cib.xml") or object(), cluster.read_cib)
    return list(companions.addresses_of(cib, ocf.option("service")).values())


class Stack:
    """The state of the stack at one moment."""

    def __init__(self) -> None:
        self.node = ocf.option("CRM_meta_on_node")
        self.service = ocf.option("service")
        self.status = cluster.Status("", self.service)
        self.addresses = companions.addresses_of(self.status.cib, self.service)

    def has_fault(self) -> bool:
        """Whether a stop on this node is a recovery, which must not wait for anything."""
        status, node = self.status, self.node
        parts = {self.service, *self.addresses, *companions.find(status.cib, self.service)}
        # In hot standby, the members next to the address have these constraints of pacemaker/model/networkMembers.ts.
        ties = [one.attrib for one in status.cib.iter("rsc_colocation") if one.get("id", "").endswith("-network")]
        parts |= {one["rsc"] for one in ties if one.get("with-rsc") in self.addresses}
        checks = [
            one.get("id", "")
            for one in status.cib.findall(HEALTH_CHECK)
            if cluster.options_of(one).get("service") == self.service
        ]
        return (
            # In the first three cases, another node may already have the address.
            not status.has_quorum()
            or any(len(cluster.nodes_of(cluster.elements_of(status.root, one))) > 1 for one in self.addresses)
            or any(status.attributes(node).get(f"{one}_gate") == SERVED for one in checks)
            or any(one.get("failed") == "true" for part in parts for one in status.on_node(part, node))
            or any(skips_grace(self.verdict_by(one), self.grade_by(one)) for one in checks)
        )

    def verdict_by(self, check: str) -> Verdict:
        return read_verdict(self.status.attributes(self.node).get(check, ""))

    def grade_by(self, check: str) -> Optional[int]:
        return read_grade(self.status.attributes(self.node).get(f"{check}_grade", ""))

    def stopping(self) -> Set[str]:
        """Those of Postfix and its addresses that the scheduler will stop on this node, or that are stopping."""
        return cluster.stopping_on(self.node) & {self.service, *self.addresses}

    def is_leaving_as_planned(self) -> bool:
        """Whether the stop is still to come or under way, or has ended. The daemons of a stopped master may linger."""
        has_stopped = not self.status.on_node(self.service, self.node)
        return not self.has_fault() and (has_stopped or bool(self.stopping()))
