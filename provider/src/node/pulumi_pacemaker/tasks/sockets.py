"""Asks the kernel about the addresses, the listeners and the sessions of this node."""

import ipaddress
import json
import re
from typing import List, NamedTuple, Set, Tuple

from pulumi_pacemaker.pacemaker import cluster

# A host and a port.
Client = Tuple[str, int]


class Connection(NamedTuple):
    local: Tuple[str, int]
    client: Client
    # The process that has the socket. The name is empty until one has accepted the connection.
    program: str
    pid: int
    descriptor: int
    # These two count bytes.
    unread: int
    unacknowledged: int
    # The rest is about segments with data.
    bytes_received: int
    segments_sent: int
    seconds_since_received: float
    seconds_since_sent: float
    round_trip_seconds: float

    @property
    def silent_seconds(self) -> float:
        return min(self.seconds_since_received, self.seconds_since_sent)


def normalized(host: str) -> str:
    address = ipaddress.ip_address(host.partition("%")[0].strip("[]"))
    return str(getattr(address, "ipv4_mapped", None) or address)


def local_addresses() -> Set[str]:
    links = json.loads(cluster.run(["ip", "-json", "address", "show"]).decode())
    return {normalized(one["local"]) for link in links for one in link.get("addr_info", []) if "local" in one}


def port_filter(ports: List[int]) -> str:
    return "( " + " or ".join(f"sport = :{one}" for one in ports) + " )"


def sockets_on(ports: List[int]) -> List[Tuple[str, str, str]]:
    """The state, the local host and the peer's host with its port, of each TCP socket on the ports."""
    states = ["state", "listening", "state", "established", "state", "syn-recv"]
    output = cluster.run(["ss", "-Htn", *states, port_filter(ports)])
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


def connections(ports: List[int], addresses: Set[str]) -> List[Connection]:
    """The details of each session of `clients`, and of those whose clients have finished sending but still listen."""
    states = ["state", "established", "state", "syn-recv", "state", "close-wait"]
    output = cluster.run(["ss", "-Htnpi", *states, port_filter(ports)]).decode("utf-8", "replace")
    # The figures of a socket are on a second line, which is indented.
    found = [parse_connection(one) for one in re.split(r"\n(?=\S)", output) if one.strip()]
    return [one for one in found if one.local[0] in addresses and not ipaddress.ip_address(one.client[0]).is_loopback]


def parse_connection(text: str) -> Connection:
    def endpoint(word: str) -> Tuple[str, int]:
        host, _, port = word.rpartition(":")
        return normalized(host), int(port)

    _, unread, unacknowledged, local, peer = text.split()[:5]
    owner = re.search(r'\("([^"]*)",pid=(\d+),fd=(\d+)\)', text)
    program, pid, descriptor = owner.groups() if owner else ("", "0", "0")
    # ss leaves out a figure that is zero.
    figures = {name: int(value) for name, value in re.findall(r"\s(\w+):(\d+)", text)}
    return Connection(
        local=endpoint(local),
        client=endpoint(peer),
        program=program,
        pid=int(pid),
        descriptor=int(descriptor),
        unread=int(unread),
        unacknowledged=int(unacknowledged),
        bytes_received=figures.get("bytes_received", 0),
        segments_sent=figures.get("data_segs_out", 0),
        seconds_since_received=figures.get("lastrcv", 0) / 1000,
        seconds_since_sent=figures.get("lastsnd", 0) / 1000,
        round_trip_seconds=figures.get("rtt", 0) / 1000,
    )
