"""Asks the kernel about the addresses, the listeners and the sessions of this node."""

import ipaddress
import json
from typing import List, Set, Tuple

from pulumi_pacemaker.pacemaker import cluster


def normalized(host: str) -> str:
    address = ipaddress.ip_address(host.partition("%")[0].strip("[]"))
    return str(getattr(address, "ipv4_mapped", None) or address)


def local_addresses() -> Set[str]:
    links = json.loads(cluster.run(["ip", "-json", "address", "show"]).decode())
    return {normalized(one["local"]) for link in links for one in link.get("addr_info", []) if "local" in one}


def sockets_on(ports: List[int]) -> List[Tuple[str, str, str]]:
    """The state, the local host and the peer's host with its port, of each TCP socket on the ports."""
    states = ["state", "listening", "state", "established", "state", "syn-recv"]
    output = cluster.run(["ss", "-Htn", *states, "( " + " or ".join(f"sport = :{one}" for one in ports) + " )"])
    rows = [line.split() for line in output.decode().splitlines()]
    return [(row[0], row[3].rpartition(":")[0], row[4]) for row in rows]


def is_listening(ports: List[int], addresses: Set[str]) -> bool:
    """Another instance of Postfix may listen on the same ports at its own address."""
    hosts = [local for state, local, _ in sockets_on(ports) if state == "LISTEN"]
    return any(host.startswith("*") or normalized(host) in {*addresses, "0.0.0.0", "::"} for host in hosts)


def clients(ports: List[int], addresses: Set[str]) -> List[Tuple[str, int]]:
    """The peer of each session. Those of the health check, which come from the loopback address, do not count."""
    peers = [
        peer.rpartition(":")
        for state, local, peer in sockets_on(ports)
        if state != "LISTEN" and normalized(local) in addresses
    ]
    found = [(normalized(host), int(port)) for host, _, port in peers]
    return [(host, port) for host, port in found if not ipaddress.ip_address(host).is_loopback]
