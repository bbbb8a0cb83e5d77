"""The nftables tables of a planned move.

Two make a new connection wait, because the client repeats a request without an answer. The third ends open
connections. No table accepts or alters a packet, so they work beside any other firewall. None affects the loopback
address, from which the health check connects.
"""

import ipaddress
import re
import subprocess
from typing import AbstractSet, Iterable, List, NamedTuple, Set, Tuple

from pulumi_pacemaker.pacemaker.cluster import COMMAND_TIMEOUT_SECONDS, run

# The kernel itself ends a pause after this time, unless a process renews it.
LEASE_SECONDS = 5
RSET = b"RSET\r\n"
# Old kernels cannot address the payload itself, so a match needs a rule for each size of the TCP header.
HEADER_WORDS = range(5, 16)


class Marks(NamedTuple):
    """The clients that a `reuse_table` treats specially, each with its address and its port."""

    # These have begun a message during the pause. They are reset when they go on to another one.
    served: AbstractSet[Tuple[str, int]] = frozenset()
    # Their data is dropped, except for QUIT. They repeat it, so a hold that is lifted has only delayed them.
    held: AbstractSet[Tuple[str, int]] = frozenset()
    # Whatever these send is answered with a reset.
    cut: AbstractSet[Tuple[str, int]] = frozenset()


NO_MARKS = Marks()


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


def beginning_with(*texts: bytes) -> List[str]:
    """The matches of the segments whose data begins with one of the texts."""
    return [
        f"tcp doff {words} @th,{32 * words},{8 * len(text)} 0x{text.hex()}" for text in texts for words in HEADER_WORDS
    ]


def coming_from(clients: AbstractSet[Tuple[str, int]]) -> List[str]:
    """For each family, the match of the segments that the clients send."""
    families = {
        family: ", ".join(f"{host} . {port}" for host, port in sorted(clients) if (":" in host) == (family == "ip6"))
        for family in ("ip", "ip6")
    }
    return [f"{family} saddr . tcp sport {{ {elements} }}" for family, elements in families.items() if elements]


def reuse_table(addresses: Iterable[str], ports: List[int], marks: Marks = NO_MARKS, ends_rset: bool = True) -> str:
    """Answers a segment that consists of the command RSET with a reset, applies the marks, and records each reset.

    A sending Postfix tests a cached connection with RSET, and opens a new one if that fails. A reset cannot lose a
    message, even if the segment is a part of one: the client keeps each message for which it has got no reply.
    """
    rset = [
        f"{family} length {header + 4 * words + len(RSET)} {match} goto finish"
        for family, header in (("ip", 20), ("ip6", 0))
        for words, match in zip(HEADER_WORDS, beginning_with(RSET))
    ]
    next_message = beginning_with(b"NOOP\r\n", b"noop\r\n", b"MAIL FROM:", b"mail FROM:", b"mail from:")
    chains = {
        "finish": [
            f"meta nfproto {protocol} add @ended_{family} {{ {family} saddr . tcp sport }} reject with tcp reset"
            for family, protocol in (("ip", "ipv4"), ("ip6", "ipv6"))
        ],
        "served": [f"{one} goto finish" for one in next_message],
        # The last segment of each write has the flag PSH. Bare acknowledgements pass.
        "held": [*(f"{one} return" for one in beginning_with(b"QUIT\r\n", b"quit\r\n")), "tcp flags & psh == psh drop"],
        "segment": [
            *(f"{one} tcp flags & syn == 0 goto finish" for one in coming_from(marks.cut)),
            *(rset if ends_rset else []),
            *(f"{one} jump served" for one in coming_from(marks.served)),
            *(f"{one} jump held" for one in coming_from(marks.held)),
        ],
    }
    return "\n".join(
        [
            leased_ports(ports),
            "set ended_ip { type ipv4_addr . inet_service; size 65535; flags dynamic; }",
            "set ended_ip6 { type ipv6_addr . inet_service; size 65535; flags dynamic; }",
            *(line for name, rules in chains.items() for line in (f"chain {name} {{", *rules, "}")),
            "chain input { type filter hook input priority -300;",
            *(f"{one} tcp dport @ports jump segment" for one in matches(addresses, "daddr", "saddr")),
            "}",
        ]
    )


def ended_clients(name: str) -> Set[Tuple[str, int]]:
    """The address and the port of each client that a `reuse_table` has reset."""
    listing = subprocess.check_output(["nft", "-nn", "list", "table", "inet", name], timeout=COMMAND_TIMEOUT_SECONDS)
    # The rules name clients too.
    recorded = " ".join(re.findall(r"elements = \{([^}]*)\}", listing.decode()))
    return {(host, int(port)) for host, port in re.findall(r"([0-9a-f:.]+) \. (\d+)", recorded)}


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
