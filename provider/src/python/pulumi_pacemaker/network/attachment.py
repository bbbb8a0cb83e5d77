"""Describes how this node is attached to the network of a floating address, and finds what it lacks.

No configuration says which routes and addresses a node should have. The other nodes are the measure.
"""

import ipaddress
from typing import Dict, List, NamedTuple, Set

from pulumi_pacemaker.network.kernel import DEFAULT_ROUTES, Route, Tables, covers, family_of

# A higher rank is worse. diagnosis/network.ts has the texts.
RANKS = {
    "": 0,
    "no-address": 1,
    "no-route": 2,
    "no-default-route": 3,
    "no-gateway": 3,
    "silent": 4,
    "no-carrier": 5,
    "down": 5,
}
UNANNOUNCED = ("lo", "dummy")
MOST_ROUTES = 16
MOST_GATEWAYS = 3


class Attachment(NamedTuple):
    """Each node tells this to the others."""

    fault: str = ""
    interface: str = ""
    # A fixed address of the interface.
    own: str = ""
    # The directly connected network that has the floating address.
    subnet: str = ""
    gateways: List[str] = []
    # The destinations behind the gateways.
    routes: List[str] = []
    # The destinations to which only other nodes have a route.
    lost: List[str] = []
    # Other hosts to ask while neither a gateway nor a node answers.
    witnesses: List[str] = []
    # How often a fault has begun or ended, so that the others also learn of a short one.
    changes: int = 0


# A node's attachments, by floating address.
Report = Dict[str, Attachment]


class Scope(NamedTuple):
    # The interface that the resource of each tested address names, or an empty text.
    nics: Dict[str, str]
    # The addresses of all resources, and the destinations of their routes. Only the active node has these.
    floating: List[str]
    moving_routes: List[str]


def holder_of(tables: Tables, address: str) -> str:
    """The interface that has the address. A server behind a load balancer also has it where it is not announced."""
    holders = [one.name for one in tables.links.values() if address in one.addresses]
    return next((one for one in holders if not one.startswith(UNANNOUNCED)), "")


def prefix_length(route: Route) -> int:
    return ipaddress.ip_network(route.destination).prefixlen


def describe(tables: Tables, scope: Scope, address: str, guesses: List[str]) -> Attachment:
    """`guesses` has the names to try if the interface has lost all that ties it to the address."""
    routes = sorted(
        (one for one in tables.routes if family_of(one.destination) == family_of(address)), key=prefix_length
    )
    direct = [one for one in reversed(routes) if not one.gateway and covers(one.destination, address)]
    fixed = [
        (not covers(f"{own}/{bits}", address), link.name, own)
        for link in tables.links.values()
        for own, bits in link.addresses.items()
        if family_of(own) == family_of(address) and own not in scope.floating and not covers("fe80::/10", own)
    ]
    names = [holder_of(tables, address), *(name for is_far, name, _ in fixed if not is_far)]
    names += [*(one.interface for one in direct), *guesses]
    name = scope.nics[address] or next(filter(tables.links.get, names), "")
    if not name:
        return Attachment("no-route", lost=[address])
    flags = tables.links[name].flags if name in tables.links else []
    own = next((own for _, interface, own in sorted(fixed) if interface == name), "")
    moving = {DEFAULT_ROUTES[family_of(address)] if one == "default" else one for one in scope.moving_routes}
    indirect = [
        one
        for one in routes
        if one.interface == name
        and one.gateway
        and not moving & {one.destination, f"{one.destination}/{prefix_length(one)}"}
        # IPsrcaddr makes a floating address the source of the default route that the node has anyway.
        and (one.source not in scope.floating or prefix_length(one) == 0)
    ]
    return Attachment(
        "down" if "UP" not in flags else "no-carrier" if "NO-CARRIER" in flags else "",
        name,
        own,
        next((one.destination for one in direct if one.interface == name), ""),
        list(dict.fromkeys(one.gateway for one in indirect if one.gateway not in scope.floating))[:MOST_GATEWAYS],
        list(dict.fromkeys(one.destination for one in indirect))[:MOST_ROUTES],
    )


def compare(tables: Tables, own: Attachment, peers: List[Attachment], once_had: Set[str], has_nic: bool) -> Attachment:
    """Adds the fault for what other nodes have. Nodes may differ by design, so `once_had` decides in doubt."""

    def is_lost(destination: str) -> bool:
        ways = {one.interface for one in tables.routes if covers(one.destination, destination)}
        return own.interface not in ways and (not ways or destination in once_had)

    lost = sorted(filter(is_lost, {one for peer in peers if peer.subnet or has_nic for one in peer.routes}))
    # IPaddr2 needs the route to the subnet, unless it is told the interface.
    subnets = sorted({one.subnet for one in peers if one.own and one.subnet and covers(one.subnet, one.own)})
    if not own.subnet:
        lost += [one for one in subnets if not has_nic or (own.own and covers(one, own.own))]
    once_had.update(own.routes, ["address"] if own.own else [])
    if lost:
        return own._replace(
            fault="no-default-route" if set(lost) & {*DEFAULT_ROUTES.values()} else "no-route", lost=lost
        )
    if not own.own and any(one.own for one in peers) and (not has_nic or "address" in once_had):
        return own._replace(fault="no-address")
    return own


def rank_of(report: Report) -> List[int]:
    """The ranks of a node's faults, the worst first. The node with the smaller list is the better one."""
    return sorted(filter(None, (RANKS.get(one.fault, 0) for one in report.values())), reverse=True)


def is_cut_off(report: Report) -> bool:
    """Whether no remote client reaches the node at one of the addresses."""
    return rank_of(report) >= [RANKS["no-default-route"]]


def report_from(fields: Dict[str, Dict[str, object]]) -> Report:
    """Reads the result of `fields_of`. Another node may run a later release, with further fields."""
    defaults = Attachment()._asdict().items()
    return {ip: Attachment._make(one.get(name, value) for name, value in defaults) for ip, one in fields.items()}


def fields_of(report: Report) -> Dict[str, Dict[str, object]]:
    return {ip: {name: value for name, value in one._asdict().items() if value} for ip, one in report.items()}
