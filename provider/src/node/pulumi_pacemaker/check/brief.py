"""What the watcher of the network needs to know of the cluster."""

import ipaddress
import json
from typing import Dict, List, NamedTuple

from pulumi_pacemaker.decision.verdicts import Verdict
from pulumi_pacemaker.network.attachment import Report, Scope, is_unannounced, report_from
from pulumi_pacemaker.pacemaker import cluster, companions

ADDRESS_AGENTS = ("IPaddr", "IPaddr2", "IPv6addr")


def attribute_of(check: str) -> str:
    return f"{check}_network"


class Brief(NamedTuple):
    scope: Scope
    # The id of the resource of each tested address.
    ids: Dict[str, str]
    # The attribute of each node whose check works.
    published: Dict[str, str]
    # The addresses that Pacemaker runs on this node, and those that have a fail count there.
    placed: List[str]
    failed: List[str]
    are_all_online: bool
    is_banned: bool

    def reports(self) -> Dict[str, Report]:
        return {node: report_from(json.loads(text)) for node, text in self.published.items()}


def read_brief(status: cluster.Status, check: str, service: str, node: str) -> Brief:
    primitives = [(one.get("type", ""), cluster.options_of(one)) for one in status.cib.iter("primitive")]
    # An interface that a resource creates exists on the active node only.
    created = {
        name
        for kind, options in primitives
        if kind.startswith("iface-")
        for name in (*map(options.get, ("vlan_name", "bridge_name", "name")), vlan_name(options))
    }
    ids, nics = {}, {}
    for resource, address in companions.addresses_of(status.cib, service).items():
        options = cluster.options_of(status.cib.findall(f".//primitive[@id='{resource}']")[0])
        nic = options.get("nic", "").partition(":")[0]
        if nic not in created and not is_unannounced(nic) and "network_namespace" not in options:
            ids[address], nics[address] = resource, nic
    floating = [normal(one.get("ip", one.get("ipv6addr", ""))) for kind, one in primitives if kind in ADDRESS_AGENTS]
    routes = [options.get("destination", "") for kind, options in primitives if kind == "Route"]
    attributes = {one: status.attributes(one) for one in sorted(status.online)}
    working = {one: values for one, values in attributes.items() if one == node or not values.get(f"{check}_broken")}
    return Brief(
        Scope(nics, floating, routes),
        ids,
        {one: values[attribute_of(check)] for one, values in working.items() if values.get(attribute_of(check))},
        [address for address, resource in ids.items() if node in status.running_nodes(resource)],
        [address for address, resource in ids.items() if status.fail_counts(resource, node)],
        status.online == status.nodes,
        status.attributes(node).get(check) == Verdict.BANNED.value,
    )


def vlan_name(options: Dict[str, str]) -> str:
    return f"{options.get('vlan_interface')}.{options.get('vlan_id')}"


def normal(address: str) -> str:
    """The kernel's spelling. The resource of somebody else may have an invalid address."""
    try:
        return str(ipaddress.ip_interface(address).ip)
    except ValueError:
        return address
