"""Tells a next hop that a whole class of mail must pass, such as a filter or a relay, from a destination's server."""

import functools
import ipaddress
import os
import re
from typing import List, NamedTuple, Optional, Set, Tuple

from pulumi_pacemaker.base.workers import Place
from pulumi_pacemaker.postfix.configuration import Configuration, items, port_number
from pulumi_pacemaker.postfix.needs import addresses_of

# The parameters that send a whole class of mail to one transport.
TRANSPORTS = re.compile(r"content_filter|(default|relay|virtual|local|mailbox|fallback)_transport")
RELAYS = {"relayhost", "default_transport"}
ROUTING_TABLES = ("transport_maps", "sender_dependent_relayhost_maps", "sender_dependent_default_transport_maps")


class Hop(NamedTuple):
    """A server as Postfix names it in its log: NAME[ADDRESS]:PORT. The address may be the path of a socket."""

    name: str
    address: str = ""
    # Postfix leaves it out in most reasons.
    port: int = 0

    def is_socket_file(self) -> bool:
        return "/" in self.address

    def path(self, queue: str) -> str:
        """Where its socket file is. The client may run in a chroot."""
        inside = os.path.join(queue, self.address.lstrip("/"))
        return inside if os.path.exists(inside) else self.address

    def place(self, queue: str) -> Place:
        return self.path(queue) if self.is_socket_file() else ([self.address], self.port)

    def is_local(self) -> bool:
        try:
            return ipaddress.ip_address(self.address).is_loopback
        except ValueError:
            return self.is_socket_file()

    def is_same(self, other: "Hop") -> bool:
        """A host may have several servers. A hop without an address stands for the lookup of its name."""
        if self.address and other.address:
            return (self.address, self.port) == (other.address, other.port)
        return self.name == other.name


def hop_in(text: str) -> Optional[Hop]:
    """The first server that a reason or a field of Postfix's log names."""
    server = re.search(r"([^\s=\[]+)\[([^\s\]]+)\](?::(\d+))?", text)
    if server:
        return Hop(server.group(1).lower(), server.group(2), int(server.group(3) or 0))
    unresolved = re.search(r"Name service error for name=(\S+)|unable to look up host ([^\s:]+)", text)
    return Hop((unresolved.group(1) or unresolved.group(2)).lower()) if unresolved else None


def parse_next_hop(text: str, default_port: str = "25") -> Hop:
    if text.startswith("unix:"):
        return Hop("", os.path.normpath(text[len("unix:") :]))
    host, port = re.findall(r"^(?:inet:)?\[?(?:(?i:ipv6):)?(.*?)\]?(?::([\w-]+))?$", text)[0]
    return Hop(host.lower(), "", port_number(port or default_port) or 0)


class Routes:
    """The next hops that main.cf and master.cf name. Those in tables are destinations."""

    def __init__(self, configuration: Configuration) -> None:
        everywhere = [configuration.settings, *(service.settings for service in configuration.services)]
        values = {(name, value) for one in everywhere for name, value in one.items() if TRANSPORTS.fullmatch(name)}
        relay = configuration.settings.get("relayhost", "")
        programs = {one.name: one for one in configuration.services if one.type == "unix"}

        def default_port(transport: str) -> str:
            service = programs.get(transport.partition(":")[0])
            settings = service.settings if service else configuration.settings
            is_lmtp = service.program == "lmtp" if service else transport.startswith("lmtp:")
            return settings.get("lmtp_tcp_port", "24") if is_lmtp else settings.get("smtp_tcp_port", "25")

        # Each entry is a parameter, the service of master.cf that it names, and a next hop.
        self.entries: List[Tuple[str, str, Hop]] = [
            (name, value.partition(":")[0], parse_next_hop(one, default_port(value)))
            for name, value in sorted(values | {("relayhost", ":" + relay)})
            for one in items(value.partition(":")[2])
        ]
        self.resolve = functools.lru_cache(None)(addresses_of)
        # The name of a relay may stand for MX records, whose hosts have other names.
        self.is_all_relayed = bool(relay) and not any(map(configuration.settings.get, ROUTING_TABLES))

    def names(self, entry: Hop, hop: Hop) -> bool:
        if entry.is_socket_file() or hop.is_socket_file():
            return entry.address == hop.address
        return hop.port in (0, entry.port) and (entry.name == hop.name or hop.address in self.resolve(entry.name))

    def parameters_of(self, hop: Hop) -> List[str]:
        return [parameter for parameter, _, entry in self.entries if self.names(entry, hop)]

    def ports_of(self, hop: Hop) -> Set[int]:
        """The ports that the configuration names for the server."""
        named = {entry.port for _, _, entry in self.entries if self.names(entry, hop)}
        return named or {entry.port for name, _, entry in self.entries if name in RELAYS and self.is_relay(hop)}

    def with_port(self, hop: Hop) -> Hop:
        """Takes a missing port from the configuration, if that names only one for the host."""
        ports = self.ports_of(hop)
        return hop._replace(port=ports.pop()) if hop.port == 0 and len(ports) == 1 else hop

    def is_shared(self, hop: Hop) -> bool:
        return hop.is_local() or self.is_all_relayed or bool(self.parameters_of(hop))

    def is_relay(self, hop: Hop) -> bool:
        """Whether it is the server for all mail that has no other route, and so for the notices to senders."""
        parameters = self.parameters_of(hop)
        if parameters:
            return bool(RELAYS.intersection(parameters))
        has_port = any(hop.port in (0, entry.port) for name, _, entry in self.entries if name in RELAYS)
        return self.is_all_relayed and has_port and not hop.is_local()

    def socket_file_of(self, transport: str) -> Optional[Hop]:
        return next((hop for _, name, hop in self.entries if name == transport and hop.is_socket_file()), None)
