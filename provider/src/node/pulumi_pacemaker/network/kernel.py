"""Reads the interfaces, addresses, routes and neighbours of this node."""

import contextlib
import ipaddress
import json
import os
import socket
import struct
import subprocess
from pathlib import Path
from typing import Any, Dict, Iterator, List, NamedTuple, Tuple

from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.base.netlink import attributes_of, dump

# The netlink groups of links, and of the addresses and routes of IPv4 and IPv6.
CHANGE_GROUPS = 0x1 | 0x10 | 0x40 | 0x100 | 0x400
DEFAULT_ROUTES = {4: "0.0.0.0/0", 6: "::/0"}
# Of rtnetlink(7): struct ndmsg, two of its states and two of its attributes.
RTM_GETNEIGH = 30
NEIGHBOUR = struct.Struct("=B3xiH2x")
NUD_REACHABLE, NUD_NOARP = 0x02, 0x40
NDA_DST, NDA_LLADDR = 1, 2


class Link(NamedTuple):
    name: str
    number: int
    flags: List[str]
    # This is empty if the link has no Ethernet address, or resolves none.
    mac: bytes
    # The length of the prefix of each address.
    addresses: Dict[str, int]


class Route(NamedTuple):
    destination: str
    interface: str
    gateway: str
    source: str


class Tables(NamedTuple):
    links: Dict[str, Link]
    routes: List[Route]


def family_of(address: str) -> int:
    return 6 if ":" in address else 4


def covers(outer: str, inner: str) -> bool:
    """Whether a network contains an address or another network."""
    wide, narrow = ipaddress.ip_network(outer, strict=False), ipaddress.ip_network(inner, strict=False)
    return wide.prefixlen <= narrow.prefixlen and narrow.network_address in wide


def ip(*words: str, stdin: bytes = b"") -> Any:
    environment = dict(os.environ, PATH="/usr/sbin:/usr/bin:/sbin:/bin")
    output = subprocess.check_output(["ip", "-json", *words], input=stdin, env=environment, timeout=scaled(10))
    return json.loads(output.decode("utf-8", "replace") or "[]", strict=False)


def change(*commands: str) -> None:
    """Runs the commands in one process, and stops at the first that fails."""
    ip("-batch", "-", stdin="".join(f"{one}\n" for one in commands).encode())


def link_of(entry: Any) -> Link:
    resolves = entry.get("link_type") == "ether" and "NOARP" not in entry["flags"]
    mac = bytes.fromhex(entry["address"].replace(":", "")) if resolves else b""
    addresses = {one["local"]: one["prefixlen"] for one in entry["addr_info"] if not one.get("temporary")}
    return Link(entry["ifname"], entry["ifindex"], entry["flags"], mac, addresses)


def routes_of(entry: Any, family: int) -> List[Route]:
    destination = DEFAULT_ROUTES[family] if entry["dst"] == "default" else entry["dst"]
    return [
        Route(
            destination, hop["dev"], hop.get("gateway") or hop.get("via", {}).get("host", ""), entry.get("prefsrc", "")
        )
        for hop in entry.get("nexthops", [entry])
        if "dev" in hop and entry.get("type", "unicast") == "unicast" and family_of(destination) == family
    ]


def read_tables() -> Tables:
    links = {one.name: one for one in map(link_of, ip("address", "show"))}
    # On a kernel without IPv6, "ip -6" prints the routes of IPv4.
    families = sorted({family_of(address) for one in links.values() for address in one.addresses})
    entries = [(one, family) for family in families for one in ip(f"-{family}", "route", "show", "table", "all")]
    return Tables(links, [route for entry, family in entries for route in routes_of(entry, family)])


def neighbour_entries(link: Link) -> List[Tuple[str, bytes]]:
    """Each host that this node has talked to, with its Ethernet address. Those that have answered come first."""
    found = []
    for entry in dump(socket.NETLINK_ROUTE, RTM_GETNEIGH, bytes(NEIGHBOUR.size)):
        family, number, state = NEIGHBOUR.unpack_from(entry)
        if number == link.number and state & ~NUD_NOARP and family in (socket.AF_INET, socket.AF_INET6):
            values = attributes_of(entry, NEIGHBOUR.size)
            mac = values.get(NDA_LLADDR, b"")
            found.append(((state != NUD_REACHABLE, not mac), socket.inet_ntop(family, values[NDA_DST]), mac))
    return [(host, mac) for _, host, mac in sorted(found, key=lambda one: one[0])]


def neighbours(link: Link) -> List[str]:
    return [host for host, _ in neighbour_entries(link)]


def known_neighbours(link: Link, family: int, floating: List[str]) -> List[str]:
    """One fixed address of each machine that has answered this node."""
    entries = [(host, mac) for host, mac in neighbour_entries(link) if mac and host not in floating]
    return list({mac: host for host, mac in entries if family_of(host) == family}.values())


def subscribe() -> socket.socket:
    """A socket that becomes readable when the tables change."""
    changes = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW | socket.SOCK_NONBLOCK, socket.NETLINK_ROUTE)
    changes.bind((0, CHANGE_GROUPS))
    return changes


@contextlib.contextmanager
def promoting(interface: str) -> Iterator[None]:
    """By default, deleting the first IPv4 address of a subnet also deletes the others, such as the node's own."""
    setting = Path("/proc/sys/net/ipv4/conf", interface, "promote_secondaries")
    with contextlib.ExitStack() as undo:
        if setting.read_text().strip() == "0":
            setting.write_text("1")
            undo.callback(setting.write_text, "0")
        yield


def delete_address(link: Link, address: str) -> None:
    is_first = next(one for one in link.addresses if covers(f"{address}/{link.addresses[address]}", one)) == address
    with promoting(link.name) if is_first and family_of(address) == 4 else contextlib.ExitStack():
        ip("address", "delete", f"{address}/{link.addresses[address]}", "dev", link.name)
