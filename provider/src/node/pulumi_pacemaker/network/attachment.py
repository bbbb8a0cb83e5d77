"""Describes how this node is attached to the network of a floating address, and finds what it lacks.

No configuration says which routes and addresses a node should have. The other nodes are the measure.
"""

import ipaddress
import re
from typing import Dict, List, NamedTuple, Set, Tuple

from pulumi_pacemaker.network.kernel import DEFAULT_ROUTES, Route, Tables, covers, family_of

NO_LINK = ("down", "no-carrier")
MOST_ROUTES = 16
MOST_GATEWAYS = 3


class Attachment(NamedTuple):
    """Each node tells this to the others."""

    # mail/diagnosis/network.ts has the words. It names the gravest fault, and `mute` and `loss` tell the others.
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
    # The gateways of each of the routes, if there are several.
    vias: Dict[str, List[str]] = {}
    # The gateways that have stopped answering, and those that have never answered.
    mute: List[str] = []
    unheard: List[str] = []
    # Whether there is no host to ask, or none has answered yet.
    is_untested: bool = False
    # What this node lacks: the "subnet" that IPaddr2 needs, the "default" route that it has had, or something "other".
    # A "difference" is a route that another node has got while this one was serving with another way there.
    loss: str = ""

    def hears(self) -> bool:
        return self.fault not in (*NO_LINK, "silent") and not self.is_untested

    def gateways_of(self, route: str) -> List[str]:
        return self.vias.get(route, self.gateways)

    def routes_without(self, gateways: List[str]) -> List[str]:
        """The routes that do not depend on these gateways."""
        return [one for one in self.routes if not gateways or set(self.gateways_of(one)).difference(gateways)]


# A node's attachments, by floating address.
Report = Dict[str, Attachment]


class Scope(NamedTuple):
    # The interface that the resource of each tested address names, or an empty text.
    nics: Dict[str, str]
    # The addresses of all resources, and the destinations of their routes. Only the active node has these.
    floating: List[str]
    moving_routes: List[str]


class History:
    """The destinations, and "address" for one of its own, that a node has had, and that it has lacked as a standby."""

    def __init__(self) -> None:
        self.had: Set[str] = set()
        self.lacked: Set[str] = set()


def is_unannounced(interface: str) -> bool:
    """`isUnannounced` in pacemaker/model/addresses.ts is the same."""
    return re.match(r"lo(?![a-zA-Z])|loop|dummy", interface) is not None


def holder_of(tables: Tables, address: str) -> str:
    """The interface that has the address. A server behind a load balancer also has it where it is not announced."""
    holders = [one.name for one in tables.links.values() if address in one.addresses]
    return next((one for one in holders if not is_unannounced(one)), "")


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
        return Attachment("no-route", lost=[address], is_untested=True, loss="subnet")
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
    destinations = list(dict.fromkeys(one.destination for one in indirect))[:MOST_ROUTES]
    vias = {to: [one.gateway for one in indirect if one.destination == to] for to in destinations}
    return Attachment(
        "down" if "UP" not in flags else "no-carrier" if "NO-CARRIER" in flags else "",
        name,
        own,
        next((one.destination for one in direct if one.interface == name), ""),
        list(dict.fromkeys(one.gateway for one in indirect if one.gateway not in scope.floating))[:MOST_GATEWAYS],
        destinations,
        vias=vias if len({one.gateway for one in indirect}) > 1 else {},
    )


def ways_to(tables: Tables, destination: str) -> List[Route]:
    """The most specific routes of each interface that lead there."""
    ways = [one for one in tables.routes if covers(one.destination, destination)]
    longest = {one.interface: prefix_length(one) for one in sorted(ways, key=prefix_length)}
    return [one for one in ways if prefix_length(one) == longest[one.interface]]


def missing_routes(tables: Tables, own: Attachment, peers: List[Attachment], had: Set[str]) -> List[str]:
    """A route of another node counts only if its gateway has answered. A node may have another way there by design."""

    def serves(way: Route, destination: str, gateways: List[str]) -> bool:
        if way.interface != own.interface:
            return destination not in had and (way.destination == destination or prefix_length(way) > 0)
        return way.destination == destination or not way.gateway or way.gateway in gateways

    wanted: List[Tuple[str, List[str]]] = [
        (route, peer.gateways_of(route)) for peer in peers for route in peer.routes_without(peer.unheard)
    ]
    return sorted({to for to, vias in wanted if not any(serves(one, to, vias) for one in ways_to(tables, to))})


def compare(
    tables: Tables, own: Attachment, peers: List[Attachment], history: History, has_nic: bool, is_active: bool
) -> Attachment:
    """Adds the fault for what other nodes have."""
    # A route that has left all nodes is no longer missed when the first of them gets it back.
    if peers and all(one.hears() or one.is_untested for one in peers):
        history.had &= {"address", *(route for one in peers for route in one.routes)}
    history.had.update(own.routes, ["address"] if own.own else [])
    lost = missing_routes(tables, own, [one for one in peers if one.subnet or has_nic], history.had)
    history.lacked = history.lacked.intersection(lost) if is_active else set(lost)
    # IPaddr2 needs the route to the subnet, unless it is told the interface.
    subnets = sorted({one.subnet for one in peers if one.own and one.subnet and covers(one.subnet, one.own)})
    subnets = [one for one in subnets if not own.subnet and (not has_nic or (own.own and covers(one, own.own)))]
    defaults = set(lost) & {*DEFAULT_ROUTES.values()}
    is_loss = subnets or any(one in history.had | history.lacked or not ways_to(tables, one) for one in lost)
    if lost or subnets:
        loss = "default" if defaults & history.had else "other" if is_loss else "difference"
        fault = "no-default-route" if defaults else "no-route"
        return own._replace(fault=fault, lost=lost + subnets, loss="subnet" if subnets and not has_nic else loss)
    if not own.own and any(one.own for one in peers) and (not has_nic or "address" in history.had):
        return own._replace(fault="no-address", loss="other")
    return own


def attachment_from(fields: Dict[str, object]) -> Attachment:
    """A later release may have further fields. Release 0.4.0 has only the word for its fault."""
    one = Attachment._make(fields.get(name, value) for name, value in Attachment()._asdict().items())
    loss = {"no-default-route": "default", "no-route": "other", "no-address": "other"}.get(one.fault, "")
    return one._replace(loss=one.loss or loss, mute=one.mute or (one.gateways if one.fault == "no-gateway" else []))


def report_from(fields: Dict[str, Dict[str, object]]) -> Report:
    """Reads the result of `fields_of`."""
    return {ip: attachment_from(one) for ip, one in fields.items()}


def fields_of(report: Report) -> Dict[str, Dict[str, object]]:
    return {ip: {name: value for name, value in one._asdict().items() if value} for ip, one in report.items()}
