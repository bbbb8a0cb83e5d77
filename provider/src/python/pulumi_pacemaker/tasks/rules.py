"""The nftables tables of a planned move.

Two make a new connection wait, because the client repeats a request without an answer. The third ends a connection
that its client is about to reuse. No table accepts or alters a packet, so they work beside any other firewall. None
affects the loopback address, from which the health check connects.
"""

import ipaddress
import re
import subprocess
from typing import Iterable, List, Set, Tuple

from pulumi_pacemaker.pacemaker.cluster import COMMAND_TIMEOUT_SECONDS, run

# The kernel itself ends a pause after this time, unless a process renews it.
LEASE_SECONDS = 5
RSET = b"RSET\r\n"


def matches(addresses: Iterable[str], own: str, peer: str) -> List[str]:
    """For each address, the match of the packets that it exchanges with a client."""
    parsed = [ipaddress.ip_address(one) for one in sorted(addresses)]
    families = {4: ("ip", "127.0.0.0/8"), 6: ("ip6", "::1")}
    return ["{0} {2} {4} {0} {3} != {1}".format(*families[one.version], own, peer, one) for one in parsed]


def port_list(ports: Iterable[int]) -> str:
    return ", ".join(map(str, ports))


def leased_ports(ports: List[int]) -> str:
    return f"set ports {{ type inet_service; timeout {LEASE_SECONDS}s; elements = {{ {port_list(ports)} }}; }}"


def pause_table(addresses: Iterable[str], ports: List[int]) -> str:
    """Drops requests for new connections. Open connections are not affected."""
    rules = [
        f"{one} tcp dport @ports tcp flags & (syn | ack) == syn drop" for one in matches(addresses, "daddr", "saddr")
    ]
    return "\n".join(
        [
            leased_ports(ports),
            "chain input { type filter hook input priority -300;",
            *rules,
            "}",
        ]
    )


def noreset_table(addresses: Iterable[str], ports: List[int]) -> str:
    """Drops the reset that refuses a connection while nothing listens. No other reset has the sequence number 0."""
    refusal = f"tcp sport {{ {port_list(ports)} }} tcp flags & (rst | ack) == rst | ack tcp sequence 0"
    rules = [f"{one} {refusal} drop" for one in matches(addresses, "saddr", "daddr")]
    # This priority comes before connection tracking, which would take the connection for closed.
    return "\n".join(["chain output { type filter hook output priority -300;", *rules, "}"])


def reuse_table(addresses: Iterable[str], ports: List[int]) -> str:
    """Answers a segment that consists of the command RSET with a reset, and records the client.

    A sending Postfix tests a cached connection with RSET, and opens a new one if that fails. A reset cannot lose a
    message, even if the segment is a part of one: the client keeps each message for which it has got no reply.
    """
    # Old kernels cannot address the payload itself, so there is a rule for each size of the TCP header.
    resets = [
        f"{family} length {header + 4 * words + len(RSET)} tcp doff {words} "
        f"@th,{32 * words},{8 * len(RSET)} 0x{RSET.hex()} "
        f"add @ended_{family} {{ {family} saddr . tcp sport }} reject with tcp reset"
        for family, header in (("ip", 20), ("ip6", 0))
        for words in range(5, 16)
    ]
    return "\n".join(
        [
            leased_ports(ports),
            "set ended_ip { type ipv4_addr . inet_service; size 65535; flags dynamic; }",
            "set ended_ip6 { type ipv6_addr . inet_service; size 65535; flags dynamic; }",
            "chain segment {",
            *resets,
            "}",
            "chain input { type filter hook input priority -300;",
            *(f"{one} tcp dport @ports jump segment" for one in matches(addresses, "daddr", "saddr")),
            "}",
        ]
    )


def ended_clients(name: str) -> Set[Tuple[str, int]]:
    """The address and the port of each client that a `reuse_table` has reset."""
    listing = subprocess.check_output(["nft", "-nn", "list", "table", "inet", name], timeout=COMMAND_TIMEOUT_SECONDS)
    return {(host, int(port)) for host, port in re.findall(r"([0-9a-f:.]+) \. (\d+)", listing.decode())}


def renew(name: str, content: str) -> None:
    """Like `replace` for a table with `leased_ports`, but keeps what its rules have recorded."""
    flush = f"flush table inet {name}\nflush set inet {name} ports\n" if name in tables() else ""
    load(f"{flush}table inet {name} {{\n{content}\n}}\n")


def replace(name: str, content: str = "") -> None:
    """Replaces the table in one transaction, whether or not it exists. Without content, it is only removed."""
    table = f"table inet {name}"
    load(f"add {table}\ndelete {table}\n" + (f"{table} {{\n{content}\n}}\n" if content else ""))


def load(script: str) -> None:
    subprocess.run(["nft", "-f", "-"], input=script.encode(), timeout=COMMAND_TIMEOUT_SECONDS, check=True)


def tables() -> Set[str]:
    return set(re.findall(r"(?m)^table inet (\S+)", run(["nft", "list", "tables", "inet"]).decode()))
