"""The nftables table that keeps an smtpd with the old configuration from getting another command."""

from typing import List, Set

from pulumi_pacemaker.tasks import rules
from pulumi_pacemaker.tasks.sockets import Client

# The last segment of each write has this flag.
DATA = "tcp flags & psh == psh"
RESET = "reject with tcp reset"
FAMILIES = {"ip": "ipv4_addr", "ip6": "ipv6_addr"}


def going_to(clients: Set[Client], family: str) -> List[str]:
    listed = ", ".join(f"{host} . {port}" for host, port in sorted(clients) if (":" in host) == (family == "ip6"))
    return [f"{family} daddr . tcp dport {{ {listed} }}"] if listed else []


def session_table(
    ports: List[int], sending: Set[Client], finished: Set[Client], broken: Set[Client], withheld: Set[Client]
) -> str:
    """Any command but QUIT resets a finished client. A reply finishes a sending one. A broken one gets no reply.

    The reply to a withheld client is dropped, and the kernel repeats it until it passes.
    """
    sets, outgoing = [], []
    incoming = [
        *(f"{one} tcp flags & syn == 0 {RESET}" for one in rules.coming_from(broken)),
        *(f"{one} return" for one in rules.beginning_with(b"QUIT\r\n", b"quit\r\n")),
        *(f"{one} {DATA} {RESET}" for one in rules.coming_from(finished)),
    ]
    for family, kind in FAMILIES.items():
        replied = f"@replied_{family}"
        sets.append(f"set replied_{family} {{ type {kind} . inet_service; size 65535; flags dynamic; }}")
        outgoing += [f"{one} {DATA} {RESET}" for one in going_to(broken, family)]
        outgoing += [f"{one} {DATA} drop" for one in going_to(withheld, family)]
        outgoing += [
            f"{one} {DATA} add {replied} {{ {family} daddr . tcp dport }}" for one in going_to(sending, family)
        ]
        # The set is never emptied, so it counts only for the sessions that are still listed as sending.
        listed = [one for one in rules.coming_from(sending) if one.startswith(f"{family} ")]
        incoming += [f"{one} {family} saddr . tcp sport {replied} {DATA} {RESET}" for one in listed]
    return "\n".join(
        [
            rules.leased_ports(ports),
            *sets,
            *["chain incoming {", *incoming, "}"],
            *["chain outgoing {", *outgoing, "}"],
            "chain input { type filter hook input priority -300; tcp dport @ports jump incoming; }",
            "chain output { type filter hook output priority -300; tcp sport @ports jump outgoing; }",
        ]
    )
