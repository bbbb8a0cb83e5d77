"""Finds the machines that claim an address, with ARP and IPv6 neighbour discovery. It needs root.

A proxy answers for addresses that it does not have, as the network of a cloud does. Its answers are left out.
"""

import ipaddress
import json
import os
import select
import socket
import sys
import time
from typing import Dict, Iterable, Iterator, List, Set, Tuple

from pulumi_pacemaker.base.limits import scaled
from pulumi_pacemaker.network import kernel
from pulumi_pacemaker.network.frames import ADVERTISEMENT, ARP_REPLY, OVERRIDE_FLAG, Port, packets_of
from pulumi_pacemaker.network.kernel import Link, Tables, covers

# The wait after each request. A machine on the link answers at once.
ROUND_SECONDS = (0.1, 0.1, 0.1)
# Linux delays the answer of a proxy by up to 0.8 s.
PROXY_ROUND_SECONDS = (0.5, 1.0)
# Where the addresses lie in the subnet that a proxy would answer for too.
CONTROL_POSITIONS = (0.37, 0.61, 0.93)
TARGET_ADDRESS_OPTION = b"\x02\x01"

# By address, the Ethernet addresses that answer for it.
Claims = Dict[str, Set[str]]


def mac_text(mac: bytes) -> str:
    return ":".join(f"{byte:02x}" for byte in mac)


def answers_of(port: Port) -> Iterator[Tuple[str, str]]:
    for family, channel in port.sockets.items():
        for packet, _ in packets_of(channel):
            if family == 4 and len(packet) >= 24 and packet.startswith(ARP_REPLY):
                yield socket.inet_ntoa(packet[14:18]), mac_text(packet[8:14])
            # A proxy does not set the flag "override".
            elif family == 6 and packet[24:26] == TARGET_ADDRESS_OPTION and packet[4] & OVERRIDE_FLAG:
                if packet[0] == ADVERTISEMENT:
                    yield socket.inet_ntop(socket.AF_INET6, packet[8:24]), mac_text(packet[26:32])


def ask(link: Link, addresses: List[str], floating: List[str], rounds: Iterable[float]) -> Claims:
    port = Port(link)
    claims: Claims = {}
    for seconds in rounds:
        port.ask(addresses, floating)
        end = time.monotonic() + seconds * scaled(1)
        while select.select(list(port.sockets.values()), [], [], max(0.0, end - time.monotonic()))[0]:
            for address, mac in answers_of(port):
                if address in addresses:
                    claims.setdefault(address, set()).add(mac)
            if time.monotonic() >= end:
                break
    for channel in port.sockets.values():
        channel.close()
    return claims


def subnets_of(link: Link, address: str) -> List[str]:
    subnets = [f"{one}/{bits}" for one, bits in link.addresses.items()]
    return [one for one in subnets if kernel.family_of(one) == kernel.family_of(address) and covers(one, address)]


def controls_of(link: Link, address: str, floating: List[str]) -> List[str]:
    """Other addresses of the subnet, which one machine is unlikely to have together with this one."""
    networks = [ipaddress.ip_network(one, strict=False) for one in subnets_of(link, address)]
    chosen = {str(one[int(one.num_addresses * position)]) for one in networks for position in CONTROL_POSITIONS}
    return sorted(chosen - {*floating, *link.addresses})


def proxies_among(answers: Claims, controls: List[str], gateways: List[str]) -> Set[str]:
    """A router may answer for single addresses. Any other proxy answers for at least two of the controls."""
    answering = [mac for one in controls for mac in answers.get(one, ())]
    routers = {mac for one in gateways for mac in answers.get(one, ())}
    return routers | {mac for mac in answering if answering.count(mac) >= min(2, len(controls))}


def claims_on(tables: Tables, link: Link, addresses: List[str], floating: List[str], own: Set[str]) -> Claims:
    found = {ip: macs - own for ip, macs in ask(link, addresses, floating, ROUND_SECONDS).items() if macs - own}
    if not found:
        return {}
    controls = sorted({one for ip in found for one in controls_of(link, ip, floating)})
    gateways = sorted({one.gateway for one in tables.routes if one.interface == link.name and one.gateway})
    proxies = proxies_among(ask(link, controls + gateways, floating, PROXY_ROUND_SECONDS), controls, gateways)
    return {ip: macs - proxies for ip, macs in found.items() if macs - proxies}


def find_claims(tables: Tables, nics: Dict[str, str], floating: List[str], macs: List[str]) -> Dict[str, List[str]]:
    """`nics` has the interface of each address, or an empty string. `macs` are those of the cluster's nodes."""
    claims: Claims = {}
    for link in tables.links.values():
        here = [ip for ip, nic in nics.items() if (nic == link.name if nic else subnets_of(link, ip))]
        if here and link.mac and "LOWER_UP" in link.flags and os.geteuid() == 0:
            claims.update(claims_on(tables, link, here, [*floating, *nics], {*macs, *macs_of(tables)}))
    return {ip: sorted(found) for ip, found in claims.items()}


def macs_of(tables: Tables) -> List[str]:
    return [mac_text(link.mac) for link in tables.links.values() if link.mac]


def main() -> None:
    request = json.loads(sys.argv[1])
    print(json.dumps(find_claims(kernel.read_tables(), request["nics"], request["floating"], request["macs"])))
