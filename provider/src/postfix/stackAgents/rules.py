"""The two nftables tables that make a new connection wait, because the client repeats a request without an answer.

Each table only drops packets, so it works beside any other firewall. Neither affects the loopback address, from which
the health check connects.
"""

import ipaddress
import subprocess
from typing import Iterable, List

from cluster import COMMAND_TIMEOUT_SECONDS

# The kernel itself ends a pause after this time, unless a process renews it.
LEASE_SECONDS = 5


def matches(addresses: Iterable[str], own: str, peer: str) -> List[str]:
    """For each address, the match of the packets that it exchanges with a client."""
    parsed = [ipaddress.ip_address(one) for one in sorted(addresses)]
    families = {4: ("ip", "127.0.0.0/8"), 6: ("ip6", "::1")}
    return ["{0} {2} {4} {0} {3} != {1}".format(*families[one.version], own, peer, one) for one in parsed]


def port_list(ports: Iterable[int]) -> str:
    return ", ".join(map(str, ports))


def pause_table(addresses: Iterable[str], ports: List[int]) -> str:
    """Drops requests for new connections. Open connections are not affected."""
    rules = [
        f"{one} tcp dport @ports tcp flags & (syn | ack) == syn drop" for one in matches(addresses, "daddr", "saddr")
    ]
    return "\n".join(
        [
            f"set ports {{ type inet_service; timeout {LEASE_SECONDS}s; elements = {{ {port_list(ports)} }}; }}",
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


def replace(name: str, content: str = "") -> None:
    """Replaces the table in one transaction, whether or not it exists. Without content, it is only removed."""
    table = f"table inet {name}"
    script = f"add {table}\ndelete {table}\n" + (f"{table} {{\n{content}\n}}\n" if content else "")
    subprocess.run(["nft", "-f", "-"], input=script.encode(), timeout=COMMAND_TIMEOUT_SECONDS, check=True)


def exists(name: str) -> bool:
    argv, nowhere = ["nft", "list", "table", "inet", name], subprocess.DEVNULL
    return subprocess.call(argv, stdout=nowhere, stderr=nowhere, timeout=COMMAND_TIMEOUT_SECONDS) == 0
