"""Reads from Pacemaker's status the facts that the decision needs."""

import os
from functools import lru_cache, partial
from typing import Callable, FrozenSet, Tuple

from pulumi_pacemaker.base.cache import Cache
from pulumi_pacemaker.check import comparison, hops, outdated
from pulumi_pacemaker.check.addresses import AddressStatus, read_address_status
from pulumi_pacemaker.decision.facts import Facts, Node, Settings
from pulumi_pacemaker.decision.grades import read_grade
from pulumi_pacemaker.decision.verdicts import Verdict, read_verdict
from pulumi_pacemaker.pacemaker import cluster
from pulumi_pacemaker.pacemaker.ocf import option, seconds

OCF_NOT_INSTALLED = 5


def read_settings() -> Settings:
    # model/healthCheck.ts sets the tens for acceptsMail, and in the ones 1 for network, or 2 with a gate.
    intake, network = divmod(int(os.environ.get("OCF_CHECK_LEVEL") or 0), 10)
    times = seconds("interval"), float(option("timeout"))
    tests = intake > 0, network > 0, network > 1
    return Settings(option("service"), option("address"), *times, int(option("failures")), *tests)


def nowhere(_: FrozenSet[str]) -> str:
    return ""


def placement(status: cluster.Status, check: str, settings: Settings, cache: Cache) -> Callable[[FrozenSet[str]], str]:
    """Returns `place` of the facts."""
    published = {check, *(f"{check}_{one}" for one in ("grade", "reason", "findings", "network", "alerts", "hops"))}

    @lru_cache(maxsize=None)
    def place(allowed: FrozenSet[str]) -> str:
        # The answer does not depend on the check's attributes, nor on the version in the root element.
        stamp = [one.attrib for one in status.cib.iterfind(".//*") if one.get("name") not in published]
        arguments = status.cib, check, settings.address, settings.service, status.nodes - allowed
        return cache.get(f"place on {sorted(allowed)}", stamp, partial(cluster.place_of, *arguments))

    return place


def read_facts(status: cluster.Status, check: str, node: str, settings: Settings) -> Tuple[Facts, AddressStatus]:
    """Leaves out the time, the `placement`, and what the sensors of this node add."""
    service, address, cib = settings.service, settings.address, status.cib
    address_status = read_address_status(status, check, service, node)
    reports = address_status.reports() if settings.tests_network else {}
    missing = f".//lrm_resource[@id='{check}']/lrm_rsc_op[@rc-code='{OCF_NOT_INSTALLED}']"
    without_agent = {one.get("uname") for one in cib.findall("status/node_state") if one.findall(missing)}

    def node_of(name: str) -> Node:
        attributes, permanent = status.attributes(name), status.permanent_attributes(name)
        findings = attributes.get(comparison.attribute_of(check))
        return Node(
            name,
            verdict=read_verdict(attributes.get(check) or permanent.get(check, "")),
            grade=read_grade(attributes.get(f"{check}_grade", "")),
            reason=attributes.get(f"{check}_reason", ""),
            report=reports.get(name),
            findings=frozenset(findings.split("-")) if findings else None,
            has_lasting_ban=permanent.get(check) == Verdict.BANNED.value,
            runs_postfix=name in status.running,
            runs_check=name in status.checked,
            lacks_agent=name in without_agent - status.checked,
            is_outdated=bool(outdated.reasons_of(cib, address, name)),
            hops=hops.read_answers(attributes.get(hops.attribute_of(check), "")),
        )

    holders = cluster.nodes_of(cluster.elements_of(status.root, address)) & status.online
    parts = [
        one for name in (check, service, *address_status.ids.values()) for one in cluster.elements_of(status.root, name)
    ]
    facts = Facts(
        settings,
        read_at=0,
        own=node_of(node),
        peers=tuple(map(node_of, sorted(status.online - {node}))),
        place=nowhere,
        holder=node if node in holders else min(holders, default=""),
        is_hot=status.is_cloned,
        is_managed=all(one.get("managed") == "true" for one in parts if cluster.nodes_of([one]) <= {node}),
        has_quorum=status.has_quorum(),
        are_all_online=address_status.are_all_online,
        has_unclean_node=status.root.find("nodes/node[@unclean='true']") is not None,
    )
    return facts, address_status
