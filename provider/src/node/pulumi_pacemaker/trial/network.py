"""The network in which a unit is started for a trial. It has what Postfix would meet on the node, and leads nowhere."""

import contextlib
import re
import socket
import subprocess
from typing import Dict, List, Set, Tuple

from pulumi_pacemaker.base.files import read_text
from pulumi_pacemaker.base.owners import WILDCARDS, TcpSocket, sockets_on
from pulumi_pacemaker.postfix.configuration import Configuration, items, ports_of
from pulumi_pacemaker.postfix.needs import addresses_of, port_of
from pulumi_pacemaker.trial import sandbox

IP_FREEBIND = 15


def could_be_here(address: str) -> bool:
    with contextlib.suppress(OSError), socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET) as one:
        one.bind((address, 0))
        return True
    return False


def listening_hosts(configuration: Configuration) -> Dict[str, Set[str]]:
    hosts = items(configuration.settings["inet_interfaces"])
    hosts += [one.name.rpartition(":")[0] for one in configuration.services if one.type == "inet"]
    return {host: set(addresses_of(host)) for host in {one.strip("[]") for one in hosts} - {"", "all", "loopback-only"}}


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


def listeners_on(ports: Set[int]) -> List[Tuple[TcpSocket, int]]:
    with contextlib.suppress(FileNotFoundError):
        return [(one, port) for port in ports for one in sockets_on(port) if one.is_listening]
    return []


def bound_addresses(configuration: Configuration, hosts: Dict[str, Set[str]], port: int) -> Set[str]:
    known = {**hosts, "all": set(WILDCARDS), "loopback-only": {"127.0.0.1", "::1"}}
    names = [one.name for one in configuration.services if one.type == "inet" and port_of(one) == port]
    lists = [name.rpartition(":")[0] or configuration.settings["inet_interfaces"] for name in names]
    return {address for one in lists for host in items(one) for address in known.get(host.strip("[]"), ())}


def is_obstacle(listener: TcpSocket, addresses: Set[str]) -> bool:
    """Instances of Postfix can share a port. At the same address, clients would reach one of them by chance."""
    return listener.local_host in addresses or all(one.name != "master" for one in listener.owners)


def occupy(host: str, port: int) -> None:
    """Listens until the process ends. The host is spelled as by ss."""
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
    for listener, port in listeners:
        if is_obstacle(listener, bound_addresses(configuration, hosts, port)):
            occupy(listener.local_host, port)
    return hosts
