"""Keeps the kernel from choosing a floating address as the source of a connection.

For IPv4 it chooses the first address of the subnet, which is the floating one once the node's own has been deleted and
added again. For IPv6 it prefers the newest address.
"""

import contextlib
import ipaddress
import socket
from typing import Any, Collection, Dict, List, NamedTuple, Optional

from pulumi_pacemaker.network import kernel

# A choice by chance would pass the test of the ports once in 30,000 times.
PORT_SAMPLES = 8


class Entry(NamedTuple):
    """An address of an interface."""

    ip: str
    bits: int
    interface: str
    is_deprecated: bool = False
    # The words with which "ip address add" gives it the properties that it has now.
    properties: List[str] = []

    def cidr(self) -> str:
        return f"{self.ip}/{self.bits}"


class Interfaces(NamedTuple):
    # They are in the kernel's order.
    entries: List[Entry]
    with_carrier: List[str]


def entry_of(interface: str, one: Any) -> Entry:
    valued = [word for name in ("broadcast", "scope", "label", "metric") if name in one for word in (name, one[name])]
    flags = [name for name in ("nodad", "noprefixroute") if one.get(name)]
    return Entry(one["local"], one["prefixlen"], interface, "deprecated" in one, [*map(str, valued), *flags])


def read_interfaces() -> Interfaces:
    links = kernel.ip("address", "show")
    entries = [
        entry_of(link["ifname"], one)
        for link in links
        for one in link["addr_info"]
        if not (one.get("temporary") or one.get("dadfailed"))
    ]
    return Interfaces(entries, [link["ifname"] for link in links if "LOWER_UP" in link["flags"]])


def own_entry(entries: List[Entry], address: str, floating: Collection[str]) -> Optional[Entry]:
    """The node's own address in the subnet of a floating one. An address of another subnet might get no answers."""
    holders = {one.interface for one in entries if one.ip == address}
    fixed = [one for one in entries if one.ip not in floating and kernel.covers(one.cidr(), address)]
    return min(fixed, key=lambda one: (one.interface not in holders, one.is_deprecated), default=None)


def is_source_of_route(address: str) -> bool:
    """Whether somebody has made the address the source of a route. The kernel's own routes follow the order."""
    routes = kernel.ip(f"-{kernel.family_of(address)}", "route", "show", "table", "all", "src", address)
    return any(one.get("protocol") != "kernel" for one in routes)


def unbound_parity() -> Optional[int]:
    """The lowest bit of the port of a TCP socket that connects without having been bound.

    Linux gives ports of one parity to connect(2), and of the other to bind(2). Nothing else in a packet shows whether
    its program has chosen the source. The result is None on a kernel that does not keep them apart.
    """
    with contextlib.ExitStack() as stack:
        bound = [stack.enter_context(socket.socket()) for _ in range(PORT_SAMPLES)]
        unbound = [stack.enter_context(socket.socket()) for _ in range(PORT_SAMPLES)]
        for one in bound:
            one.bind(("127.0.0.1", 0))
        bound[0].listen(PORT_SAMPLES)
        for one in unbound:
            one.setblocking(False)
            one.connect_ex(bound[0].getsockname())
        parities = {one.getsockname()[1] % 2 for one in unbound}
        return parities.pop() if parities.isdisjoint(one.getsockname()[1] % 2 for one in bound) else None


def source_table(own_addresses: Dict[str, str], uid: int, parity: int) -> str:
    """Gives a user's new connection the own address, where the kernel has chosen the floating address of that key.

    Each own address has the length of its prefix.
    """
    unbound = f'oifname != "lo" meta skuid {uid} tcp flags & (syn | ack) == syn tcp sport & 1 == {parity}'
    rules = []
    for address, cidr in sorted(own_addresses.items()):
        own = ipaddress.ip_interface(cidr)
        family = "ip6" if own.version == 6 else "ip"
        # While the own IPv6 address is tested for duplicates, a node without the floating one takes a link-local one.
        matches = [address, f"fe80::/10 ip6 daddr {own.network}"] if own.version == 6 else [address]
        rules += [f"{family} saddr {one} {unbound} snat {family} to {own.ip}" for one in matches]
    # The first translation of a connection counts, and an operator's own rules have the priority 100.
    return "\n".join(["chain source { type nat hook postrouting priority 110;", *rules, "}"])


def is_preferred(entries: List[Entry], held: Entry, own: Entry) -> bool:
    """Whether the kernel may choose the floating address, and `demote` would end that."""
    if held.interface != own.interface:
        return False
    if kernel.family_of(held.ip) == 6:
        return not (held.is_deprecated or own.is_deprecated)
    return held.bits == own.bits and entries.index(held) < entries.index(own)


def demote(held: Entry) -> None:
    """The address goes on taking connections, and open ones stay."""
    place = f"{held.cidr()} dev {held.interface}"
    addition = " ".join([place, *held.properties])
    if kernel.family_of(held.ip) == 6:
        kernel.change(f"address change {addition} preferred_lft 0")
        return
    # Only a new address gets another place. If Pacemaker has just removed it, the delete fails and nothing is added.
    with kernel.promoting(held.interface):
        kernel.change(f"address delete {place}", f"address add {addition}")
