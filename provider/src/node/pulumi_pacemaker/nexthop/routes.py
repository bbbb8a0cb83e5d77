"""Lists the fixed next hops of a configuration, each with an envelope that Postfix would send there."""

import hashlib
import os
import re
from typing import Dict, Iterator, List, NamedTuple, Tuple

from pulumi_pacemaker.delivery.attempts import CLIENTS
from pulumi_pacemaker.postfix.configuration import Configuration, Service
from pulumi_pacemaker.postfix.routing import Routing

# Those of the parameters come first, and then those of the tables.
MOST_ROUTES = 8
# This domain is reserved for documentation, so a next hop takes it only from a client that may relay.
FOREIGN_RECIPIENT = "postmaster@example.org"

# Each parameter that names a transport, and the one that lists the domains of its mail.
CLASSES = {
    "relay_transport": "relay_domains",
    "virtual_transport": "virtual_mailbox_domains",
    "local_transport": "mydestination",
    "mailbox_transport": "mydestination",
    "fallback_transport": "mydestination",
}
# The parameters whose defaults are needed.
DEFAULTS = ["default_transport", "relay_transport", "mydestination", "mydomain", "myorigin"]


class Route(NamedTuple):
    # The parameter that chooses it, and for an entry of a table a digest of the key. The nodes compare routes by this.
    name: str
    service: Service
    next_hop: str
    sender: str
    # A further one is tried only if the next hop has refused the one before.
    recipients: List[str]


def digest(value: object) -> str:
    return hashlib.sha256(os.fsencode(repr(value))).hexdigest()[:12]


def sender_of(settings: Dict[str, str]) -> str:
    """The default of address_verify_sender has the node's name, by which a next hop could tell the nodes apart."""
    origin = settings["myorigin"]
    domain = settings["mydomain"] if origin == settings["myhostname"] or origin.startswith("/") else origin
    return settings.get("address_verify_sender", f"double-bounce@{domain}")


def address_for(key: str, default: str) -> str:
    """An address that the key of a table matches."""
    if re.fullmatch(r"[\w.+=-]+@[\w.-]+", key):
        return key
    return f"postmaster@{key.lstrip('.@')}" if re.fullmatch(r"[.@]?\w[\w.-]*", key) else default


def candidates(configuration: Configuration) -> Iterator[Tuple[str, str, str, List[str]]]:
    """The name of each route, its transport with any next hop, its sender and its recipients."""
    settings = configuration.settings
    routing, sender, relay = Routing(settings, [], {}, {}), sender_of(settings), settings.get("relayhost", "")

    def postmaster_in(parameter: str) -> str:
        return f"postmaster@{min(routing.domains(parameter), default=settings['mydomain'])}"

    def relayed(transport: str) -> str:
        return transport if transport.partition(":")[2] else f"{transport.rstrip(':')}:{relay}"

    def entries(parameter: str) -> List[Tuple[str, str, str]]:
        found = sorted(routing.entries_of(parameter))
        return [(f"{parameter}-{digest(key or value)}", key, value) for key, value in found if value.upper() != "DUNNO"]

    # A next hop may take mail for the site's own domains only.
    anybody, default = [FOREIGN_RECIPIENT, postmaster_in("relay_domains")], settings["default_transport"]
    yield "relayhost", relayed(default), sender, anybody
    for name, domains in CLASSES.items():
        if settings.get(name) and settings.get(domains):
            transport = relayed(settings[name]) if name == "relay_transport" else settings[name]
            yield name, transport, sender, [postmaster_in(domains)]
    filters = {one.settings.get("content_filter", "") for one in configuration.services}
    for transport in sorted(filters - {""}):
        yield f"content_filter-{digest(transport)}", transport, sender, anybody
    for name, key, value in entries("sender_dependent_relayhost_maps"):
        yield name, f"{default.partition(':')[0]}:{value}", address_for(key, sender), anybody
    for name, key, value in entries("sender_dependent_default_transport_maps"):
        yield name, relayed(value), address_for(key, sender), anybody
    for name, key, value in entries("transport_maps"):
        recipient = address_for(key, "")
        transport = default.partition(":")[0] + value if value.startswith(":") else value
        yield name, transport, sender, [recipient] if recipient else anybody


def routes_of(configuration: Configuration) -> List[Route]:
    """Of the entries of one parameter with the same transport and next hop, the first one stands for all."""
    clients = {one.name: one for one in configuration.services if one.type == "unix" and one.program in CLIENTS}
    found: Dict[Tuple[str, str], Route] = {}
    for name, transport, sender, recipients in candidates(configuration):
        service, _, next_hop = (one.strip() for one in transport.partition(":"))
        # A "$" stands for a part of the address that a pattern has matched.
        if service in clients and next_hop and "$" not in next_hop and not next_hop.startswith("unix:"):
            route = Route(name, clients[service], next_hop, sender, recipients)
            found.setdefault((name.partition("-")[0], transport), route)
    return list(found.values())[:MOST_ROUTES]
