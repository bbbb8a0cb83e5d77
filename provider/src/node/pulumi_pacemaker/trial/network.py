"""The network in which a unit is started for a trial. It has what Postfix would meet on the node, and leads nowhere."""

import contextlib
import re
import socket
import subprocess
from typing import Dict, List, Set, Tuple

from pulumi_pacemaker.base.owners import read_text, sockets_on
from pulumi_pacemaker.postfix.configuration import Configuration, items, ports_of
from pulumi_pacemaker.trial import sandbox

IP_FREEBIND = 15


def could_be_here(address: str) -> bool:
    with contextlib.suppress(OSError), socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET) as one:
        one.bind((address, 0))
        return True
    return False


def addresses_of(host: str) -> Set[str]:
    with contextlib.suppress(OSError, UnicodeError):
        return {str(one[4][0]) for one in socket.getaddrinfo(host, None)}
    return set()


def listening_hosts(configuration: Configuration) -> Dict[str, Set[str]]:
    hosts = items(configuration.settings["inet_interfaces"])
    hosts += [one.name.rpartition(":")[0] for one in configuration.services if one.type == "inet"]
    return {host: addresses_of(host) for host in {one.strip("[]") for one in hosts} - {"", "all", "loopback-only"}}


def enter_with_addresses(addresses: Set[str]) -> None:
    """The cluster may bring any address to this node, except for one that corosync.conf gives to another node."""
    absent = {one for one in addresses if not could_be_here(one)}
    members = re.findall(r"(?m)^\s*ring\d_addr\s*:\s*(\S+)", read_text("/etc/corosync/corosync.conf")) if absent else []
    foreign = absent & {address for member in members for address in addresses_of(member)}
    sandbox.system_call("unshare", sandbox.CLONE_NEWNET | sandbox.CLONE_NEWUTS | sandbox.CLONE_NEWIPC)
    commands = [f"address add {one} dev lo{' nodad' * (':' in one)}" for one in addresses - foreign]
    # The loopback interface has its own addresses already.
    batch = "\n".join(["link set lo up", *commands, ""]).encode()
    subprocess.run(["ip", "-force", "-batch", "-"], input=batch, stderr=subprocess.DEVNULL, check=False)


def listeners_on(ports: Set[int]) -> List[Tuple[str, int]]:
    """The node's listeners, as ss spells their hosts."""
    with contextlib.suppress(FileNotFoundError):
        return [(one.local_host, port) for port in ports for one in sockets_on(port) if one.is_listening]
    return []


def occupy(host: str, port: int) -> None:
    """Listens until the process ends."""
    is_ipv6 = host == "*" or ":" in host
    with contextlib.suppress(OSError), socket.socket(socket.AF_INET6 if is_ipv6 else socket.AF_INET) as one:
        one.setsockopt(socket.IPPROTO_IP, IP_FREEBIND, 1)
        if is_ipv6:
            one.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, host != "*")
        one.bind((host.replace("*", "::"), port))
        one.listen()
        one.detach()


def enter_network(configuration: Configuration, own_ports: List[int]) -> Dict[str, Set[str]]:
    """Returns the addresses of each host at which Postfix listens. A listener on `own_ports` may be Postfix itself."""
    hosts = listening_hosts(configuration)
    listeners = listeners_on({port for port in ports_of(configuration) if port not in own_ports and port < 65536})
    enter_with_addresses({address for addresses in hosts.values() for address in addresses})
    for host, port in listeners:
        occupy(host, port)
    return hosts
